#!/usr/bin/python3
"""Stands in for upstream's `databend-meta --config-file FILE`: locks the data directory, and answers raft calls with UNIMPLEMENTED."""

import contextlib
import fcntl
import re
import socket
import struct
import sys
import threading

PREFACE_BYTES = 24
HEADERS, RST_STREAM, SETTINGS, PING = 1, 3, 4, 6
ACK, END_STREAM, END_HEADERS = 1, 1, 4
UNIMPLEMENTED = {b":status": b"200", b"content-type": b"application/grpc", b"grpc-status": b"12"}


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def serve(connection: socket.socket) -> None:
    answer = b"".join(bytes([0, len(name), *name, len(value), *value]) for name, value in UNIMPLEMENTED.items())
    with contextlib.suppress(OSError), connection, connection.makefile("rb") as received:
        connection.sendall(frame(SETTINGS, 0, 0))
        received.read(PREFACE_BYTES)
        while len(header := received.read(9)) == 9:
            kind, flags, stream = struct.unpack(">BBI", header[3:])
            payload = received.read(int.from_bytes(header[:3], "big"))
            if kind == HEADERS:
                # RST_STREAM with NO_ERROR ends a request that the client has left open.
                connection.sendall(frame(HEADERS, END_STREAM | END_HEADERS, stream, answer) + frame(RST_STREAM, 0, stream, bytes(4)))
            elif kind in (SETTINGS, PING) and not flags & ACK:
                connection.sendall(frame(kind, ACK, 0, payload if kind == PING else b""))


def main() -> None:
    with open(sys.argv[2], encoding="utf-8") as config:
        settings = dict(re.findall(r'^(\w+) *= *"?([^"\n]*)', config.read(), re.MULTILINE))
    with open(f"{settings['raft_dir']}/df_meta/V004/log/LOCK", "rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        listener = socket.create_server((settings["raft_listen_host"], int(settings["raft_api_port"])))
        while True:
            threading.Thread(target=serve, args=(listener.accept()[0],), daemon=True).start()


if __name__ == "__main__":
    main()

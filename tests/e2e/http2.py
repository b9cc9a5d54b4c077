"""A minimal HTTP/2 and gRPC client, for tests that must hold a login token themselves or violate the protocol."""

import base64
import itertools
import os
import re
import socket
import struct
import subprocess

from harness import PATIENCE_SECONDS

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
# HTTP/2 frame types and frame flags.
DATA, HEADERS, _, RST_STREAM, SETTINGS, _, PING, _, WINDOW_UPDATE, CONTINUATION = range(10)
END_STREAM, END_HEADERS = 1, 4
INITIAL_WINDOW = 4  # The id of SETTINGS_INITIAL_WINDOW_SIZE.


def text(value: bytes) -> bytes:
    """Encodes `value` as an HPACK string literal. Requires: `value` is shorter than 255 bytes."""
    return (bytes([len(value)]) if len(value) < 127 else bytes([127, len(value) - 127])) + value


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, value: bytes) -> bytes:
    """Encodes a length-delimited protobuf field."""
    return varint(number << 3 | 2) + varint(len(value)) + value


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


def head(path: str, token: bytes = b"", **more: bytes) -> bytes:
    """Returns the HPACK-encoded headers of a gRPC request."""
    headers = {":method": b"POST", ":scheme": b"http", ":path": path.encode(), ":authority": b"node",
               "content-type": b"application/grpc", "te": b"trailers", **more}
    if token:
        headers["auth-token-bin"] = base64.b64encode(token)
    return b"".join(b"\0" + text(name.encode()) + text(value) for name, value in headers.items())


def message(content: bytes) -> bytes:
    """Prepends gRPC's 5-byte message prefix: the compression flag and the length."""
    return struct.pack(">BI", 0, len(content)) + content


class Connection:
    """An HTTP/2 connection to a local gRPC port. `settings` are the (id, value) pairs of the client's SETTINGS frame."""

    def __init__(self, port: int, *settings: tuple[int, int], source: str = "") -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_SECONDS, source_address=(source, 0) if source else None)
        self.streams = itertools.count(1, 2)
        self.socket.sendall(PREFACE + frame(SETTINGS, 0, 0, b"".join(struct.pack(">HI", *pair) for pair in settings)))

    def __enter__(self) -> "Connection":
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.close()

    def send_request(self, method: str, content: bytes, token: bytes = b"", **headers: bytes) -> int:
        """Sends a complete MetaService request without waiting for the reply, and returns its stream id."""
        stream = next(self.streams)
        self.socket.sendall(frame(HEADERS, END_HEADERS, stream, head(f"/meta.MetaService/{method}", token, **headers)) +
                            frame(DATA, END_STREAM, stream, message(content)))
        return stream

    def wait_for_calls_to_end(self, calls: int) -> None:
        """Reads until `calls` calls have ended. Their replies must fit into the initial flow control window."""
        with self.socket.makefile("rb") as frames:
            while calls:
                start = frames.read(9)
                frames.read(int.from_bytes(start[:3], "big"))
                if start[3] == HEADERS and start[4] & END_STREAM:
                    calls -= 1

    def first_message(self) -> bytes | None:
        """Returns the first reply message of the connection's only call, or None if the call ends without a message."""
        with self.socket.makefile("rb") as frames:
            while True:
                start = frames.read(9)
                payload = frames.read(int.from_bytes(start[:3], "big"))
                if start[3] == DATA:
                    return payload[5:]
                if start[3] == HEADERS and start[4] & END_STREAM:
                    return None


def answer(port: int, method: str, content: bytes, token: bytes = b"") -> bytes | None:
    """Makes one call on a new connection. Returns the first reply message, or None if the call ends without a message."""
    with Connection(port) as connection:
        connection.send_request(method, content, token)
        return connection.first_message()


def log_in(port: int, user: bytes = b"root", password: bytes = b"") -> bytes:
    """Logs in with a Handshake call, and returns the token that the node issues."""
    given = answer(port, "Handshake", field(2, field(2, user) + field(3, password)))
    found = re.fullmatch(rb"\x08[\x80-\xff]*[\0-\x7f]\x12.(.+)", given or b"", re.DOTALL)
    assert found, f"the login was answered with {given!r}"
    return found[1]  # The token follows the version field and the token's own length.


def transact_with_curl(port: int, token: bytes, content: bytes) -> int | None:
    """Sends a transaction with curl, which handles requests and replies that exceed the initial flow control window.

    Returns the gRPC status, or None if the connection ends without a status."""
    headers = subprocess.run(["curl", "-s", "--noproxy", "*", "--http2-prior-knowledge", "--data-binary", "@-", "-D", "-", "-o", os.devnull,
                              "-H", "content-type: application/grpc", "-H", "auth-token-bin: " + base64.b64encode(token).decode(),
                              f"http://127.0.0.1:{port}/meta.MetaService/Transaction"],
                             input=message(content), capture_output=True, check=False).stdout
    status = re.search(rb"grpc-status: (\d+)", headers)
    return int(status[1]) if status else None


def put_large(port: int, key: bytes, size: int) -> int | None:
    """Writes a value of `size` bytes, and returns the gRPC status. It uses curl, because metactl's 2 s timeout is too short on a busy machine."""
    return transact_with_curl(port, log_in(port), field(2, field(2, field(1, key) + field(2, b"x" * size))))

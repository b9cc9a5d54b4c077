"""A node frees the disk space of deleted rows, and holds no memory for idle calls."""

import contextlib
import glob
import os
import unittest

import http2
from harness import ClusterTest, read, wait_for
from http2 import field

MIB = 1 << 20


class Reclaim(ClusterTest):
    def setUp(self):
        super().setUp()
        self.server = self.node(1, single=True).start().wait_started()
        self.token = http2.log_in(self.server.grpc)

    def call(self, method):
        """Opens a connection and sends only the headers of a call. Returns the connection."""
        connection = http2.Connection(self.server.grpc)
        connection.socket.sendall(http2.frame(http2.HEADERS, http2.END_HEADERS, 1,
                                              http2.head(f"/meta.MetaService/{method}", self.token)))
        return connection

    def transact(self, operations):
        request = http2.message(b"".join(field(2, operation) for operation in operations))
        with self.call("Transaction") as connection, connection.socket.makefile("rb") as frames:
            # After the first chunk, read and acknowledge the node's SETTINGS. They announce flow control windows that are larger than any request
            # here.
            for at in range(0, len(request), 16384):
                last = at + 16384 >= len(request)
                connection.socket.sendall(http2.frame(http2.DATA, http2.END_STREAM * last, 1, request[at:at + 16384]))
                if at == 0:
                    frames.read(int.from_bytes(frames.read(9)[:3], "big"))
                    connection.socket.sendall(http2.frame(http2.SETTINGS, 1, 0))
            while (start := frames.read(9))[3] != http2.DATA:
                self.assertFalse(start[3] == http2.HEADERS and start[4] & http2.END_STREAM, "the transaction was refused")
                frames.read(int.from_bytes(start[:3], "big"))

    def fill(self, prefix, count):
        """Writes `count` keys under `prefix`, each with 256 KiB of random data."""
        for number in range(count):
            self.transact([field(2, field(1, b"%s%d" % (prefix, number)) + field(2, os.urandom(MIB // 4)))])

    def state_bytes(self):
        total = 0
        for path in glob.glob(os.path.join(self.server.raft_dir, "df_meta/V004/state/*.sst")):
            with contextlib.suppress(FileNotFoundError):
                total += os.path.getsize(path)
        return total

    def resident_mib(self):
        status = read(f"/proc/{self.server.process.pid}/status")
        return next(int(line.split()[1]) >> 10 for line in status.splitlines() if line.startswith("VmRSS"))

    def test_the_files_of_the_state_shrink_after_a_delete_with_no_write_behind_it(self):
        self.server.put("kept", "v")
        self.fill(b"junk/", 80)
        wait_for("a flush", lambda: self.state_bytes() > 8 * MIB)
        self.transact([field(4, field(1, b"junk/"))])
        wait_for("the space to return", lambda: self.state_bytes() < MIB)
        self.assertEqual(b"v", self.server.get("kept"))

    def test_idle_get_many_calls_keep_no_row_tables(self):
        for _ in range(3):
            self.fill(b"key/", 140)
        before = self.resident_mib()
        with contextlib.ExitStack() as calls:
            for _ in range(6):
                calls.enter_context(self.call("KvGetMany"))
                self.fill(b"key/", 140)
            wait_for("the memory to return", lambda: self.resident_mib() < before + 100)


if __name__ == "__main__":
    unittest.main()

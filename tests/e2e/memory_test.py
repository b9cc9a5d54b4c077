"""Tests the memory budget, and input that would need more memory than a node has."""

import concurrent.futures
import contextlib
import gzip
import json
import os
import resource
import socket
import subprocess
import unittest

import http2
from harness import BIN, PATIENCE_SECONDS, ClusterTest, read, wait_for
from http2 import field

MIB = 1 << 20
ACK = 1  # The ACK flag of an HTTP/2 SETTINGS frame.


def limit_address_space():
    resource.setrlimit(resource.RLIMIT_AS, (512 * MIB, 512 * MIB))


def send(connection, path, token, content):
    """Sends a request in frames of the default size. The request must fit into the stream's initial flow control window."""
    stream, body = next(connection.streams), http2.message(content)
    # Acknowledge the node's SETTINGS before the first request, so that the window size that the node announced applies.
    frames = [http2.frame(http2.SETTINGS, ACK, 0)] if stream == 1 else []
    frames += [http2.frame(http2.HEADERS, http2.END_HEADERS, stream, http2.head(path, token))]
    frames += [http2.frame(http2.DATA, 0, stream, body[at:at + 16384]) for at in range(0, len(body), 16384)]
    connection.socket.sendall(b"".join(frames) + http2.frame(http2.DATA, http2.END_STREAM, stream))


def call(port, path, token, content):
    with http2.Connection(port) as connection:
        send(connection, path, token, content)
        return connection.first_message()


class LimitedAddressSpace(ClusterTest):
    """Runs the programs with their address space limited to 512 MiB."""

    def setUp(self):
        super().setUp()
        if self.run_capped("databend-meta", "--version").returncode != 0:
            self.skipTest("a sanitizer needs more address space")

    def run_capped(self, program, *arguments):
        return subprocess.run([os.path.join(BIN, program), *arguments], preexec_fn=limit_address_space, capture_output=True, text=True,
                              timeout=PATIENCE_SECONDS)

    def start(self):
        node = self.node(1, single=True)
        with open(node.log, "ab") as log:
            node.process = subprocess.Popen([os.path.join(BIN, "databend-meta"), "-c", node.config], stdout=log, stderr=log,
                                            cwd=node.directory, preexec_fn=limit_address_space)
        return node.wait_started(), http2.log_in(node.grpc)

    def expect_service(self, node):
        node.must_live()
        node.put("after", "1")

    def test_the_budget_follows_the_limit_and_is_logged_and_exported(self):
        node, _ = self.start()
        wait_for("the budget in the log", lambda: "Memory budget: 512 MiB, from RLIMIT_AS" in node.logged())
        self.assertRegex(node.http("/v1/metrics")[1], r"\nmetasrv_server_memory_budget_bytes 536870912\b")

    def test_millions_of_empty_elements_are_refused_on_both_ports(self):
        node, token = self.start()
        empty = field(1, b"") * 2_000_000
        keys = json.dumps({"MGetKV": {"keys": [""] * 900_000}}).encode()
        for method, content in ("KvTransaction", empty), ("Transaction", empty), ("KvList", empty), ("KvReadV1", field(1, keys)):
            self.assertFalse(call(node.grpc, f"/meta.MetaService/{method}", token, content), method)
        forwarded = call(node.raft, "/metasrv.pb.PeerService/Call", b"", field(1, field(2, field(15, empty))))
        self.assertIn(b"`grpc_limits.txn_branches_max`", forwarded)
        self.expect_service(node)

    def test_clients_that_read_no_answers_do_not_end_the_node(self):
        node, token = self.start()
        self.assertTrue(call(node.grpc, "/meta.MetaService/Transaction", token, field(2, field(2, field(1, b"k") + field(2, bytes(3 * MIB))))))
        for _ in range(40):
            connection = self.enterContext(http2.Connection(node.grpc))
            with contextlib.suppress(ConnectionError):  # The node may have closed the connection.
                for _ in range(8):
                    connection.send_request("KvReadV1", field(1, b'{"GetKV":{"key":"k"}}'), token)
        admin = self.enterContext(socket.create_connection(("127.0.0.1", node.admin)))
        admin.sendall(b"GET / HTTP/1.1\r\n\r\n" * 33_000)
        self.expect_service(node)
        self.assertEqual(200, node.http("/v1/health")[0])

    def test_large_replies_to_parallel_transactions_do_not_end_the_node(self):
        node, token = self.start()
        http2.transact_with_curl(node.grpc, token, field(2, field(2, field(1, b"k") + field(2, bytes(MIB)))))
        gets = field(2, field(1, field(1, b"k"))) * 60
        with http2.Connection(node.grpc) as connection:  # This first call starts the node's background threads.
            connection.send_request("Transaction", gets, token)
            connection.first_message()
        # Lower the priority of the thread that encodes large replies, so that replies pile up.
        for thread in os.listdir(f"/proc/{node.process.pid}/task"):
            if read(f"/proc/{node.process.pid}/task/{thread}/comm") == "lists\n":
                os.setpriority(os.PRIO_PROCESS, int(thread), 19)
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda _: http2.transact_with_curl(node.grpc, token, gets), range(32)))
        self.expect_service(node)

    def test_compacting_files_of_huge_rows_does_not_end_the_node(self):
        node, token = self.start()
        value = os.urandom(11 * MIB)
        for number in range(40):
            http2.transact_with_curl(node.grpc, token, field(2, field(2, field(1, b"k%d" % (number % 20)) + field(2, value))))
        self.assertEqual(40, node.cluster_status()["last_seq"])
        self.expect_service(node)

    def test_a_long_line_in_a_compressed_backup_is_refused(self):
        with open(self.path("long.gz"), "wb") as file:
            file.write(gzip.compress(b"[" * MIB) * 400)
        for command in ("verify",), ("import", "--raft-dir", self.path("imported")):
            result = self.run_capped("databend-metactl", *command, "--db", self.path("long.gz"))
            self.assertEqual(1, result.returncode, result.stderr)
            self.assertRegex(result.stderr, "line 1 is longer than .* 512 MiB of RLIMIT_AS")


if __name__ == "__main__":
    unittest.main(verbosity=2)

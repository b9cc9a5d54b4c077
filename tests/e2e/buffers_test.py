"""A small input must not make a node hold a large amount of memory."""

import contextlib
import json
import re
import select
import socket
import unittest

import http2
import tls_test
from harness import ClusterTest, read, wait_for
from http2 import field
from memory_test import MIB, call, send

META = "/meta.MetaService/"


def peak_memory(node):
    return int(re.search(r"VmHWM:\s+(\d+) kB", read(f"/proc/{node.process.pid}/status"))[1]) * 1024


def put(key, value):
    return field(2, field(2, field(1, key) + field(2, value)))


class Buffers(ClusterTest):
    def start(self, budget):
        node = self.node(1, single=True, template=tls_test.template(f"memory_budget = {budget}\n")).start().wait_started()
        return node, http2.log_in(node.grpc)

    def expect_abort(self, connection, send_request):
        """Calls `send_request` 30 times, and expects the node to close the connection."""
        with self.assertRaises(ConnectionError):
            for _ in range(30):
                send_request()
            wait_for("the node to close the connection", lambda: connection.socket.sendall(http2.frame(http2.PING, 1, 0, bytes(8))), 10)

    def test_the_layout_of_a_key_of_slashes_takes_little_memory(self):
        node, token = self.start(512 * MIB)
        call(node.grpc, META + "Transaction", token, put(b"/" * 30_000, b"v"))
        node.http("/v1/ctrl/trigger_snapshot")
        before = peak_memory(node)
        wait_for("the layout", lambda: call(node.grpc, META + "SnapshotKeysLayout", token, b"\x08\x01"))
        self.assertLess(peak_memory(node) - before, 100 * MIB)

    def test_the_decoded_keys_of_stalled_reads_are_counted(self):
        node, token = self.start(128 * MIB)
        call(node.grpc, META + "Transaction", token, put(b"k", bytes(20_000)))
        with http2.Connection(node.grpc, (http2.INITIAL_WINDOW, 0)) as connection:
            keys = json.dumps({"MGetKV": {"keys": ["k"] * 30_000}}, separators=",:").encode()
            self.expect_abort(connection, lambda: send(connection, META + "KvReadV1", token, field(1, keys)))


class Json(ClusterTest):
    def test_a_record_whose_json_does_not_fit_is_refused_on_the_raft_port(self):
        limits = f"memory_budget = {128 * MIB}\ngrpc_api_max_message_size = {4 * MIB}\n"
        node = self.node(1, single=True, template=tls_test.template(limits, f"raft_grpc_max_message_size = {4 * MIB}\n"))
        node.start().wait_started()
        call(node.grpc, META + "Transaction", http2.log_in(node.grpc), put(b"k", bytes(3 * MIB)))
        get = json.dumps({"forward_to_leader": 1, "body": {"GetKV": {"key": "k"}}}).encode()
        self.assertIn(b"the record is larger", call(node.raft, "/meta.RaftService/Forward", b"", field(1, get))[:300])


class Handshakes(tls_test.Secure):
    def test_the_oldest_of_many_incomplete_client_hellos_is_closed(self):
        node = self.secure_node(1).start().wait_started()
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(socket.create_connection(("127.0.0.1", node.grpc), 20)) for _ in range(200)]
            for client in clients:
                client.sendall(b"\x16\x03\x01\x00\x04\x01\x02\x00\x00")  # The header of a ClientHello that announces 128 KiB.
            wait_for("all but 128 to be closed", lambda: len(select.select(clients, [], [], 0)[0]) == 200 - 128, 10)
            node.put("k", "v")


if __name__ == "__main__":
    unittest.main()

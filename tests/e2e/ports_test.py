"""Whatever one connection sends, the ports must keep serving all other connections."""

import contextlib
import json
import os
import re
import resource
import socket
import struct
import unittest

import http2
from harness import ClusterTest, metactl, read, wait_for

MEGABYTE = 1 << 20
IDLE_CONNECTIONS = 10_000
SPARE_DESCRIPTORS = 500  # File descriptors that the test process keeps free for purposes other than idle connections.


def resident_bytes(node):
    """Returns the resident memory of the node's process, in bytes."""
    return int(re.search(r"VmRSS:\s+(\d+) kB", read(f"/proc/{node.process.pid}/status"))[1]) * 1024


def set_open_files_limit(number):
    """Sets this process's limit of open files to `number`, or to the hard limit if that is lower. Returns the new limit."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(number, hard), hard))
    return min(number, hard)


class Ports(ClusterTest):
    def setUp(self):
        super().setUp()
        self.server = self.node(1, single=True).start().wait_started()

    def expect_service(self):
        self.assertEqual(200, self.server.http("/v1/health")[0])
        self.server.put("k", "v")
        self.assertEqual(b"v", self.server.get("k"))

    def count_in_log(self, text):
        logs = os.path.join(self.directory, "_logs1")
        return sum(read(os.path.join(logs, name)).count(text) for name in os.listdir(logs)) if os.path.isdir(logs) else 0

    def test_ten_thousand_idle_connections_on_any_port_do_not_stop_the_service(self):
        count = min(IDLE_CONNECTIONS, set_open_files_limit(2 * IDLE_CONNECTIONS) - SPARE_DESCRIPTORS)
        for port in (self.server.grpc, self.server.admin, self.server.raft):
            with contextlib.ExitStack() as idle:
                for _ in range(count):
                    idle.enter_context(socket.create_connection(("127.0.0.1", port), timeout=60))
                self.expect_service()

    def test_a_node_without_free_descriptors_recovers_when_some_are_available_again(self):
        pid = self.server.process.pid
        open_files = len(os.listdir(f"/proc/{pid}/fd"))
        hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)[1]
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (open_files + 10, hard))
        with contextlib.ExitStack() as idle:
            for port in [self.server.grpc, self.server.admin, self.server.raft] * 20:
                idle.enter_context(socket.create_connection(("127.0.0.1", port), timeout=60))
            self.assertEqual(200, self.server.http("/v1/health")[0], "a connection that nobody uses makes room")
            self.assertIsNotNone(http2.log_in(self.server.grpc))
        # Leave no descriptor free, even if a background job has closed its files in the meantime.
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (open_files - 5, hard))
        with contextlib.ExitStack() as idle:
            for _ in range(20):
                idle.enter_context(socket.create_connection(("127.0.0.1", self.server.grpc), timeout=60))
            wait_for("a line about it", lambda: self.count_in_log("accepts no connection for the moment"))
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (open_files + 100, hard))
        wait_for("service", lambda: self.server.http("/v1/health")[0] == 200)
        self.expect_service()
        self.assertLess(self.count_in_log("accepts no connection for the moment"), 5)

    def test_the_limit_of_open_files_is_raised_as_far_as_the_system_allows(self):
        self.assertEqual(0, self.server.stop())
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (300, hard))
        try:
            self.server.start()
        finally:
            resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
        self.server.wait_started()
        self.assertEqual((hard, hard), resource.prlimit(self.server.process.pid, resource.RLIMIT_NOFILE))

    def test_a_client_that_sends_too_much_is_refused_and_other_clients_are_served(self):
        with http2.Connection(self.server.grpc) as greedy:
            token = http2.log_in(self.server.grpc)
            before = resident_bytes(self.server)
            for _ in range(60):  # Each request announces 32 MiB and is never completed.
                stream = next(greedy.streams)
                with contextlib.suppress(OSError):
                    greedy.socket.settimeout(5)
                    greedy.socket.sendall(http2.frame(http2.HEADERS, http2.END_HEADERS, stream, http2.head("/meta.MetaService/KvApi", token)))
                    greedy.socket.sendall(http2.frame(http2.DATA, 0, stream, struct.pack(">BI", 0, 32 * MEGABYTE - 5)))
                    for _ in range(3):  # Send one flow control window of data.
                        greedy.socket.sendall(http2.frame(http2.DATA, 0, stream, bytes(MEGABYTE)))
            self.expect_service()
            self.assertLess(resident_bytes(self.server) - before, 1200 * MEGABYTE)
        self.expect_service()

    def test_a_client_that_reads_nothing_costs_little_memory_and_other_clients_are_served(self):
        self.assertEqual(0, metactl("lua", "--script", f'''
            local c = metactl.new_grpc_client("{self.server.grpc_address}")
            c:upsert("large", string.rep("x", {MEGABYTE}))''').returncode)
        token = http2.log_in(self.server.grpc)
        before = resident_bytes(self.server)
        request = http2.field(1, json.dumps({"GetKV": {"key": "large"}}).encode())
        with http2.Connection(self.server.grpc, (http2.INITIAL_WINDOW, (1 << 31) - 1)) as non_reader:
            non_reader.socket.sendall(http2.frame(http2.WINDOW_UPDATE, 0, 0, struct.pack(">I", (1 << 31) - 65536)))
            for _ in range(1000):
                non_reader.send_request("KvReadV1", request, token)
            for _ in range(20):
                self.expect_service()
            self.assertLess(resident_bytes(self.server) - before, 300 * MEGABYTE)
        self.expect_service()

    def test_floods_end_their_connection_at_most(self):
        token = http2.log_in(self.server.grpc)
        request = http2.head("/meta.MetaService/KvApi", token)
        many = 20_000
        floods = {
            "resets": b"".join(http2.frame(http2.HEADERS, http2.END_HEADERS, stream, request) +
                               http2.frame(http2.RST_STREAM, 0, stream, struct.pack(">I", 8)) for stream in range(1, 2 * many, 2)),
            "pings": http2.frame(http2.PING, 0, 0, bytes(8)) * many,
            "settings": http2.frame(http2.SETTINGS, 0, 0) * many,
            "half of a request's headers": (http2.frame(http2.HEADERS, 0, 1, request) +
                                            http2.frame(http2.CONTINUATION, 0, 1, b"\0\1a\1b" * 1000) * many),
            "half-sent requests": b"".join(http2.frame(http2.HEADERS, http2.END_HEADERS, stream, request) +
                                           http2.frame(http2.DATA, 0, stream, bytes(3)) for stream in range(1, 2 * many, 2)),
            "empty pieces": http2.frame(http2.HEADERS, http2.END_HEADERS, 1, request) + http2.frame(http2.DATA, 0, 1) * many,
        }
        before = resident_bytes(self.server)
        for name, flood in floods.items():
            with self.subTest(name), http2.Connection(self.server.grpc) as connection:
                connection.socket.settimeout(10)
                with contextlib.suppress(OSError):  # The server may have closed the connection or stopped reading.
                    for _ in range(5):
                        connection.socket.sendall(flood)
                self.expect_service()
                self.assertLess(resident_bytes(self.server) - before, 300 * MEGABYTE)


class Addresses(ClusterTest):
    def listening_addresses(self, port):
        """Returns the loopback addresses on which `port` accepts connections."""
        found = set()
        for address in ("127.0.0.1", "::1"):
            with contextlib.suppress(OSError), socket.create_connection((address, port), timeout=10):
                found.add(address)
        return found

    def test_ports_are_bound_as_asked(self):
        both = {"127.0.0.1", "::1"}
        for number, (address, expected) in enumerate((("0.0.0.0", {"127.0.0.1"}), ("::", both), ("::1", {"::1"}), ("127.0.0.1", {"127.0.0.1"}),
                                                      ("localhost", self.addresses_of("localhost"))), 1):
            with self.subTest(address):
                # Only the raft port accepts a host name. The other ports need an IP address.
                written = {"localhost": "127.0.0.1"}.get(address, f"[{address}]" if ":" in address else address)
                node = self.node(number, single=True, template=f"""
admin_api_address = "{written}:{{admin}}"
grpc_api_address = "{written}:{{grpc}}"
grpc_api_advertise_host = "localhost"
[raft_config]
id = {{id}}
raft_dir = "./_meta{{id}}"
raft_api_port = {{raft}}
raft_listen_host = "{address}"
raft_advertise_host = "localhost"
""").start().wait_started()
                ports = (node.raft,) if address == "localhost" else (node.admin, node.grpc, node.raft)
                self.assertEqual([expected] * len(ports), [self.listening_addresses(port) for port in ports])

    @staticmethod
    def addresses_of(name):
        return {entry[4][0] for entry in socket.getaddrinfo(name, None, type=socket.SOCK_STREAM)}


if __name__ == "__main__":
    unittest.main()

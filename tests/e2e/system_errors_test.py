"""When system calls outside the log and the state fail or hang, the node must keep serving, or name the cause at its start."""

import contextlib
import errno
import http.client
import os
import pathlib
import resource
import socket
import subprocess
import unittest
from unittest import mock

from harness import BIN, ClusterTest, metactl, wait_for
from tls_test import ADMIN_PORT, Secure, template

SLOW_REQUEST = b"GET /debug/pprof/profile?seconds=1 HTTP/1.1\r\nHost: a\r\n\r\n"


class FailingCalls(ClusterTest):
    """Injects errors into system calls by preloading fault_shim.cc."""

    def start(self, node_id=1, **options):
        with mock.patch.dict(os.environ, LD_PRELOAD=os.environ["METASRV_FAULT_SHIM"]):
            return self.node(node_id, **(options or {"single": True})).start()

    @contextlib.contextmanager
    def failing(self, call, code):
        """Makes every system call `call` fail with the errno `code` during this context."""
        os.symlink(str(code), self.path(f"fail-{call}"))
        yield
        os.unlink(self.path(f"fail-{call}"))

    def fail_once(self, call, code, provoke):
        """Makes the next system call `call` fail with the errno `code`, and calls `provoke` until the node has made that call."""
        marker = self.path(f"fail-once-{call}")
        os.symlink(str(code), marker)

        def has_failed():
            provoke()
            return not os.path.lexists(marker)

        wait_for(f"a call of {call}", has_failed)

    def connect(self, node):
        return self.enterContext(socket.create_connection(("127.0.0.1", node.admin), timeout=60))

    def expect_service(self, node):
        wait_for("health", lambda: node.must_live() and node.http("/v1/health")[0] == 200)
        node.put("k", "v")

    def test_a_connection_that_epoll_refuses_is_dropped_and_logged(self):
        node = self.start().wait_started()
        with self.failing("epoll_add", errno.ENOSPC):
            self.assertEqual(b"", self.connect(node).recv(1))
        self.expect_service(node)
        wait_for("the remedy", lambda: "fs.epoll.max_user_watches" in node.logged())

    def test_a_failed_change_of_events_ends_only_its_connection(self):
        node = self.start().wait_started()

        def half_close():
            connection = self.connect(node)
            connection.sendall(SLOW_REQUEST)
            connection.shutdown(socket.SHUT_WR)

        self.fail_once("epoll_mod", errno.ENOMEM, half_close)
        self.expect_service(node)

    def test_a_cluster_forms_although_epoll_removes_nothing(self):
        with self.failing("epoll_del", errno.ENOMEM):
            first = self.start().wait_started()
            self.expect_service(self.start(2, join=[f"localhost:{first.raft}"]).wait_started())

    def test_a_leader_dials_again_after_epoll_refused_its_connection(self):
        first = self.start().wait_started()
        second = self.node(2, join=[f"localhost:{first.raft}"]).start().wait_started()
        second.kill()
        self.fail_once("epoll_add", errno.ENOSPC, first.must_live)
        second.start().wait_started()
        self.expect_service(first)

    def test_a_port_accepts_again_after_lasting_errors_of_accept_and_epoll(self):
        node = self.start().wait_started()
        with self.failing("epoll_add", errno.ENOMEM), self.failing("accept", errno.EPERM):
            self.connect(node)
            wait_for("a warning", lambda: node.must_live() and "accepts no connection for the moment" in node.logged())
        self.expect_service(node)

    def test_an_error_of_one_connection_closes_no_other(self):
        node = self.start().wait_started()
        idle = self.enterContext(contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.admin, timeout=60)))
        idle.connect()
        slow = self.connect(node)
        slow.sendall(SLOW_REQUEST)
        # The slow request took a second, so `idle` is now old enough for the node to close it if descriptors run short.
        self.assertEqual(b"H", slow.recv(1))
        for code in (errno.ENOPROTOOPT, errno.EHOSTDOWN, errno.ENONET, errno.EOPNOTSUPP, errno.EINVAL):
            self.fail_once("accept", code, lambda: node.http("/v1/health"))
        idle.request("GET", "/v1/health")
        self.assertEqual(200, idle.getresponse().status)

    def test_a_failed_wake_up_only_delays_the_loop(self):
        node = self.start().wait_started()
        self.fail_once("eventfd_write", errno.EAGAIN, lambda: node.http("/v1/metrics"))
        self.expect_service(node)

    def test_a_running_node_serves_without_new_threads(self):
        node = self.start().wait_started()
        with self.failing("thread", errno.EAGAIN):
            self.connect(node).sendall(SLOW_REQUEST)
            self.assertEqual(200, node.http("/v1/metrics")[0])
            self.expect_service(node)
            self.assertIn('"k"', node.export())
            self.assertEqual(0, node.stop())

    def test_a_start_names_the_call_that_it_cannot_do_without(self):
        for call, code, text in (("epoll_create", errno.ENFILE, "cannot create an event loop"),
                                 ("eventfd", errno.ENOMEM, "cannot create an event loop"),
                                 ("epoll_add", errno.ENOSPC, "cannot create an event loop"),
                                 ("listen", errno.EADDRINUSE, "cannot listen on")):
            with self.subTest(call), self.failing(call, code):
                node = self.start()
                self.assertEqual(1, node.wait_exit())
                self.assertIn(text, node.error())
                self.assertIn(os.strerror(code), node.error())

    def test_an_unreadable_cgroup_file_is_logged_and_not_silently_taken_for_no_memory_limit(self):
        with self.failing("open_cgroup", errno.EIO):
            node = self.start().wait_started()
        wait_for("the cause", lambda: "cannot read /proc/self/cgroup: Input/output error" in node.logged())


def count_sockets(pid: int) -> int:
    return sum(path.is_socket() for path in pathlib.Path(f"/proc/{pid}/fd").iterdir())


class Descriptors(ClusterTest):
    def test_idle_connections_give_way_when_the_stores_run_short_of_descriptors(self):
        node = self.node(1, single=True).start().wait_started()
        pid = node.process.pid
        # Count only sockets, because background jobs open and close files at any time.
        before = count_sockets(pid)
        for _ in range(300):
            self.enterContext(socket.create_connection(("127.0.0.1", node.grpc), timeout=60))
        wait_for("all connections", lambda: count_sockets(pid) >= before + 300)
        # Lowering the limit has the same effect on the node as a log and state whose open files have grown to the limit.
        limit = len(os.listdir(f"/proc/{pid}/fd")) + 10
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, limit))
        wait_for("spare descriptors", lambda: len(os.listdir(f"/proc/{pid}/fd")) <= limit - 128)
        self.assertEqual(0, metactl("trigger-snapshot", "--admin-api-address", node.admin_address).returncode)
        node.put("k", "v")


class BlockedOutput(ClusterTest):
    def test_a_node_joins_and_serves_while_its_standard_output_blocks(self):
        first = self.node(1, single=True)
        second = self.node(2, join=[f"localhost:{first.raft}"])
        second.process = subprocess.Popen([os.path.join(BIN, "databend-meta"), "-c", second.config], cwd=self.directory,
                                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(second.process.stdout.close)
        wait_for("the node to run", lambda: second.http("/v1/config")[0] == 200)
        pipe = os.open(f"/proc/{second.process.pid}/fd/1", os.O_WRONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, pipe)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(pipe, b"x")
        first.start().wait_started()
        wait_for("two members", lambda: len(second.members()) == 2)
        second.put("k", "v")


class HangingCertificates(Secure):
    def test_a_certificate_file_that_hangs_delays_neither_connections_nor_the_stop(self):
        node = self.secure_node(1, text=template(self.files(ADMIN_PORT))).start().wait_started()
        os.mkfifo(self.certificates.file("pipe"))  # Opening a FIFO blocks, like opening a file on a dead network file system.
        os.rename(self.certificates.file("pipe"), self.certificates.file("node.crt"))
        for _ in range(3):
            self.assertEqual(200, node.http("/v1/health")[0])
        self.assertEqual(0, node.stop())


if __name__ == "__main__":
    unittest.main()

"""Watch streams of running clusters, as `databend-metactl watch` prints them (grpc-api.md §7, metactl.md §5.2)."""

import os
import re
import signal
import subprocess
import tempfile
import unittest

from harness import BIN, TEMPLATE, PATIENCE_SECONDS, ClusterTest, read, wait_for, write
from http2 import answer, field, log_in

SMALL_BUFFERS = TEMPLATE.replace("[raft_config]", "[watch]\nbuffer_bytes = 500000\n[raft_config]")
PASSWORD = "open sesame"
WITH_LOGIN = TEMPLATE.replace("[raft_config]", f'grpc_api_user = "admin"\ngrpc_api_password = "{PASSWORD}"\n[raft_config]')


def may_watch(node, token):
    """Whether the node answers a watch that wants to hear of the present first."""
    return answer(node.grpc, "Watch", field(1, b"a") + b"\x20\x01", token) is not None


def content(file):
    """Leaves the file offset alone, which the writing process shares."""
    return os.pread(file.fileno(), os.fstat(file.fileno()).st_size, 0).decode()


class Watch:
    """A running `databend-metactl watch`, with what it has printed."""

    def __init__(self, node, prefix):
        self.out = tempfile.TemporaryFile()
        self.err = tempfile.TemporaryFile()
        arguments = [os.path.join(BIN, "databend-metactl"), "watch", "--grpc-api-address", node.grpc_address, "--prefix", prefix]

        def has_logged_in():
            """The tool gives its login 2 s, which a stall of the machine outlasts."""
            self.err.seek(0)
            self.err.truncate()
            self.process = subprocess.Popen(arguments, stdout=self.out, stderr=self.err, stdin=subprocess.DEVNULL)
            wait_for("the start of a watch", lambda: self.lines() or self.process.poll() is not None)
            return "DeadlineExceeded" not in self.errors()

        wait_for("the login of a watch", has_logged_in)

    def lines(self):
        return content(self.out).splitlines()

    def errors(self):
        return content(self.err)

    def wait_for_lines(self, count):
        wait_for(f"{count} lines of a watch", lambda: self.process.poll() is not None or len(self.lines()) >= count)
        assert len(self.lines()) >= count, f"the watch has ended after {self.lines()}: {self.errors()}"
        return self.lines()

    def wait_for_end(self):
        return self.process.wait(timeout=PATIENCE_SECONDS)

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        self.out.close()
        self.err.close()


def without_times(line):
    return re.sub(r"proposed=[-0-9T:.]+", "proposed=T", line).removeprefix("received-watch-event: ")


class WatchTest(ClusterTest):
    def watch(self, node, prefix):
        watch = Watch(node, prefix)
        self.addCleanup(watch.close)
        return watch

    def metric(self, node, name):
        found = re.search(rf"^{name} (\S+)$", node.http("/v1/metrics")[1], re.MULTILINE)
        return float(found.group(1)) if found else None

    def test_every_node_tells_its_watchers_what_changes_below_a_directory(self):
        first = self.node(1, single=True).start().wait_started()
        follower = self.node(2, join=[f"localhost:{first.raft}"]).start().wait_started()
        learner = self.node(3, join=[f"localhost:{first.raft}"], template=TEMPLATE + "learner = true\n").start().wait_started()
        first.put("app/a", "v1")
        nodes = [first, follower, learner]
        for node in nodes:
            wait_for("the key on every node", lambda node=node: '"app/a"' in node.export())
        watches = [self.watch(node, "app/") for node in nodes]
        for watch in watches:
            watch.wait_for_lines(2)
        follower.put("application", "not below app/")
        follower.put("app/b", "v2")
        learner.put("app/b", "v3")
        expected = ["INIT:(app/a: None -> (seq=1 [proposed=T] 'v1'))", "CHANGE:None",
                    "CHANGE:(app/b: None -> (seq=3 [proposed=T] 'v2'))",
                    "CHANGE:(app/b: (seq=3 [proposed=T] 'v2') -> (seq=4 [proposed=T] 'v3'))"]
        for watch in watches:
            self.assertEqual(expected, [without_times(line) for line in watch.wait_for_lines(4)])
        self.assertEqual(1, self.metric(follower, "metasrv_server_watchers"))

    def test_a_stopping_node_ends_its_watches_and_says_so(self):
        node = self.node(1, single=True).start().wait_started()
        watch = self.watch(node, "a")
        watch.wait_for_lines(1)
        self.assertEqual(0, node.stop())
        self.assertEqual(1, watch.wait_for_end())
        self.assertIn("MetaNodeStopped", watch.errors())

    def test_a_suspended_watcher_delays_nobody_and_learns_that_it_fell_behind(self):
        node = self.node(1, single=True, template=SMALL_BUFFERS).start().wait_started()
        suspended, awake = self.watch(node, "a"), self.watch(node, "a")
        for watch in (suspended, awake):
            watch.wait_for_lines(1)
        suspended.process.send_signal(signal.SIGSTOP)
        value = "x" * 100_000
        written = 0
        while self.metric(node, "metasrv_server_watches_ended_too_slow_total") == 0:
            node.put("a/k", value)
            written += 1
            awake.wait_for_lines(1 + written)
        suspended.process.send_signal(signal.SIGCONT)
        self.assertEqual(1, suspended.wait_for_end())
        self.assertIn("the watch fell behind", suspended.errors())
        node.put("a/k", "end")
        self.assertIn("'end'", awake.wait_for_lines(2 + written)[-1])
        self.assertEqual(1, self.metric(node, "metasrv_server_watchers"))

    def test_a_token_holds_on_every_node_and_after_a_restart_until_the_password_changes(self):
        first = self.node(1, single=True, template=WITH_LOGIN).start().wait_started()
        second = self.node(2, join=[f"localhost:{first.raft}"], template=WITH_LOGIN).start().wait_started()
        token = log_in(first.grpc, b"admin", PASSWORD.encode())
        self.assertFalse(may_watch(first, b""))
        self.assertEqual([True, True], [may_watch(node, token) for node in (first, second)])
        self.assertEqual(0, first.stop())
        first.start().wait_started()
        self.assertTrue(may_watch(first, token))
        self.assertEqual(0, first.stop())
        write(first.config, read(first.config).replace(PASSWORD, "open says me"))
        first.start().wait_started()
        self.assertEqual([False, True], [may_watch(node, token) for node in (first, second)])
        self.assertTrue(may_watch(first, log_in(first.grpc, b"admin", b"open says me")))

    def test_a_client_that_vanishes_is_forgotten(self):
        node = self.node(1, single=True).start().wait_started()
        watch = self.watch(node, "a")
        watch.wait_for_lines(1)
        self.assertEqual(1, self.metric(node, "metasrv_server_watchers"))
        watch.process.kill()
        wait_for("the node to forget the watcher", lambda: self.metric(node, "metasrv_server_watchers") == 0)


if __name__ == "__main__":
    unittest.main()

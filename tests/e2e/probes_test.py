"""Tests what a supervisor sees of a process: /v1/health, /v1/ready, and the exit status after a signal during the start."""

import contextlib
import fcntl
import glob
import http.client
import os
import shutil
import signal
import socket
import subprocess
import tarfile
import unittest
from collections.abc import Iterator

from harness import DATA, PATIENCE_SECONDS, ClusterTest, Node, free_port, keys_of, metactl, wait_for


@contextlib.contextmanager
def opening_blocked(path: str) -> Iterator[None]:
    """Holds a write lease on the file, so that another process that opens the file blocks until this context ends."""
    signal.signal(signal.SIGIO, signal.SIG_IGN)
    with open(path, "rb") as file:
        fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        yield


class Conversion(ClusterTest):
    """Tests a node while it converts a data directory of upstream or of an earlier release at its start."""

    def node_on(self, archive: str, folder: str) -> Node:
        """Returns a node whose data directory is a copy of `folder` from a tar archive in tests/data."""
        with tarfile.open(os.path.join(DATA, archive)) as files:
            files.extractall(self.path(archive))
        node = self.node(1, single=True)
        shutil.rmtree(node.raft_dir, ignore_errors=True)
        shutil.copytree(self.path(f"{archive}/{folder}"), node.raft_dir)
        return node

    def conversions(self) -> Iterator[tuple[Node, str, str]]:
        """Yields each kind of conversion: a node that must convert its directory, a file that the conversion reads, and the name of the phase."""
        for archive, folder, pattern, phase in (("upstream.tar.xz", "log-only/1", "r-*.wal", "converting the data of databend-meta"),
                                                ("unreadable.tar.xz", "_meta1", "MANIFEST-*", "converting the raft log")):
            node = self.node_on(archive, folder)
            yield node, max(glob.glob(os.path.join(node.raft_dir, "df_meta/V004/log", pattern))), phase

    def wait_for_phase(self, node: Node, phase: str) -> None:
        wait_for(f"the node to be {phase}", lambda: node.must_live() and phase in (node.failed_checks() or {}).get("started", ""))

    def test_the_admin_port_answers_during_a_conversion_and_without_a_gap_until_the_node_is_ready(self) -> None:
        for node, file, phase in self.conversions():
            with self.subTest(phase), contextlib.closing(node.admin_connection()) as keep_alive:
                with opening_blocked(file):
                    self.wait_for_phase(node.start(), phase)
                    self.assertEqual((200, '{"status":"pass"}'), node.http("/v1/health"))
                    self.assertEqual((200, ""), node.http("/v1/health", "HEAD"))
                    status, body = node.http("/v1/cluster/status")
                    self.assertEqual(503, status)
                    self.assertIn(phase, body)
                while self.status_of(keep_alive, "/v1/ready") != 200:
                    self.assertEqual(200, node.http("/v1/health")[0])
                node.put("k", "v")
                self.assertEqual(0, node.stop())

    def status_of(self, connection: http.client.HTTPConnection, path: str) -> int:
        connection.request("GET", path)
        answer = connection.getresponse()
        answer.read()
        return answer.status

    def test_a_signal_during_a_conversion_is_a_normal_stop_and_the_next_start_has_all_data(self) -> None:
        for node, file, phase in self.conversions():
            with self.subTest(phase):
                expected = keys_of(metactl("export", "--raft-dir", node.raft_dir).stdout)
                for number in (signal.SIGTERM, signal.SIGINT):
                    with opening_blocked(file):
                        self.wait_for_phase(node.start(), phase)
                        node.process.send_signal(number)
                        self.assertEqual(0, node.wait_exit())
                    self.assertTrue(node.output().endswith("Databend Metasrv shutdown\n"), node.output())
                self.assertEqual(expected, keys_of(metactl("export", "--raft-dir", node.raft_dir).stdout))
                node.start().wait_ready()
                self.assertEqual(0, node.stop())

    def test_of_several_admin_addresses_the_tool_skips_a_node_that_still_converts(self) -> None:
        serving = self.node(2, single=True).start().wait_started()
        node, file, phase = next(self.conversions())
        with opening_blocked(file):
            self.wait_for_phase(node.start(), phase)
            listed = metactl("list-features", "--admin-api-address", f"{node.admin_address},{serving.admin_address}")
        self.assertEqual(0, listed.returncode, listed.stderr)


class Probes(ClusterTest):
    def pair(self) -> tuple[Node, Node]:
        first = self.node(1, single=True).start().wait_ready()
        return first, self.node(2, join=[f"localhost:{first.raft}"]).start().wait_ready()

    def test_a_node_without_a_quorum_is_alive_and_not_ready_until_the_quorum_is_back(self) -> None:
        first, second = self.pair()
        for asked, frozen in ((first, second), (second, first)):
            with frozen.frozen():
                self.assertEqual(["read"], list(asked.failed_checks()))
                self.assertEqual(200, asked.http("/v1/health")[0])
            first.wait_ready()
            second.wait_ready()

    def test_a_signal_while_a_member_waits_for_a_leader_is_a_normal_stop(self) -> None:
        first, second = self.pair()
        first.kill()
        second.kill()
        second.start()
        wait_for("the node to wait for a leader", lambda: second.must_live() and "for active leader" in second.output())
        self.assertEqual(["started", "read"], list(second.failed_checks()))
        self.assertEqual(200, second.http("/v1/health")[0])
        self.assertEqual(0, second.stop())
        self.assertNotIn("Error", second.output())

    def test_a_signal_during_a_join_is_a_normal_stop(self) -> None:
        with socket.create_server(("127.0.0.1", free_port())) as silent:
            silent.settimeout(PATIENCE_SECONDS)
            node = self.node(2, join=[f"127.0.0.1:{silent.getsockname()[1]}"]).start()
            with silent.accept()[0]:
                self.assertEqual(0, node.stop())
        self.assertNotIn("Databend Metasrv started", node.output())

    def test_a_node_whose_output_is_not_read_serves_and_obeys_a_signal(self) -> None:
        node = self.node(1, single=True)
        reader, writer = os.pipe2(os.O_NONBLOCK)
        with open(reader, "rb"), open(writer, "wb") as output, open(node.log, "ab") as errors:
            with contextlib.suppress(BlockingIOError):
                while os.write(writer, b"x" * 4096):
                    pass
            os.set_blocking(writer, True)
            node.process = subprocess.Popen([os.path.join(node.binaries, "databend-meta"), "-c", node.config], stdout=output,
                                            stderr=errors, stdin=subprocess.DEVNULL, cwd=node.directory)
            node.wait_ready()
            self.assertEqual(0, node.stop())

    def test_a_second_process_with_the_same_configuration_reports_the_locked_directory(self) -> None:
        node = self.node(1, single=True).start().wait_ready()
        twin = Node.of_file(node.config)
        self.nodes.append(twin)
        self.assertEqual(1, twin.start().wait_exit())
        self.assertIn("already locked by another process", twin.error())
        self.assertEqual({}, node.failed_checks())


if __name__ == "__main__":
    unittest.main(verbosity=2)

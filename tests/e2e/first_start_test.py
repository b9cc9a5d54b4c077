"""Tests the first start of a cluster that `databend-metactl init` has configured, on the default ports in a private network namespace."""

import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

from harness import BIN, PATIENCE_SECONDS, ClusterTest, Node, free_port, metactl, read, wait_for, write
from isolation import enter_own_network

HOSTS = ("127.0.0.1", "127.0.0.2", "127.0.0.3")


class FirstStart(ClusterTest):
    def init(self, hosts, archive=None, name="cluster"):
        """Runs `databend-metactl init` for `hosts`, and returns the nodes without starting them."""
        folder = Path(self.path(name))
        result = metactl("init", "--dir", folder, "--backup-url", archive or self.path("archive"), *hosts)
        self.assertEqual(0, result.returncode, result.stderr)
        self.context = str(folder / "context.toml")
        nodes = []
        for host in hosts:
            home = folder / "nodes" / host
            text = read(home / "databend-meta.toml").replace("0.0.0.0", host).replace("/var/log/databend", str(home / "log"))
            write(home / "node.toml", re.sub("/etc/databend|/var/lib/databend", str(home), text))
            nodes.append(Node.of_file(str(home / "node.toml")))
        self.nodes += nodes
        return nodes

    def log_of(self, node):
        return "".join(read(path) for path in sorted(Path(node.directory, "log").glob("*")))

    def tool(self, *arguments):
        result = metactl("-c", self.context, *arguments)
        self.assertEqual(0, result.returncode, result.stderr)
        return result.stdout

    def wait_ready(self):
        self.tool("wait-ready", "--timeout", f"{PATIENCE_SECONDS}s")

    def expect_cause(self, pattern):
        """Runs `wait-ready` until it prints a line that matches `pattern`."""
        command = [os.path.join(BIN, "databend-metactl"), "-c", self.context, "wait-ready", "--timeout", f"{PATIENCE_SECONDS}s"]
        lines = []
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as waiting:
            for line in waiting.stderr:
                lines.append(line)
                if re.search(pattern, line):
                    waiting.kill()
                    return
        self.fail(f"wait-ready has not said {pattern}: {lines}")

    def expect_no_warning(self, hosts):
        nodes = self.init(hosts)
        for node in nodes[:-1]:
            node.start()
            wait_for(f"node {node.id} to miss a peer", lambda node=node: "waits to learn whether a cluster exists" in self.log_of(node))
        nodes[-1].start()
        self.wait_ready()
        self.tool("kv", "put", "k", "v")
        wait_for("a full backup", lambda: metactl("-c", self.context, "backup", "status").returncode == 0)
        for node in nodes:
            self.assertEqual([], re.findall(r"^.*\b(?:WARN|ERROR|Warning:|Error:).*", self.log_of(node) + node.output(), re.MULTILINE))

    def test_three_nodes_that_start_one_after_another_log_no_warning(self):
        self.expect_no_warning(HOSTS)

    def test_a_single_node_logs_no_warning(self):
        self.expect_no_warning(HOSTS[:1])

    def test_wait_ready_names_a_host_that_is_down_and_the_node_warns_in_the_end(self):
        first, second, _ = self.init(HOSTS)
        self.expect_cause("127.0.0.1:9191: .*Connection refused.*journalctl")
        first.start()
        second.start()
        self.expect_cause("127.0.0.3:28004 does not answer.*Connection refused")
        wait_for("a warning", lambda: re.search("WARN.*127.0.0.3:28004 does not answer", self.log_of(first)))

    def test_wait_ready_names_a_mistyped_host(self):
        for node in self.init(HOSTS):
            write(node.config, read(node.config).replace('"127.0.0.1:28004"', '"127.0.0.1:28004", "mistyped.invalid:28004"'))
            node.start()
        self.expect_cause("mistyped.invalid:28004 does not answer")

    def test_wait_ready_names_a_wrong_raft_secret(self):
        nodes = self.init(HOSTS)
        write(Path(nodes[1].directory, "security", "raft.secret"), "another-secret")
        for node in nodes:
            node.start()
        self.expect_cause("127.0.0.2:28004 does not answer.*raft secret is unaccepted")

    def test_wait_ready_names_a_certificate_of_another_ca(self):
        other = self.init(HOSTS, name="other")
        nodes = self.init(HOSTS)
        for name in "ca.crt", "node.crt", "node.key":
            shutil.copy(Path(other[2].directory, "security", name), Path(nodes[2].directory, "security"))
        for node in nodes:
            node.start()
        self.expect_cause("127.0.0.3:28004 does not answer.*raft_tls_ca")

    def start_with_s3(self, variables):
        """Starts three nodes whose archive is at an S3 endpoint where no server listens."""
        nodes = self.init(HOSTS, f"s3://bucket/meta?endpoint=http://127.0.0.1:{free_port()}&region=r")
        with mock.patch.dict(os.environ, {"HOME": self.directory, "AWS_EC2_METADATA_DISABLED": "true", **variables}, clear=True):
            for node in nodes:
                node.start()

    def test_wait_ready_names_an_archive_that_cannot_be_listed(self):
        self.start_with_s3({"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "key"})
        self.expect_cause("the archive cannot be listed: .*connect")

    def test_wait_ready_names_an_archive_without_credentials(self):
        self.start_with_s3({})
        self.expect_cause("the archive cannot be listed: .*credentials")

    def test_wait_ready_names_an_archive_that_holds_an_earlier_cluster(self):
        earlier = self.init(HOSTS[:1], name="earlier")[0].start()
        self.wait_ready()
        self.tool("kv", "put", "k", "v")
        self.tool("backup", "now")
        earlier.stop()
        for hosts in HOSTS[:1], HOSTS:
            nodes = [node.start() for node in self.init(hosts, name=f"of-{len(hosts)}")]
            self.expect_cause("the archive holds the data of an earlier cluster, so `backup.if_empty` forbids a new one")
            self.assertEqual(1, nodes[0].wait_exit())


if __name__ == "__main__":
    if not enter_own_network():
        print("the nodes have their default ports, so the test needs the right to make a network namespace")
        sys.exit(77)
    unittest.main(verbosity=2)

"""Tests host names that are stale, resolve late, or resolve to several nodes. Needs a mount namespace for a private /etc/hosts."""

import os
import socket
import subprocess
import sys
import tempfile
import unittest

from harness import TEMPLATE, Node, free_port, metactl, wait_for, write
from starts_test import StartTest

# This environment variable holds the path of the file that is mounted over /etc/hosts. It is set only inside the mount namespace.
HOSTS = "METASRV_HOSTS"


@unittest.skipUnless(HOSTS in os.environ, "needs the right to make a mount namespace")
class Names(StartTest):
    """Node N has the host name `meta-N` and listens on 127.0.1.N. All nodes use the same raft port, as Kubernetes pods do."""

    def setUp(self) -> None:
        super().setUp()
        self.raft_port = free_port()
        self.resolve({"meta-1": [1], "meta-2": [2], "meta-3": [3]})

    def resolve(self, names: dict[str, list[int]]) -> None:
        """Rewrites /etc/hosts so that each name resolves to 127.0.1.N for each N in its list."""
        lines = [f"127.0.1.{host} {name}" for name, hosts in names.items() for host in hosts]
        write(os.environ[HOSTS], "\n".join(["127.0.0.1 localhost", *lines, ""]))

    def pod(self, node_id: int, join: str | None = None) -> Node:
        template = TEMPLATE.replace('listen_host = "127.0.0.1"', 'listen_host = "127.0.1.{id}"').replace('"localhost"', '"meta-{id}"')
        return self.node(node_id, single=not join, join=[f"{join}:{self.raft_port}"] if join else (), raft_port=self.raft_port,
                         template=template)

    def test_two_members_that_swap_addresses_are_found_when_their_names_are_correct_again(self) -> None:
        nodes = [self.pod(number, "meta-1" if number > 1 else None).start().wait_ready() for number in (1, 2, 3)]
        expected = self.write(nodes[0], 3, "before")
        for node in nodes[1:]:
            node.stop()
        for node, host in zip(nodes[1:], (3, 2)):
            node.start("--raft-listen-host", f"127.0.1.{host}")
        wait_for("a message to reach the wrong member", lambda: any("a message for node" in node.logged() for node in nodes[1:]))
        self.resolve({"meta-1": [1], "meta-2": [3], "meta-3": [2]})
        for node in nodes:
            node.wait_ready()
        self.expect_served(nodes, expected | self.write(nodes[1], 3, "after"))

    def test_the_tool_reaches_a_node_behind_a_silent_address_of_its_name(self) -> None:
        node = self.node(1, single=True, template=TEMPLATE.replace('address = "127.0.0.1', 'address = "127.0.1.1')).start().wait_started()
        # A listener with a full queue drops further connection requests, as a firewall does.
        for port in node.grpc, node.admin:
            self.enterContext(socket.create_server(("127.0.1.2", port), backlog=0))
            self.enterContext(socket.create_connection(("127.0.1.2", port)))
        for hosts in [1, 2], [2, 1]:
            self.resolve({"meta-1": [1], "both": hosts})
            for command in ("get", "--key", "k"), ("kv", "list"), ("member", "list"), ("export",):
                done = metactl(*command, "--endpoints", f"both:{node.grpc}")
                self.assertEqual(0, done.returncode, (hosts, command, done.stderr))

    def test_a_join_waits_for_a_name_that_resolves_late(self) -> None:
        first = self.pod(1).start().wait_ready()
        second = self.pod(2, "service").start()
        wait_for("the name to fail repeatedly", lambda: second.must_live() and second.logged().count("service") > 5)
        self.resolve({"meta-1": [1], "meta-2": [2], "service": [1]})
        self.wait_converged([first, second.wait_ready()])

    def test_a_join_waits_for_its_own_name(self) -> None:
        self.resolve({"meta-1": [1]})
        first = self.pod(1).start().wait_ready()
        second = self.pod(2, "meta-1").start()
        wait_for("the leader to miss the name", lambda: second.must_live() and "target=meta-2" in first.logged())
        self.resolve({"meta-1": [1], "meta-2": [2]})
        self.wait_converged([first, second.wait_ready()])

    def test_a_join_finds_the_cluster_through_a_name_that_also_leads_to_the_node_itself(self) -> None:
        self.resolve({"meta-1": [1], "meta-2": [2], "meta-3": [3], "service": [2, 3, 1]})
        first = self.pod(1).start().wait_ready()
        others = [self.pod(number, "service").start() for number in (2, 3)]
        self.wait_converged([first, *(node.wait_ready() for node in others)])


def run_with_own_hosts_file() -> None:
    """Runs this program again with a private /etc/hosts as the only source of names, and exits with its status.

    Returns if no mount namespace can be created."""
    mount = 'mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/nsswitch.conf && shift 2 && exec "$@"'
    with tempfile.TemporaryDirectory(prefix="metasrv-e2e-") as directory:
        hosts, nsswitch = os.path.join(directory, "hosts"), os.path.join(directory, "nsswitch.conf")
        write(hosts, "")
        write(nsswitch, "hosts: files\n")
        for isolate in (["unshare", "--mount"], ["unshare", "--mount", "--map-root-user"]):
            command = [*isolate, "sh", "-c", mount, "sh", hosts, nsswitch]
            if subprocess.run([*command, "true"], capture_output=True, check=False).returncode == 0:
                environment = {**os.environ, HOSTS: hosts, "RESOLV_MULTI": "on"}
                sys.exit(subprocess.run([*command, sys.executable, *sys.argv], env=environment, check=False).returncode)


if __name__ == "__main__":
    if HOSTS not in os.environ:
        run_with_own_hosts_file()
    unittest.main(verbosity=2)

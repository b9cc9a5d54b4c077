"""No cloned node, changed address or lost volume may lose an acknowledged write.

The configuration files keep `single` and `join` as the operator first wrote them."""

import json
import pathlib
import re
import secrets
import shutil
import unittest

from harness import PATIENCE_SECONDS, TEMPLATE, Node, metactl, wait_for
from starts_test import StartTest


class Lifecycle(StartTest):
    def clone(self, node: Node, ports: dict[int, int] | None = None) -> Node:
        clone = node.clone(self.path(f"copy{node.id}"), ports)
        self.nodes.append(clone)
        return clone

    def stop_all(self, nodes: list[Node]) -> None:
        self.wait_converged(nodes)
        for node in reversed(nodes):
            self.assertEqual(0, node.stop())

    def start_all(self, nodes: list[Node]) -> None:
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_ready()

    def new_ports(self, nodes: list[Node]) -> dict[int, int]:
        return {old: new for node in nodes for old, new in node.new_ports().items()}


class VolumeSnapshot(Lifecycle):
    def test_a_node_that_is_rolled_back_to_when_it_was_the_only_voter_serves_nothing_once_it_has_met_the_leader(self) -> None:
        first = self.node(1, single=True).start().wait_ready()
        self.assertEqual(0, first.stop())
        shutil.copytree(first.raft_dir, self.path("snapshot"))
        first.start().wait_ready()
        others = [self.node(node_id, join=[f"127.0.0.1:{first.raft}"]).start().wait_ready() for node_id in (2, 3)]
        self.wait_converged([first, *others])
        expected = self.write(first, 3, "cluster")
        self.stop_all([first, *others])
        shutil.rmtree(first.raft_dir)
        shutil.copytree(self.path("snapshot"), first.raft_dir)
        first.start().wait_ready().put("alone", "x")
        self.start_all(others)
        self.assertEqual(1, first.wait_exit())
        self.expect_served(others, expected)
        self.assertEqual([0, 0], [node.stop() for node in others])

        # The node has recorded in the file DIVERGED that its history conflicts with the cluster's. This verdict stays in force while the other voters
        # are down, and their leader confirms it when they return.
        first.start()
        wait_for("the verdict", lambda: re.search("lacks the committed entry .*df_meta/DIVERGED exists.*export --raft-dir", first.output()))
        self.assertFalse(first.try_put("alone", "y"))
        # One of them alone has no leader. Its log has the node's entry ids, because the node has led the same term twice.
        others[0].start()
        wait_for("its start", lambda: "for active leader" in others[0].output())
        self.assertFalse(first.try_put("alone", "y"))
        self.start_all(others[1:])
        self.assertEqual(1, first.wait_exit())
        self.assertEqual([0, 0], [node.stop() for node in others])
        self.assertIn('"alone"', metactl("export", "--raft-dir", first.raft_dir).stdout)
        pathlib.Path(first.raft_dir, "df_meta", "DIVERGED").unlink()
        self.assertEqual(b"x", first.start().wait_ready().get("alone"))


class ColdClone(Lifecycle):
    def test_copies_of_a_majority_that_start_before_production_never_change_what_production_serves(self) -> None:
        production = self.cluster(3)
        before = self.write(production[0], 3, "before")
        self.stop_all(production)
        ports = self.new_ports(production)
        copies = [self.clone(node, ports) for node in production]
        self.start_all(copies[:2])
        tested = self.write(copies[0], 3, "test")
        self.start_all(production)
        acknowledged = self.write(production[1], 5, "production")
        self.assertEqual(1, copies[2].start().wait_exit())
        self.assertIn("has a copy of its data directory", copies[2].error())
        self.expect_served(production, before | acknowledged)
        self.expect_served(copies[:2], before | tested)
        self.assertEqual([None] * 3, [node.get("test/0") for node in production])
        self.assertEqual([None] * 2, [node.get("production/0") for node in copies[:2]])

    def test_a_single_copy_waits_while_the_cluster_is_down_and_exits_when_its_original_returns(self) -> None:
        production = self.cluster(3)
        expected = self.write(production[0], 3, "before")
        self.stop_all(production)
        copy = self.clone(production[2]).start()
        # If the copy counted as a member, it would form a quorum with this one original node.
        production[0].start()
        copy.wait_for_confirmation()
        self.assertFalse(production[0].try_put("split", "brain"))
        self.start_all(production[1:])
        self.assertEqual(1, copy.wait_exit())
        expected |= self.write(production[2], 3, "after")
        self.expect_served(production, expected)


class Moves(Lifecycle):
    def test_a_majority_that_moves_serves_at_once_and_an_unmoved_member_follows_it_after_the_confirmation(self) -> None:
        nodes = self.cluster(3)
        expected = self.write(nodes[0], 3, "before")
        self.stop_all(nodes)
        ports = self.new_ports(nodes[:2])
        for node in nodes[:2]:
            node.move(ports)
        self.start_all(nodes[:2])
        *moved, unmoved = nodes
        expected |= self.write(moved[1], 3, "moved")
        self.expect_served(moved, expected)
        unmoved.start().wait_for_confirmation()
        self.assertEqual(["1", "2"], [member["name"] for member in moved[0].cluster_status()["voters"]])
        self.assertEqual(0, unmoved.confirm_move().returncode)
        unmoved.wait_ready()
        self.wait_converged([*moved, unmoved])
        self.expect_served([*moved, unmoved], expected)

    def test_a_moved_member_of_a_pair_names_the_command_everywhere_and_counts_after_it(self) -> None:
        first, second = self.cluster(2)
        expected = self.write(first, 3, "before")
        second.stop()
        second.move()
        second.start().wait_for_confirmation()
        command = f"databend-metactl confirm-move --admin-api-address {second.admin_address}"
        self.assertIn(command, second.cluster_status()["waiting"])
        self.assertIn(command, second.failed_checks()["member"])
        self.assertIn(command, second.ctl("status").stderr)
        self.assertIn(command, json.dumps(json.loads(second.http("/v1/cluster/overview")[1])["findings"]))
        wait_for("the command in the log", lambda: command in second.logged())
        self.assertFalse(first.try_put("without", "quorum"))
        confirmed = metactl(*command.split()[1:])
        self.assertEqual(0, confirmed.returncode, confirmed.stderr)
        second.wait_ready()
        self.expect_served([first, second], expected | self.write(second, 3, "after"))
        self.assertNotIn("waiting", second.cluster_status())
        wait_for("the audit record", lambda: "AUDIT" in second.logged())

    def test_a_node_that_waits_for_no_confirmation_refuses_it(self) -> None:
        (node,) = self.cluster(1)
        refused = node.confirm_move()
        self.assertEqual(1, refused.returncode)
        self.assertIn("409", refused.stderr)
        node.put("k", "v")


class LostVolume(Lifecycle):
    def lose_volume(self, node: Node) -> None:
        node.kill()
        shutil.rmtree(node.raft_dir)

    def expect_to_return(self, node: Node, key: str) -> None:
        """Starts the emptied node, and checks that it serves `key` again and never reports the key as absent."""
        node.start()
        answer = wait_for(f"node {node.id} to answer a read", lambda: node.must_live() and node.ctl("get", "--key", key).stdout)
        self.assertIsNotNone(json.loads(answer))
        node.wait_ready()

    def test_the_first_node_and_then_another_come_back_as_members_with_empty_volumes(self) -> None:
        nodes = self.cluster(3)
        expected = self.write(nodes[0], 3, "before")
        for node in (nodes[0], nodes[2]):
            self.lose_volume(node)
            self.expect_to_return(node, "before/0")
            self.wait_converged(nodes)
        self.expect_served(nodes, expected | self.write(nodes[0], 3, "after"))

    def test_a_bootstrapped_node_rejoins_its_old_cluster_without_a_restart_if_it_has_acknowledged_no_write(self) -> None:
        nodes = self.cluster(3)
        expected = self.write(nodes[0], 3, "before")
        # Node 1 bootstraps a new cluster, because the other two nodes are paused and cannot claim it as their member.
        with nodes[1].frozen(), nodes[2].frozen():
            self.lose_volume(nodes[0])
            nodes[0].start().wait_ready()

        def has_joined() -> bool:
            self.assertEqual(200, nodes[0].http("/v1/health")[0])
            return nodes[0].must_live() and len(nodes[0].cluster_status().get("voters", [])) == 3

        wait_for("node 1 to be a member again", has_joined)
        nodes[0].wait_ready()
        self.expect_served(nodes, expected)
        self.assertEqual(0, nodes[0].stop())
        self.expect_served([nodes[0].start().wait_ready()], expected)


class SlowJoin(Lifecycle):
    def test_a_join_outlasts_its_timeouts_while_the_transfer_makes_progress(self) -> None:
        slow = TEMPLATE + "snapshot_send_rate = 100000\nsnapshot_chunk_size = 50000\nmax_applied_log_to_keep = 0\n"
        (first,) = self.form_cluster(1, slow)
        # Sending them takes 35 s at this `snapshot_send_rate`.
        values = {f"large/{number}": secrets.token_urlsafe(75_000) for number in range(35)}
        for key, value in values.items():
            first.put(key, value)
        first.http("/v1/ctrl/trigger_snapshot")
        wait_for("the log to be purged", lambda: first.cluster_status()["purged"])
        second = self.node(2, join=[f"localhost:{first.raft}"]).start("--wait-leader-timeout", "5000")
        wait_for("the join", lambda: second.must_live() and second.failed_checks() == {}, 2 * PATIENCE_SECONDS)
        self.expect_keys(second, {key: value.encode() for key, value in values.items()})


if __name__ == "__main__":
    unittest.main(verbosity=2)

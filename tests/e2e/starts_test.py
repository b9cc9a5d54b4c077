"""Tests starts as they happen in production: after a power cut, in any order, at a new address, and from copies of a data directory.

The configuration files keep what the operator first wrote: `single` for the first node, and `join` for the others."""

import contextlib
import itertools
import unittest

from harness import PATIENCE_SECONDS, STABLE_LEADER, TEMPLATE, ClusterTest, Writer, metactl, wait_for


class StartTest(ClusterTest):
    """Helpers that form a cluster, write keys, and check that the nodes serve them."""

    template = TEMPLATE

    def cluster(self, size):
        nodes = self.form_cluster(size, self.template)
        self.wait_converged(nodes)
        return nodes

    def wait_converged(self, nodes):
        """Waits until all nodes are voters, agree on the leader, and have applied its whole log. Returns (leader id, term, last log index)."""

        def agreed():
            states = [node.cluster_status() for node in nodes]
            seen = {(state["leader"]["name"], state["current_term"], state["last_log_index"], state["last_applied"]["index"])
                    if state.get("leader") else None for state in states}
            leader, term, last, applied = seen.pop() or (None, 0, 0, -1)
            complete = all(len(state.get("voters", [])) == len(nodes) for state in states)
            # `seen` is empty after the pop only if all nodes reported the same values.
            return (int(leader), term, last) if complete and not seen and last == applied else None

        return wait_for("all nodes to have applied what the leader has", agreed)

    def write(self, node, count, prefix):
        """Writes `count` keys under `prefix` through `node`, and returns them with their values."""
        written = {f"{prefix}/{number}": str(number).encode() for number in range(count)}
        for key, value in written.items():
            node.put(key, value.decode())
        return written

    def expect_served(self, nodes, expected):
        """Asserts that each node answers reads and holds every key and value in `expected`."""
        last = list(expected)[-1]
        for node in nodes:
            self.assertEqual(expected[last], node.get(last))
            self.expect_keys(node, expected)


class PowerCut(StartTest):
    def test_two_of_three_serve_again_without_the_node_that_join_names(self):
        first, second, third = self.cluster(3)
        expected = self.write(third, 10, "before")
        # What a restarted node knows about itself before any peer contacts it depends on whether its state was flushed, so both cases are tested.
        for flushed in (False, True):
            with self.subTest(flushed=flushed):
                if flushed:
                    for node in (second, third):
                        self.assertEqual(0, metactl("trigger-snapshot", "--admin-api-address", node.admin_address).returncode)
                        wait_for("the state to be durable", lambda node=node: node.cluster_status()["snapshot_last_log_id"])
                expected |= self.write(second, 3, f"last/{flushed}")
                for node in self.nodes:
                    node.kill()
                for node in (second, third):
                    node.start()
                for node in (second, third):
                    node.wait_started()
                expected |= self.write(third, 3, f"without/{flushed}")
                self.expect_served([second, third], expected)
        first.start().wait_started()
        self.expect_served([first], expected)

    def test_three_nodes_come_back_in_any_order(self):
        nodes = self.cluster(3)
        expected = self.write(nodes[1], 10, "before")
        for order in itertools.permutations(nodes):
            names = "".join(str(node.id) for node in order)
            with self.subTest(order=names):
                for node in nodes:
                    node.kill()
                early, middle, late = order
                early.start()
                wait_for("the first one to wait for a leader", lambda: early.must_live() and "for active leader" in early.output())
                middle.start()
                for node in (early, middle):
                    node.wait_started()
                expected |= self.write(early, 2, names)
                late.start().wait_started()
                self.expect_served(nodes, expected)

    def test_a_pair_comes_back_in_any_order(self):
        nodes = self.cluster(2)
        expected = self.write(nodes[1], 3, "before")
        for early, late in (nodes, reversed(nodes)):
            for node in nodes:
                node.kill()
            early.start()
            wait_for("the first one to wait for a leader", lambda: early.must_live() and "for active leader" in early.output())
            late.start()
            for node in nodes:
                node.wait_started()
            expected |= self.write(late, 2, f"late{late.id}")
            self.expect_served(nodes, expected)

    def test_a_member_that_finds_no_majority_ends_with_an_error_that_names_who_is_missing(self):
        nodes = self.cluster(3)
        for node in nodes:
            node.kill()
        alone = nodes[2].start("--wait-leader-timeout", "3000")
        self.assertEqual(1, alone.process.wait(timeout=PATIENCE_SECONDS))
        for missing in nodes[:2]:
            self.assertIn(f"{missing.id} at localhost:{missing.raft}", alone.error())

    def test_a_learner_starts_again_while_the_node_that_it_joined_by_is_gone(self):
        first, second, third = self.cluster(3)
        learner = self.node(4, join=[f"localhost:{first.raft}"]).start("--learner").wait_started()
        expected = self.write(second, 3, "before")
        for node in self.nodes:
            node.kill()
        for node in (second, third):
            node.start()
        learner.start("--learner")
        for node in (second, third, learner):
            node.wait_started()
        expected |= self.write(second, 3, "after")
        self.expect_served([second, third, learner], expected)
        self.assertEqual(["4"], [member["name"] for member in second.cluster_status()["non_voters"]])


class RestartAtTheSameAddress(StartTest):
    template = TEMPLATE + STABLE_LEADER

    def restart(self, nodes, end):
        """Ends the nodes by calling their method `end` (`stop` or `kill`), and starts them again."""
        for node in nodes:
            getattr(node, end)()
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_started()

    def test_a_start_that_follows_the_signal_at_once_waits_for_the_process_that_stops(self):
        self.template += 'stop_wait = "6s"\n'  # A pair needs both nodes, so a stop takes longer than a start waits for a running node.
        _, second = nodes = self.cluster(2)
        written = self.write(second, 1, "k")
        old = second.process
        old.terminate()
        second.start()
        self.assertEqual(0, old.wait(PATIENCE_SECONDS))
        self.assertIn("Waiting for the process that uses", second.wait_started().output())
        self.expect_served(nodes, written)

    def test_a_follower_that_restarts_where_it_was_adds_nothing_to_the_log(self):
        nodes = self.cluster(3)
        for end in ("stop", "kill"):
            before = self.wait_converged(nodes)
            follower = next(node for node in nodes if node.id != before[0])
            with self.subTest(end=end):
                self.restart([follower], end)
                self.assertEqual(before, self.wait_converged(nodes))

    def test_each_election_after_a_restart_adds_its_own_entry_and_no_other(self):
        nodes = self.cluster(3)
        for who, end in itertools.product(("leader", "all"), ("stop", "kill")):
            leader, term, last = self.wait_converged(nodes)
            with self.subTest(who=who, end=end):
                self.restart(nodes if who == "all" else [node for node in nodes if node.id == leader], end)
                _, term_after, last_after = self.wait_converged(nodes)
                self.assertLessEqual(last_after - last, term_after - term)

    def test_a_single_node_that_restarts_adds_the_entry_of_its_election_and_no_other(self):
        nodes = self.cluster(1)
        _, term, last = self.wait_converged(nodes)
        self.restart(nodes, "stop")
        self.assertEqual((1, term + 1, last + 1), self.wait_converged(nodes))


class Move(StartTest):
    def addresses(self, node):
        return {member["name"]: (member["endpoint"]["port"], member["grpc_api_advertise_address"]) for member in node.members()}

    def expect_each_node_can_move(self, nodes):
        """Moves each node in turn to new ports, then kills and restarts all nodes.

        Node 1 moves too, although the `join` setting of the other nodes keeps its old address."""
        expected = self.write(nodes[-1], 3, "before")
        for node in nodes:
            with self.subTest(moved=node.id):
                self.assertEqual(0, node.stop())
                node.move()
                node.start()
                node.wait_started()
                table = {str(member.id): (member.raft, member.grpc_address) for member in nodes}
                for member in nodes:
                    wait_for(f"node {member.id} to know the new address", lambda member=member: self.addresses(member) == table)
                expected |= self.write(node, 3, f"moved/{node.id}")
                self.expect_served(nodes, expected)
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_started()
        self.expect_served(nodes, expected)

    def test_a_single_node_that_moves_serves_at_its_new_address(self):
        self.expect_each_node_can_move(self.cluster(1))

    def test_a_member_of_three_that_moves_is_accepted_at_its_new_address(self):
        self.expect_each_node_can_move(self.cluster(3))

    def test_three_members_that_move_at_once_find_each_other_by_join(self):
        nodes = self.cluster(3)
        expected = self.write(nodes[-1], 3, "before")
        for node in nodes:
            node.kill()
        new_port_of = {old: new for node in nodes for old, new in node.new_ports().items()}
        for node in nodes:
            node.move(new_port_of)
            node.start()
        for node in nodes:
            node.wait_started()
        expected |= self.write(nodes[0], 3, "after")
        self.expect_served(nodes, expected)


class Copy(StartTest):
    template = TEMPLATE + STABLE_LEADER

    def clone(self, node, name, ports=None):
        clone = node.clone(self.path(name), ports)
        self.nodes.append(clone)
        return clone

    @contextlib.contextmanager
    def expect_undisturbed(self, members):
        """Asserts that, during this context, the members keep serving, keep their leader, and append only the clients' writes to their log."""
        leader, term, last = self.wait_converged(members)
        writer = Writer(*members)
        writer.start()

        def wait_for_more():
            goal = len(writer.acknowledged) + 2 * len(members)
            wait_for("writes to go on", lambda: writer.failures or len(writer.acknowledged) >= goal)

        try:
            wait_for_more()
            yield
            wait_for_more()
        finally:
            writer.stopping.set()
            writer.join()
        self.assertEqual([], writer.failures)
        self.assertEqual((leader, term, last + len(writer.acknowledged)), self.wait_converged(members))
        self.expect_served(members, dict(writer.acknowledged))
        for member in members:
            self.assertEqual({str(other.id): other.raft for other in members},
                             {other["name"]: other["endpoint"]["port"] for other in member.members()})

    def expect_refused(self, newcomer, incumbent):
        """Asserts that `newcomer` exits with an error that names the running member `incumbent`, and explains how to restore a copy as a new
        cluster."""
        self.assertEqual(1, newcomer.process.wait(timeout=PATIENCE_SECONDS))
        for part in (f"localhost:{incumbent.raft}", f"localhost:{newcomer.raft}", "restore", "--initial-cluster"):
            self.assertIn(part, newcomer.error())

    def test_a_copy_of_a_member_ends_with_an_error_and_the_cluster_does_not_notice(self):
        nodes = self.cluster(3)
        for node in nodes:
            copy = self.clone(node, f"copy{node.id}")
            with self.subTest(copied=node.id), self.expect_undisturbed(nodes):
                for _ in range(2):  # A service manager would restart the copy after it exits.
                    copy.start()
                    self.expect_refused(copy, node)

    def test_a_copy_with_the_host_name_of_its_original_exits_with_an_error_and_the_cluster_is_undisturbed(self):
        nodes = self.cluster(3)
        original = nodes[-1]
        copy = self.clone(original, "copy", {**original.new_ports(), original.raft: original.raft})
        with self.expect_undisturbed(nodes):
            copy.start("--raft-listen-host", "127.0.0.2")
            self.expect_refused(copy, original)

    def test_an_older_copy_that_replaced_a_stopped_member_keeps_the_membership_when_the_original_returns(self):
        *others, original = self.cluster(3)
        copy = self.clone(original, "copy")
        expected = self.write(original, 5, "before")
        self.assertEqual(0, original.stop())
        expected |= self.write(copy.start().wait_started(), 5, "moved")
        with self.expect_undisturbed([*others, copy]):
            original.start()
            self.expect_refused(original, copy)
        self.expect_served([*others, copy], expected)

    def test_the_commands_in_the_error_turn_a_copy_into_a_separate_cluster(self):
        nodes = self.cluster(2)
        expected = self.write(nodes[0], 5, "before")
        self.wait_converged(nodes)
        copy = self.clone(nodes[0], "copy")
        backup = self.path("copy/backup.jsonl")
        exported = metactl("export", "--raft-dir", copy.raft_dir, "--db", backup)
        self.assertEqual(0, exported.returncode, exported.stderr)
        with self.expect_undisturbed(nodes):
            restored = metactl("restore", "--db", backup, "--raft-dir", f"1={copy.raft_dir}", "--overwrite", "--initial-cluster",
                               f"1=localhost:{copy.raft}")
            self.assertEqual(0, restored.returncode, restored.stderr)
            copy.start().wait_started()
            expected |= self.write(copy, 5, "its/own")
            self.expect_served([copy], expected)
            self.assertEqual(["1"], [member["name"] for member in copy.cluster_status()["voters"]])
        self.assertIsNone(nodes[1].get("its/own/1"))


if __name__ == "__main__":
    unittest.main(verbosity=2)

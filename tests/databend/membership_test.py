"""Databend does not notice a leadership transfer, or that a node is added or removed."""

import re
import unittest

from harness import STABLE_LEADER, TEMPLATE, metactl, wait_for
from workload import WorkloadTest


class Membership(WorkloadTest):
    def wait_for_voters(self):
        wait_for("every node to be a voter", lambda: all(len(node.cluster_status().get("voters", [])) == len(self.nodes) for node in self.nodes))

    def node_in_use(self):
        """Returns the node at which a session waits for the table's lock."""

        def has_watches(node):
            return re.search(r"^metasrv_server_watchers [1-9]", node.http("/v1/metrics")[1], re.MULTILINE)

        self.wait_for_progress()
        return wait_for("a session that waits for the lock", lambda: next(filter(has_watches, self.nodes), None))

    def remove(self, node):
        """Follows docs/operate/remove-node.md: the node runs on for a while after its removal, and is then stopped."""
        others = [other for other in self.nodes if other is not node]

        def is_removed():
            metactl("member", "remove", str(node.id), "--yes", "--endpoints", ",".join(member.grpc_address for member in self.nodes))
            return all(len(other.members()) == len(others) for other in others)

        self.wait_for_progress()
        wait_for(f"the removal of node {node.id}", is_removed)
        self.wait_for_progress()
        self.assertEqual(0, node.stop())
        self.nodes.remove(node)
        self.wait_for_progress()

    def replace(self, node):
        """The new node gets the client port of the removed one, because the engine reads its endpoints only once."""
        self.remove(node)
        template = TEMPLATE.replace("{grpc}", str(node.grpc)) + STABLE_LEADER
        new_id = max(member.id for member in [node, *self.nodes]) + 1
        join = [f"localhost:{member.raft}" for member in self.nodes]
        self.node(new_id, join=join, template=template).start().wait_ready()
        self.wait_for_voters()

    def test_no_statement_fails_or_takes_effect_twice_when_leadership_is_transferred(self):
        with self.unnoticed_by_databend(self.form_cluster()):
            for node in self.nodes[::-1] * 2:
                self.make_leader(node)
                self.wait_for_progress()

    def test_no_statement_fails_or_takes_effect_twice_when_a_fourth_node_joins_and_leads(self):
        first = self.form_cluster()[0]
        fourth = self.node(4, join=[f"localhost:{first.raft}"], template=TEMPLATE + STABLE_LEADER)
        with self.unnoticed_by_databend(self.nodes):
            fourth.start().wait_ready()
            self.wait_for_voters()
            self.wait_for_progress()
            self.make_leader(fourth)

    def test_no_statement_fails_or_takes_effect_twice_when_a_follower_and_leaders_are_replaced(self):
        with self.unnoticed_by_databend(self.form_cluster()):
            self.replace(self.followers()[0])
            for _ in range(2):
                self.replace(self.wait_for_leader(self.nodes))

    def test_no_statement_fails_or_takes_effect_twice_when_the_node_in_use_is_replaced(self):
        with self.unnoticed_by_databend(self.form_cluster()):
            for _ in range(2):
                # The transfer separates the node in use from the leader, unless hints move the engine.
                self.make_leader(self.followers()[0])
                self.replace(self.node_in_use())


if __name__ == "__main__":
    unittest.main(verbosity=2)

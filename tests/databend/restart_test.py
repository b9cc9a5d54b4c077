"""Databend does not notice a graceful restart."""

import unittest

from workload import WorkloadTest


class Restart(WorkloadTest):
    def restart(self, node):
        self.wait_for_progress()
        self.assertEqual(0, node.stop())
        self.wait_for_progress()
        node.start().wait_ready()

    def test_no_statement_fails_or_takes_effect_twice_when_each_node_restarts(self):
        with self.unnoticed_by_databend(self.form_cluster()):
            self.restart(self.followers()[0])
            # Each node restarts as the leader, because hints move the engine there.
            for node in self.nodes:
                self.make_leader(node)
                self.restart(node)

    def test_no_statement_fails_or_takes_effect_twice_when_the_engine_does_not_list_the_leader(self):
        """The engine then ignores every hint, as it does when a node that was just added leads."""
        self.form_cluster()
        followers = self.followers()
        with self.unnoticed_by_databend(followers):
            for node in followers * 2:
                self.restart(node)


if __name__ == "__main__":
    unittest.main(verbosity=2)

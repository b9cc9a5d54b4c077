"""Five SQL sessions work while leaders are killed."""

import unittest

from harness import TEMPLATE
from workload import Inserter, WorkloadTest

SESSIONS = 5


class Failover(WorkloadTest):
    def test_no_acknowledged_row_is_lost_or_doubled_when_leaders_are_killed(self):
        # The engine does not retry a call whose connection is reset. Such a statement fails, and may have taken effect.
        engine = self.start_engine(self.start_cluster(TEMPLATE))
        with self.running([Inserter(engine.Session(), f"t{number}") for number in range(SESSIONS)]):
            for _ in range(3):
                leader = self.wait_for_leader(self.nodes)
                self.wait_for_progress()
                leader.kill()
                self.wait_for_progress()
                leader.start().wait_ready()
        for worker in self.workers:
            stored = worker.stored()
            self.assertEqual(sorted(set(stored)), stored, "doubled")
            self.assertEqual(set(), set(worker.acknowledged) - set(stored), "lost")


if __name__ == "__main__":
    unittest.main(verbosity=2)

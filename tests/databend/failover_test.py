"""Five SQL sessions work while nodes stop and start."""

import contextlib
import threading
import unittest

from fixture import DatabendTest, EngineError, numbers
from harness import STABLE_LEADER, TEMPLATE, wait_for

SESSIONS = 5
ROWS_PER_STEP = 8  # bounds the work of a session while the test waits for a node


class Worker(threading.Thread):
    """Inserts one number after the other into its table, and replaces and reads a view between the inserts."""

    def __init__(self, session, table):
        super().__init__()
        self.session, self.table = session, table
        self.acknowledged, self.errors = [], []
        self.goal = 0
        self.goal_changed = threading.Condition()

    def set_goal(self, rows):
        """The worker pauses when it has that many acknowledged rows; None ends it."""
        with self.goal_changed:
            self.goal = rows
            self.goal_changed.notify()

    def wait_for_work(self):
        with self.goal_changed:
            self.goal_changed.wait_for(lambda: self.goal is None or len(self.acknowledged) < self.goal)
            return self.goal is not None

    def run(self):
        number = 0
        while self.wait_for_work():
            number += 1
            try:
                self.session.execute(f"INSERT INTO {self.table} VALUES ({number})")
                self.acknowledged.append(number)
                self.session.execute(f"CREATE OR REPLACE VIEW count_{self.table} AS SELECT count(*) FROM {self.table}")
                self.session.execute(f"SELECT * FROM count_{self.table}")
            except EngineError as error:
                self.errors.append(str(error))

    def stored(self):
        return numbers(self.session, f"SELECT n FROM {self.table} ORDER BY n")


class Failover(DatabendTest):
    @contextlib.contextmanager
    def load(self, template):
        engine = self.start_engine(self.start_cluster(template))
        self.workers = [Worker(engine.Session(), f"t{number}") for number in range(SESSIONS)]
        for worker in self.workers:
            worker.session.execute(f"CREATE TABLE {worker.table} (n INT)")
        with contextlib.ExitStack() as running:
            for worker in self.workers:
                worker.start()
                running.callback(worker.join)
                running.callback(worker.set_goal, None)
            yield
            self.wait_for_progress()
        print(f"{sum(len(worker.acknowledged) for worker in self.workers)} acknowledged rows, {len(self.errors())} failed statements")

    def errors(self):
        return [error for worker in self.workers for error in worker.errors]

    def wait_for_progress(self):
        """Returns while the sessions still have work."""
        before = {worker: len(worker.acknowledged) for worker in self.workers}
        for worker, rows in before.items():
            worker.set_goal(rows + ROWS_PER_STEP)
        wait_for("new rows of every session", lambda: all(len(worker.acknowledged) > rows for worker, rows in before.items()))

    def work_without_then_start(self, node):
        self.wait_for_progress()
        node.start().wait_ready()

    def test_no_statement_fails_during_rolling_restarts(self):
        with self.load(TEMPLATE + STABLE_LEADER):
            for node in self.nodes * 2:
                self.wait_for_progress()
                self.assertEqual(0, node.stop())
                self.work_without_then_start(node)
        self.assertEqual([], self.errors())
        for worker in self.workers:
            self.assertEqual(worker.acknowledged, worker.stored())

    def test_no_acknowledged_row_is_lost_or_doubled_when_leaders_are_killed(self):
        # The engine does not retry a call whose connection is reset. Such a statement fails, and may have taken effect.
        with self.load(TEMPLATE):
            for _ in range(3):
                leader = self.wait_for_leader(self.nodes)
                self.wait_for_progress()
                leader.kill()
                self.work_without_then_start(leader)
        for worker in self.workers:
            stored = worker.stored()
            self.assertEqual(sorted(set(stored)), stored, "doubled")
            self.assertEqual(set(), set(worker.acknowledged) - set(stored), "lost")


if __name__ == "__main__":
    unittest.main(verbosity=2)

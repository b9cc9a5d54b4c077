"""SQL sessions that work without a pause, each in its own thread, and that know what their acknowledged statements have stored."""

import contextlib
import itertools
import threading

from fixture import DatabendTest, EngineError, numbers, rows
from harness import PATIENCE_SECONDS, wait_for

ERRORS_SHOWN = 10
UPDATERS = 4  # One of them holds the table's lock, so the others wait for it.


class Worker(threading.Thread):
    """Runs `step(1)`, `step(2)` and so on. A step appends its number to `acknowledged` when its write has succeeded."""

    def __init__(self, session, table):
        super().__init__()
        self.session, self.table = session, table
        self.acknowledged, self.errors = [], []
        self.stopping = threading.Event()

    def run(self):
        for number in itertools.count(1):
            if self.stopping.is_set():
                return
            try:
                self.step(number)
            except EngineError as error:
                self.errors.append(f"{type(self).__name__} of {self.table}, step {number}: {error}")


class Inserter(Worker):
    """Inserts one number after the other into its own table, and replaces and reads a view between the inserts."""

    def __init__(self, session, table):
        super().__init__(session, table)
        session.execute(f"CREATE TABLE {table} (n INT)")

    def step(self, number):
        self.session.execute(f"INSERT INTO {self.table} VALUES ({number})")
        self.acknowledged.append(number)
        self.session.execute(f"CREATE OR REPLACE VIEW count_{self.table} AS SELECT count(*) FROM {self.table}")
        self.session.execute(f"SELECT * FROM count_{self.table}")

    def stored(self):
        return numbers(self.session, f"SELECT n FROM {self.table} ORDER BY n")


class Updater(Worker):
    """Increments the only row of a table that it shares with other sessions."""

    def __init__(self, session, table):
        super().__init__(session, table)
        # The session waits for the lock as long as the harness would, so that a busy machine fails no statement.
        session.execute(f"SET acquire_lock_timeout = {PATIENCE_SECONDS}")

    def step(self, number):
        self.session.execute(f"UPDATE {self.table} SET n = n + 1")
        self.acknowledged.append(number)


class DdlWorker(Worker):
    """Creates, renames and drops a table. No statement has `IF EXISTS`, so one that the client resends after it took effect fails."""

    def step(self, number):
        self.session.execute(f"CREATE TABLE {self.table}_{number} (n INT)")
        self.session.execute(f"RENAME TABLE {self.table}_{number} TO {self.table}_{number}_renamed")
        self.session.execute(f"DROP TABLE {self.table}_{number}_renamed")
        self.acknowledged.append(number)


class WorkloadTest(DatabendTest):
    @contextlib.contextmanager
    def running(self, workers):
        """The workers make progress before the block begins and after it ends, so their statements overlap all of it."""
        self.workers = workers
        for worker in workers:
            worker.start()
        try:
            self.wait_for_progress()
            yield
            self.wait_for_progress()
        finally:
            for worker in workers:
                worker.stopping.set()
            for worker in workers:
                worker.join()
            print(f"{sum(len(worker.acknowledged) for worker in workers)} acknowledged steps, {len(self.errors())} failed statements",
                  *self.errors()[:ERRORS_SHOWN], sep="\n")

    def wait_for_progress(self):
        """Waits until every worker has completed a step that began after this call."""
        goals = {worker: len(worker.acknowledged) + 2 for worker in self.workers}
        wait_for("progress of every session", lambda: all(len(worker.acknowledged) >= goal for worker, goal in goals.items()))

    @contextlib.contextmanager
    def unnoticed_by_databend(self, endpoints):
        """Runs INSERT, UPDATE and DDL during the block, then checks that every statement has succeeded and taken effect once."""
        addresses = [node.grpc_address for node in endpoints]
        engine = self.start_engine(addresses)
        inserters = [Inserter(engine.Session(), f"inserted{number}") for number in range(2)]
        ddl_workers = [DdlWorker(engine.Session(), f"ddl{number}") for number in range(2)]
        # The updaters have an engine of their own. In a shared one, the hints that the other sessions get would move the client
        # away from a stopping node before a wait for the lock could fail there.
        updating_engine = self.start_engine(addresses, "updating-engine")
        session = updating_engine.Session()
        session.execute("CREATE TABLE counter AS SELECT 0::BIGINT AS n")
        updaters = [Updater(updating_engine.Session(), "counter") for _ in range(UPDATERS)]
        with self.running(inserters + updaters + ddl_workers):
            yield
        self.assertEqual([], self.errors())
        for inserter in inserters:
            self.assertEqual(inserter.acknowledged, inserter.stored())
        self.assertEqual([sum(len(updater.acknowledged) for updater in updaters)], numbers(session, "SELECT n FROM counter"))
        self.assertEqual([], rows(session, "SHOW TABLES LIKE 'ddl%'"))

    def errors(self):
        return [error for worker in self.workers for error in worker.errors]

    def make_leader(self, node):
        """Repeats the request, because a transfer is abandoned when its target is slow."""

        def leads():
            leader = self.wait_for_leader(self.nodes)
            if leader is not node:
                leader.http(f"/v1/ctrl/trigger_transfer_leader?to={node.id}")
            return leader is node

        wait_for(f"node {node.id} to lead", leads)

    def followers(self):
        leader = self.wait_for_leader(self.nodes)
        return [node for node in self.nodes if node is not leader]

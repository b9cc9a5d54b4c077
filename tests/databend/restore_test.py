"""Restores while the engine and its caches keep running."""

import shutil
import unittest

import archives
from fixture import DatabendTest, EngineError, numbers
from harness import STABLE_LEADER, wait_for


def table_id(session, name):
    return numbers(session, f"SELECT table_id FROM system.tables WHERE database = 'default' AND name = '{name}'")[0]


class Restore(DatabendTest):
    def log_time(self):
        """The time of a new log entry, in milliseconds."""
        written = archives.result_of("upsert", "--grpc-api-address", self.nodes[0].grpc_address, "--key", "clock", "--value", "v")
        return written["result"]["meta"]["proposed_at_ms"]

    def restore(self, *source):
        for node in self.nodes:
            node.kill()
            shutil.rmtree(node.raft_dir)
        directories = [argument for node in self.nodes for argument in ("--raft-dir", f"{node.id}={node.raft_dir}")]
        archives.result_of("restore", *source, *archives.members(self.nodes), *directories)
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            node.wait_ready()

    def test_a_running_engine_sees_the_rows_of_that_time_and_never_reuses_a_table_id(self):
        url = self.path("archive")
        session = self.start_engine(self.start_cluster(archives.template(url=url) + STABLE_LEADER)).Session()
        wait_for("the first full backup", lambda: archives.status(url))
        session.execute("CREATE TABLE changed AS SELECT number AS n FROM numbers(3)")
        session.execute("CREATE TABLE dropped AS SELECT 7 AS n")
        moment = self.log_time()
        wait_for("log time to advance", lambda: self.log_time() > moment)

        session.execute("UPDATE changed SET n = n + 10")
        session.execute("DROP TABLE dropped")
        session.execute("CREATE TABLE later AS SELECT 8 AS n")
        self.assertEqual([10, 11, 12], numbers(session, "SELECT n FROM changed ORDER BY n"))
        discarded_id = table_id(session, "later")
        archives.archived_write(self.nodes, url, "end")
        self.restore("--from", url, "--to-time", f"@{moment / 1000:.3f}")

        self.assertEqual([0, 1, 2], numbers(session, "SELECT n FROM changed ORDER BY n"))
        self.assertEqual([7], numbers(session, "SELECT n FROM dropped"))
        with self.assertRaisesRegex(EngineError, "^UnknownTable"):
            session.execute("SELECT n FROM later")
        session.execute("CREATE TABLE later AS SELECT 9 AS n")
        self.assertGreater(table_id(session, "later"), discarded_id)  # the id names the directory of the table's files
        session.execute("INSERT INTO changed SELECT n FROM later")
        self.assertEqual([0, 1, 2, 9], numbers(session, "SELECT n FROM changed ORDER BY n"))

    def test_a_table_that_is_created_after_the_restore_of_an_older_file_gets_an_id_that_the_original_never_had(self):
        session = self.start_engine(self.start_cluster()).Session()
        session.execute("CREATE TABLE kept AS SELECT 1 AS n")
        backup = self.path("backup.jsonl.zst")
        self.nodes[0].retried_ctl("export", "--db", backup)
        for number in range(3):
            session.execute(f"CREATE TABLE lost{number} AS SELECT 2 AS n")
        newest_id = table_id(session, "lost2")
        self.restore("--db", backup)

        session.execute("CREATE TABLE later AS SELECT 3 AS n")
        self.assertGreater(table_id(session, "later"), newest_id)
        session.execute("INSERT INTO later SELECT n FROM kept")
        self.assertEqual([1, 3], numbers(session, "SELECT n FROM later ORDER BY n"))

    def test_three_nodes_that_lose_all_directories_come_back_by_themselves(self):
        url = self.path("archive")
        endpoints = self.start_cluster(archives.template(url=url, if_empty="restore", upload_interval="200ms") + STABLE_LEADER)
        session = self.start_engine(endpoints).Session()
        session.execute("CREATE TABLE kept AS SELECT number AS n FROM numbers(3)")
        archives.archived_write(self.nodes, url, "end")
        for node in self.nodes:
            node.kill()
            shutil.rmtree(node.raft_dir)
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            node.wait_ready()
        session.execute("INSERT INTO kept VALUES (3)")
        self.assertEqual([0, 1, 2, 3], numbers(session, "SELECT n FROM kept ORDER BY n"))


if __name__ == "__main__":
    unittest.main(verbosity=2)

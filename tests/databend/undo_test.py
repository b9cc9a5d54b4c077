"""`undo` takes back a statement, while the engine and its caches keep running."""

import json
import os
import re
import shlex
import unittest

import archives
from fixture import DatabendTest, EngineError, rows
from harness import STABLE_LEADER, metactl, wait_for, write

SETUP = """
CREATE DATABASE shop
CREATE TABLE shop.items AS SELECT number AS id, number * 10 AS price FROM numbers(4)
CREATE VIEW shop.cheap AS SELECT id FROM shop.items WHERE price < 20
CREATE FUNCTION gross AS (net) -> net * 2
CREATE ROLE analyst
CREATE USER ada IDENTIFIED BY 'hunter2hunter2'
GRANT SELECT ON shop.* TO ROLE analyst
GRANT ROLE analyst TO ada
CREATE STAGE inbox
""".strip().splitlines()
ITEMS = "SELECT * FROM shop.items ORDER BY id"
# A mistake, and a query whose result it changes.
MISTAKES = {
    "DROP USER ada": "SHOW GRANTS FOR ada",
    "DROP ROLE analyst": "SHOW GRANTS FOR ROLE analyst",
    "REVOKE SELECT ON shop.* FROM ROLE analyst": "SHOW GRANTS FOR ROLE analyst",
    "DROP VIEW shop.cheap": "SELECT * FROM shop.cheap ORDER BY id",
    "DROP FUNCTION gross": "SELECT gross(21)",
    "ALTER TABLE shop.items DROP COLUMN price": ITEMS,
    "DROP TABLE shop.items": ITEMS,
    "DROP DATABASE shop": ITEMS,
    "DELETE FROM shop.items WHERE id > 0": ITEMS,
    "TRUNCATE TABLE shop.items": ITEMS,
    "CREATE OR REPLACE TABLE shop.items AS SELECT 7 AS id": ITEMS,
}


class Undo(DatabendTest):
    def setUp(self):
        super().setUp()
        self.url = self.path("archive")
        self.engine = self.start_engine(self.start_cluster(archives.template(url=self.url, upload_interval="100ms") + STABLE_LEADER))
        self.session = self.engine.Session()
        wait_for("the first full backup", lambda: archives.status(self.url))
        for statement in SETUP:
            self.session.execute(statement)

    def result(self, query):
        try:
            return rows(self.session, query)
        except EngineError as error:
            return str(error)

    def entries_of(self, statement):
        """The embedded engine sends no query id."""
        first = archives.last_applied(self.nodes) + 1
        self.session.execute(statement)
        return f"{first}..{archives.last_applied(self.nodes)}"

    def undo(self, entries, *flags):
        done = metactl("undo", entries, "--login", "root", "--archive", self.url, "--grpc-api-address", self.nodes[1].grpc_address, *flags)
        self.assertEqual(0, done.returncode, done.stderr)
        return done

    def test_one_command_takes_back_each_kind_of_mistake(self):
        for statement, query in MISTAKES.items():
            with self.subTest(statement):
                before = rows(self.session, query)
                entries = self.entries_of(statement)
                self.assertNotEqual(before, self.result(query))
                summary = json.loads(self.undo(entries, "--apply", "--output", "json").stdout.splitlines()[-1])
                self.assertEqual((1, []), (summary["transactions"], [text for text in summary["warnings"].values() if "a purge" not in text]))
                wait_for("the old result", lambda query=query, before=before: self.result(query) == before)
        self.session.execute("INSERT INTO shop.items VALUES (4, 40)")
        self.assertEqual(5, len(rows(self.session, ITEMS)))

    def test_a_load_with_copied_files_or_a_label_can_be_repeated_after_its_undo(self):
        os.mkdir(self.path("files"))
        write(self.path("files/items.csv"), "8,80\n")
        for load in (f"COPY INTO shop.items FROM 'fs://{self.path('files')}/' FILE_FORMAT = (TYPE = CSV)",
                     "INSERT /*+ SET_VAR(deduplicate_label='daily/1') */ INTO shop.items VALUES (9, 90)"):
            with self.subTest(load):
                before = rows(self.session, ITEMS)
                entries = self.entries_of(load)
                self.session.execute(load)  # Databend skips this repetition.
                loaded = rows(self.session, ITEMS)
                self.assertEqual(len(before) + 1, len(loaded))
                self.undo(entries, "--apply")
                wait_for("the old rows", lambda before=before: self.result(ITEMS) == before)
                self.session.execute(load)
                self.assertEqual(loaded, rows(self.session, ITEMS))
        cut = metactl("filter-tenant", "--tenant", "default", stdin=self.nodes[0].export())
        self.assertIn('"key":"daily/1"', cut.stdout, cut.stderr)

    def test_the_plan_shows_columns_and_bodies_and_warns_of_deleted_files(self):
        self.assertIn("changed: schema.price: absent -> UInt64", self.undo(self.entries_of("ALTER TABLE shop.items DROP COLUMN price")).stdout)
        self.assertIn("net * 2", self.undo(self.entries_of("DROP FUNCTION gross")).stdout)
        self.assertRegex(self.undo(self.entries_of("DROP STAGE inbox")).stderr, "WARN: .*inbox: DROP STAGE has deleted the files")
        self.assertRegex(self.undo(self.entries_of("DROP TABLE shop.items ALL")).stderr, "WARN: .*DROP TABLE ALL may have deleted the files")

    def test_a_new_session_has_the_global_setting_from_before_the_undone_statement(self):
        query = "SELECT value FROM system.settings WHERE name = 'max_result_rows'"
        self.session.execute("SET GLOBAL max_result_rows = 4321")
        for statement in "SET GLOBAL max_result_rows = 1234", "UNSET GLOBAL max_result_rows":
            entries = self.entries_of(statement)
            self.assertNotEqual([["'4321'"]], rows(self.engine.Session(), query))
            self.undo(entries, "--apply")
            self.assertEqual([["'4321'"]], rows(self.engine.Session(), query))

    def test_the_plan_names_privileges(self):
        self.assertRegex(self.undo(self.entries_of("GRANT ALL ON *.* TO ada")).stdout, r"Global: USAGE \| CREATE \| SELECT \| INSERT \| UPDATE")

    def test_an_undo_behind_a_purge_warns_and_the_printed_command_makes_the_table_readable_again(self):
        entries = self.entries_of("DELETE FROM shop.items WHERE id > 0")
        left = rows(self.session, ITEMS)
        self.session.execute("SET data_retention_time_in_days = 0")
        self.session.execute("OPTIMIZE TABLE shop.items PURGE")
        done = self.undo(entries, "--apply")
        self.assertRegex(done.stderr, "WARN: .*a purge may have deleted")
        self.assertIn("StorageNotFound", self.result(ITEMS))
        self.undo(*shlex.split(re.search(r"`databend-metactl undo (.*)`", done.stderr)[1]), "--apply")
        self.assertEqual(left, rows(self.session, ITEMS))


class Search(DatabendTest):
    def test_the_search_for_deletions_finds_the_one_delete_among_a_thousand_inserts(self):
        self.url = self.path("archive")
        node, = self.form_cluster(1, archives.template(url=self.url) + STABLE_LEADER + "busy_poll = false\n")
        self.session = self.start_engine([node.grpc_address]).Session()
        wait_for("the first full backup", lambda: archives.status(self.url))
        for statement in "SET max_threads = 1", *SETUP[:2]:
            self.session.execute(statement)
        for number in range(1000):
            self.session.execute(f"INSERT INTO shop.items VALUES ({10 + number}, 0)")
            if number == 600:
                self.session.execute("DELETE FROM shop.items WHERE id > 0")
        found = metactl("history", "--table", "shop.items", "--deleted", "--brief", "--archive", self.url, "--endpoints", self.nodes[0].grpc_address)
        self.assertRegex(found.stdout, r"\A\S+ +\d+ +table shop.items +DELETE +rows 605 -> 1 +SQL user root, query [-0-9a-f]{36}\n\Z")
        self.assertEqual(605, len(rows(self.session, re.search("SELECT .*", found.stderr)[0])))


class Flashback(DatabendTest):
    def test_the_advice_brings_back_rows_that_a_flashback_has_cut_off_from_time_travel(self):
        url = self.path("archive")
        node, = self.form_cluster(1, archives.template(url=url) + STABLE_LEADER)
        session = self.start_engine([node.grpc_address]).Session()
        wait_for("the first full backup", lambda: archives.status(url))
        for statement in "CREATE TABLE t (id INT)", "INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (2)":
            session.execute(statement)
        first = rows(session, "SELECT previous_snapshot_id FROM fuse_snapshot('default', 't') LIMIT 1")[0][0].strip("'")
        mistakes = []
        for statement in "DELETE FROM t WHERE id = 1", f"ALTER TABLE t FLASHBACK TO (SNAPSHOT => '{first}')":
            session.execute(statement)
            found = metactl("history", "--table", "default.t", "--brief", "--archive", url, "--endpoints", node.grpc_address)
            mistakes.append(found.stdout.splitlines()[-1].split()[1])
        session.execute("INSERT INTO t VALUES (3)")
        for statement in "CREATE TABLE other (id INT)", "INSERT INTO other VALUES (7)", "INSERT INTO t VALUES (4)":
            session.execute(statement)
        source = "--archive", url, "--endpoints", node.grpc_address
        for index in reversed(mistakes):
            refused = metactl("undo", index, *source, "--json")
            self.assertIn("Time travel no longer finds the old rows of table default.t", refused.stderr)
            self.assertNotIn(" AT (", refused.stderr)
        advice = json.loads(refused.stdout)
        session.execute(*advice["sql"])
        self.assertEqual(0, metactl(*shlex.split(advice["undo"])[1:], *source, "--apply").returncode)
        found = [sorted(rows(session, f"SELECT id FROM {table}")) for table in ("t", "t_new", "other")]
        self.assertEqual([[["1"], ["2"]], [["1"], ["3"], ["4"]], [["7"]]], found)


if __name__ == "__main__":
    unittest.main(verbosity=2)

"""`undo` takes back a statement, while the engine and its caches keep running."""

import json
import os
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
        self.session = self.start_engine(self.start_cluster(archives.template(url=self.url, upload_interval="100ms") + STABLE_LEADER)).Session()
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
                self.assertEqual((1, {}), (summary["transactions"], summary["warnings"]))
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
        self.assertRegex(self.undo(self.entries_of("DROP TABLE shop.items ALL")).stderr, "WARN: .*DROP TABLE ALL has deleted the files")


if __name__ == "__main__":
    unittest.main(verbosity=2)

"""An operator who knows only SQL's names finds and reverts a mistake, while other sessions write."""

import concurrent.futures
import json
import re
import shlex
import threading
import unittest

import archives
import large_state
from fixture import DatabendTest, EngineError, numbers, rows
from harness import STABLE_LEADER, metactl, wait_for
from http2 import field

WRITERS = 3
SETUP = """
CREATE DATABASE sales
CREATE TABLE sales.orders AS SELECT number AS id FROM numbers(3)
CREATE TABLE sales.items AS SELECT number AS id, number * 10 AS price FROM numbers(3)
CREATE ROLE analyst
CREATE ROLE ops
CREATE USER alice IDENTIFIED BY 'hunter2hunter2'
GRANT ROLE ops TO alice
GRANT SELECT ON sales.* TO ROLE analyst
GRANT OWNERSHIP ON sales.orders TO ROLE public
GRANT OWNERSHIP ON sales.items TO ROLE public
""".strip().splitlines() + [f"CREATE TABLE sales.pay{writer} (id INT)" for writer in range(WRITERS)]
# A mistake, the options that find it, and a query whose result it changes.
MISTAKES = [
    ("DROP TABLE sales.orders", "--table sales.orders", "SELECT * FROM sales.orders ORDER BY id"),
    ("ALTER TABLE sales.items DROP COLUMN price", "--table sales.items", "SELECT * FROM sales.items ORDER BY id"),
    ("DROP USER alice", "--sql-user alice", "SHOW GRANTS FOR alice"),
    ("DROP ROLE analyst", "--role analyst", "SHOW GRANTS FOR ROLE analyst"),
]


class Names(DatabendTest):
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.url = self.path("archive")
        self.engine = self.start_engine(self.start_cluster(archives.template(url=self.url, upload_interval="100ms") + STABLE_LEADER))
        self.session = self.engine.Session()
        wait_for("the first full backup", lambda: archives.status(self.url))
        for statement in SETUP:
            self.session.execute(statement)
        # The engine's session can give ownership only to `public`, so the test rewrites the role in field 1 of that record.
        items, = numbers(self.session, "SELECT table_id FROM system.tables WHERE name = 'items'")
        key = f"__fd_object_owners/default/table-by-id/{items}"
        owner = bytes(json.loads(self.tool("kv", "get", key, "--json").stdout)["data"]).replace(field(1, b"public"), field(1, b"analyst"))
        self.assertIsNotNone(large_state.transact(self.nodes[0], field(2, field(2, field(1, key.encode()) + field(2, owner)))))

    def tool(self, *arguments):
        done = metactl(*arguments, "--endpoints", self.nodes[0].grpc_address)
        self.assertEqual(0, done.returncode, done.stderr)
        return done

    def result(self, query):
        try:
            return sorted(rows(self.session, query))
        except EngineError as error:
            return str(error)

    def lasting_records(self):
        """Returns the records that the writers do not change. The engine rewrites the role `public` for each session."""
        busy = {str(id) for id in numbers(self.session, "SELECT table_id FROM system.tables WHERE name LIKE 'pay%'")}
        listed = map(json.loads, self.tool("kv", "list", "__fd_", "--json").stdout.splitlines())
        return {item["key"]: bytes(item["record"]["data"]) for item in listed
                if not (item["record"]["meta"] or {}).get("expire_at") and not {"public", "__fd_id_gen", *busy} & set(item["key"].split("/"))}

    def insert_until(self, stop, writer):
        session, count = self.engine.Session(), 0
        while not stop.is_set():
            session.execute(f"INSERT INTO sales.pay{writer} VALUES ({count})")
            count += 1
        return count

    def test_each_mistake_is_found_by_its_name_and_reverted_by_the_printed_command(self):
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
            writers = [pool.submit(self.insert_until, stop, writer) for writer in range(WRITERS)]
            try:
                for statement, options, query in MISTAKES:
                    with self.subTest(statement):
                        self.session.execute("INSERT INTO sales.orders VALUES (7)")  # It is the same object, but another statement.
                        before, records = self.result(query), self.lasting_records()
                        self.session.execute(statement)
                        self.assertNotEqual(before, self.result(query))
                        archives.wait_archived(self.nodes, self.url)
                        found = self.tool("history", *options.split(), "--deleted", "--brief", "--archive", self.url)
                        self.assertIn(options.split()[1] + "  " + statement.replace(" " + options.split()[1], ""), found.stdout)
                        printed = shlex.split(re.search(r"`databend-metactl (undo .*)`", found.stderr)[1])
                        self.tool(*printed, "--apply", "--archive", self.url)
                        self.assertEqual(records, self.lasting_records())
                        wait_for("the old result", lambda query=query, before=before: self.result(query) == before)
            finally:
                stop.set()
        for writer, inserted in enumerate(writers):
            self.assertGreater(inserted.result(), 0)
            self.assertEqual(list(range(inserted.result())), numbers(self.session, f"SELECT id FROM sales.pay{writer} ORDER BY id"))

    def test_sizes_and_top_name_the_tables(self):
        for _ in range(20):
            self.session.execute("CREATE OR REPLACE TABLE sales.tmp (id INT)")
        for _ in range(20):
            self.session.execute("INSERT INTO sales.pay0 VALUES (1)")
        top = self.tool("top", "--once").stdout
        self.assertRegex(top, r"__fd_table_by_id/\d+ \(table sales\.pay0\)")
        self.assertRegex(top, r"TABLE +ACCESSES/S +KEYS\nsales\.(pay0|tmp) ")
        report = json.loads(self.tool("top", "--once", "--json").stdout)
        summed, = (row for row in report["tables"] if row["object"]["name"] == "pay0")
        self.assertEqual(sum(row["count"] for row in report["keys"] if row["object"] == summed["object"]), summed["count"])
        self.assertIn("sales.pay0", [row.get("table") for row in json.loads(self.nodes[0].http("/v1/cluster/top/keys")[1])["keys"]])
        self.assertRegex(self.tool("sizes").stdout, r"TABLE OR PREFIX.*\nsales\.tmp +default .* \(19\) ")
        self.tool("export", "--db", self.path("backup.jsonl"))
        tables = [json.loads(self.tool("sizes", "--json", *source).stdout)["tables"] for source in ((), ("--db", self.path("backup.jsonl")))]
        self.assertEqual(*tables)


if __name__ == "__main__":
    unittest.main(verbosity=2)

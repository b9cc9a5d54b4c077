"""The guides that show records of Databend print what they show, after statements of the real engine."""

import os
import re
import subprocess
import unittest

import archives
from fixture import DatabendTest, numbers
from harness import BIN, STABLE_LEADER, wait_for, write
from manual import blocks_of, wrong_output


class Guides(DatabendTest):
    def setUp(self):
        super().setUp()
        self.url = self.path("archive")
        self.session = self.start_engine(self.start_cluster(archives.template(url=self.url, upload_interval="100ms") + STABLE_LEADER)).Session()
        wait_for("the first full backup", lambda: archives.status(self.url))
        write(self.path("context.toml"), f'endpoints = ["{self.nodes[0].grpc_address}"]\narchive = "{self.url}"\n')
        self.execute("CREATE DATABASE sales")

    def execute(self, *statements):
        for statement in statements:
            self.session.execute(statement)
        archives.wait_archived(self.nodes, self.url)

    def follow(self, script):
        environment = os.environ | {"PATH": f"{BIN}:{os.environ['PATH']}", "METACTL_CONTEXT": self.path("context.toml")}
        done = subprocess.run(["sh", "-ec", script], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stdout)
        return done.stdout

    def expect_output(self, page, printed):
        wrong = wrong_output(page, printed)
        self.assertFalse(wrong, "\n".join(wrong))

    def test_the_guide_to_undo_brings_back_the_rows_of_an_idle_table_and_of_a_written_one(self):
        page = "recover/undo.md"
        find_idle, plan, apply, find_written = blocks_of(page)
        os.mkdir(self.path("files"))
        write(self.path("files/day1.csv"), "".join(f"{number}\n" for number in range(151)))
        self.execute("CREATE TABLE sales.orders (id INT)", f"COPY INTO sales.orders FROM 'fs://{self.path('files')}/' FILE_FORMAT = (TYPE = CSV)",
                     "CREATE TABLE sales.pay AS SELECT * FROM sales.orders", "TRUNCATE TABLE sales.orders", "DELETE FROM sales.pay WHERE id >= 10")
        wait_for("the release of the table locks", lambda: numbers(self.session, "SELECT count(*) FROM system.locks") == [0])
        self.execute("INSERT INTO sales.pay VALUES (151)")
        printed = self.follow(find_idle)
        printed += self.follow(re.sub(r"undo \d+", re.search(r"undo \d+", printed)[0], plan + apply) + find_written)
        self.expect_output(page, printed)
        put_back, = blocks_of(page, "sql")
        self.execute(re.sub("'.*'", re.search("TIMESTAMP => ('.*')", printed)[1], put_back))
        for table, count in ("orders", 151), ("pay", 152):
            self.assertEqual(list(range(count)), numbers(self.session, f"SELECT id FROM sales.{table} ORDER BY id"))

    def test_the_guide_to_a_large_store_shows_copied_files_and_dropped_tables(self):
        page = "operate/dropped-tables.md"
        os.mkdir(self.path("files"))
        for number in range(200):
            write(self.path(f"files/{number}.csv"), f"{number}\n")
        self.execute("CREATE TABLE sales.events (id INT)", f"COPY INTO sales.events FROM 'fs://{self.path('files')}/' FILE_FORMAT = (TYPE = CSV)",
                     *15 * ["CREATE OR REPLACE TABLE sales.tmp (id INT)"])
        self.expect_output(page, self.follow(*blocks_of(page)))


if __name__ == "__main__":
    unittest.main(verbosity=2)

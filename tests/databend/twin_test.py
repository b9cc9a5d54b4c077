"""Two tenants get the same statements, and one of them also gets mistakes. After their undo, SQL cannot tell the tenants apart."""

import collections
import concurrent.futures
import http.server
import json
import os
import random
import re
import shlex
import threading
import unittest

import archives
from fixture import DatabendTest, EngineError, engine, numbers, rows
from harness import STABLE_LEADER, metactl, wait_for, write
from objects_test import EmptyIcebergCatalog
from twin_statements import EARLIER, FURTHER, MISTAKES, OTHER_OBJECTS, SETUP, TABLES

FIRST_SEED = int(os.environ.get("METASRV_FIRST_SEED", "0"))
SEEDS = int(os.environ.get("METASRV_TWIN_SEEDS", "30"))
MISTAKES_PER_SEED = int(os.environ.get("METASRV_TWIN_MISTAKES", "4"))
FILES = 4
WRITERS = 2


def mistake_number(number):
    """Each round has every kind of mistake once, in its own order."""
    lap, position = divmod(number, len(MISTAKES))
    return random.Random(lap).sample(MISTAKES, len(MISTAKES))[position]


class Tenant:
    def __init__(self, process, name, values):
        self.name, self.session, self.values = name, process.Session(name), values | {"tenant": name}

    def run(self, *statements):
        for statement in statements:
            if "{snapshot}" in statement:
                self.values["snapshot"] = rows(self.session, "SELECT previous_snapshot_id FROM fuse_snapshot('d', 't') LIMIT 1")[0][0].strip("'")
            self.session.execute(statement.format(**self.values))

    def answer(self, statement):
        """Returns the rows without their order and their times, or the name of the error."""
        try:
            table = self.session.execute(statement.format(**self.values))
        except EngineError as error:
            return str(error).partition(".")[0]
        return sorted(engine.rows_of(re.sub(r"\d{4}-\d\d-\d\d[ T][\d:.]+", "TIME", table.replace(self.name, "TENANT"))))

    def catalog(self, *queries):
        """Returns the grants, the tables with their rows and definitions, and the answers to `queries`."""
        self.run("CREATE ROLE reload", "DROP ROLE reload")  # which empties the engine's cache of roles
        found = {query: self.answer(query) for query in (TABLES, *queries)}
        found["grants"] = [[row[:2] for row in answer if "OWNERSHIP" not in row[0]] if isinstance(answer, list) else answer
                           for answer in map(self.answer, ("SHOW GRANTS FOR ROLE r", "SHOW GRANTS FOR u"))]
        for database, table, *_ in found[TABLES]:
            name = f"{database}.{table}".replace("'", "")
            found[name] = self.answer(f"SELECT * FROM {name}"), self.answer(f"SHOW CREATE TABLE {name}")
        return found


class Twins(DatabendTest):
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.url = self.path("archive")
        self.server, = self.form_cluster(1, archives.template(url=self.url, upload_interval="100ms") + STABLE_LEADER + "busy_poll = false\n")
        self.process = self.start_engine([self.server.grpc_address])
        self.process.Session().execute("SET GLOBAL max_threads = 1")  # The tables are tiny.
        wait_for("the first full backup", lambda: archives.status(self.url))
        for number in range(FILES):
            os.mkdir(self.path(f"files{number}"))
            write(self.path(f"files{number}/{number}.csv"), f"{100 + number},{number}\n")
        lake = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), EmptyIcebergCatalog))
        threading.Thread(target=lake.serve_forever).start()
        self.addCleanup(lake.shutdown)
        self.values = {"files": f"fs://{self.path('files')}", "port": lake.server_port}
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(WRITERS))
        self.outcomes = collections.Counter()

    def tool(self, *arguments):
        return metactl(*arguments, "--archive", self.url, "--endpoints", self.server.grpc_address, "--temp-dir", self.directory)

    def both(self, statement):
        self.log.append(statement)
        self.assertEqual(self.twin.answer(statement), self.erring.answer(statement), "\n".join(self.log))

    def await_unlocked(self):
        """Databend releases a table lock in the background, after its statement has ended."""
        wait_for("the release of the table locks", lambda: numbers(self.erring.session, "SELECT count(*) FROM system.locks") == [0])

    def write_elsewhere(self, writer, lap):
        table = f"busy.w{writer}"
        for statement in (f"INSERT INTO {table} VALUES ({lap}), (-1)", f"DELETE FROM {table} WHERE id < 0"):
            self.writers[writer].execute(statement)

    def apply(self, command):
        done = self.tool(*shlex.split(command)[1:], "--apply")
        self.assertEqual(0, done.returncode, "\n".join(self.log) + done.stderr)

    def undo_as_printed(self, mistake, first, last):
        """Returns the SQL and the command of the advice if the undo is refused, and otherwise None for both."""
        options = mistake.options.format(tenant=self.erring.name).split() + ["--since", str(first)] + (["--until", str(last)] if last else [])
        found = self.tool("history", "--brief", *options, *([] if "--prefix" in options else ["--tenant", self.erring.name]))
        self.log += [found.stdout, found.stderr]
        self.assertRegex(found.stdout, rf"\A\S+ +\d+ .*  {mistake.words}", "\n".join(self.log))
        if command := re.search(r"`databend-metactl undo .*`", found.stderr):
            self.apply(command[0].strip("`"))
            return None, None
        refused = self.tool("undo", found.stdout.split()[1], "--apply", "--json")
        self.assertEqual(1, refused.returncode, "\n".join(self.log))
        advice, rewind = (json.loads(refused.stdout)[field] for field in ("sql", "undo"))
        self.assertTrue(advice and all(step in found.stderr for step in [*advice, rewind or ""]), "\n".join(self.log) + refused.stderr)
        return advice, rewind

    def make_and_undo(self, mistake, draw, lap):
        for statement in mistake.needs:
            self.both(statement)
        later = mistake.later if mistake.detour or draw.random() < 0.3 else []
        self.log.append(f"mistake: {mistake.statements}, and then {later}")
        first = archives.last_applied(self.nodes) + 1
        writes = [self.pool.submit(self.write_elsewhere, writer, lap) for writer in range(WRITERS)]
        self.erring.run(*mistake.statements)
        last = archives.last_applied(self.nodes) if later else None
        self.erring.run(*later)
        for one in writes:
            one.result()
        self.await_unlocked()
        advice, rewind = self.undo_as_printed(mistake, first, last)
        if rewind:
            present = self.erring.answer("SELECT * FROM d.t")
            self.erring.run(*advice)
            self.apply(rewind)
            self.assertEqual(present, self.erring.answer("SELECT * FROM d.t_new"), "\n".join(self.log))
            self.erring.run("DROP TABLE d.t_new")
            return "rewound"
        if advice and advice[0].startswith("SELECT"):
            # The old rows are there. The tenants stay equal if the twin repeats what has not been undone.
            for query in advice:
                self.assertEqual(self.twin.answer(query.partition(" AT ")[0]), self.erring.answer(query), "\n".join(self.log))
            self.twin.run(*mistake.statements, *later)
            return "time travel"
        self.erring.run(*advice or [])
        undrops = bool(advice) and advice[-1].startswith("UNDROP")
        if advice and not undrops:
            self.assertEqual((None, None), self.undo_as_printed(mistake, first, last), "\n".join(self.log))
        if later:
            # The later statements have worked on a namesake, and their work must remain. The twin frees the name for them.
            away, back = mistake.detour
            self.twin.run(away, *(mistake.statements if undrops else []), *later, *(advice or [])[:1], back)
        return "renamed" if advice else "undone"

    def run_seed(self, seed):
        draw = random.Random(seed)
        self.log = []
        self.erring, self.twin = (Tenant(self.process, f"{side}{seed}", self.values) for side in ("erring", "twin"))
        self.writers = [self.process.Session(self.erring.name) for _ in range(WRITERS)]
        self.erring.run("CREATE DATABASE busy", *(f"CREATE TABLE busy.w{writer} (id INT)" for writer in range(WRITERS)))
        for tenant in self.erring, self.twin:
            tenant.run(*SETUP)

        def drawn(kinds):
            return [one.replace("#", str(draw.randrange(FILES))) for kind in kinds for one in kind.split("; ")]

        for statement in drawn(draw.choices(EARLIER, k=3)):
            self.both(statement)
        for lap in range(MISTAKES_PER_SEED):
            outcome = self.make_and_undo(mistake_number(seed * MISTAKES_PER_SEED + lap), draw, lap)
            self.outcomes[outcome] += 1
            if outcome != "undone" and lap + 1 < MISTAKES_PER_SEED:  # The next mistake needs the objects as they were.
                self.assertEqual(self.twin.catalog(), self.erring.catalog(), "\n".join(self.log))
                for tenant in self.erring, self.twin:
                    tenant.run("DROP DATABASE IF EXISTS d_new", "DROP DATABASE d", *SETUP)
        self.assertEqual(self.twin.catalog(*OTHER_OBJECTS), self.erring.catalog(*OTHER_OBJECTS), "\n".join(self.log))
        for statement in drawn(draw.sample(FURTHER, len(FURTHER))):
            self.both(statement)
        self.assertEqual(self.twin.catalog(), self.erring.catalog(), "\n".join(self.log))
        for writer in range(WRITERS):
            self.assertEqual([[str(lap)] for lap in range(MISTAKES_PER_SEED)], sorted(rows(self.erring.session, f"SELECT id FROM busy.w{writer}")))

    def test_a_tenant_whose_mistakes_are_undone_equals_its_twin(self):
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
            with self.subTest(seed=seed):
                self.run_seed(seed)
            if seed % 5 == 4:  # A new full backup keeps the replays short.
                self.assertEqual(0, metactl("backup", "now", "--endpoints", self.server.grpc_address).returncode)
        print(dict(self.outcomes))
        self.assertGreater(self.outcomes["undone"], self.outcomes.total() / 2)


if __name__ == "__main__":
    unittest.main(verbosity=2)

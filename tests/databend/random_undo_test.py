"""After `undo` of one of many random statements, SQL shows the same objects as after a run that omits it."""

import collections
import contextlib
import json
import os
import random
import re
import unittest

import archives
from fixture import DatabendTest, EngineError, rows
from harness import STABLE_LEADER, metactl, wait_for

FIRST_SEED = int(os.environ.get("METASRV_FIRST_SEED", "0"))
SEEDS = int(os.environ.get("METASRV_UNDO_SEEDS", "40"))
STATEMENTS = 12
# `~` stands for the prefix that keeps the objects of two runs apart.
SETUP = ["CREATE DATABASE ~d0", "CREATE TABLE ~d0.t0 (id INT)", "CREATE ROLE ~r0", "CREATE USER ~u0 IDENTIFIED BY 'hunter2hunter2'"]
# Only a renaming gives a name with `new`, so such a name stands for one object.
KINDS = """
CREATE DATABASE ~d{i}
CREATE OR REPLACE DATABASE ~d{i}
DROP DATABASE {d}
UNDROP DATABASE {d}
ALTER DATABASE {d} RENAME TO ~new{n}_
CREATE TABLE {d}.t{i} (id INT)
CREATE TABLE {d}.t{i} AS SELECT {n} AS id
CREATE OR REPLACE TABLE {d}.t{i} (id INT)
INSERT INTO {d}.{t} (id) VALUES ({n})
ALTER TABLE {d}.{t} ADD COLUMN c{n} INT DEFAULT {n}
ALTER TABLE {d}.{t} RENAME TO new{n}_
DROP TABLE {d}.{t}
UNDROP TABLE {d}.{t}
CREATE ROLE {r}
DROP ROLE {r}
CREATE USER {u} IDENTIFIED BY 'hunter2hunter2'
DROP USER {u}
GRANT ROLE {r} TO {u}
REVOKE ROLE {r} FROM {u}
GRANT SELECT ON {d}.* TO ROLE {r}
GRANT INSERT ON {d}.{t} TO ROLE {r}
CREATE OR REPLACE FUNCTION {f} AS (x) -> x + {n}
GRANT USAGE ON UDF {f} TO ROLE {r}
DROP FUNCTION {f}
CREATE OR REPLACE SEQUENCE {s}
SELECT nextval({s})
DROP SEQUENCE {s}
""".strip().splitlines()

Statement = collections.namedtuple("Statement", "text first last")


class RandomUndo(DatabendTest):
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.url = self.path("archive")
        node, = self.form_cluster(1, archives.template(url=self.url, upload_interval="50ms") + STABLE_LEADER)
        self.session = self.start_engine([node.grpc_address]).Session()
        wait_for("the first full backup", lambda: archives.status(self.url))

    def succeeds(self, text, prefix):
        with contextlib.suppress(EngineError):
            self.session.execute(text.replace("~", prefix))
            return True
        return False

    def run_random(self, draw, prefix):
        """Returns the statements that have succeeded, each with its entries."""
        names = {"d": ["~d0", "~d1"], "t": ["t0", "t1"], **{kind: [f"~{kind}0", f"~{kind}1"] for kind in "rufs"}}
        done = []
        while len(done) < STATEMENTS:
            kind = draw.choice(KINDS)
            text = kind.format(n=len(done), i=draw.randrange(2), **{key: draw.choice(pool) for key, pool in names.items()})
            first = archives.last_applied(self.nodes) + 1
            if not self.succeeds(text, prefix):
                continue
            done.append(Statement(text, first, archives.last_applied(self.nodes)))
            if "RENAME" in kind:
                names["d" if "DATABASE" in kind else "t"].append(text.split()[-1])
        return done

    def objects(self, prefix):
        def own(query):
            return sorted(row for row in rows(self.session, query) if row[0].startswith(f"'{prefix}"))

        found = {"databases": own("SELECT name FROM system.databases"), "users": own("SELECT name, roles FROM system.users"),
                 "functions": own("SELECT name, definition FROM system.user_functions"),
                 "sequences": [row[:3] for row in own("SHOW SEQUENCES")]}
        for database in (name.strip("'") for name, in found["databases"]):
            for table in (name.strip("'") for name, in rows(self.session, f"SHOW TABLES FROM {database}")):
                found[f"{database}.{table}"] = sorted(rows(self.session, f"SELECT * FROM {database}.{table}"))
        for role in (name.strip("'") for name, in own("SELECT name FROM system.roles")):
            found[role] = sorted(row[-1] for row in rows(self.session, f"SHOW GRANTS FOR ROLE {role}") if "OWNERSHIP" not in row[0])
        return json.loads(json.dumps(found).replace(prefix, "~"))

    def run_without(self, omitted, statements, prefix):
        """Later statements reach an object by its old name if its renaming is omitted."""
        words = omitted.text.split()
        for statement in statements:
            if statement is not omitted:
                text = statement.text.replace(words[-1], words[2].split(".")[-1]) if "RENAME" in words else statement.text
                self.succeeds(text, prefix)

    def outcome_of(self, seed):
        draw, undone, model = random.Random(seed), f"a{seed}_", f"b{seed}_"
        self.assertTrue(all(self.succeeds(text, prefix) for prefix in (undone, model) for text in SETUP))
        statements = self.run_random(draw, undone)
        mistake = draw.choice([one for one in statements if one.last >= one.first and not one.text.startswith("SELECT")])
        done = metactl("undo", f"{mistake.first}..{mistake.last}", "--archive", self.url, "--grpc-api-address", self.nodes[0].grpc_address,
                       "--temp-dir", self.directory, "--apply")
        if done.returncode != 0:
            self.assertRegex(done.stderr, r"(?s)Error: .*(cannot be undone.*(entry \d+|no longer agree)|has changed no key)")
            return "refused"
        if re.search("WARN: (?!.*a purge)", done.stderr):
            return "warned"
        self.run_without(mistake, statements, model)
        self.session.execute(f"CREATE ROLE reload{seed}")  # which empties the engine's cache of roles
        script = "\n".join(("undone: " if one is mistake else "") + one.text for one in statements)
        self.assertEqual(self.objects(model), self.objects(undone), script)
        return "equal"

    def test_an_undo_equals_the_omission_of_its_statement_or_is_refused_or_warns(self):
        outcomes = collections.Counter()
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
            with self.subTest(seed=seed):
                outcomes[self.outcome_of(seed)] += 1
        print(dict(outcomes))
        self.assertGreater(outcomes["equal"], SEEDS / 2)


if __name__ == "__main__":
    unittest.main(verbosity=2)

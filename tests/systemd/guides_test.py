"""Runs the guides' commands as a user without root, on a cluster from `init` and on a migrated one, and compares the output that they show."""

import collections
import datetime
import os
import pty
import re
import shutil
import ssl
import tomllib
import unittest
from pathlib import Path

import isolation
import upstream
from harness import wait_for
from machine import CONFIG, MachineTest
from manual import DOCS, blocks_of, wrong_output

GUIDES = [str(page.relative_to(DOCS)) for part in ("start", "deploy", "operate", "recover") for page in (DOCS / part).glob("*.md")]
HOSTS = ("meta-1", "meta-2", "meta-3")
USER = "__fd_users/default/%27alice%27%40%27%25%27"
EXAMPLE_ARCHIVE = "s3://bucket/meta"
PROMPT = "Continue? [y/N] "  # A terminal also shows the answer.
# These guides need Databend's engine, Kubernetes or the image, so the tests of those compare their output.
COMPARED_ELSEWHERE = {"operate/dropped-tables.md", "recover/undo.md", "deploy/kubernetes.md", "deploy/container.md"}


class Guides(MachineTest):
    """Runs the guides that apply once a cluster exists, one method for each. `keys` holds the keys that the cluster must contain."""

    def setUp(self):
        super().setUp()
        os.environ["no_proxy"] = "*"
        self.unrun = {(page, number) for page in GUIDES for number in range(len(blocks_of(page)))}
        self.printed = collections.defaultdict(str)
        self.machines = {number: self.machine(number) for number in (1, 2, 3)}
        self.keys = set()

    def attempt(self, script):
        """Runs `script` in a pseudo-terminal on which "yes" has been typed, as the answer to a confirmation prompt."""
        user, terminal = pty.openpty()
        os.write(user, b"yes\n")
        try:
            return self.operator.attempt(script, stdin=terminal)
        finally:
            os.close(user)
            os.close(terminal)

    def script(self, page, *numbers):
        """Returns the shell blocks of `page` with the given numbers, or all of them, as one script. Marks those blocks as run."""
        blocks = blocks_of(page)
        numbers = numbers or range(len(blocks))
        self.unrun -= {(page, number) for number in numbers}
        return "".join(blocks[number] for number in numbers).replace(EXAMPLE_ARCHIVE, self.archive_url)

    def follow(self, page, *numbers, instead=("", "")):
        """Runs those blocks, which must succeed. Returns what a terminal would show."""
        script = self.script(page, *numbers).replace(*instead)
        done = self.attempt(f"exec 2>&1\n{script}")
        self.assertEqual(0, done.returncode, f"{page}:\n{script}\n{done.stdout[-3000:]}")
        self.printed[page] += done.stdout
        return done.stdout

    def use_the_context(self):
        self.operator.environment["METACTL_CONTEXT"] = f"{self.operator.HOME}/meta-cluster/context.toml"

    def ids(self):
        return [member["id"] for member in self.members()]

    def leader(self):
        return next((member["id"] for member in self.members() if member["role"] == "leader"), None)

    def expect_keys(self):
        self.assertEqual(sorted(self.keys), self.tool("kv", "list", "--keys-only").split())

    def put(self, key):
        self.tool("kv", "put", key, "value")
        self.keys.add(key)

    def lose(self, *numbers):
        for number in numbers:
            self.machines[number].destroy()
        for number in numbers:
            self.machines[number] = self.machine(number)

    def deploy_replacements(self, *numbers):
        for number in numbers:
            self.follow("recover/lost-node.md", 0, instead=("host=meta-2", f"host=meta-{number}"))

    def run_every_guide(self, setup_steps, guides_of_other_setups):
        for guide in (*setup_steps, self.operate, self.change_passwords, self.replace_the_ca, self.grow_and_shrink, self.downgrade_and_upgrade,
                      self.undo, self.back_up, self.rehearse, self.lose_a_node, self.force_a_quorum, self.restore_to_a_time, self.restore_a_survivor,
                      self.restore_volume_snapshots, self.salvage):
            print(guide.__name__, flush=True)
            guide()
        self.assertEqual(guides_of_other_setups, {page for page, _ in self.unrun})
        compared = set(GUIDES) - guides_of_other_setups - COMPARED_ELSEWHERE
        wrong = [message for page in sorted(compared) for message in wrong_output(page, self.printed[page].replace(PROMPT, f"{PROMPT}yes\n"))]
        self.assertFalse(wrong, "\n".join(wrong))

    def adopt_and_secure(self):
        page = "deploy/secure-running-cluster.md"
        before = [tomllib.loads(machine.path(CONFIG).read_text())["raft_config"] for machine in self.machines.values()]
        self.follow("deploy/adopt.md")
        self.use_the_context()
        self.put("kept")
        self.machines[2].run(f"echo '# Edited after the adoption.' >>{CONFIG}")
        self.assertIn("cmp:", self.attempt(self.script(page, 0, 1)).stderr)
        self.follow("deploy/adopt.md")
        self.follow(page, 0, 1)
        self.follow(page, 0, 2)
        counters = self.follow(page, 3)
        self.assertIn("plaintext", counters)
        self.put("secured")
        self.assertEqual(counters, self.follow(page, 3))
        self.follow(page, 0, 4)
        self.assertNotIn("WARN", self.attempt_tool("status", "--check").stderr)
        self.assertIn("# Edited after the adoption.", self.machines[2].path(CONFIG).read_text())
        self.assertNotEqual(0, self.operator.attempt("METACTL_CONTEXT= databend-metactl --endpoints meta-1:9191 kv get kept").returncode)
        for machine, old in zip(self.machines.values(), before):
            config = tomllib.loads(machine.path(CONFIG).read_text())
            old.pop("single", None)
            self.assertEqual(old, {key: config["raft_config"][key] for key in old})
            documented = tomllib.loads(*blocks_of("recover/backup.md", "toml"))["backup"]
            self.assertEqual(documented | {"url": documented["url"].replace(f"{EXAMPLE_ARCHIVE}?", f"{self.archive_url}&")}, config["backup"])
        documented, written = (tomllib.loads(text)["meta"] | {"password": ""}
                               for text in (*blocks_of("deploy/databend.md", "toml"), Path("meta-cluster/query.toml").read_text()))
        self.assertEqual(written, documented)
        self.expect_keys()

    def operate(self):
        self.follow("operate/monitoring.md")
        self.assertIn("app/greeting\thello\n", self.follow("operate/keys.md"))
        self.assertIn("admin@", self.follow("operate/slow.md"))
        self.follow("operate/configuration.md", 0)
        leader = self.leader()
        self.follow("operate/configuration.md", 1)
        wait_for("another leader", lambda: self.leader() not in (None, leader))
        self.follow("operate/certificates.md", 0)
        for host in HOSTS:
            renewed = Path(f"meta-cluster/nodes/{host}/security/node.crt").read_text()
            wait_for(f"{host} to load its certificate", lambda: ssl.get_server_certificate((host, 28002)) == renewed)
        self.follow("operate/bug-report.md")
        self.expect_keys()

    def change_passwords(self):
        page = "operate/passwords.md"
        self.follow(page, 0, 1)
        wait_for("the new secrets on all nodes", lambda: self.attempt_tool("status", "--check").returncode == 0)
        self.follow(page, 2, 3)
        wait_for("the second login on all nodes", lambda: self.attempt(self.script(page, 4)).returncode == 0)
        old_login = r"\s+".join(map(re.escape, blocks_of(page, "toml")[0].split()))
        for config in (machine.path(CONFIG) for machine in self.machines.values()):
            config.write_text(re.sub(old_login, "", config.read_text()))
        check = self.script(page, 5)
        self.printed[page] += wait_for("the end of the old login", lambda: "Unknown user" in (errors := self.attempt(check).stderr) and errors)
        self.follow("deploy/adopt.md", instead=(f" --backup-url '{self.archive_url}' --s3-credentials s3-credentials", ""))
        self.assertEqual("query2", tomllib.loads(Path("meta-cluster/query.toml").read_text())["meta"]["username"])

    def replace_the_ca(self):
        old = Path("meta-cluster/ca.crt").read_text()
        for step in (2, 3, 4):
            self.follow("operate/certificates.md", 1, step)
        for machine in self.machines.values():
            self.assertNotIn(old, machine.path("/etc/databend/security/ca.crt").read_text())
        self.expect_keys()

    def grow_and_shrink(self):
        before = self.ids()
        trial = self.machine(5)
        shutil.copy(self.package, trial.path("/root"))
        self.printed["start/quick-start.md"] = trial.run("cd /root\nexec 2>&1\n" + self.script("start/quick-start.md"))
        trial.destroy()
        fourth = self.machine(4)
        self.follow("operate/add-node.md")
        added = str(max(before) + 1)
        self.assertEqual([*before, int(added)], self.ids())
        self.tool("transfer-leader", "--to", added)
        self.follow("operate/remove-node.md")
        self.assertEqual(before, self.ids())
        self.assertEqual("", fourth.run("find /etc/databend /srv /var/lib/databend -type f"))
        fourth.destroy()

    def downgrade_and_upgrade(self):
        (current,) = {member["version"] for member in self.members()}
        self.follow("operate/downgrade.md")
        self.assertNotIn(current, [member["version"] for member in self.members()])
        self.put("older")
        self.follow("operate/upgrade.md")
        self.assertEqual({current}, {member["version"] for member in self.members()})
        self.expect_keys()

    def undo(self):
        page = "recover/undo.md"
        self.put(USER)
        self.tool("kv", "delete", USER)
        found = re.search(r"`databend-metactl (undo \d+)", self.follow(page, 0, instead=("--table sales.orders", "--sql-user alice")))
        self.follow(page, 1, 2, 3, instead=(re.search(r"undo \d+", self.script(page, 1))[0], found[1]))
        self.assertRegex(self.follow("operate/dropped-tables.md"), r"__fd_users/ +default +\d+ bytes +1 ")
        self.expect_keys()

    def back_up(self):
        self.assertIn("Findings: 0\n", self.follow("recover/backup.md"))
        self.assertIn(f"GenericKV: {len(self.keys)}\n", self.follow("recover/export.md"))

    def rehearse(self):
        page, copy = "recover/restore.md", ("meta-cluster/", "rehearsal/")
        machine = self.machine(4)
        self.tool("init", "--dir", "rehearsal", "meta-4")
        deploy = self.script("recover/lost-node.md", 0).replace("host=meta-2", "host=meta-4").replace(*copy)
        self.assertEqual(0, self.attempt(deploy).returncode)
        self.follow(page, 6)
        self.follow(page, 2, 3, 4, instead=copy)
        self.follow(page, 7)
        self.assertEqual("value", machine.run(f"databend-metactl -c {CONFIG} kv get kept"))
        machine.destroy()

    def lose_a_node(self):
        self.lose(1)
        self.deploy_replacements(1)
        self.follow("recover/lost-node.md", 1)
        self.assertEqual("value", self.machines[1].run(f"databend-metactl -c {CONFIG} kv get kept"))
        self.assertIn("File exists", self.attempt(self.script("recover/lost-node.md", 0)).stderr)

    def force_a_quorum(self):
        before = self.ids()
        self.lose(2, 3)
        # The surviving node refuses to force a quorum for some seconds after the last message from its leader.
        page = "recover/force-quorum.md"
        script = f"exec 2>&1\n{self.script(page)}"
        self.printed[page] += wait_for("the forced quorum", lambda: (done := self.attempt(script)).returncode == 0 and done.stdout)
        self.deploy_replacements(2, 3)
        self.follow("recover/lost-node.md", 1)
        self.assertEqual(before, self.ids())
        self.expect_keys()

    def restore_to_a_time(self):
        moment = datetime.datetime.now(datetime.UTC).isoformat()
        self.tool("kv", "put", "later", "value")
        wait_for("the write in the archive", lambda: "later" in self.attempt_tool("history", "later").stdout)
        self.follow("recover/restore.md", 0, instead=("2026-12-24T13:05:00Z", moment))
        self.assertIn("do not serve the data", self.attempt(self.script("recover/restore.md", 5)).stderr)
        self.follow("recover/restore.md", 2, 3, 4, 5)
        self.expect_keys()

    def restore_a_survivor(self):
        self.put("survives")
        self.machines[1].run(f"databend-metactl -c {CONFIG} kv get survives")
        self.lose(2, 3)
        self.follow("recover/lost-quorum.md")
        self.deploy_replacements(2, 3)
        self.follow("recover/restore.md", 1, 2, 3, 4, 5)
        self.expect_keys()

    def restore_volume_snapshots(self):
        for number in (3, 1, 2):
            self.put(f"before-snapshot-{number}")
            self.machines[number].run(f"databend-metactl -c {CONFIG} kv get before-snapshot-{number}\n"
                                      "kill -STOP $(systemctl show -P MainPID databend-meta)\n"
                                      "cp -a $(databend-metactl raft-dir) /snapshot\nkill -CONT $(systemctl show -P MainPID databend-meta)")
            self.tool("wait-ready")
        self.tool("kv", "put", "lost", "value")
        self.follow("recover/volume-snapshots.md", 0)
        for machine in self.machines.values():
            machine.run("directory=$(databend-metactl raft-dir) && rm -r $directory && mv /snapshot $directory")
        self.follow("recover/volume-snapshots.md", 1)
        self.expect_keys()

    def salvage(self):
        self.machines[1].run("systemctl stop databend-meta && rm $(databend-metactl raft-dir)/df_meta/V004/state/CURRENT")
        self.follow("recover/corrupt-data.md")
        self.assertIn('"survives"', Path("salvaged.jsonl").read_text())


class NewCluster(Guides):
    def test_every_guide_works(self):
        self.run_every_guide([self.deploy, self.adopt_and_secure], {"deploy/migrate.md", "deploy/back-to-upstream.md"})

    def deploy(self):
        self.follow("deploy/cluster.md")
        self.assertEqual("", self.machines[1].run("grep -hE ' (WARN|ERROR) ' /var/log/databend/*[0-9].log || true"))


class MigratedCluster(Guides):
    def test_every_guide_works(self):
        self.run_every_guide([self.give_up_after_one_follower, self.migrate, self.go_back_with_new_writes, self.migrate,
                              self.adopt_and_secure], {"deploy/cluster.md"})

    def give_up_after_one_follower(self):
        for machine in self.machines.values():
            upstream.install(self.operator, machine)
        self.keys = set(upstream.KEYS)
        self.follow("deploy/migrate.md", 0, 1)
        self.follow("deploy/migrate.md", 2, 3, instead=("in meta-1 meta-2 meta-3", "in meta-3"))
        self.assertEqual(1, len(self.attempt_tool("member", "list", "--endpoints", "meta-3:9191").stderr.splitlines()))
        self.assertIn("upstream", self.attempt_tool("member", "force-quorum", "meta-3", "--yes", "--endpoints", "meta-3:9191").stderr)
        self.follow("deploy/back-to-upstream.md", 0, 1, 3, instead=("meta-1 meta-2 meta-3", "meta-3"))
        wait_for("upstream", lambda: upstream.is_running(self.machines[3]))

    def migrate(self):
        self.assertIn("Ready: 3 members", self.follow("deploy/migrate.md"))
        self.operator.environment["METACTL_ENDPOINTS"] = "meta-1:9191"
        self.assertEqual(list(upstream.HOSTS), self.ids())
        self.expect_keys()
        self.put(f"after-migration-{len(self.keys)}")
        del self.operator.environment["METACTL_ENDPOINTS"]

    def go_back_with_new_writes(self):
        self.follow("deploy/back-to-upstream.md", 0, 2, 3)
        for machine in self.machines.values():
            upstream.finish_import(machine)


if __name__ == "__main__":
    isolation.enter()
    unittest.main(verbosity=2)

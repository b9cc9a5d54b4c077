"""The guides of docs/, run from their code blocks on machines with systemd and the Debian package."""

import base64
import datetime
import json
import os
import pty
import re
import shlex
import shutil
import ssl
import subprocess
import textwrap
import tomllib
import unittest
from pathlib import Path

import isolation
from harness import wait_for
from http2 import field, message
from machine import CONFIG, MachineTest

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
GUIDES = [page for part in ("start", "deploy", "operate", "recover") for page in (DOCS / part).glob("*.md")]
RAFT_DIR = "/var/lib/databend/raft/databend"
ROLE = "__fd_roles/default/analyst"


def blocks_of(page, language="sh"):
    found = re.findall(rf"^( *)```{language}\n(.*?)^\1```$", (DOCS / page).read_text(), re.MULTILINE | re.DOTALL)
    return [textwrap.dedent(block) for _, block in found]


def toml_of(table):
    def value(item):
        if isinstance(item, dict):
            return "{" + ", ".join(f"{key} = {value(one)}" for key, one in item.items()) + "}"
        return "[" + ", ".join(map(value, item)) + "]" if isinstance(item, list) else json.dumps(item)

    return "".join(f"{key} = {value(item)}\n" for key, item in table.items())


def grpc(method, request, *headers):
    """The answer of a call with TLS, as a query node makes it."""
    curl = ["curl", "-fsS", "--http2", "--cacert", "meta-cluster/ca.crt", "--data-binary", "@-"]
    for header in ("content-type: application/grpc", *headers):
        curl += ["-H", header]
    return subprocess.run([*curl, f"https://meta-1:9191/meta.MetaService/{method}"], input=message(request), stdout=subprocess.PIPE,
                          check=True).stdout[5:]


class Guides(MachineTest):
    def setUp(self):
        super().setUp()
        os.environ["no_proxy"] = "*"
        self.operator.run("install -D -m 0600 s3-credentials .aws/credentials")
        self.unrun = {(str(page.relative_to(DOCS)), number) for page in GUIDES for number in range(len(blocks_of(page)))}
        self.machines = {number: self.machine(number) for number in (1, 2, 3)}

    def machine(self, number, suite="bookworm"):
        machine = super().machine(number, suite)
        machine.write("/var/lib/databend/.aws/credentials", self.credentials)
        return machine

    def attempt(self, script):
        """Runs it in a terminal, whose user answers every question with yes."""
        user, terminal = pty.openpty()
        os.write(user, b"yes\n")
        try:
            return self.operator.attempt(script, stdin=terminal)
        finally:
            os.close(user)
            os.close(terminal)

    def script(self, page, *numbers):
        """These blocks of the page, or all."""
        blocks = blocks_of(page)
        numbers = numbers or range(len(blocks))
        self.unrun -= {(page, number) for number in numbers}
        return "".join(blocks[number] for number in numbers)

    def follow(self, page, *numbers, instead=("", "")):
        script = self.script(page, *numbers).replace(*instead)
        done = self.attempt(script)
        self.assertEqual(0, done.returncode, f"{page}:\n{script}\n{done.stdout[-2000:]}{done.stderr}")
        return done.stdout

    def expect_members(self, *ids):
        self.assertEqual(list(ids), [member["id"] for member in self.members()])

    def expect_keys(self, *keys):
        self.assertEqual(list(keys), self.tool("kv", "list", "--keys-only").split())

    def put(self, key):
        self.tool("kv", "put", key, "value")

    def lose(self, *numbers):
        for number in numbers:
            self.machines[number].destroy()
        for number in numbers:
            self.machines[number] = self.machine(number)

    def deploy_replacements(self, *numbers):
        for number in numbers:
            self.follow("recover/lost-node.md", 0, instead=("host=meta-2", f"host=meta-{number}"))

    def test_a_secured_cluster_lives_through_every_guide(self):
        for chapter in (self.deploy, self.operate, self.grow_and_shrink, self.downgrade_and_upgrade, self.undo, self.back_up, self.lose_a_node,
                        self.force_a_quorum, self.restore_to_a_time, self.restore_a_survivor, self.restore_volume_snapshots, self.salvage):
            print(chapter.__name__, flush=True)
            chapter()
        self.assertEqual(set(), self.unrun)

    def deploy(self):
        self.assertIn("Ready: 3 members", self.follow("deploy/cluster.md", instead=("file:///mnt/backups/meta", shlex.quote(self.archive_url))))
        self.operator.environment["METACTL_CONTEXT"] = f"{self.operator.HOME}/meta-cluster/context.toml"
        self.put("kept")
        documented, written = (tomllib.loads(text)["meta"] | {"password": ""}
                               for text in (*blocks_of("deploy/databend.md", "toml"), Path("meta-cluster/query.toml").read_text()))
        self.assertEqual(written, documented)
        self.assertEqual(tomllib.loads(self.machines[1].run(f"cat {CONFIG}"))["backup"],
                         tomllib.loads(*blocks_of("recover/backup.md", "toml"))["backup"] | {"url": self.archive_url})

    def operate(self):
        self.assertIn("\nmetasrv_server_is_leader ", self.follow("operate/monitoring.md"))
        self.assertIn("\napp/greeting\thello\n", self.follow("operate/keys.md"))
        self.assertIn("admin@", self.follow("operate/slow.md"))
        self.follow("operate/configuration.md")
        wait_for("node 2 to lead", lambda: self.members()[1]["role"] == "leader")
        self.follow("operate/certificates.md")
        for host in ("meta-1", "meta-2", "meta-3"):
            renewed = Path(f"meta-cluster/nodes/{host}/security/node.crt").read_text()
            wait_for(f"{host} to load its certificate", lambda: ssl.get_server_certificate((host, 28002)) == renewed)
        self.expect_keys("kept")

    def grow_and_shrink(self):
        fourth = self.machine(4)
        shutil.copy(self.package, fourth.root / "root")
        self.assertIn("leader", fourth.run("cd /root\n" + self.script("start/quick-start.md")))
        self.follow("operate/add-node.md")
        self.expect_members(1, 2, 3, 4)
        self.tool("transfer-leader", "--to", "4")
        self.follow("operate/remove-node.md")
        self.expect_members(1, 2, 3)
        fourth.destroy()

    def downgrade_and_upgrade(self):
        (current,) = {member["version"] for member in self.members()}
        self.follow("operate/downgrade.md")
        self.assertNotIn(current, [member["version"] for member in self.members()])
        self.put("older")
        self.follow("operate/upgrade.md")
        self.assertEqual({current}, {member["version"] for member in self.members()})
        self.expect_keys("kept", "older")

    def undo(self):
        self.put(ROLE)
        login = field(2, b"query") + field(3, Path("meta-cluster/query.secret").read_bytes().strip())
        token = re.fullmatch(rb"\x08[\x80-\xff]*[\0-\x7f]\x12[\x80-\xff]*[\0-\x7f](.+)", grpc("Handshake", field(2, login)), re.DOTALL)[1]
        query = re.search(r"--query (\S+)", self.script("recover/undo.md"))[1]
        grpc("Transaction", field(2, field(3, field(1, ROLE.encode()))), f"auth-token-bin: {base64.b64encode(token).decode()}", f"queryid: {query}")
        wait_for("the deletion in the archive", lambda: query in self.follow("recover/undo.md", 0))
        self.expect_keys("kept", "older")
        self.follow("recover/undo.md", 1)
        self.expect_keys(ROLE, "kept", "older")
        self.tool("kv", "delete", ROLE)

    def back_up(self):
        self.assertIn("Findings: 0\n", self.follow("recover/backup.md"))
        self.assertIn("GenericKV: 2\n", self.follow("recover/export.md"))

    def lose_a_node(self):
        self.lose(2)
        self.follow("recover/lost-node.md")
        self.assertEqual("value", self.machines[2].run(f"databend-metactl -c {CONFIG} kv get kept"))

    def force_a_quorum(self):
        self.lose(2, 3)
        # The survivor refuses for some seconds after its leader's last message.
        wait_for("the forced quorum", lambda: self.attempt(self.script("recover/lost-quorum.md", 1)).returncode == 0)
        self.deploy_replacements(2, 3)
        self.follow("recover/lost-node.md", 1)
        self.expect_members(1, 2, 3)
        self.expect_keys("kept", "older")

    def restore_to_a_time(self):
        moment = str(datetime.datetime.now())
        self.put("later")
        wait_for("the write in the archive", lambda: "later" in self.attempt_tool("history", "later").stdout)
        printed = self.follow("recover/restore.md", 0, 1, 3, 4, instead=("2026-12-24 13:05", moment))
        self.assertEqual(re.findall(r"\nStateHash: (\w+)", printed) * 3, re.findall(r'"state_hash":"(\w+)"', printed))
        self.expect_keys("kept", "older")

    def restore_a_survivor(self):
        self.put("survives")
        self.machines[1].run(f"databend-metactl -c {CONFIG} kv get survives && rm -r {RAFT_DIR}/df_meta.old")
        self.lose(2, 3)
        self.follow("recover/lost-quorum.md", 0)
        self.deploy_replacements(2, 3)
        self.follow("recover/restore.md", 0, 2, 3, 4)
        self.expect_keys("kept", "older", "survives")

    def restore_volume_snapshots(self):
        for number in (3, 1, 2):
            self.put(f"before-snapshot-{number}")
            self.machines[number].run(f"databend-metactl -c {CONFIG} kv get before-snapshot-{number}\n"
                                      "kill -STOP $(systemctl show -P MainPID databend-meta)\n"
                                      f"cp -a {RAFT_DIR} /snapshot\nkill -CONT $(systemctl show -P MainPID databend-meta)")
            self.tool("wait-ready")
        self.put("lost")
        self.follow("recover/volume-snapshots.md", 0)
        for machine in self.machines.values():
            machine.run(f"rm -r {RAFT_DIR} && mv /snapshot {RAFT_DIR}")
        self.follow("recover/volume-snapshots.md", 1)
        self.expect_keys("before-snapshot-1", "before-snapshot-2", "before-snapshot-3", "kept", "older", "survives")

    def salvage(self):
        self.machines[1].run(f"systemctl stop databend-meta && rm {RAFT_DIR}/df_meta/V004/state/CURRENT")
        self.follow("recover/corrupt-data.md")
        self.assertIn('"survives"', Path("salvaged.jsonl").read_text())

    def test_an_open_cluster_is_secured_in_three_rounds(self):
        self.tool("init", "meta-1", "meta-2", "meta-3")
        configs = {number: tomllib.loads((ROOT / f"packaging/examples/databend-meta-{number}.toml").read_text()) for number in self.machines}
        for number, machine in self.machines.items():
            shutil.copytree(f"meta-cluster/nodes/meta-{number}/security", machine.root / "etc/databend/security")
            (machine.root / CONFIG[1:]).write_text(toml_of(configs[number]))
            self.install(machine)
            machine.run("chown -R databend: /etc/databend/security && systemctl start databend-meta")
        client = ("--endpoints", "meta-1:9191,meta-2:9191,meta-3:9191")
        self.tool(*client, "wait-ready")
        for turn, block in enumerate(blocks_of("deploy/secure-running-cluster.md", "toml")):
            for number, machine in self.machines.items():
                for key, value in tomllib.loads(block).items():
                    configs[number][key] = configs[number].get(key, {}) | value if isinstance(value, dict) else value
                (machine.root / CONFIG[1:]).write_text(toml_of(configs[number]))
                machine.run(f"systemctl restart databend-meta && databend-metactl -c {CONFIG} wait-ready --timeout 1m")
                self.tool(*client, "kv", "put", "round", str(turn))
            client = ("-c", "meta-cluster/context.toml")
        self.assertNotIn("WARN", self.attempt_tool(*client, "status", "--check").stderr)
        self.assertNotEqual(0, self.attempt_tool("--endpoints", "meta-1:9191", "kv", "get", "round").returncode)


if __name__ == "__main__":
    isolation.enter()
    unittest.main(verbosity=2)

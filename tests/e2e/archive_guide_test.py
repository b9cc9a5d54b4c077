"""The commands of "Back up" and "Restore" in docs/OPERATIONS.md, as written, with the paths, addresses and time of this machine."""

import datetime
import json
import os
import re
import subprocess
import unittest

import archives
from harness import BIN, PATIENCE_SECONDS, ClusterTest, keys_of, metactl, read, wait_for, write

GUIDE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "docs", "OPERATIONS.md")
# The user of the package does not exist here.
CHOWN = 'chown() { [[ " $* " == *" databend: "* && -e ${!#} ]]; }\n'


def blocks_of(section):
    text = re.search(rf"^## {section}\n(.*?)^## ", read(GUIDE), re.MULTILINE | re.DOTALL)[1]
    return re.findall(r"^```\w*\n(.*?)^```$", text, re.MULTILINE | re.DOTALL)


class Guide(ClusterTest):
    def setUp(self):
        super().setUp()
        first = self.node(1, single=True)
        for node_id in (2, 3):
            self.node(node_id, join=[f"localhost:{first.raft}"])
        self.names = {"/etc/databend": self.directory, "/mnt/backups": self.directory, "meta-2:9191": self.nodes[1].grpc_address,
                      **{f"meta-{node.id}:28004": f"localhost:{node.raft}" for node in self.nodes}}

    def local(self, text, node):
        names = {**self.names, "/var/lib/databend/raft": node.raft_dir, "--raft-dir 1=": f"--raft-dir {node.id}="}
        return re.sub("|".join(map(re.escape, names)), lambda found: names[found[0]], text)

    def shell(self, block, node):
        done = subprocess.run(["bash", "-ec", CHOWN + self.local(block, node)], capture_output=True, text=True, cwd=self.directory,
                              env={**os.environ, "PATH": BIN + os.pathsep + os.environ["PATH"]}, timeout=PATIENCE_SECONDS)
        self.assertEqual(0, done.returncode, block + done.stderr)
        return done.stdout

    def start_all(self):
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            node.wait_ready()

    def expect_restored(self, printed, keys):
        self.start_all()
        for node in self.nodes:
            self.assertEqual(keys, list(keys_of(node.export())))
            self.assertIn(f"\nStateHash: {json.loads(node.http('/v1/cluster/state_hash')[1])['state_hash']}\n", printed)

    def test_the_commands_back_up_and_restore_a_cluster(self):
        make_key, table, check, export = blocks_of("Back up")
        restore, export_moment, restore_file = blocks_of("Restore")
        first, *others = self.nodes
        self.shell(make_key, first)
        for node in self.nodes:
            write(node.config, read(node.config) + self.local(table, node))
        self.start_all()
        url = self.local(re.search(r'url = "(.*?)"', table)[1], first)
        wait_for("the first full backup", lambda: archives.status(url))
        first.put("before", "v")
        moment = datetime.datetime.now()
        self.names["2026-12-24 13:05"] = str(moment)
        archives.archived_write(self.nodes, url, "later")
        self.assertIn("Findings: 0\n", self.shell(check, first))
        self.shell(export, first)
        self.shell(export_moment, first)
        self.assertIn("GenericKV: 1\n", metactl("verify", "--db", self.path("then.jsonl.zst")).stdout)

        for node in self.nodes:
            node.kill()
        printed = self.shell(restore, first)
        move, *_, chown = restore.splitlines()
        for node in others:
            self.shell(move, node)
            self.assertEqual(0, metactl(*archives.printed_command(printed, node)).returncode)
            self.shell(chown, node)
        self.expect_restored(printed, ["before"])

        for node in self.nodes:
            node.kill()
            printed = self.shell("rm -r /var/lib/databend/raft/df_meta.old\n" + restore_file, node)
        self.expect_restored(printed, ["before", "later"])


if __name__ == "__main__":
    unittest.main()

"""Tests the manual pages and shell completions that the programs generate from their own help, and the JSON output of the commands."""

import json
import os
import re
import subprocess
import tempfile
import unittest

from harness import BIN, V004, ClusterTest, metactl, wait_for

PROGRAMS = ("databend-meta", "databend-metactl", "databend-metabench")


def help_as(program, kind):
    done = subprocess.run([os.path.join(BIN, program), "--help-as", kind], capture_output=True, text=True, check=True)
    return done.stdout


def complete(program, *words):
    """Returns the completions that bash offers for the last of `words`."""
    script = help_as(program, "bash") + """
        COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _${1//-/_}; printf '%s\\n' "${COMPREPLY[@]}"
    """
    done = subprocess.run(["bash", "-c", script, "bash", program, *words], capture_output=True, text=True, check=True)
    return done.stdout.split()


class UsageTest(unittest.TestCase):
    def test_a_manual_page_names_every_option_of_the_help(self):
        for program in PROGRAMS:
            with self.subTest(program):
                listed = subprocess.run([os.path.join(BIN, program), "--help"], capture_output=True, text=True, check=True).stdout
                page = help_as(program, "man").replace("\\-", "-")
                for option in set(re.findall(r"^ +(?:-\w,)?(--[\w-]+)", listed, re.MULTILINE)):
                    self.assertIn(f"\\fB{option}\\fR", page)

    def test_bash_completes_commands_their_options_and_known_values(self):
        self.assertEqual(["trigger-snapshot"], complete("databend-metactl", "tri"))
        self.assertEqual(["--key", "--key-file"], complete("databend-metactl", "get", "--k"))
        self.assertEqual(["true", "false"], complete("databend-metactl", "set-feature", "--feature", "x", "--enable", ""))
        self.assertEqual(["--raft-dir"], complete("databend-meta", "--raft-di"))
        self.assertEqual([], complete("databend-metactl", "get", "--key", "x"))

    def test_the_commands_of_a_command_are_completed_and_in_the_manual_page(self):
        self.assertEqual(["status", "verify"], complete("databend-metactl", "backup", "")[:2])
        self.assertEqual(["--key-file"], complete("databend-metactl", "backup", "verify", "file:///a", "--k"))
        self.assertEqual([], complete("databend-metactl", "backup", "verify", "--state"))
        self.assertEqual(["json"], complete("databend-metactl", "backup", "status", "--output", "j"))
        self.assertRegex(help_as("databend-metactl", "man"), r"\.SS backup verify\n.*\n\.TP\n\\fIURL")

    def test_the_shells_can_read_their_scripts(self):
        for shell in ("bash", "zsh", "fish"):
            for program in PROGRAMS:
                with self.subTest(shell=shell, program=program), tempfile.NamedTemporaryFile("w", suffix="." + shell) as script:
                    script.write(help_as(program, shell))
                    script.flush()
                    checked = subprocess.run([shell, "-n", script.name], capture_output=True, text=True)
                    self.assertEqual((0, ""), (checked.returncode, checked.stderr))


class OutputTest(ClusterTest):
    def result(self, *arguments):
        """Runs a command with `--output json`, and returns the parsed result."""
        done = metactl(*arguments, "--output", "json")
        self.assertEqual(0, done.returncode, done.stderr)
        return json.loads(done.stdout)

    def test_every_result_can_be_had_as_json(self):
        node = self.node(1, single=True).start().wait_started()
        grpc, admin = ("--grpc-api-address", node.grpc_address), ("--admin-api-address", node.admin_address)
        self.assertIsNone(self.result("get", *grpc, "--key", "k"))
        written = self.result("upsert", *grpc, "--key", "k", "--value", "v")
        self.assertIsNone(written["previous"])
        self.assertEqual(list(b"v"), self.result("get", *grpc, "--key", "k")["data"])
        self.assertEqual("Leader", self.result("status", *grpc)["state"])
        self.assertEqual([], self.result("status", *grpc)["findings"])
        self.assertEqual([node.grpc_address], self.result("member-list", *grpc))
        self.assertEqual({"from": 1, "to": 1, "voter_ids": [1]}, self.result("transfer-leader", *admin))
        self.assertEqual({"triggered": True}, self.result("trigger-snapshot", *admin))
        self.assertEqual(["dummy"], self.result("set-feature", *admin, "--feature", "dummy", "--enable", "true")["enabled"])
        self.assertEqual(["dummy"], self.result("list-features", *admin)["enabled"])
        samples = {sample["name"]: sample for sample in self.result("metrics", *admin)}
        self.assertEqual(1, samples["metasrv_server_is_leader"]["value"])
        self.assertEqual("metasrv", samples["metasrv_server_version"]["labels"]["component"])
        wait_for("the snapshot", lambda: metactl("keys-layout", *grpc).stdout)
        self.assertEqual({"prefix": "", "count": 1}, self.result("keys-layout", *grpc))
        node.stop()
        dump = metactl("dump-raft-log-wal", "--raft-dir", node.raft_dir, "--output", "json").stdout.splitlines()
        self.assertTrue(all(json.loads(line)[0] == "raft_log" for line in dump))
        self.assertEqual("V004", self.result("verify", "--db", V004)["data_version"])

    def test_the_first_of_several_endpoints_that_answers_serves(self):
        node = self.node(1, single=True).start().wait_started()
        status = metactl("status", "--endpoints", f"127.0.0.1:1, {node.grpc_address}")
        self.assertIn("State: Leader", status.stdout)
        metrics = metactl("metrics", "--endpoints", f"127.0.0.1:1,{node.grpc_address}")
        self.assertIn("metasrv_server_is_leader 1", metrics.stdout)
        unreachable = metactl("status", "--endpoints", "127.0.0.1:1,127.0.0.1:2")
        self.assertEqual(1, unreachable.returncode)
        self.assertRegex(unreachable.stderr, r"none of these nodes answers:\n  127\.0\.0\.1:1: .+\n  127\.0\.0\.1:2: ")

    def test_status_warns_of_two_voters_and_of_a_missing_leader(self):
        first = self.node(1, single=True).start().wait_started()
        second = self.node(2, join=[f"localhost:{first.raft}"]).start().wait_started()
        wait_for("two voters", lambda: len(first.cluster_status().get("voters", [])) == 2)
        self.assertIn("WARN: with two voters", first.ctl("status").stderr)
        first.kill()
        wait_for("the loss of the leader", lambda: "WARN: this node knows no leader" in second.ctl("status").stderr)


if __name__ == "__main__":
    unittest.main()

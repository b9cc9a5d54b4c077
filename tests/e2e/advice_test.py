"""On a secured cluster, a node diagnoses problems by itself, and the commands that its findings advise work as printed."""

import glob
import json
import os
import re
import shutil
import subprocess
import unittest

from harness import BIN, STABLE_LEADER, keys_of, read, retried, wait_for, write
from tls_test import Secure

LOGIN = 'grpc_api_user = "operator"\ngrpc_api_password_file = "pass word"\nadmin_api_login = "orders"\n'


def findings(node, code):
    """Returns the findings (diagnosed problems) with this code that the node reports."""
    return [one for one in json.loads(node.http("/v1/cluster/overview")[1])["findings"] if one["code"] == code]


class Advice(Secure):
    def start(self, node_id, via=None):
        write(self.path("pass word"), "a-long-secret")
        text = LOGIN.replace("pass word", self.path("pass word")) + self.everywhere() + STABLE_LEADER
        node = self.secure_node(node_id, via, text)
        node.env |= {"METACTL_USERNAME": "operator", "METACTL_PASSWORD": "a-long-secret"}
        return node.start().wait_ready()

    def run_advised_command(self, advice, flags=""):
        """Runs the first command that `advice` quotes, in another directory and without the METACTL_* login variables."""
        self.assertNotIn("a-long-secret", advice)
        os.makedirs(self.path("shell"), exist_ok=True)
        command = re.search(r"`([^`]*databend-meta[^`]*)`", advice)[1] + " " + flags
        retried(lambda: subprocess.run(command, shell=True, cwd=self.path("shell"), env={**os.environ, "PATH": BIN}, capture_output=True, text=True))

    def await_finding(self, node, code, text=""):
        return wait_for(f"{code} {text}", lambda: [one for one in findings(node, code) if text in one["text"]])[0]

    def test_a_silent_member_is_removed_as_advised_and_says_so_when_it_continues(self):
        first = self.start(1)
        _, third = self.start(2, first), self.start(3, first)
        with third.frozen():
            wait_for("the log", lambda: "Finding no_answer began: Node 3" in first.logged())
            finding, = wait_for("the command", lambda: [one for one in findings(first, "no_answer") if "remove 3" in one["remedy"]])
            self.run_advised_command(finding["remedy"], "--yes")
        self.await_finding(third, "removed")
        self.assertEqual(4, third.ctl("status", "--check").returncode)
        wait_for("the log", lambda: "Finding no_answer ended" in first.logged())

    def test_a_move_is_confirmed_as_advised(self):
        second = self.start(2, self.start(1))
        second.kill()
        second.move()
        self.run_advised_command(second.start().wait_for_confirmation().cluster_status()["waiting"])
        second.wait_ready()

    def test_deleted_and_replaced_files_are_found_and_the_data_is_saved_as_advised(self):
        node = self.start(1)
        node.put("k", "v")
        current, = glob.glob(f"{node.raft_dir}/df_meta/V004/state/CURRENT")
        os.rename(current, self.path("away"))
        self.await_finding(node, "files_lost", "CURRENT")
        os.rename(self.path("away"), current)
        node.wait_ready()
        segment = min(glob.glob(f"{node.raft_dir}/df_meta/V004/log/*.wal"))
        os.rename(shutil.copy(segment, self.path("copy")), segment)
        self.run_advised_command(self.await_finding(node, "files_lost", ".wal")["remedy"])
        self.assertIn("files", node.failed_checks())
        self.assertEqual(b"v", keys_of(read(self.path("shell/rescued.jsonl")))["k"][1])

    def test_an_expiring_certificate_is_a_finding_until_it_is_renewed(self):
        self.certificates.issue("node", "ca")
        self.certificates.age("node", "ca", days_left=2)
        node = self.start(1)
        self.assertEqual(1, len(findings(node, "certificate_expires_soon")))
        self.certificates.age("node", "ca", days_left=20)
        self.await_finding(node, "certificate_expires", "node.crt")
        self.certificates.issue("node", "ca", days=1)
        wait_for("the check", lambda: node.ctl("status", "--check").returncode == 0)

    def test_a_join_that_names_another_cluster_is_a_finding(self):
        first = self.start(1)
        self.start(2).stop()
        self.await_finding(self.start(2, first), "foreign_join", f"localhost:{first.raft}")

    def test_a_node_that_loses_its_leader_asks_again_where_its_join_leads(self):
        first, other = self.start(1), self.start(3)
        other.stop()
        second = self.start(2, first)
        second.stop()
        second.start("--join", f"localhost:{first.raft}", "--join", f"localhost:{other.raft}").wait_ready()
        with first.frozen():
            other.start().wait_ready()
            self.await_finding(second, "foreign_join", f"localhost:{other.raft}")

    def test_a_healthy_start_and_restart_log_no_error(self):
        node = self.start(1)
        node.stop()
        node.start().wait_ready().stop()
        self.assertIn("was elected the leader of term 2", node.logged())
        self.assertNotRegex(node.logged(), r'"ERROR"|Err\(')


if __name__ == "__main__":
    unittest.main()

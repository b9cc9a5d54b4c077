"""The cluster page, `status --check`, the metrics and the manual must all show the same findings (diagnosed problems)."""

import json
import re
import unittest
from pathlib import Path

from harness import ClusterTest, wait_for

MANUAL = Path(__file__).resolve().parents[2] / "docs" / "reference" / "findings.md"
SERIES = re.compile(r'^metasrv_server_findings\{code="(\w+)",severity="(\w+)",node="(\d*)"\} (\d+)', re.MULTILINE)


def in_metrics(node):
    """Returns (code, node id) of each active finding in the node's metrics, without notices."""
    return {(code, subject) for code, severity, subject, count in SERIES.findall(node.http("/v1/metrics")[1])
            if count != "0" and severity != "notice"}


def on_page(node):
    """Returns (code, node id) of each finding on the cluster page, without notices."""
    findings = json.loads(node.http("/v1/cluster/overview")[1])["findings"]
    return {(one["code"], str(one["node"] or "")) for one in findings if one["severity"] != "notice"}


class Findings(ClusterTest):
    def expect(self, node, findings, exit_status):
        wait_for(f"the findings {findings}", lambda: findings == on_page(node) == in_metrics(node))
        status = node.ctl("status", "--check")
        self.assertEqual(exit_status, status.returncode, status.stderr)
        self.assertEqual(0, node.ctl("status").returncode)
        return status.stderr

    def test_the_manual_has_a_row_with_the_severity_of_each_code(self):
        node = self.node(1, single=True).start().wait_ready()
        exported = {(code, severity) for code, severity, _, _ in SERIES.findall(node.http("/v1/metrics")[1])}
        self.assertGreater(len(exported), 20)
        self.assertEqual(exported, set(re.findall(r"^\| `(\w+)` \| (\w+) \|", MANUAL.read_text(), re.MULTILINE)))

    def test_a_follower_reports_lost_members_by_severity_and_nothing_after_their_return(self):
        first = self.node(1, single=True).start().wait_ready()
        follower, *others = (self.node(number, join=[f"localhost:{first.raft}"]).start().wait_ready() for number in range(2, 6))
        self.expect(follower, set(), 0)
        others[0].kill()
        self.assertRegex(self.expect(follower, {("no_answer", "3")}, 3), r"WARN: node 3 at \S+ does not answer")
        others[1].kill()
        self.expect(follower, {("last_quorum", ""), ("no_answer", "3"), ("no_answer", "4")}, 4)
        for node in others[:2]:
            node.start().wait_ready()
        self.expect(follower, set(), 0)


if __name__ == "__main__":
    unittest.main()

"""Checks that a node exports the metrics that the dashboard and the alert rules in packaging/monitoring use."""

import json
import os
import re
import subprocess
import unittest

from certificates import Certificates
from harness import ClusterTest, read, wait_for

MONITORING = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "packaging", "monitoring")
RULES = os.path.join(MONITORING, "rules.yml")


class MonitoringTest(ClusterTest):
    def test_every_metric_in_the_dashboard_and_the_rules_is_exported(self):
        certificates = Certificates(self.path("certificates"))
        certificates.authority("ca")
        certificates.issue("node", "ca")
        tls = [f"--raft-tls-{flag}={certificates.file(name)}" for flag, name in (("cert", "node.crt"), ("key", "node.key"), ("ca", "ca.crt"))]
        node = self.node(1, single=True).start("--backup-url", self.path("archive"), *tls).wait_started()
        node.put("k", "v")
        ages = ("last_entry_age_seconds", "full_backup_age_seconds")
        wait_for("the archive", lambda: all(node.cluster_status()["archive"][age] is not None for age in ages))
        exported = set(re.findall(r"^\w+", node.http("/v1/metrics")[1], re.MULTILINE))
        dashboard = json.loads(read(os.path.join(MONITORING, "grafana.json")))
        queries = [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
        asked = set(re.findall(r"\b(?:metasrv|process)_\w+", " ".join(queries) + read(RULES)))
        self.assertGreater(len(asked), 20)
        self.assertEqual(set(), asked - exported)

    def test_prometheus_finds_help_for_every_metric_in_both_formats(self):
        node = self.node(1, single=True).start().wait_started()
        checked = subprocess.run(["promtool", "check", "metrics"], input=node.http("/v1/metrics")[1], capture_output=True, text=True)
        self.assertNotRegex(checked.stderr, "no help text|error")
        connection = node.admin_connection()
        self.addCleanup(connection.close)
        connection.request("GET", "/v1/metrics", headers={"Accept": "application/openmetrics-text;version=1.0.0"})
        answer = connection.getresponse()
        self.assertIn("application/openmetrics-text", answer.getheader("Content-Type"))
        text = answer.read().decode()
        self.assertEqual(re.findall(r"# HELP (\w+)", text), re.findall(r"# TYPE (\w+)", text))

    def test_alerts_fire_for_a_cluster_without_a_leader_and_for_a_broken_archive(self):
        tested = subprocess.run(["promtool", "test", "rules", "alerts.yml"], capture_output=True, text=True,
                                cwd=os.path.dirname(os.path.abspath(__file__)))
        self.assertEqual(0, tested.returncode, tested.stdout + tested.stderr)


if __name__ == "__main__":
    unittest.main()

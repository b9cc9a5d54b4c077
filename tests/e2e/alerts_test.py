"""Checks with promtool that each alert fires for its cause. alerts.yml has the longer scenarios."""

import json
import os
import re
import subprocess
import tempfile
import unittest

from harness import read, write

RULES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "packaging", "monitoring", "rules.yml")


def finding(code, severity="warning"):
    return f'metasrv_server_findings{{code="{code}",severity="{severity}",node="2"}}'


# Maps each alert to its input series, and each series to (healthy value, value that fires the alert). The value "+N" is a counter that rises by N
# each minute.
ALERT_INPUTS = {
    "MetaNodeDown": {"up": (1, 0)},
    "MetaNoLeader": {"metasrv_server_is_leader": (1, 0)},
    "MetaMemberMissing": {finding("no_answer"): (0, 1)},
    "MetaNodeNotServing": {"metasrv_server_node_is_health": (1, 0), "metasrv_server_current_leader_id": (0, 0)},
    "MetaLeaderChangesOften": {"metasrv_server_leader_changes_total": (9, "+1")},
    "MetaMemberFarBehind": {finding("far_behind"): (0, 1)},
    "MetaDiskSpaceLow": {"metasrv_server_disk_free_bytes": (2 << 30, 1 << 29)},
    "MetaDiskFull": {finding("low_space", "urgent"): (0, 1)},
    "MetaDiskSlow": {finding("disk_slow"): (0, 1)},
    "MetaWritesSlow": {'metasrv_meta_network_rpc_delay_write_ms_bucket{le="100"}': ("+9", 0),
                       'metasrv_meta_network_rpc_delay_write_ms_bucket{le="1000"}': ("+9", "+9"),
                       'metasrv_meta_network_rpc_delay_write_ms_bucket{le="+Inf"}': ("+9", "+9")},
    "MetaCallsFail": {"metasrv_meta_network_req_failed_total": ("+1", "+10"), "metasrv_meta_network_req_success_total": ("+100", "+100")},
    "MetaWatchesTooSlow": {"metasrv_server_watches_ended_too_slow_total": (5, "+1")},
    "MetaStateWrong": {finding("quarantined"): (0, 1)},
    "MetaStateDisputed": {finding("states_differ", "urgent"): (0, 1)},
    "MetaVersionsDiffer": {finding("versions_differ", "notice"): (0, 1)},
    "MetaCertificateExpires": {finding("certificate_expires"): (0, 1)},
    "MetaCertificateExpiresSoon": {finding("certificate_expires_soon", "urgent"): (0, 1)},
    "MetaFindingUrgent": {finding("last_quorum", "urgent"): (0, 1)},
    "MetaFindingWarning": {finding("link_down"): (0, 1)},
    "MetaArchiveBehind": {"metasrv_archive_lag_seconds": (3, 90), "metasrv_archive_upload_interval_seconds": (2, 2)},
    "MetaArchiveFails": {"metasrv_archive_failures_total": (4, "+1")},
    "MetaArchiveWithoutFullBackup": {"metasrv_archive_has_full_backup": (1, 0)},
    "MetaArchiveFullBackupOld": {"metasrv_archive_full_backup_age_seconds": (900, 1500), "metasrv_archive_full_interval_seconds": (600, 600)},
    "MetaArchiveGap": {"metasrv_archive_gaps_total": (1, "+1")},
    "MetaArchiveFull": {"metasrv_archive_early_deletions_total": (1, "+1")},
}


def promtool_case(name, series, expected, minutes=40):
    """Builds a promtool test case: after `minutes` of the input `series`, exactly the alerts with the `expected` labels must fire."""
    inputs = []
    for selector, value in series.items():
        metric, _, labels = selector.rstrip("}").partition("{")
        inputs.append({"series": f'{metric}{{job="databend-meta",namespace="warehouse",instance="a",{labels}}}',
                       "values": f"0{value}x{minutes}" if isinstance(value, str) else f"{value}+0x{minutes}"})
    check = {"expr": 'count by (alertname, job, namespace) (ALERTS{alertstate="firing"})', "eval_time": f"{minutes}m",
             "exp_samples": [{"labels": labels, "value": 1} for labels in expected]}
    return {"name": name, "interval": "1m", "input_series": inputs, "promql_expr_test": [check]}


class Alerts(unittest.TestCase):
    def expect(self, cases):
        with tempfile.NamedTemporaryFile(suffix=".yml") as file:
            write(file.name, json.dumps({"rule_files": [RULES], "evaluation_interval": "1m", "tests": cases}))
            tested = subprocess.run(["promtool", "test", "rules", file.name], capture_output=True, text=True)
        self.assertEqual(0, tested.returncode, tested.stdout + tested.stderr)

    def test_each_alert_fires_alone_for_its_cause_and_has_job_and_namespace(self):
        self.assertEqual(set(re.findall(r"- alert: (\w+)", read(RULES))), {*ALERT_INPUTS, "MetaNoMetrics"})
        healthy = {selector: values[0] for cause in ALERT_INPUTS.values() for selector, values in cause.items()}
        cases = [promtool_case("healthy", healthy, [])]
        for alert, cause in ALERT_INPUTS.items():
            series = healthy | {selector: values[1] for selector, values in cause.items()}
            labels = f'{{alertname="{alert}",job="databend-meta",namespace="warehouse"}}'
            cases.append(promtool_case(alert, series, [labels], 25 * 60 if alert == "MetaVersionsDiffer" else 40))
        self.expect(cases)

    def test_absent_metrics_are_not_taken_for_a_missing_leader(self):
        self.expect([promtool_case("absent", {}, ['{alertname="MetaNoMetrics",job="databend-meta"}'])])


if __name__ == "__main__":
    unittest.main(verbosity=2)

"""Tests behaviour, other than the programs' output, that operators' scripts and agents rely on."""

import os
import socket
import unittest
from pathlib import Path

from harness import STABLE_LEADER, TEMPLATE, ClusterTest, databend_meta, read, wait_for, write
from http2 import put_large


def accepts(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def mode_of(path):
    return path.stat().st_mode & 0o777


class OperatorScripts(ClusterTest):
    def test_a_new_single_node_leads_and_is_registered_when_its_client_port_opens(self):
        node = self.node(1, single=True).start()
        wait_for("the client port", lambda: node.must_live() and accepts(node.grpc))
        status = node.cluster_status()
        self.assertEqual(("Leader", 4), (status["state"], status["last_log_index"]))

    def test_a_budget_of_512_mib_serves_a_write_of_30_mb_through_every_node(self):
        first, _ = self.form_cluster(2, f"memory_budget = {512 << 20}\n{TEMPLATE}{STABLE_LEADER}")
        for node in self.nodes:
            self.assertEqual(0, put_large(node.grpc, b"k%d" % node.id, 30_000_000))
        self.assertEqual(2, first.cluster_status()["last_seq"])

    def test_log_files_follow_the_umask_and_the_audit_trail_is_private(self):
        self.addCleanup(os.umask, os.umask(0))
        for number, umask in enumerate((0o002, 0o027, 0o077), 1):
            os.umask(umask)
            node = self.node(number, single=True, template=TEMPLATE.replace("_logs{id}", "_logs{id}/meta")).start().wait_started()
            node.export()
            self.assertEqual(0, node.stop())
            directory = Path(self.path(f"_logs{number}/meta"))
            self.assertEqual([0o777 & ~umask] * 2, [mode_of(directory), mode_of(directory.parent)])
            self.assertEqual({(False, 0o666 & ~umask), (True, 0o600)}, {("AUDIT" in read(path), mode_of(path)) for path in directory.iterdir()})

    def test_show_config_has_the_raft_settings_that_upstream_lacks_once_they_are_set(self):
        for key, value in ("read_lease", "true"), ("clock_drift_bound_ppm", "5"), ("busy_poll", "false"), ("snapshot_send_rate", "9000000"):
            write(self.path("meta.toml"), f"[raft_config]\nsingle = true\n{key} = {value}\n")
            self.assertIn(f'"{key}": {value}', databend_meta("-c", self.path("meta.toml"), "--cmd", "show-config").stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)

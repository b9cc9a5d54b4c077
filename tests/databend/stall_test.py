"""Databend does not notice that one node's disk stalls for up to 10 s."""

import os
import sys
import unittest

from harness import TEMPLATE
from volumes import ISOLATED, FreezableVolume, isolate
from workload import WorkloadTest

SHORT_SECONDS = 4
LONG_SECONDS = 9.5


class Stall(WorkloadTest):
    def setUp(self):
        super().setUp()
        self.volumes = {}
        # The nodes have the default heartbeat interval, because it decides when a stalled leader transfers leadership.
        self.form_cluster(template=TEMPLATE)

    def node(self, node_id, **options):
        node = super().node(node_id, **options)
        self.volumes[node] = FreezableVolume(node.raft_dir)
        self.addCleanup(self.volumes[node].unmount)
        return node

    def stall(self, node, seconds):
        self.volumes[node].stall(seconds)
        self.wait_for_progress()
        node.wait_ready()

    def stall_the_leader(self, seconds):
        with self.unnoticed_by_databend(self.nodes):
            # A leader waits longer before a transfer if its predecessor's disk was slow, so the second stall differs from the first.
            for _ in range(2):
                self.stall(self.wait_for_leader(self.nodes), seconds)

    def stall_each_follower(self, seconds):
        # The engine lists only the followers, so it stays on one of them: it ignores a hint to a node that it does not list.
        followers = self.followers()
        with self.unnoticed_by_databend(followers):
            for node in followers:
                self.stall(node, seconds)

    def test_no_statement_fails_or_takes_effect_twice_in_a_short_stall_of_the_leader(self):
        self.stall_the_leader(SHORT_SECONDS)

    def test_no_statement_fails_or_takes_effect_twice_in_a_long_stall_of_the_leader(self):
        self.stall_the_leader(LONG_SECONDS)

    def test_no_statement_fails_or_takes_effect_twice_in_a_short_stall_of_a_follower(self):
        self.stall_each_follower(SHORT_SECONDS)

    def test_no_statement_fails_or_takes_effect_twice_in_a_long_stall_of_a_follower(self):
        self.stall_each_follower(LONG_SECONDS)


if __name__ == "__main__":
    if ISOLATED not in os.environ:
        isolate()
    if not FreezableVolume.is_possible():
        print(f"cannot run: {FreezableVolume.REQUIREMENTS}")
        sys.exit(77)
    unittest.main(verbosity=2)

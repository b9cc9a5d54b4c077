"""Databend's ownership cache trusts its watch."""

import os
import shutil
import sys
import unittest

from fixture import DatabendTest, rows
from harness import STABLE_LEADER, TEMPLATE, free_port, wait_for
from volumes import ISOLATED, Volume, isolate

CACHE = "[cache]\nmeta_service_ownership_cache = true\n"


class WatchedFollower(DatabendTest):
    def setUp(self):
        super().setUp()
        self.volume = Volume(self.path("volume"))
        self.addCleanup(self.volume.unmount)
        # The client sorts its endpoints as text, and watches the first.
        ports = sorted((free_port() for _ in range(3)), key=str)
        templates = [TEMPLATE.replace("{grpc}", str(port)) + STABLE_LEADER for port in ports]
        leader = self.node(1, single=True, template=templates[1])
        join = [f"localhost:{leader.raft}"]
        self.others = [leader, self.node(2, join=join, template=templates[2])]
        self.follower = self.node(3, join=join, template=templates[0].replace("./_meta", f"{self.volume.path}/_meta"))
        self.endpoints = [node.start().wait_started().wait_ready().grpc_address for node in self.nodes]
        self.session = self.start_engine(self.endpoints, settings=CACHE).Session()
        self.session.execute("CREATE DATABASE early")
        wait_for("the first database's owner", lambda: "early" in self.owned(self.session))
        self.assertRegex(self.follower.http("/v1/metrics")[1], r"(?m)^metasrv_server_watchers [1-9]")

    @staticmethod
    def owned(session):
        return str(rows(session, "SELECT object_name FROM show_grants('role', 'public') WHERE privileges = 'OWNERSHIP'"))

    def test_a_new_owner_appears_although_the_followers_disk_is_full(self):
        self.volume.set_free_bytes(1 << 20)
        wait_for("the follower to notice", lambda: "disk" in str(self.follower.failed_checks()))
        self.session.execute("CREATE DATABASE late")
        wait_for("the second database's owner", lambda: "late" in self.owned(self.session))

    def test_no_owner_vanishes_while_the_follower_refills(self):
        self.follower.stop()
        shutil.rmtree(self.follower.raft_dir)
        for node in self.others:
            node.stop()
        # Without a leader the follower stays empty, while the engine asks it for a watch again and again.
        self.follower.start()
        wait_for("the follower's client port", lambda: self.follower.ctl("status").returncode == 0)
        watch = self.follower.ctl("watch", "--prefix", "__fd_object_owners")
        self.assertNotEqual(watch.returncode, 0)
        self.assertNotIn("CHANGE:None", watch.stdout)
        for node in self.others:
            node.start()
        self.wait_for_leader(self.others)

        def is_refilled():
            self.assertIn("early", self.owned(self.session))
            return not self.follower.failed_checks()
        wait_for("the follower to refill", is_refilled)
        self.assertIn("early", self.owned(self.start_engine(self.endpoints, "second", CACHE).Session()))


if __name__ == "__main__":
    if ISOLATED not in os.environ:
        isolate()
        print("cannot run: `unshare --mount` cannot make a mount namespace for the follower's volume")
        sys.exit(77)
    unittest.main(verbosity=2)

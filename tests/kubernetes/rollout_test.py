"""Tests scaling and rollouts, including those of unhealthy clusters."""

import json
import os
import re
import sys

import helm
import release
from harness import read, wait_for
from helm import NAME, RELEASE
from release import VALUES, Release

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "bench"))
import releases  # noqa: E402


class Scaling(Release):
    def scale(self, count):
        self.upgrade({"replicaCount": count})

    def test_the_members_follow_the_size_through_upgrades_and_a_rollback(self):
        self.scale(1)
        first = self.pod(0)
        with self.writes():
            self.scale(5)
            self.make_leader(4)
            self.scale(3)
            self.make_leader(1)
            refused = self.plane.run("helm", "upgrade", RELEASE, helm.CHART, "--namespace", helm.NAMESPACE, "--values", "-",
                                     stdin=json.dumps(VALUES | {"replicaCount": 1, "logLevel": "Info"}))
            self.assertIn("upgrade with replicaCount=3 first", refused.stderr)
            self.succeed("helm", "rollback", RELEASE, "1")
            self.expect_members(1)
            self.scale(3)  # pods 1 and 2 reuse their old volumes
        self.assertIs(first, self.pod(0), "scaling restarts no pod")
        self.upgrade({"logLevel": "Info"})
        refused = self.plane.run("helm", "rollback", RELEASE, "1", "--namespace", helm.NAMESPACE)
        self.assertIn("rollback-guard", refused.stderr)
        self.expect_members(3)
        self.succeed("helm", "rollback", RELEASE)  # takes the Helm release out of the state pending-rollback
        self.begin_upgrade({"logLevel": "Info"})


class Faults(Release):
    def test_neither_a_wrong_value_nor_a_missing_pod_lets_a_rollout_take_the_quorum(self):
        self.correct_a_first_install()
        self.begin_upgrade({"backup": {"url": "s3://bucket/meta?endpoint=http://127.0.0.1:9", "retention": "1 month", "allowUnencrypted": True}})
        wait_for("pod 2 to fail", lambda: self.pod(2).restarts > 0 and "backup.retention" in read(self.pod(2).log))
        restarts = self.pod(0).restarts
        self.pod(0).kill()
        wait_for("pod 0 to serve with its old configuration", lambda: self.pod(0).restarts > restarts and self.put(0))
        self.upgrade({})
        self.upgrade_while_pod_0_has_no_machine()

    def correct_a_first_install(self):
        self.begin_upgrade({"image": {"repository": "a", "tag": "missing"}})
        wait_for("three pods", lambda: all(self.pod(ordinal).address for ordinal in range(3)))
        self.succeed(*re.search(r"kubectl delete pod.*", self.begin_upgrade({}))[0].split())
        self.expect_members(3)

    def upgrade_while_pod_0_has_no_machine(self):
        self.machine.unschedulable.add(f"{NAME}-0")
        self.delete_pods(0)
        old = self.pod(2)
        before = len(read(old.log))
        self.begin_upgrade({"logLevel": "Info"})
        wait_for("pod 2 to delay its stop", lambda: "need this node for their quorum" in read(old.log)[before:])
        wait_for("a write", lambda: self.put(1))
        self.assertTrue(old.is_running())
        self.machine.unschedulable.clear()
        self.expect_members(3)


class Manifests(Release):
    def apply(self, count):
        """Renders the chart without a namespace, as scripts often do, applies the manifests and returns them."""
        rendered = self.plane.run("helm", "template", RELEASE, helm.CHART, "--values", "-", stdin=json.dumps(VALUES | {"replicaCount": count}))
        self.kubectl("apply", "-f", "-", stdin=rendered.stdout)
        return rendered.stdout

    def test_the_members_follow_plain_manifests_and_a_reinstall_on_kept_volumes(self):
        self.apply(5)
        self.expect_members(5)
        self.kubectl("delete", "--cascade=foreground", "-f", "-", stdin=self.apply(5))
        self.apply(3)
        self.expect_members(3)
        self.kubectl("delete", "--cascade=foreground", "-f", "-", stdin=self.apply(3))
        self.apply(1)
        wait_for("the advice", lambda: "go back to the former size" in read(self.pod(0).log))
        self.apply(3)
        self.expect_members(3)
        with self.writes():
            self.apply(1)
            self.expect_members(1)
        self.kubectl("scale", "statefulset", NAME, "--replicas=2")
        wait_for("the refusal", lambda: "instead of using kubectl scale" in read(self.pod(1).log))


class PreviousRelease(Release):
    def builds(self):
        return {json.loads(self.ctl(ordinal, "status", "--json").stdout)["build"] for ordinal in range(3)}

    def test_a_rolling_upgrade_of_its_chart_and_programs_fails_no_write(self):
        commit = releases.RELEASES[-1]
        self.machine.add_image("previous", releases.programs_of(commit, "databend-metactl"))
        chart = releases.source_of(commit) / os.path.relpath(helm.CHART, releases.ROOT)
        self.upgrade({"image": VALUES["image"] | {"tag": "previous"}}, str(chart))
        before = self.builds()
        self.make_leader(1)
        with self.writes():
            self.upgrade({})
        self.assertTrue(before.isdisjoint(self.builds()))


if __name__ == "__main__":
    release.main()

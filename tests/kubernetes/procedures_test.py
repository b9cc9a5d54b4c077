"""Tests the procedures that docs/deploy/kubernetes.md describes."""

import http.server
import json
import os
import queue
import subprocess
import threading

import helm
import isolation
import release
from harness import PATIENCE_SECONDS, keys_of, metactl, read, wait_for, write
from helm import NAME
from manual import wrong_output
from release import Release, host
from upstream_test import UPSTREAM_FILES, log_id, log_line

SECURED = helm.SECURED | {"monitoring": {}}  # the control plane lacks the Prometheus Operator's resource kinds


class Securing(Release):
    def test_a_running_cluster_is_secured_in_two_upgrades_while_clients_write(self):
        credentials = self.make_secrets()
        self.upgrade({})
        self.assertEqual([], wrong_output("deploy/kubernetes.md", self.ctl(0, "wait-ready").stdout))
        with self.writes():
            self.upgrade({name: SECURED[name] | {"strict": False} for name in ("auth", "tls")})
            self.client = credentials
            self.upgrade(SECURED)
        self.assertIn("Invalid password", self.ctl(1, "get", "--key", "a", METACTL_PASSWORD="wrong").stderr)
        self.assertIn("Unknown user", self.ctl(1, "get", "--key", "a", METACTL_USERNAME="root").stderr)
        reader = {"METACTL_USERNAME": "reader", "METACTL_PASSWORD": "to read"}
        self.assertEqual(0, self.ctl(1, "get", "--key", "a", **reader).returncode)
        self.assertNotEqual(0, self.ctl(1, "upsert", "--key", "a", "--value", "b", **reader).returncode)
        self.assertEqual(0, self.pod(1).get("/v1/health", scheme="http")[0])
        metrics = self.pod(1).get("/v1/metrics")[1]
        self.assertIn(f"metasrv_server_memory_budget_bytes {600 << 20}\n", metrics)
        self.assertNotRegex(metrics, r'metasrv_server_access_open\{.*"(write|order)".*\} 1')


class LostVolumes(Release):
    def test_single_volumes_refill_and_after_the_loss_of_all_the_archive_is_restored(self):
        self.client = self.make_secrets()
        self.upgrade(SECURED | {"backup": SECURED["backup"] | {"ifEmpty": "restore"}})
        self.lose_volumes(2)
        self.expect_members(3)
        self.lose_first_volume_while_names_fail()
        key = os.path.join(self.directory, "key")
        write(key, "5a" * 32)
        source = ("--from", os.path.join(self.machine.claim("shared"), "meta"), "--key-file", key)
        self.wait_for_archive(source)
        self.lose_all_volumes_with_the_leaders_last()
        self.expect_members(3)
        self.wait_for_archive(source)
        self.restore_by_hand(source)

    def wait_for_archive(self, source):
        wait_for("the archive to have all writes", lambda: self.acknowledged.keys() <= keys_of(metactl("export", *source).stdout).keys())

    def lose_first_volume_while_names_fail(self):
        self.machine.resolves = False
        before = len(read(self.pod(0).log))
        self.lose_volumes(0)
        wait_for("pod 0 to wait", lambda: "whether a cluster exists" in read(self.pod(0).log)[before:])
        self.assertFalse(self.pod(0).is_ready(), "pod 0 serves an empty cluster of its own")
        self.machine.resolves = True
        self.expect_members(3)

    def lose_all_volumes_with_the_leaders_last(self):
        self.make_leader(2)
        self.lose_volumes(0, 1)
        for ordinal in (0, 1):
            wait_for("the leader's term", lambda: self.status(ordinal).get("current_term"))
        self.lose_volumes(2)

    def restore_by_hand(self, source):
        self.kubectl("scale", "statefulset", NAME, "--replicas=0")
        wait_for("the pods to stop", lambda: not self.machine.objects["pods"])
        for ordinal in range(3):
            volume = self.machine.claim(f"data-{NAME}-{ordinal}")
            members = [f"--initial-cluster={member}={host(member)}:28004" for member in range(3)]
            restored = metactl("restore", *source, "--overwrite", f"--raft-dir={ordinal}={volume}/raft", *members)
            self.assertEqual(0, restored.returncode, restored.stderr)
            subprocess.run(["chown", "-R", "65532", volume], check=True)
        self.kubectl("scale", "statefulset", NAME, "--replicas=3")
        self.expect_members(3)


class Takeover(Release):
    def make_upstream_volume(self, ordinal):
        """Fills a volume as a pod of upstream's chart, which runs as root, would leave it. The log has three members and one record."""
        payloads = [{"Membership": {"configs": [[0, 1, 2]], "nodes": {"0": {}, "1": {}, "2": {}}}}]
        for member in range(3):
            node = {"name": str(member), "endpoint": {"addr": host(member), "port": 28004}, "grpc_api_advertise_address": f"{host(member)}:9191"}
            payloads.append({"Normal": {"time_ms": 1, "cmd": {"AddNode": {"node_id": member, "node": node, "overriding": True}}}})
        put = {"key": "old", "seq": {"GE": 0}, "value": {"Update": list(b"value")}, "value_meta": None}
        payloads.append({"Normal": {"time_ms": 1, "cmd": {"UpsertKV": put}}})
        lines = ['["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}]', log_line("NodeId", ordinal),
                 log_line("Vote", {"leader_id": {"term": 1, "node_id": 0}, "committed": True}),
                 log_line("Committed", log_id(1, 0, len(payloads) - 1)), log_line("Purged", None)]
        lines += [log_line("LogEntry", {"log_id": log_id(min(index, 1), 0, index), "payload": payload}) for index, payload in enumerate(payloads)]
        backup = os.path.join(self.directory, "backup")
        write(backup, "\n".join(lines) + "\n")
        subprocess.run([UPSTREAM_FILES, backup, os.path.join(self.machine.claim(f"data-{NAME}-{ordinal}"), "raft")], check=True)
        self.acknowledged["old"] = b"value"

    def install_like_upstreams_chart(self):
        """Installs pods that run as root, as upstream's do. They never start, because there is no image of upstream here."""
        missing = {"image": {"repository": "upstream", "tag": "missing"}, "podSecurityContext": None}
        self.begin_upgrade(missing)
        for ordinal in range(3):
            wait_for("the pod", lambda: self.pod(ordinal).reported)
            self.make_upstream_volume(ordinal)
            self.pod(ordinal).report("Running", True)

    def test_a_rolling_update_takes_over_roots_files_on_volumes_that_ignore_fs_group(self):
        self.machine.honours_fs_group = False
        self.install_like_upstreams_chart()
        self.upgrade({"takeover": True})
        with self.writes():
            self.upgrade({})


class LargerVolume(Release):
    def test_the_claims_grow_and_no_pod_restarts(self):
        self.create("StorageClass", "growing", "storage.k8s.io/v1", provisioner="example.com/none", allowVolumeExpansion=True)
        self.upgrade({"persistence": {"storageClass": "growing"}})
        pods = [self.pod(ordinal) for ordinal in range(3)]
        with self.writes():
            for ordinal in range(3):
                self.kubectl("patch", "pvc", f"data-{NAME}-{ordinal}", "-p", json.dumps({"spec": {"resources": {"requests": {"storage": "20Gi"}}}}))
            self.kubectl("delete", "statefulset", NAME, "--cascade=orphan")
            self.upgrade({"persistence": {"storageClass": "growing", "size": "20Gi"}})
        self.assertEqual(pods, [self.pod(ordinal) for ordinal in range(3)])


class Bucket(Release):
    def test_a_node_signs_with_the_credentials_of_its_secret(self):
        authorizations = queue.Queue()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                authorizations.put(self.headers["Authorization"])
                self.send_error(403)

            def log_message(self, *_):
                """Keeps requests out of the test's output."""

        bucket = self.enterContext(http.server.ThreadingHTTPServer((isolation.GATEWAY, 0), Handler))
        bucket.handle_error = lambda *_: None  # the pod may stop during a request
        threading.Thread(target=bucket.serve_forever).start()
        self.addCleanup(bucket.shutdown)
        self.create("Secret", "s3", stringData={"credentials": "[default]\naws_access_key_id = FROMSECRET\naws_secret_access_key = b\n"})
        backup = {"url": f"s3://bucket/meta?endpoint=http://{isolation.GATEWAY}:{bucket.server_port}", "credentialsSecretName": "s3",
                  "allowUnencrypted": True, "ifEmpty": "start"}
        self.upgrade({"replicaCount": 1, "backup": backup, "serviceAccount": {"create": True}})
        self.assertIn("Credential=FROMSECRET/", authorizations.get(timeout=PATIENCE_SECONDS))


if __name__ == "__main__":
    release.main()

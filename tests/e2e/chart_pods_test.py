"""The Helm chart's pods and hooks as real processes. Exits with status 77 without helm, or without the right to make namespaces."""

import contextlib
import http.server
import itertools
import json
import os
import queue
import subprocess
import tempfile
import threading
import unittest

import helm
import isolation
import pods
from certificates import Certificates
from harness import PATIENCE_SECONDS, keys_of, metactl, read, wait_for, write
from helm import CLOSED, NAME
from upstream_test import UPSTREAM_FILES, log_id, log_line


class Release(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory(prefix="metasrv-e2e-"))
        self.cluster = pods.Cluster(self.directory)
        self.addCleanup(self.cluster.close)
        self.client = {}  # the variables of databend-metactl
        self.acknowledged = {}
        self.numbers = itertools.count()

    def tearDown(self):
        if not self._outcome.result.wasSuccessful():
            print(self.cluster.logs())

    def make_secrets(self):
        certificates = Certificates(os.path.join(self.directory, "certificates"))
        certificates.authority("ca")
        certificates.issue("tls", "ca", names="DNS:databend-meta", usage="serverAuth,clientAuth")
        self.cluster.secrets.update(
            certificate={name: read(certificates.file(name)) for name in ("ca.crt", "tls.crt", "tls.key")},
            logins={"raft-secret": "between nodes\n", "query": "to write\n", "reader": "to read"}, archive={"key": "5a" * 32})
        return {"METACTL_TLS_CA": certificates.file("ca.crt"), "METACTL_TLS_DOMAIN": "databend-meta",
                "METACTL_USERNAME": "query", "METACTL_PASSWORD": "to write"}

    def ctl(self, pod, *arguments, **variables):
        return metactl(*arguments, "--grpc-api-address", f"{pod.address}:9191", env=self.client | variables)

    def put(self, pod):
        key = f"key/{next(self.numbers)}"
        if self.ctl(pod, "upsert", "--key", key, "--value", key).returncode != 0:
            return False
        self.acknowledged[key] = key.encode()
        return True

    @contextlib.contextmanager
    def writes(self):
        """Writes through each pod that is ready, as the clients' Service would."""
        stopping = threading.Event()

        def run():
            for turn in itertools.count():
                if stopping.wait(0.2):
                    return
                running = list(self.cluster.pods.values())
                if running and (pod := running[turn % len(running)]).passes("readinessProbe"):
                    self.put(pod)

        writer = threading.Thread(target=run)
        writer.start()
        try:
            yield
        finally:
            stopping.set()
            writer.join()

    def status(self, pod):
        code, body = pod.get("/v1/cluster/status")
        return json.loads(body) if code == 200 else {}

    def expect_members(self, count):
        """Exactly these pods are members and voters, and each of them has every acknowledged write."""
        self.assertEqual(set(range(count)), self.cluster.pods.keys())
        members = [(str(ordinal), f"{self.cluster.host(ordinal)}:9191") for ordinal in range(count)]

        def lists_them(pod):
            status = self.status(pod)
            voters = [(node["name"], node["grpc_api_advertise_address"]) for node in status.get("voters", [])]
            return voters == members and not status["non_voters"]

        wait_for("a write", lambda: self.put(self.cluster.pods[0]))
        expected = dict(self.acknowledged)
        for pod in self.cluster.pods.values():
            wait_for(f"{pod.name} to list {count} voters", lambda: lists_them(pod))
            backup = wait_for(f"an export of {pod.name}", lambda: self.export(pod))
            self.expect_in(backup, expected)

    def export(self, pod):
        exported = self.ctl(pod, "export", "--require-confirmed")
        return exported.returncode == 0 and exported.stdout

    def expect_in(self, backup, expected):
        found = {key: data for key, (_, data) in keys_of(backup).items()}
        self.assertEqual(expected, {key: found.get(key) for key in expected})

    def make_leader(self, ordinal):
        def leads():
            leader = self.status(self.cluster.pods[ordinal]).get("leader")
            if leader and int(leader["name"]) != ordinal:
                address = self.cluster.pods[int(leader["name"])].address
                scheme = "https" if "METACTL_TLS_CA" in self.client else "http"
                metactl("transfer-leader", "--to", str(ordinal), "--admin-api-address", f"{scheme}://{address}:28002", env=self.client)
            return leader and int(leader["name"]) == ordinal

        wait_for(f"node {ordinal} to lead", leads)

    def addresses(self):
        return {pod.address for pod in self.cluster.pods.values()}


class Closed(Release):
    def test_a_closed_cluster_keeps_its_writes_through_restarts_lost_volumes_and_scaling(self):
        cluster, self.client = self.cluster, self.make_secrets()
        cluster.install(CLOSED)
        self.expect_members(3)
        self.expect_closed_and_monitored(cluster.pods[1])
        with self.writes():
            values, before = CLOSED | {"logLevel": "Info"}, self.addresses()
            cluster.upgrade(values)
            self.assertFalse(before & self.addresses(), "a changed configuration restarts every pod")
            self.expect_members(3)

            for ordinal in (2, 1):
                cluster.lose_volume(ordinal)
                cluster.reconcile()
                self.expect_members(3)
            self.lose_first_volume_while_names_fail()

            before = self.addresses()
            cluster.upgrade(values | {"replicaCount": 5})
            self.expect_members(5)
            self.make_leader(4)
            cluster.upgrade(values)
            self.expect_members(3)
            self.assertEqual(before, self.addresses(), "scaling restarts no pod")
        self.expect_members(3)
        self.expect_archived()
        self.restore_archive()
        self.expect_members(3)

    def expect_closed_and_monitored(self, pod):
        wait_for("a refusal", lambda: "Invalid password" in self.ctl(pod, "get", "--key", "a", METACTL_PASSWORD="wrong").stderr)
        reader = {"METACTL_USERNAME": "reader", "METACTL_PASSWORD": "to read"}
        wait_for("a read of the read-only user", lambda: self.ctl(pod, "get", "--key", "a", **reader).returncode == 0)
        self.assertNotEqual(0, self.ctl(pod, "upsert", "--key", "a", "--value", "b", **reader).returncode)
        (endpoint,) = self.cluster.manifests["PodMonitor", NAME]["spec"]["podMetricsEndpoints"]
        metrics = wait_for("the metrics", lambda: pod.get(endpoint["path"], endpoint["port"], endpoint["scheme"])[1])
        self.assertIn(f"metasrv_server_memory_budget_bytes {600 << 20}\n", metrics)
        self.assertRegex(metrics, r'metasrv_server_access_open\{.*"write".*\} 0')
        self.assertNotRegex(metrics, r'metasrv_server_access_open\{.*"(write|order)".*\} 1')

    def lose_first_volume_while_names_fail(self):
        cluster = self.cluster
        cluster.lose_volume(0)
        cluster.unresolved = {0, 1, 2}
        first = cluster.create(0)
        wait_for("pod 0 to wait or to serve", lambda: "whether a cluster exists" in first.output() or first.is_ready())
        self.assertFalse(first.is_ready(), "pod 0 serves an empty cluster of its own")
        cluster.unresolved = set()
        cluster.publish_names()
        cluster.wait_ready()
        self.expect_members(3)

    def expect_archived(self):
        key = os.path.join(self.directory, "key")
        write(key, self.cluster.secrets["archive"]["key"])
        export = ("export", "--from", os.path.join(self.cluster.claim("shared"), "meta"))
        backup = wait_for("the archive to have all writes",
                          lambda: self.acknowledged.keys() <= keys_of(text := metactl(*export, "--key-file", key).stdout).keys() and text)
        self.expect_in(backup, self.acknowledged)
        self.assertNotEqual(0, metactl(*export).returncode, "the archive is encrypted")

    def restore_archive(self):
        cluster = self.cluster
        members = [f"--initial-cluster={ordinal}={cluster.host(ordinal)}:28004" for ordinal in range(3)]
        for ordinal in range(3):
            cluster.lose_volume(ordinal)
        cluster.run_hooks(cluster.manifests, "pre-upgrade")  # an upgrade that does not shrink needs no leader
        directories = [f"--raft-dir={ordinal}={cluster.data(ordinal)}/raft" for ordinal in range(3)]
        restored = metactl("restore", "--from", os.path.join(cluster.claim("shared"), "meta"), "--key-file", os.path.join(self.directory, "key"),
                           *directories, *members)
        self.assertEqual(0, restored.returncode, restored.stderr)
        cluster.reconcile()


class Migration(Release):
    def make_upstream_volume(self, ordinal):
        """The volume of a pod of upstream's chart, which runs as root. The log has three members and one record."""
        payloads = [{"Membership": {"configs": [[0, 1, 2]], "nodes": {"0": {}, "1": {}, "2": {}}}}]
        for member in range(3):
            host = self.cluster.host(member)
            node = {"name": str(member), "endpoint": {"addr": host, "port": 28004}, "grpc_api_advertise_address": f"{host}:9191"}
            payloads.append({"Normal": {"time_ms": 1, "cmd": {"AddNode": {"node_id": member, "node": node, "overriding": True}}}})
        put = {"key": "old", "seq": {"GE": 0}, "value": {"Update": list(b"value")}, "value_meta": None}
        payloads.append({"Normal": {"time_ms": 1, "cmd": {"UpsertKV": put}}})
        lines = ['["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}]', log_line("NodeId", ordinal),
                 log_line("Vote", {"leader_id": {"term": 1, "node_id": 0}, "committed": True}),
                 log_line("Committed", log_id(1, 0, len(payloads) - 1)), log_line("Purged", None)]
        lines += [log_line("LogEntry", {"log_id": log_id(min(index, 1), 0, index), "payload": payload}) for index, payload in enumerate(payloads)]
        backup = os.path.join(self.directory, "backup")
        write(backup, "\n".join(lines) + "\n")
        subprocess.run([UPSTREAM_FILES, backup, os.path.join(self.cluster.data(ordinal), "raft")], check=True)
        self.acknowledged["old"] = b"value"

    def test_a_rolling_update_takes_over_the_volumes_of_upstreams_chart(self):
        cluster = self.cluster
        cluster.apply(helm.render({"takeover": True}))
        for ordinal in (2, 1, 0):
            self.make_upstream_volume(ordinal)
            pod = cluster.create(ordinal)
            cluster.wait_ready()
            if ordinal == 2:
                wait_for("the first pod to lack a quorum", lambda: pod.get("/v1/ready")[0] == 503)
        self.expect_members(3)
        with self.writes():
            cluster.upgrade({})
        self.assertEqual({"/v1/ready"}, {pod.container["readinessProbe"]["httpGet"]["path"] for pod in cluster.pods.values()})
        self.expect_members(3)

    def upstream_manifests(self):
        """A release like one of upstream's chart with this image: pods run as root, pod 0 has --single, and the others join it."""
        manifests = helm.render({"takeover": True})
        config = ('admin_api_address = "0.0.0.0:28002"\ngrpc_api_address = "0.0.0.0:9191"\n[log.file]\ndir = "/data/databend-meta/log"\n'
                  '[raft_config]\nraft_dir = "/data/databend-meta/raft"\nraft_listen_host = "0.0.0.0"\nraft_api_port = 28004\n')
        manifests["ConfigMap", NAME] = {"data": {"meta.yaml": config}}
        spec = manifests["StatefulSet", NAME]["spec"]["template"]["spec"]
        spec.update(securityContext={}, volumes=[{"name": "config", "configMap": {"name": NAME}}])
        script = (f"domain={NAME}.{helm.NAMESPACE}.svc.cluster.local id=${{POD_NAME##*-}}; "
                  f"mode=--single; ((id == 0)) || mode=--join={NAME}-0.$domain:28004; "
                  "exec databend-meta -c /etc/databend/meta.yaml --id $id $mode "
                  "--raft-advertise-host $POD_NAME.$domain --grpc-api-advertise-host $POD_NAME.$domain")
        (container,) = spec["containers"]
        container.update(args=[script], env=[item for item in container["env"] if item["name"] == "POD_NAME"],
                         readinessProbe=container["livenessProbe"],
                         volumeMounts=[{"name": "config", "mountPath": "/etc/databend"}, {"name": "data", "mountPath": "/data/databend-meta"}])
        return manifests

    def test_a_release_of_upstreams_chart_with_this_image_changes_to_this_chart_and_is_closed(self):
        cluster = self.cluster
        self.make_secrets()
        cluster.apply(self.upstream_manifests())
        cluster.reconcile()
        self.expect_members(3)
        with self.writes():
            cluster.upgrade({"takeover": True})
            self.expect_members(3)
            cluster.secrets["logins"]["root"] = "to write"
            for strict in (False, True):
                cluster.upgrade({"auth": {"secretName": "logins", "strict": strict},
                                 "tls": {"secretName": "certificate", "strict": strict, "clients": False}})
                wait_for(f"a wrong password to be {'refused' if strict else 'admitted'}",
                         lambda: ("Invalid password" in self.ctl(cluster.pods[0], "status", METACTL_PASSWORD="wrong").stderr) == strict)
                self.client = {"METACTL_USERNAME": "root", "METACTL_PASSWORD": "to write"}
                self.expect_members(3)


class Single(Release):
    def scale(self, values, count):
        self.cluster.upgrade(values | {"replicaCount": count})
        self.expect_members(count)

    def test_one_node_uses_the_credentials_of_its_bucket_and_scales_to_three_and_back(self):
        authorizations = queue.Queue()

        class Bucket(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                authorizations.put(self.headers["Authorization"])
                self.send_error(403)

            def log_message(self, *_):
                """Keeps requests out of the test's output."""

        bucket = self.enterContext(http.server.ThreadingHTTPServer((isolation.GATEWAY, 0), Bucket))
        bucket.handle_error = lambda *_: None  # a pod may stop during a request
        threading.Thread(target=bucket.serve_forever).start()
        self.addCleanup(bucket.shutdown)
        cluster = self.cluster
        cluster.secrets["s3"] = {"credentials": "[default]\naws_access_key_id = FROMSECRET\naws_secret_access_key = b\n"}
        values = {"backup": {"url": f"s3://bucket/meta?endpoint=http://{isolation.GATEWAY}:{bucket.server_port}", "credentialsSecretName": "s3"}}
        cluster.install(values | {"replicaCount": 1})
        self.assertNotIn(("PodDisruptionBudget", NAME), cluster.manifests)
        self.assertIn("Credential=FROMSECRET/", authorizations.get(timeout=PATIENCE_SECONDS))
        with self.writes():
            self.scale(values, 3)
            self.make_leader(1)
            self.scale(values, 1)
            self.scale(values, 3)  # pods 1 and 2 find the volumes that they left with
            cluster.crash(2)
            self.scale(values, 1)
            self.scale(values, 3)  # pod 2 has not learned of its removal
        surplus = pods.Pod(cluster, f"{NAME}-3", cluster.stateful_set["template"])
        self.assertEqual(1, surplus.wait_exit())
        self.assertIn("not with kubectl scale", surplus.output())
        self.expect_no_shrink_without_first_pod(values)

    def expect_no_shrink_without_first_pod(self, values):
        self.cluster.crash(0)
        hook = pods.Pod(self.cluster, "hook", helm.render(values | {"replicaCount": 1})["Job", f"{NAME}-shrink"]["spec"]["template"])
        wait_for("the hook to retry or to exit", lambda: hook.output().count("does not answer") > 1 or hook.process.poll() is not None)
        hook.process.terminate()
        self.assertEqual(143, hook.wait_exit(), hook.output())


if __name__ == "__main__":
    helm.require()
    isolation.enter()
    os.umask(0o022)  # the pods' user reads the image
    unittest.main(verbosity=2)

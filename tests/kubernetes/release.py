"""The base class of the tests that install the chart. A process runs one such test, because the control plane has fixed ports."""

import contextlib
import glob
import itertools
import json
import os
import tempfile
import threading
import unittest

import helm
import isolation
from certificates import Certificates
from control_plane import PROGRAMS, ControlPlane
from harness import keys_of, metactl, read, wait_for
from helm import NAME, NAMESPACE, RELEASE
from machine import Machine

# No wait after readiness is needed, because the test's DNS server has no cache.
VALUES = helm.IMAGE | {"minReadySeconds": 0}
SELECTOR = f"app.kubernetes.io/name=databend-meta,app.kubernetes.io/instance={RELEASE}"
ROLLOUT_SECONDS = 180


def host(ordinal):
    return f"{NAME}-{ordinal}.{NAME}.{NAMESPACE}.svc.cluster.local"


class Release(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory(prefix="metasrv-kubernetes-"))
        self.plane = ControlPlane(self.directory)
        self.addCleanup(self.plane.stop)
        self.machine = Machine(self.plane, NAMESPACE)
        self.addCleanup(self.machine.stop)
        self.kubectl("create", "namespace", NAMESPACE)
        self.client = {}  # the environment variables for databend-metactl
        self.acknowledged = {}
        self.numbers = itertools.count()

    def tearDown(self):
        if not self._outcome.result.wasSuccessful():
            print(self.kubectl("get", "pods"))
            for path in sorted(glob.glob(os.path.join(self.directory, "*.log"))):
                print(f"--- {os.path.basename(path)}\n{read(path)[-4000:]}")

    # --- Actions of the operator

    def succeed(self, *command, stdin=""):
        done = self.plane.run(*command, "--namespace", NAMESPACE, stdin=stdin)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def kubectl(self, *arguments, stdin=""):
        return self.succeed("kubectl", *arguments, stdin=stdin)

    def create(self, kind, name, version="v1", **fields):
        self.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}))

    def begin_upgrade(self, values, chart=helm.CHART):
        """Installs or upgrades, and returns Helm's notes."""
        return self.succeed("helm", "upgrade", "--install", RELEASE, chart, "--values", "-", stdin=json.dumps(VALUES | values))

    def upgrade(self, values, chart=helm.CHART):
        self.begin_upgrade(values, chart)
        self.expect_members(values.get("replicaCount", 3))

    def make_secrets(self):
        """Creates the Secrets and the claim that helm.SECURED refers to. Returns the environment variables of a matching client."""
        certificates = Certificates(os.path.join(self.directory, "certificates"))
        certificates.authority("ca")
        certificates.issue("tls", "ca", names="DNS:databend-meta", usage="serverAuth,clientAuth")
        self.create("Secret", "certificate", stringData={name: read(certificates.file(name)) for name in ("ca.crt", "tls.crt", "tls.key")})
        self.create("Secret", "logins", stringData={"raft-secret": "between nodes\n", "query": "to write\n", "reader": "to read"})
        self.create("Secret", "archive", stringData={"key": "5a" * 32})
        self.create("PersistentVolumeClaim", "shared", spec={"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}})
        return {"METACTL_TLS_CA": certificates.file("ca.crt"), "METACTL_TLS_DOMAIN": "databend-meta",
                "METACTL_USERNAME": "query", "METACTL_PASSWORD": "to write"}

    def delete_pods(self, *ordinals):
        """Does its own waiting, because kubectl's wait can hang when the StatefulSet recreates a pod of the same name at once."""
        pods = [self.pod(ordinal) for ordinal in ordinals]
        self.kubectl("delete", "--wait=false", *(f"pod/{pod.name}" for pod in pods))
        wait_for("the pods to end", lambda: not any(pod.thread.is_alive() for pod in pods))

    def lose_volumes(self, *ordinals):
        self.kubectl("delete", "--wait=false", *(f"pvc/data-{NAME}-{ordinal}" for ordinal in ordinals))
        self.delete_pods(*ordinals)

    def make_leader(self, ordinal):
        def leads():
            leader = self.status(ordinal).get("leader")
            if leader and int(leader["name"]) != ordinal:
                address = f"{'https' if 'METACTL_TLS_CA' in self.client else 'http'}://{self.pod(leader['name']).address}:28002"
                metactl("transfer-leader", "--to", str(ordinal), "--admin-api-address", address, env=self.client)
            return leader and int(leader["name"]) == ordinal

        wait_for(f"node {ordinal} to lead", leads)

    # --- Actions of clients

    def pod(self, ordinal):
        return wait_for(f"pod {ordinal}", lambda: self.machine.pods.get(f"{NAME}-{ordinal}"))

    def ctl(self, ordinal, *arguments, **variables):
        return metactl(*arguments, "--grpc-api-address", f"{self.pod(ordinal).address}:9191", env=self.client | variables)

    def put(self, ordinal):
        key = f"key/{next(self.numbers)}"
        if self.ctl(ordinal, "upsert", "--key", key, "--value", key).returncode != 0:
            return False
        self.acknowledged[key] = key.encode()
        return True

    def status(self, ordinal):
        code, body = self.pod(ordinal).get("/v1/cluster/status")
        return json.loads(body) if code == 200 else {}

    @contextlib.contextmanager
    def writes(self):
        """Writes through each ready pod in turn. No write may fail, unless its pod was deleted meanwhile."""
        stopping, failures = threading.Event(), []

        def run():
            for ordinal in itertools.cycle(range(5)):
                pod = self.machine.pods.get(f"{NAME}-{ordinal}")
                if stopping.wait(0.2):
                    return
                if pod and pod.is_ready() and not self.put(ordinal) and pod.is_wanted():
                    failures.append(pod.name)

        writer = threading.Thread(target=run)
        writer.start()
        try:
            yield
        finally:
            stopping.set()
            writer.join()
        self.assertEqual([], failures)

    # --- Checks

    def is_rolled_out(self, count):
        stateful_set = json.loads(self.kubectl("get", "statefulset", NAME, "--output=json"))
        status = stateful_set["status"]
        is_current = status.get("observedGeneration") == stateful_set["metadata"]["generation"]
        counts = {status.get(field) for field in ("replicas", "readyReplicas", "updatedReplicas")}
        return is_current and counts == {count} and all(self.pod(ordinal).is_ready() for ordinal in range(count))

    def expect_members(self, count):
        """Waits for the rollout. Checks that exactly `count` pods are members and voters, and that each has every acknowledged write."""
        def lists_them(ordinal):
            status = self.status(ordinal)
            voters = [node["grpc_api_advertise_address"] for node in status.get("voters", [])]
            return voters == [f"{host(member)}:9191" for member in range(count)] and not status["non_voters"]

        wait_for(f"{count} ready pods", lambda: not self.machine.is_stopped.wait(0.5) and self.is_rolled_out(count), ROLLOUT_SECONDS)
        wait_for("a write", lambda: self.put(0))
        expected = dict(self.acknowledged)
        for ordinal in range(count):
            wait_for(f"pod {ordinal} to list {count} voters", lambda: lists_them(ordinal))
            backup = wait_for(f"an export of pod {ordinal}", lambda: self.ctl(ordinal, "export", "--require-confirmed").stdout)
            found = {key: data for key, (_, data) in keys_of(backup).items()}
            self.assertEqual(expected, {key: found.get(key) for key in expected})


def main():
    helm.require(PROGRAMS)
    isolation.enter()
    os.umask(0o022)  # the pods' user reads the image
    unittest.main(verbosity=2)

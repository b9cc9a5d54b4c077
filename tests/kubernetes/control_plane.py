"""A real API server with its etcd and controllers, on the loopback interface of a private network namespace."""

import http.client
import json
import os
import secrets
import ssl
import subprocess
import threading
from collections.abc import Callable
from typing import Any

from certificates import Certificates
from harness import wait_for, write

Object = dict[str, Any]
PROGRAMS = ["etcd", "helm", "kube-apiserver", "kube-controller-manager", "kubectl"]
# The node controller and the pod garbage collector stay off, because there are no Node objects.
CONTROLLERS = "statefulset,job,disruption,serviceaccount,garbagecollector,namespace,pvc-protection"
PORT = 6443


class ControlPlane:
    def __init__(self, directory: str) -> None:
        self.directory = directory
        self.token = secrets.token_hex(16)
        certificates = Certificates(os.path.join(directory, "control-plane"))
        certificates.authority("ca")
        certificates.issue("api", "ca", names="IP:127.0.0.1", usage="serverAuth")
        self.tls = ssl.create_default_context(cafile=certificates.file("ca.crt"))
        self.tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
        self.kubeconfig = self.write_kubeconfig(certificates.file("ca.crt"))
        self.processes: list[subprocess.Popen[bytes]] = []
        self.start(certificates.file("api.crt"), certificates.file("api.key"))

    def write_kubeconfig(self, authority: str) -> str:
        path = os.path.join(self.directory, "kubeconfig")
        cluster = {"server": f"https://127.0.0.1:{PORT}", "certificate-authority": authority}
        write(path, json.dumps({"apiVersion": "v1", "kind": "Config", "current-context": "test",
                                "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
                                "clusters": [{"name": "test", "cluster": cluster}], "users": [{"name": "test", "user": {"token": self.token}}]}))
        os.chmod(path, 0o600)
        return path

    def start(self, certificate: str, key: str) -> None:
        tokens = os.path.join(self.directory, "tokens.csv")
        write(tokens, f"{self.token},operator,1,system:masters\n")
        self.spawn("etcd", f"--data-dir={self.directory}/etcd", "--unsafe-no-fsync")
        self.spawn("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
                   "--endpoint-reconciler-type=none", f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
                   f"--token-auth-file={tokens}", "--service-cluster-ip-range=10.96.0.0/24", "--service-account-issuer=test",
                   f"--service-account-key-file={certificate}", f"--service-account-signing-key-file={key}")
        wait_for("the API server", lambda: self.call("GET", "/readyz") == 200, 180)
        self.spawn("kube-controller-manager", f"--kubeconfig={self.kubeconfig}", "--leader-elect=false", "--secure-port=0",
                   f"--controllers={CONTROLLERS}")
        wait_for("the controllers", lambda: self.call("GET", "/api/v1/namespaces/default/serviceaccounts/default") == 200, 180)

    def spawn(self, *command: str) -> None:
        with open(os.path.join(self.directory, f"{command[0]}.out"), "wb") as log:
            self.processes.append(subprocess.Popen(command, env={"PATH": os.environ["PATH"]}, stdout=log, stderr=log))

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def send(self, method: str, path: str, body: Object | None = None) -> http.client.HTTPConnection:
        connection = http.client.HTTPSConnection("127.0.0.1", PORT, context=self.tls)
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        connection.request(method, path, body and json.dumps(body), {"Authorization": f"Bearer {self.token}", "Content-Type": kind})
        return connection

    def call(self, method: str, path: str, body: Object | None = None) -> int:
        """Sends a request to the API server. Returns the HTTP status, or 0 if there is no response."""
        try:
            connection = self.send(method, path, body)
            status = connection.getresponse().status
            connection.close()
            return status
        except OSError:
            return 0

    def watch(self, kind: str, on_event: Callable[[str, Object], None]) -> None:
        """Reports the objects of `kind` and their changes on a thread, until the API server stops."""
        def run() -> None:
            connection = self.send("GET", f"/api/v1/{kind}?watch=1&resourceVersion=0&timeoutSeconds=86400")
            try:
                for event in map(json.loads, connection.getresponse()):
                    on_event(event["type"], event["object"])
            except (OSError, http.client.HTTPException):
                connection.close()

        threading.Thread(target=run, daemon=True).start()

    def run(self, *command: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        """Runs helm or kubectl against this control plane."""
        variables = {"PATH": os.environ["PATH"], "HOME": self.directory, "KUBECONFIG": self.kubeconfig}
        return subprocess.run(command, env=variables, input=stdin, capture_output=True, text=True, timeout=600)

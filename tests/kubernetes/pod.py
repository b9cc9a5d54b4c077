"""Stands in for the kubelet: runs the init containers and the first container of a pod, in a network namespace and the image's root."""

import contextlib
import http.client
import itertools
import os
import re
import shlex
import shutil
import ssl
import subprocess
import threading
import time
from typing import TYPE_CHECKING

import isolation
from control_plane import Object
from volumes import Volumes, field_of, secret_of

if TYPE_CHECKING:
    from machine import Machine

TICK_SECONDS = 0.2
RESTART_SECONDS = 2
# The interval between volume updates; a real kubelet takes up to a minute. As with a real kubelet, a terminating pod gets no updates.
VOLUME_SYNC_SECONDS = 3


def expand(text: str, variables: dict[str, str]) -> str:
    """Expands $(VARIABLE) and $$ as Kubernetes does in a container's command."""
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda found: "$" if found[0] == "$$" else variables.get(found[1], found[0]), text)


class Pod:
    numbers = itertools.count(2)

    def __init__(self, machine: "Machine", manifest: Object) -> None:
        self.machine, self.manifest, self.name = machine, manifest, manifest["metadata"]["name"]
        self.url = f"/api/v1/namespaces/{machine.namespace}/pods/{self.name}"
        self.container = manifest["spec"]["containers"][0]
        self.volumes = Volumes(machine, manifest)
        self.log = os.path.join(machine.directory, f"{self.name}.log")
        self.address = ""
        self.network: subprocess.Popen[bytes] | None = None  # keeps the pod's network namespace alive
        self.process: subprocess.Popen[bytes] | None = None
        self.reported: tuple[str, bool] | None = None
        self.restarts = 0
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def is_wanted(self, after_seconds: float = 0) -> bool:
        if self.machine.is_stopped.wait(after_seconds):
            return False
        now = self.machine.objects["pods"].get(self.name, {}).get("metadata", {})
        return now.get("uid") == self.manifest["metadata"]["uid"] and "deletionTimestamp" not in now

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def is_ready(self) -> bool:
        return self.reported == ("Running", True) and self.is_wanted()

    def kill(self) -> None:
        if self.process:
            self.process.kill()

    def run(self) -> None:
        while self.is_wanted(TICK_SECONDS) and (self.name in self.machine.unschedulable or not self.try_to_mount()):
            continue
        if self.is_wanted():
            self.machine.plane.call("POST", self.url + "/binding", {"metadata": {"name": self.name}, "target": {"name": "machine"}})
            self.connect()
            self.run_containers()
        while self.is_wanted(TICK_SECONDS):
            continue
        self.terminate()
        self.machine.plane.call("DELETE", self.url, {"gracePeriodSeconds": 0, "preconditions": {"uid": self.manifest["metadata"]["uid"]}})

    def try_to_mount(self) -> bool:
        with contextlib.suppress(KeyError):
            self.volumes.sync()
            return True
        return False

    def connect(self) -> None:
        number = next(self.numbers)
        self.network = subprocess.Popen(["unshare", "--net", "sh", "-c", f"{isolation.connect(number)} && echo && exec cat"],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.network.stdout and self.network.stdout.readline(), f"{self.name} got no network"
        self.address = f"10.9.0.{number}"
        self.report("Pending", False)

    def run_containers(self) -> None:
        """Runs the init containers and then the main container. An image with the tag `missing` cannot be pulled, so nothing starts."""
        if self.container["image"].endswith(":missing"):
            return
        for container in self.manifest["spec"].get("initContainers", []):
            assert self.start(container).wait() == 0, f"the init container of {self.name} has failed"
        while self.is_wanted():
            status = self.supervise(self.start(self.container))
            if status is not None and self.manifest["spec"]["restartPolicy"] == "Never":
                return self.report("Failed" if status else "Succeeded", False)
            if status is not None:
                self.report("Running", False)
                self.restarts += self.is_wanted(RESTART_SECONDS)

    def supervise(self, process: subprocess.Popen[bytes]) -> int | None:
        """Returns the exit status, or None when the pod is deleted. A failed liveness probe only delays readiness and causes no restart."""
        synced_at = time.monotonic()
        while self.is_wanted(TICK_SECONDS) and process.poll() is None:
            if time.monotonic() > synced_at + VOLUME_SYNC_SECONDS:
                synced_at = time.monotonic()
                self.try_to_mount()
            if not self.is_ready() or time.monotonic() < synced_at + TICK_SECONDS:
                probes = [probe["httpGet"] for name, probe in self.container.items() if name.endswith("Probe")]
                self.report("Running", all(self.get(**probe)[0] == 200 for probe in probes))
        return process.poll()

    def terminate(self) -> None:
        if self.process:
            self.process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(self.manifest["spec"]["terminationGracePeriodSeconds"])
            self.process.kill()
            self.process.wait()
        if self.network:
            self.network.communicate()

    def report(self, phase: str, is_ready: bool) -> None:
        if self.reported == (phase, is_ready):
            return
        ready = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
        status = {"phase": phase, "podIP": self.address, "conditions": [ready]}
        self.machine.plane.call("PATCH", self.url + "/status", {"metadata": {"uid": self.manifest["metadata"]["uid"]}, "status": status})
        self.reported = phase, is_ready

    def start(self, container: Object) -> subprocess.Popen[bytes]:
        root = self.machine.images.get(container["image"].rpartition(":")[2], self.machine.image)
        user = {"runAsUser": 0, "runAsGroup": 0, "fsGroup": 0} | self.manifest["spec"]["securityContext"] | container.get("securityContext", {})
        variables = {"PATH": "/usr/bin", "AWS_EC2_METADATA_DISABLED": "true"}
        variables |= {item["name"]: self.value_of(item, container) for item in container.get("env", [])}
        steps = [["mount", "-Br", root, root]] + [["mount", "--rbind", path, root + path] for path in ("/dev", "/proc")]
        for mount in container["volumeMounts"]:
            os.makedirs(root + mount["mountPath"], exist_ok=True)
            steps.append(["mount", "-Br" if mount.get("readOnly") else "-B", self.volumes.paths[mount["name"]], root + mount["mountPath"]])
        steps.append(["exec", "env", "-i", *map("=".join, variables.items()), str(shutil.which("chroot")),
                      f"--userspec={user['runAsUser']}:{user['runAsGroup']}", f"--groups={user['fsGroup']}", root,
                      *(expand(word, variables) for word in container["command"] + container.get("args", []))])
        assert self.network
        enter = ["nsenter", f"--target={self.network.pid}", "--net", "unshare", "--mount"]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*enter, "sh", "-c", " && ".join(map(shlex.join, steps))], stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log)
        return self.process

    def value_of(self, variable: Object, container: Object) -> str:
        match variable.get("valueFrom"):
            case None:
                return str(variable["value"])
            case {"fieldRef": {"fieldPath": path}}:
                return field_of(self.manifest, path)
            case {"secretKeyRef": {"name": secret, "key": key}}:
                return secret_of(self.machine, secret)[key]
            case {"resourceFieldRef": {"resource": "limits.memory"}}:
                limit = container["resources"]["limits"]["memory"]
                return str(int(limit[:-2]) << {"Mi": 20, "Gi": 30}[limit[-2:]])
        raise AssertionError(f"unknown kind of variable: {variable}")

    def get(self, path: str, port: str = "admin", scheme: str = "") -> tuple[int, str]:
        """Returns (status, body), or (0, "") without a response. Like the kubelet, it sends no login and verifies no certificate."""
        (number,) = (item["containerPort"] for item in self.container["ports"] if item["name"] == port)
        connection = http.client.HTTPConnection(self.address, number, timeout=5)
        if (scheme or self.container["livenessProbe"]["httpGet"]["scheme"]).upper() == "HTTPS":
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            connection = http.client.HTTPSConnection(self.address, number, timeout=5, context=context)
        try:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException):
            return 0, ""
        finally:
            connection.close()

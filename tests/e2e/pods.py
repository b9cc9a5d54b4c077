"""The part of Kubernetes that the chart relies on: pods in network namespaces, volumes, DNS names, probes, a StatefulSet and hooks."""

import http.client
import itertools
import os
import re
import shlex
import shutil
import ssl
import subprocess
import tempfile

import helm
import isolation
from harness import BIN, PATIENCE_SECONDS, read, wait_for, write

LIBRARIES = [path for path in ("/lib", "/lib64", "/usr/lib") if os.path.exists(path)]
ROOT = {"runAsUser": 0, "runAsGroup": 0, "fsGroup": 0}


def selects(selector: dict, template: dict) -> bool:
    return selector.items() <= template["metadata"]["labels"].items()


def expand(text: str, variables: dict[str, str]) -> str:
    """What Kubernetes does to a container's command."""
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda found: "$" if found[0] == "$$" else variables.get(found[1], found[0]), text)


def give_to_group(volume: str, group: int) -> None:
    """What `fsGroup` does to a writable volume."""
    if os.stat(volume).st_gid != group:
        subprocess.run(["chgrp", "-R", str(group), volume], check=True)
        subprocess.run(["chmod", "-R", "g+rwX", volume], check=True)


class Pod:
    """The only container of a pod template, with an address that no other pod has had."""

    numbers = itertools.count(2)

    def __init__(self, cluster: "Cluster", name: str, template: dict) -> None:
        self.cluster, self.name, self.template = cluster, name, template
        (self.container,) = template["spec"]["containers"]
        self.log = os.path.join(cluster.directory, f"{name}.log")
        self.start()

    def start(self) -> None:
        number = next(self.numbers)
        self.address = f"10.9.0.{number}"
        root, user = self.cluster.image, ROOT | self.template["spec"]["securityContext"]
        variables = {"PATH": "/usr/bin", "AWS_EC2_METADATA_DISABLED": "true"} | {item["name"]: self.value_of(item) for item in self.container["env"]}
        steps = [isolation.connect(number), shlex.join(["mount", "-Br", root, root])]
        mounts = [(path, path, "--rbind") for path in (*LIBRARIES, "/dev", "/proc")]
        for mount in self.container["volumeMounts"]:
            mounts.append((self.volume(mount["name"], user["fsGroup"]), mount["mountPath"], "-Br" if mount.get("readOnly") else "-B"))
        for source, target, option in mounts:
            os.makedirs(root + target, exist_ok=True)
            steps.append(shlex.join(["mount", option, source, root + target]))
        command = [expand(word, variables) for word in self.container["command"] + self.container["args"]]
        steps.append(shlex.join(["exec", "env", "-i", *map("=".join, variables.items()), shutil.which("chroot"),
                                 f"--userspec={user['runAsUser']}:{user['runAsGroup']}", f"--groups={user['fsGroup']}", root, *command]))
        with open(self.log, "ab") as log:
            self.log_offset = log.tell()
            self.process = subprocess.Popen(["unshare", "--net", "--mount", "sh", "-c", " && ".join(steps)], stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log, start_new_session=True)

    def value_of(self, variable: dict) -> str:
        match variable:
            case {"value": str(value)}:
                return value
            case {"valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}:
                return self.name
            case {"valueFrom": {"secretKeyRef": {"name": secret, "key": key}}}:
                return self.cluster.secrets[secret][key]
            case {"valueFrom": {"resourceFieldRef": {"resource": "limits.memory", "divisor": "1"}}}:
                limit = self.container["resources"]["limits"]["memory"]
                return str(int(limit[:-2]) << {"Mi": 20, "Gi": 30}[limit[-2:]])
        raise AssertionError(f"unknown kind of variable: {variable}")

    def volume(self, name: str, group: int) -> str:
        """The directory of a volume of the pod, or of the StatefulSet's claim template."""
        volumes = {claim["metadata"]["name"]: {"persistentVolumeClaim": {"claimName": f"{claim['metadata']['name']}-{self.name}"}}
                   for claim in self.cluster.stateful_set["volumeClaimTemplates"]}
        volumes |= {volume["name"]: volume for volume in self.template["spec"]["volumes"]}
        match volumes[name]:
            case {"persistentVolumeClaim": {"claimName": claim}}:
                give_to_group(self.cluster.claim(claim), group)
                return self.cluster.claim(claim)
            case {"configMap": {"name": config_map}}:
                return self.files(self.cluster.manifests["ConfigMap", config_map]["data"], 0o644, group)
            case {"secret": {"secretName": secret, "defaultMode": mode}}:
                return self.files(self.cluster.secrets[secret], mode, group)
            case {"emptyDir": {}}:
                return self.files({}, 0, group)
        raise AssertionError(f"unknown kind of volume: {volumes[name]}")

    def files(self, contents: dict[str, str], mode: int, group: int) -> str:
        directory = tempfile.mkdtemp(dir=self.cluster.directory)
        os.chmod(directory, 0o777)
        for name, text in contents.items():
            path = os.path.join(directory, name)
            write(path, text)
            os.chown(path, 0, group)
            os.chmod(path, mode)
        return directory

    def get(self, path: str, port: str = "admin", scheme: str | None = None) -> tuple[int, str]:
        """(status, body), or (0, "") without an answer. Like the kubelet, it sends no login and verifies no certificate."""
        (number,) = (item["containerPort"] for item in self.container["ports"] if item["name"] == port)
        if (scheme or self.container["livenessProbe"]["httpGet"]["scheme"]).upper() == "HTTPS":
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            connection = http.client.HTTPSConnection(self.address, number, timeout=2, context=context)
        else:
            connection = http.client.HTTPConnection(self.address, number, timeout=2)
        try:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException):
            return 0, ""
        finally:
            connection.close()

    def passes(self, probe: str) -> bool:
        return self.get(**self.container[probe]["httpGet"])[0] == 200

    def is_ready(self) -> bool:
        return all(self.passes(probe) for probe in ("readinessProbe", "startupProbe", "livenessProbe") if probe in self.container)

    def output(self) -> str:
        with open(self.log, "rb") as log:
            log.seek(self.log_offset)
            return log.read().decode(errors="replace")

    def wait_exit(self) -> int:
        return self.process.wait(timeout=PATIENCE_SECONDS)


class Cluster:
    """One release of the chart in `directory`."""

    def __init__(self, directory: str) -> None:
        self.directory = directory
        self.secrets: dict[str, dict[str, str]] = {}  # name -> key -> text
        self.manifests: dict[tuple[str, str], dict] = {}
        self.pods: dict[int, Pod] = {}
        self.unresolved: set[int] = set()  # the pods that DNS does not know yet
        self.image = os.path.join(directory, "image")
        for folder in ("usr/bin", "etc"):
            os.makedirs(os.path.join(self.image, folder))
        for program in (*map(shutil.which, ("bash", "sleep", "timeout")), f"{BIN}/databend-meta", f"{BIN}/databend-metactl"):
            shutil.copy(program, os.path.join(self.image, "usr/bin"))
        write(os.path.join(self.image, "etc/nsswitch.conf"), "hosts: files\n")

    def close(self) -> None:
        for pod in self.pods.values():
            pod.process.kill()
            pod.process.wait()

    def logs(self) -> str:
        names = sorted(name for name in os.listdir(self.directory) if name.endswith(".log"))
        return "".join(f"--- {name}\n{read(os.path.join(self.directory, name))[-4000:]}\n" for name in names)

    def claim(self, name: str) -> str:
        path = os.path.join(self.directory, "claims", name)
        os.makedirs(path, exist_ok=True)
        return path

    def apply(self, manifests: dict[tuple[str, str], dict]) -> None:
        self.manifests = manifests
        ((self.name, self.stateful_set),) = ((name, item["spec"]) for (kind, name), item in manifests.items() if kind == "StatefulSet")

    def host(self, ordinal: int) -> str:
        return f"{self.name}-{ordinal}.{self.stateful_set['serviceName']}.{helm.NAMESPACE}.svc.cluster.local"

    def publish_names(self) -> None:
        service = self.manifests["Service", self.stateful_set["serviceName"]]["spec"]
        assert service["publishNotReadyAddresses"], "a pod needs its name before it is ready"
        lines = [f"{pod.address} {self.host(ordinal)}\n" for ordinal, pod in self.pods.items()
                 if ordinal not in self.unresolved and selects(service["selector"], pod.template)]
        hosts = os.path.join(self.image, "etc/hosts")
        write(hosts + ".new", "127.0.0.1 localhost\n" + "".join(lines))
        os.rename(hosts + ".new", hosts)

    def create(self, ordinal: int) -> Pod:
        self.pods[ordinal] = Pod(self, f"{self.name}-{ordinal}", self.stateful_set["template"])
        self.publish_names()
        return self.pods[ordinal]

    def delete(self, ordinal: int) -> None:
        pod = self.pods.pop(ordinal)
        pod.process.terminate()
        assert pod.wait_exit() == 0, f"{pod.name} did not stop in order"
        self.publish_names()

    def crash(self, ordinal: int) -> None:
        """The pod's machine fails."""
        pod = self.pods.pop(ordinal)
        pod.process.kill()
        pod.wait_exit()
        self.publish_names()

    def data(self, ordinal: int) -> str:
        return self.claim(f"data-{self.name}-{ordinal}")

    def lose_volume(self, ordinal: int) -> None:
        self.crash(ordinal)
        shutil.rmtree(self.data(ordinal))

    def wait_ready(self) -> None:
        """Restarts containers that exit, as the kubelet does: on an overloaded machine a join can time out."""
        def is_ready(pod: Pod) -> bool:
            for exited in (other for other in self.pods.values() if other.process.poll() is not None):
                print(f"{exited.name} restarts after: {exited.output()[-500:]}")
                exited.start()
                self.publish_names()
            return pod.is_ready()

        for pod in self.pods.values():
            wait_for(f"{pod.name} to be ready", lambda: is_ready(pod))

    def reconcile(self) -> None:
        """Scales, then replaces outdated pods from the highest ordinal down."""
        assert self.stateful_set["podManagementPolicy"] == "Parallel"
        wanted = set(range(self.stateful_set["replicas"]))
        for ordinal in self.pods.keys() - wanted:
            self.delete(ordinal)
        for ordinal in sorted(wanted - self.pods.keys()):
            self.create(ordinal)
        self.wait_ready()
        for ordinal in sorted(wanted, reverse=True):
            if self.pods[ordinal].template != self.stateful_set["template"]:
                self.delete(ordinal)
                self.create(ordinal)
                self.wait_ready()

    def run_hooks(self, manifests: dict[tuple[str, str], dict], event: str) -> None:
        for (_, name), manifest in manifests.items():
            if event in manifest["metadata"].get("annotations", {}).get("helm.sh/hook", "").split(","):
                pod = Pod(self, name, manifest["spec"]["template"])
                assert pod.wait_exit() == 0, pod.output()

    def install(self, values: dict) -> None:
        self.apply(helm.render(values))
        self.reconcile()

    def upgrade(self, values: dict) -> None:
        manifests = helm.render(values)
        self.run_hooks(manifests, "pre-upgrade")
        self.apply(manifests)
        self.reconcile()
        self.run_hooks(manifests, "post-upgrade")

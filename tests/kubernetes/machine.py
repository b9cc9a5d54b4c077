"""Stands in for the scheduler, the volume provisioner and the cluster's DNS, and starts a Pod for each pod of the API server."""

import os
import shutil
import socket
import struct
import subprocess
import sys
import threading

import isolation
from control_plane import ControlPlane, Object
from harness import BIN, write
from pod import Pod

MAKE_ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "packaging", "image", "make_root.py")
KINDS = ["configmaps", "secrets", "services", "persistentvolumeclaims", "pods"]


class Machine:
    """The single simulated Kubernetes node, which runs all pods of one namespace."""

    def __init__(self, plane: ControlPlane, namespace: str) -> None:
        self.plane, self.namespace, self.directory = plane, namespace, plane.directory
        self.objects: dict[str, dict[str, Object]] = {kind: {} for kind in KINDS}
        self.pods: dict[str, Pod] = {}  # the newest pod of each name
        self.unschedulable: set[str] = set()  # the names of pods that must stay pending
        self.honours_fs_group = True
        self.resolves = True  # set to False to make all DNS lookups fail
        self.is_stopped = threading.Event()
        self.images: dict[str, str] = {}  # the root of each image by its tag; any other tag has today's programs
        self.image = self.add_image("today", BIN)
        self.serve_dns()
        for kind in KINDS:
            plane.watch(kind, self.on_event)

    def add_image(self, tag: str, programs: str) -> str:
        root = self.images[tag] = os.path.join(self.directory, f"image-{tag}")
        subprocess.run([sys.executable, MAKE_ROOT, programs, root], check=True)
        write(os.path.join(root, "etc/resolv.conf"), f"nameserver {isolation.GATEWAY}\n")
        return root

    def stop(self) -> None:
        self.is_stopped.set()
        for pod in list(self.pods.values()):
            pod.kill()
            pod.thread.join()

    def claim(self, name: str) -> str:
        path = os.path.join(self.directory, "claims", name)
        os.makedirs(path, exist_ok=True)
        return path

    def on_event(self, change: str, item: Object) -> None:
        kind, name = item["kind"].lower() + "s", item["metadata"].get("name")
        if item["metadata"].get("namespace") != self.namespace:
            return
        if change == "DELETED":
            del self.objects[kind][name]
        else:
            self.objects[kind][name] = item
        if kind == "persistentvolumeclaims" and change == "DELETED":
            shutil.rmtree(self.claim(name))
        if kind == "persistentvolumeclaims" and change == "ADDED":
            self.plane.call("PATCH", f"/api/v1/namespaces/{self.namespace}/{kind}/{name}/status", {"status": {"phase": "Bound"}})
        if kind == "pods" and change == "ADDED":
            self.pods[name] = Pod(self, item)

    def address_of(self, host: str) -> str | None:
        """Resolves a pod's DNS name. A pod has a name only if its Service sets publishNotReadyAddresses."""
        name, _, domain = host.partition(".")
        pod = self.objects["pods"].get(name)
        if not pod or not self.resolves or domain != f"{pod['spec'].get('subdomain')}.{self.namespace}.svc.cluster.local":
            return None
        service = self.objects["services"].get(pod["spec"]["subdomain"], {}).get("spec", {})
        is_published = service.get("publishNotReadyAddresses") and service["selector"].items() <= pod["metadata"]["labels"].items()
        return pod["status"].get("podIP") if is_published else None

    def answer(self, query: bytes) -> bytes:
        labels, at = [], 12
        while size := query[at]:
            labels.append(query[at + 1:at + 1 + size].decode())
            at += 1 + size
        address = self.address_of(".".join(labels))
        asks_for_ipv4 = query[at + 1:at + 3] == b"\0\1"
        record = struct.pack("!HHHIH", 0xC00C, 1, 1, 0, 4) + socket.inet_aton(address) if address and asks_for_ipv4 else b""
        return query[:2] + struct.pack("!5H", 0x8580 if address else 0x8583, 1, bool(record), 0, 0) + query[12:at + 5] + record

    def serve_dns(self) -> None:
        """Starts a DNS server for the pods and for the test itself. Replacing resolv.conf is safe, because the mount namespace is private."""
        configuration = os.path.join(self.image, "etc/resolv.conf")
        subprocess.run(["mount", "--bind", configuration, "/etc/resolv.conf"], check=True)
        server = socket.socket(type=socket.SOCK_DGRAM)
        server.bind((isolation.GATEWAY, 53))

        def run() -> None:
            while True:
                query, sender = server.recvfrom(512)
                server.sendto(self.answer(query), sender)

        threading.Thread(target=run, daemon=True).start()

"""The volumes of one pod, as directories."""

import base64
import os
import re
import subprocess
from typing import TYPE_CHECKING

from control_plane import Object

if TYPE_CHECKING:
    from machine import Machine


def field_of(pod: Object, path: str) -> str:
    """Returns the pod's field at `path`, as the downward API does."""
    if found := re.fullmatch(r"metadata\.(\w+)\['(.*)'\]", path):
        return str(pod["metadata"][found[1]][found[2]])
    return str(pod["metadata"][path.removeprefix("metadata.")])


def secret_of(machine: "Machine", name: str) -> dict[str, str]:
    return {key: base64.b64decode(value).decode() for key, value in machine.objects["secrets"][name]["data"].items()}


class Volumes:
    def __init__(self, machine: "Machine", pod: Object) -> None:
        self.machine, self.pod = machine, pod
        self.group = pod["spec"]["securityContext"].get("fsGroup", 0)
        self.paths: dict[str, str] = {}

    def sync(self) -> None:
        """Makes or updates all volumes. Raises KeyError for an object that does not exist."""
        for volume in self.pod["spec"]["volumes"]:
            if claim := volume.get("persistentVolumeClaim"):
                self.paths[volume["name"]] = self.claim(claim["claimName"])
                continue
            path = self.paths[volume["name"]] = os.path.join(self.machine.directory, "pods", self.pod["metadata"]["uid"], volume["name"])
            os.makedirs(path, exist_ok=True)
            os.chmod(path, 0o777)
            for name, text in self.files_of(volume).items():
                self.replace(os.path.join(path, name), text, volume.get("secret", {}).get("defaultMode", 0o644))

    def claim(self, name: str) -> str:
        path = self.machine.claim(self.machine.objects["persistentvolumeclaims"][name]["metadata"]["name"])
        if self.machine.honours_fs_group and os.stat(path).st_gid != self.group:
            subprocess.run(["chgrp", "-R", str(self.group), path], check=True)
            subprocess.run(["chmod", "-R", "g+rwX", path], check=True)
        return path

    def files_of(self, volume: Object) -> dict[str, str]:
        match volume:
            case {"configMap": {"name": name}}:
                return dict(self.machine.objects["configmaps"][name]["data"])
            case {"secret": {"secretName": name}}:
                return secret_of(self.machine, name)
            case {"downwardAPI": {"items": items}}:
                return {item["path"]: field_of(self.pod, item["fieldRef"]["fieldPath"]) for item in items}
            case {"emptyDir": _}:
                return {}
        raise AssertionError(f"unknown kind of volume: {volume}")

    def replace(self, path: str, text: str, mode: int) -> None:
        if os.path.exists(path):
            with open(path, encoding="utf-8") as file:
                if file.read() == text:
                    return
        with open(path + ".new", "w", encoding="utf-8") as file:
            file.write(text)
        os.chown(path + ".new", 0, self.group)
        os.chmod(path + ".new", mode)
        os.rename(path + ".new", path)

"""Downloads the newest etcd that Debian packages and unpacks it into build/bench, without installing anything."""

import functools
import hashlib
import lzma
import os
import platform
import subprocess
import urllib.request

MIRROR = "http://deb.debian.org/debian"
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


def newest_package(name: str, architecture: str) -> dict[str, str]:
    """Returns the fields of a package in the index of Debian's unstable suite."""
    url = f"{MIRROR}/dists/sid/main/binary-{architecture}/Packages.xz"
    with urllib.request.urlopen(url, timeout=60) as answer:
        index = lzma.decompress(answer.read()).decode()
    for paragraph in index.split("\n\n"):
        if paragraph.startswith(f"Package: {name}\n"):
            return dict(line.split(": ", 1) for line in paragraph.splitlines() if ": " in line and not line.startswith(" "))
    raise SystemExit(f"{url} has no package {name}")


@functools.cache
def unpacked(directory: str, name: str = "etcd") -> str:
    """Returns the path of etcd, etcdctl or etcdutl. Downloads and unpacks its package into `directory` unless it is there already."""
    package = newest_package("etcd-server" if name == "etcd" else "etcd-client", ARCHITECTURES[platform.machine()])
    target = os.path.join(directory, "etcd-" + package["Version"])
    program = os.path.join(target, "usr", "bin", name)
    if not os.path.exists(program):
        with urllib.request.urlopen(f"{MIRROR}/{package['Filename']}", timeout=600) as answer:
            content = answer.read()
        if hashlib.sha256(content).hexdigest() != package["SHA256"]:
            raise SystemExit(f"{package['Filename']} is not what the index of Debian says; try again")
        os.makedirs(directory, exist_ok=True)
        file = target + ".deb"
        with open(file, "wb") as deb:
            deb.write(content)
        subprocess.run(["dpkg", "-x", file, target], check=True)
        os.remove(file)
    return program


def version_of(program: str) -> str:
    """Returns the version that the program reports, such as "3.5.30"."""
    return subprocess.run([program, "--version"], check=True, capture_output=True, text=True).stdout.split()[2]

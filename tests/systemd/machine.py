"""A machine: systemd, booted by systemd-nspawn on a copy of a root of `prepare`, on the bridge of isolation.py."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import isolation
from harness import PATIENCE_SECONDS, metactl, wait_for

ROOT = Path(__file__).resolve().parents[2]
PREPARED = ROOT / "build/systemd"
SHARED = Path("/mnt")  # the same directory on every machine, and in the test


def cgroup_root() -> Path:
    mounts = [line.split() for line in Path("/proc/mounts").read_text(encoding="utf-8").splitlines()]
    return next(Path(place) for _, place, kind, *_ in mounts if kind == "cgroup2")


class Machine:
    def __init__(self, number: int, suite: str, directory: Path) -> None:
        self.name, self.number = f"meta-{number}", number
        self.place = directory / self.name
        self.root = self.place / "root"
        self.cgroup = cgroup_root() / f"{directory.name}-{self.name}"
        self.process: subprocess.Popen[bytes] | None = None
        self.is_destroyed = False
        for name in ("root", "upper", "work"):
            (self.place / name).mkdir(parents=True)
        options = f"lowerdir={PREPARED / suite},upperdir={self.place}/upper,workdir={self.place}/work"
        subprocess.run(["mount", "-t", "overlay", "overlay", "-o", options, self.root], check=True)
        (self.root / "etc/hosts").write_bytes(Path("/etc/hosts").read_bytes())
        (self.place / "net").touch()
        subprocess.run(["unshare", f"--net={self.place}/net", "sh", "-c", isolation.connect(10 + number)], check=True)

    def boot(self) -> None:
        self.cgroup.mkdir(exist_ok=True)
        nspawn = ["systemd-nspawn", "--boot", "--register=no", "--keep-unit", "--link-journal=no", "--resolv-conf=off", "--console=read-only",
                  f"--machine={self.name}", f"--directory={self.root}", f"--network-namespace-path={self.place}/net", f"--bind={SHARED}"]
        with open(self.place / "console", "ab") as console:
            self.process = subprocess.Popen(["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', self.cgroup, *nspawn],
                                            stdin=subprocess.DEVNULL, stdout=console, stderr=console,
                                            env=os.environ | {"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"})
        wait_for(f"{self.name} to boot", self.has_booted)

    def has_booted(self) -> bool:
        assert self.process and self.process.poll() is None, (self.place / "console").read_text(errors="replace")
        for child in Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split():
            with contextlib.suppress(OSError):
                if Path(f"/proc/{child}/comm").read_text() == "systemd\n":
                    (self.place / "pid").write_text(child)
                    return self.attempt("systemctl is-active basic.target").returncode == 0
        return False

    def attempt(self, command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["ssh", f"root@{self.name}", command], capture_output=True, text=True, stdin=subprocess.DEVNULL,
                              timeout=PATIENCE_SECONDS, check=False)

    def run(self, command: str) -> str:
        done = self.attempt(command)
        assert done.returncode == 0, f"{self.name}: {command}: {done.stdout}{done.stderr}"
        return done.stdout.strip()

    def power_off(self) -> None:
        if self.process:
            self.process.send_signal(signal.SIGTERM)
            self.process.wait(timeout=PATIENCE_SECONDS)
            self.process = None
        for directory, _, _ in os.walk(self.cgroup, topdown=False):
            os.rmdir(directory)

    def destroy(self) -> None:
        """Frees its name and address for another machine."""
        if self.is_destroyed:
            return
        self.is_destroyed = True
        self.power_off()
        subprocess.run(["ip", "link", "delete", f"pod{10 + self.number}"], check=True)
        subprocess.run(["umount", "--lazy", self.root, self.place / "net"], check=True)
        shutil.rmtree(self.place)


def install_ssh(directory: Path) -> None:
    """Puts `ssh root@HOST COMMAND...` and `scp FROM TO` on the PATH, which enter the containers."""
    scripts = {"ssh": f'pid=$(cat "{directory}/${{1#root@}}/pid")\nshift\n'
                      'exec nsenter --all --target "$pid" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive sh -ec "$*"\n',
               "scp": 'case $1 in\n  root@*) ssh "${1%%:*}" cat "${1#*:}" >"$2/${1##*/}" ;;\n  *) ssh "${2%%:*}" "cat >${2#*:}" <"$1" ;;\nesac\n'}
    (directory / "bin").mkdir()
    for name, script in scripts.items():
        (directory / "bin" / name).write_text("#!/bin/sh\n" + script)
        (directory / "bin" / name).chmod(0o755)
    os.environ["PATH"] = f"{directory / 'bin'}:{os.environ['PATH']}"


class MachineTest(unittest.TestCase):
    """Runs in a new directory of the operator's machine, which reaches meta-1 to meta-4. Requires: isolation.enter()."""

    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ))
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="metasrv-systemd-", dir="/var/tmp")))
        self.directory.chmod(0o755)
        self.enterContext(contextlib.chdir(self.directory))
        os.mkdir("shared")
        Path("hosts").write_text("127.0.0.1 localhost\n" + "".join(f"10.9.0.{10 + number} meta-{number}\n" for number in range(1, 5)))
        for source, place in (("shared", SHARED), ("hosts", "/etc/hosts")):
            subprocess.run(["mount", "--bind", source, place], check=True)
            self.addCleanup(subprocess.run, ["umount", "--lazy", place], check=True)
        install_ssh(self.directory)
        self.package = subprocess.run([ROOT / "scripts/package", "--no-build", "--deb", SHARED], stdout=subprocess.PIPE, text=True, check=True,
                                      env=os.environ | {"DPKG_DEB_COMPRESSOR_LEVEL": "0"}).stdout.strip()

    def machine(self, number, suite="bookworm"):
        machine = Machine(number, suite, self.directory)
        self.addCleanup(machine.destroy)
        machine.boot()
        return machine

    def tool(self, *arguments):
        done = metactl(*arguments)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def members(self):
        return json.loads(self.tool("member", "list", "--output", "json"))

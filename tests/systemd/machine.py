"""A machine: systemd, booted by systemd-nspawn on a copy of a root of `prepare`, on the bridge of isolation.py."""

import contextlib
import os
import signal
import subprocess
from pathlib import Path

import isolation
from harness import PATIENCE_SECONDS, wait_for

PREPARED = Path(__file__).resolve().parents[2] / "build/systemd"


def cgroup_root() -> Path:
    mounts = [line.split() for line in Path("/proc/mounts").read_text(encoding="utf-8").splitlines()]
    return next(Path(place) for _, place, kind, *_ in mounts if kind == "cgroup2")


class Machine:
    def __init__(self, number: int, suite: str, directory: Path, shared: Path) -> None:
        """`shared` has the same path on the machine."""
        self.name, self.number, self.shared = f"meta-{number}", number, shared
        self.place = directory / self.name
        self.root = self.place / "root"
        self.cgroup = cgroup_root() / f"{directory.name}-{self.name}"
        self.process: subprocess.Popen[bytes] | None = None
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
                  f"--machine={self.name}", f"--directory={self.root}", f"--network-namespace-path={self.place}/net", f"--bind={self.shared}"]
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
        self.power_off()
        subprocess.run(["umount", "--lazy", self.root, self.place / "net"], check=True)


def install_ssh(directory: Path) -> None:
    """Puts an `ssh root@HOST COMMAND` on the PATH that enters the container."""
    (directory / "bin").mkdir()
    ssh = directory / "bin/ssh"
    ssh.write_text(f'#!/bin/sh\nexec nsenter --all --target "$(cat "{directory}/${{1#root@}}/pid")" '
                   'env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive sh -ec "$2"\n')
    ssh.chmod(0o755)
    os.environ["PATH"] = f"{ssh.parent}:{os.environ['PATH']}"

"""Test machines: systemd-nspawn boots systemd on a copy of a root file system from `prepare`, attached to the bridge of isolation.py."""

import contextlib
import json
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

import isolation
from harness import PATIENCE_SECONDS, wait_for
from s3_server import S3Server

ROOT = Path(__file__).resolve().parents[2]
PREPARED = ROOT / "build/systemd"
CONFIG = "/etc/databend/databend-meta.toml"
# Without this variable, a program that has no credentials would query the EC2 instance metadata service.
NO_METADATA = "AWS_EC2_METADATA_DISABLED=true"


def cgroup_root() -> Path:
    mounts = [line.split() for line in Path("/proc/mounts").read_text(encoding="utf-8").splitlines()]
    return next(Path(mount_point) for _, mount_point, kind, *_ in mounts if kind == "cgroup2")


class Machine:
    """One container, which shares no directory with another machine. Root logs in over SSH with the operator's key."""

    def __init__(self, name: str, number: int, suite: str, directory: Path) -> None:
        self.name, self.number = name, number
        self.base_dir = directory / self.name
        self.root = self.base_dir / "root"
        self.cgroup = cgroup_root() / f"{directory.name}-{self.name}"
        self.process: subprocess.Popen[bytes] | None = None
        self.init_pid = ""
        self.is_destroyed = False
        for part in ("root", "upper", "work"):
            (self.base_dir / part).mkdir(parents=True)
        options = f"lowerdir={PREPARED / suite},upperdir={self.base_dir}/upper,workdir={self.base_dir}/work"
        subprocess.run(["mount", "-t", "overlay", "overlay", "-o", options, self.root], check=True)
        self.write("/etc/hosts", (directory / "hosts").read_text())
        self.write("/etc/hostname", f"{name}\n")
        self.write("/etc/systemd/system.conf.d/test.conf", f"[Manager]\nDefaultEnvironment={NO_METADATA}\n")
        self.write("/etc/ssh/sshd_config", f"HostKey /etc/ssh/host_key\nSetEnv {NO_METADATA}\nSubsystem sftp internal-sftp\n")
        self.write("/root/.ssh/authorized_keys", (directory / "user_key.pub").read_text())
        shutil.copy(directory / "host_key", self.path("/etc/ssh"))
        (self.base_dir / "net").touch()
        subprocess.run(["unshare", f"--net={self.base_dir}/net", "sh", "-c", isolation.connect(10 + number)], check=True)

    def path(self, name: str) -> Path:
        """Returns the host path of the machine's file `name`. /run and /tmp are not visible there, because the machine mounts its own."""
        return self.root / name.lstrip("/")

    def write(self, name: str, text: str) -> None:
        self.path(name).parent.mkdir(parents=True, exist_ok=True)
        self.path(name).write_text(text, encoding="utf-8")

    def boot(self) -> None:
        self.cgroup.mkdir(exist_ok=True)
        nspawn = ["systemd-nspawn", "--boot", "--register=no", "--keep-unit", "--link-journal=no", "--resolv-conf=off", "--console=read-only",
                  f"--machine={self.name}", f"--directory={self.root}", f"--network-namespace-path={self.base_dir}/net"]
        with open(self.base_dir / "console", "ab") as console:
            self.process = subprocess.Popen(["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', self.cgroup, *nspawn],
                                            stdin=subprocess.DEVNULL, stdout=console, stderr=console,
                                            env=os.environ | {"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"})
        wait_for(f"{self.name} to boot", self.has_booted)

    def has_booted(self) -> bool:
        assert self.process and self.process.poll() is None, (self.base_dir / "console").read_text(errors="replace")
        for child in Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split():
            with contextlib.suppress(OSError):
                if Path(f"/proc/{child}/comm").read_text() == "systemd\n":
                    self.init_pid = child
                    return self.attempt("systemctl is-active ssh").returncode == 0
        return False

    def login(self) -> list[str]:
        """Returns the command prefix that sets the user and the environment of a script."""
        return ["env", "-i", "HOME=/root", "PATH=/usr/sbin:/usr/bin", NO_METADATA, "sh", "-e"]

    def attempt(self, script: str, stdin: int = subprocess.DEVNULL) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["nsenter", "--all", "--target", self.init_pid, *self.login(), "-c", script], capture_output=True, text=True,
                              stdin=stdin, timeout=5 * PATIENCE_SECONDS, check=False)

    def run(self, script: str) -> str:
        done = self.attempt(script)
        assert done.returncode == 0, f"{self.name}: {script}: {done.stdout}{done.stderr}"
        return done.stdout.strip()

    def power_off(self) -> None:
        if self.process:
            self.process.send_signal(signal.SIGTERM)
            self.process.wait(timeout=PATIENCE_SECONDS)
            self.process = None
        for directory, _, _ in os.walk(self.cgroup, topdown=False):
            os.rmdir(directory)

    def destroy(self) -> None:
        """Powers the machine off and deletes it, which frees its name and address for another machine."""
        if self.is_destroyed:
            return
        self.is_destroyed = True
        self.power_off()
        subprocess.run(["ip", "link", "delete", f"pod{10 + self.number}"], check=True)
        subprocess.run(["umount", "--lazy", self.root, self.base_dir / "net"], check=True)
        shutil.rmtree(self.base_dir)


class Operator(Machine):
    """The operator's machine. Its scripts run in bash, in the home of a user without root, with the variables of `environment`."""

    USER, UID, HOME = "ops", 1000, "/home/ops"

    def __init__(self, directory: Path, package: Path) -> None:
        super().__init__("workstation", 0, "bookworm", directory)
        self.home = self.path(self.HOME)
        self.environment = {"HOME": self.HOME, "USER": self.USER, "PATH": f"{self.HOME}/bin:/usr/bin"}
        subprocess.run(["chroot", self.root, "useradd", "--create-home", "--uid", str(self.UID), self.USER], check=True)
        self.write(f"{self.HOME}/.ssh/known_hosts", "meta-* " + (directory / "host_key.pub").read_text())
        # The default key exchange takes most of the time of a connection.
        self.write(f"{self.HOME}/.ssh/config", "BatchMode yes\nKexAlgorithms curve25519-sha256\n")
        shutil.copy(directory / "user_key", self.home / ".ssh/id_ed25519")
        shutil.copy(package, self.home)
        (self.home / "previous").mkdir()
        shutil.copy(PREPARED / "previous.deb", self.home / "previous/databend-meta_previous.deb")
        subprocess.run(["sh", "-c", f'dpkg-deb --fsys-tarfile "$0" | tar -x --strip-components 2 ./usr/bin && chown -R {self.UID}:{self.UID} .',
                        package], cwd=self.home, check=True)

    def login(self) -> list[str]:
        return ["setpriv", "--reuid", self.USER, "--regid", self.USER, "--init-groups", "env", "-i", "--chdir", self.HOME, NO_METADATA,
                *map("=".join, self.environment.items()), "bash", "-e", "-o", "pipefail"]


class MachineTest(unittest.TestCase):
    """Starts the operator's machine and MinIO. The current directory is the operator's home. Requires: isolation.enter()."""

    @classmethod
    def setUpClass(cls):
        # The test may run in a container on overlayfs, which cannot be the upper layer of another overlay. So the machines use a tmpfs.
        cls.directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="metasrv-systemd-")))
        cls.mount("-t", "tmpfs", "-o", "mode=755", "tmpfs", cls.directory)
        # systemd-nspawn keeps files there under the machine's name. Parallel tests use the same names, so each needs its own directory.
        os.makedirs("/run/systemd/nspawn", exist_ok=True)
        cls.mount("-t", "tmpfs", "tmpfs", "/run/systemd/nspawn")
        hosts = cls.directory / "hosts"
        hosts.write_text("127.0.0.1 localhost\n" + "".join(f"10.9.0.{10 + number} meta-{number}\n" for number in range(1, 10)))
        cls.mount("--bind", hosts, "/etc/hosts")
        for key in ("host_key", "user_key"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", cls.directory / key], check=True)
        cls.package = Path(subprocess.run([ROOT / "scripts/package", "--no-build", "--deb", cls.directory], stdout=subprocess.PIPE, text=True,
                                          check=True, env=os.environ | {"DPKG_DEB_COMPRESSOR_TYPE": "none"}).stdout.strip())

    @classmethod
    def mount(cls, *arguments):
        subprocess.run(["mount", *arguments], check=True)
        cls.addClassCleanup(subprocess.run, ["umount", "--lazy", arguments[-1]], check=True)

    def setUp(self):
        self.s3 = self.enterContext(S3Server(host=isolation.GATEWAY))
        self.s3.make_bucket("backups")
        self.archive_url = self.s3.url("backups", "meta")
        self.credentials = f"[default]\naws_access_key_id = {self.s3.access_key}\naws_secret_access_key = {self.s3.secret_key}\n"
        self.operator = self.boot(Operator(self.directory, self.package))
        self.operator.run(f"umask 077 && printf %s {shlex.quote(self.credentials)} >s3-credentials")
        self.enterContext(contextlib.chdir(self.operator.home))

    def boot(self, machine):
        self.addCleanup(machine.destroy)
        machine.boot()
        return machine

    def machine(self, number, suite="bookworm"):
        return self.boot(Machine(f"meta-{number}", number, suite, self.directory))

    def install(self, machine, package="databend-meta_*.deb", options=""):
        """Installs a package from the operator's home as the guides do, without a terminal. Returns all output."""
        return self.operator.run(f"scp {package} root@{machine.name}:/tmp/databend-meta.deb\n"
                                 f"ssh root@{machine.name} apt-get install -y {options} /tmp/databend-meta.deb 2>&1")

    def attempt_tool(self, *arguments):
        return self.operator.attempt(shlex.join(["databend-metactl", *arguments]))

    def tool(self, *arguments):
        done = self.attempt_tool(*arguments)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def members(self):
        return json.loads(self.tool("member", "list", "--output", "json"))

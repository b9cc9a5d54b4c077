"""The life of a secured cluster under systemd, with the steps that `init` prints and without a connection flag."""

import json
import os
import shutil
import ssl
import subprocess
import tempfile
import unittest
from pathlib import Path

import isolation
from harness import metactl, retried, wait_for
from machine import PREPARED, Machine, install_ssh

PACKAGE = Path(__file__).resolve().parents[2] / "scripts/package"
# The volume appears when the test has made /run/attached.
LATE_VOLUME = """
mkdir /volume /var/lib/databend
cat >/etc/systemd/system/attach.service <<END
[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'until [ -e /run/attached ]; do sleep 0.1; done'
END
echo '/volume /var/lib/databend none bind,_netdev,nofail,x-systemd.requires=attach.service' >>/etc/fstab
touch /run/attached
systemctl daemon-reload
systemctl start var-lib-databend.mount
"""


class Deployment(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="metasrv-systemd-", dir="/var/tmp")))
        self.directory.chmod(0o755)
        os.chdir(self.directory)
        self.shared = self.directory / "shared"
        (self.shared / "archive").mkdir(parents=True)
        (self.shared / "archive").chmod(0o777)
        Path("hosts").write_text("127.0.0.1 localhost\n" + "".join(f"10.9.0.{10 + number} meta-{number}\n" for number in range(1, 5)))
        subprocess.run(["mount", "--bind", "hosts", "/etc/hosts"], check=True)
        install_ssh(self.directory)
        self.package = subprocess.run([PACKAGE, "--no-build", "--deb", self.shared], stdout=subprocess.PIPE, text=True, check=True,
                                      env=os.environ | {"DPKG_DEB_COMPRESSOR_LEVEL": "0"}).stdout.strip()
        self.previous = shutil.copy(PREPARED / "previous.deb", self.shared)

    def machine(self, number, suite="bookworm"):
        machine = Machine(number, suite, self.directory, self.shared)
        self.addCleanup(machine.destroy)
        machine.boot()
        return machine

    def tool(self, *arguments):
        done = metactl(*arguments)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def follow(self, steps):
        copies = [line for line in steps.splitlines() if "| ssh " in line]
        self.assertTrue(copies, steps)
        for line in copies:
            subprocess.run(["bash", "-o", "pipefail", "-c", line], check=True)

    def members(self):
        return json.loads(self.tool("member", "list", "--output", "json"))

    def test_a_cluster_is_formed_rebooted_renewed_repaired_and_upgraded(self):
        first, second, third = self.machine(1), self.machine(2), self.machine(3, "trixie")
        second.run(LATE_VOLUME)
        steps = self.tool("init", "meta-1", "meta-2", "meta-3", "--backup-url", f"file://{self.shared}/archive")
        for machine in (first, second, third):
            machine.run(f"apt-get install -y {self.package} && databend-metactl kv put lone node")
        self.follow(steps)
        os.environ["METACTL_CONTEXT"] = f"{self.directory}/meta-cluster/context.toml"
        self.assertEqual("Ready: 3 members\n", self.tool("wait-ready"))
        self.tool("kv", "put", "kept", "value")
        self.tool("backup", "now")
        retried(lambda: metactl("backup", "verify"))  # the log may reach the archive after the full backup
        self.assertEqual("value", third.run("databend-metactl -c /etc/databend/databend-meta.toml kv get kept"))
        self.assertIn("pass", third.run("curl -fsS --cacert /etc/databend/security/ca.crt https://meta-1:28002/v1/ready"))

        self.reboot_with_a_late_volume(second)
        self.restart_and_reload(first)
        self.renew_the_certificates()
        self.upgrade(self.replace_by_the_previous_release(third))
        self.assertEqual("kept\tvalue\n", self.tool("kv", "list"))
        self.assertEqual([(1, "ok"), (2, "ok"), (4, "ok")], [(member["id"], member["health"]) for member in self.members()])

    def reboot_with_a_late_volume(self, machine):
        machine.run("chgrp adm /var/log/databend")
        machine.power_off()
        machine.boot()
        wait_for("the other services", lambda: machine.attempt("systemctl is-active dbus systemd-logind").returncode == 0)
        self.assertRegex(machine.run("systemctl list-jobs"), r"databend-meta.service +start +waiting")
        machine.run("touch /run/attached")
        self.tool("wait-ready")
        self.assertEqual("adm", machine.run("stat -c %G /var/log/databend"))

    def restart_and_reload(self, machine):
        config = "/etc/databend/databend-meta.toml"
        machine.run(f"cp -p {config} /root/good.toml && echo wrong >>{config}")
        for _ in range(12):
            self.assertNotEqual(0, machine.attempt("systemctl restart databend-meta").returncode)
        machine.run(f"cp -p /root/good.toml {config} && systemctl restart databend-meta && systemctl reload databend-meta")
        machine.run(f"databend-metactl -c {config} status")
        self.tool("wait-ready")

    def renew_the_certificates(self):
        self.follow(self.tool("init", "--renew"))
        for host in ("meta-1", "meta-2", "meta-3"):
            renewed = Path(f"meta-cluster/nodes/{host}/security/node.crt").read_text()
            wait_for(f"{host} to load its certificate", lambda: ssl.get_server_certificate((host, 28002)) == renewed)

    def replace_by_the_previous_release(self, old):
        self.tool("transfer-leader", "--to", "3")
        self.tool("member", "remove", "3", "--yes")
        old.power_off()
        new = self.machine(4)
        new.run(f"apt-get install -y {self.previous}")
        self.follow(self.tool("init", "meta-4"))
        context = Path(os.environ["METACTL_CONTEXT"])
        context.write_text(context.read_text().replace("meta-3", "meta-4"))
        self.assertEqual("Ready: 3 members\n", self.tool("wait-ready"))
        return new

    def upgrade(self, machine):
        self.assertEqual(2, len({member["version"] for member in self.members()}))
        machine.run(f"apt-get install -y {self.package}")
        self.tool("wait-ready")
        self.assertEqual(1, len({member["version"] for member in self.members()}))


if __name__ == "__main__":
    isolation.enter()
    unittest.main(verbosity=2)

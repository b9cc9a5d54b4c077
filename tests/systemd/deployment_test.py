"""The package's unit under systemd on Debian 12 and 13, with the steps that `init` prints."""

import os
import subprocess
import unittest

import isolation
from harness import wait_for
from machine import SHARED, MachineTest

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


class Deployment(MachineTest):
    def follow(self, steps):
        copies = [line for line in steps.splitlines() if "| ssh " in line]
        self.assertTrue(copies, steps)
        for line in copies:
            subprocess.run(["bash", "-o", "pipefail", "-c", line], check=True)

    def test_a_cluster_is_formed_rebooted_restarted_renewed_and_grown(self):
        first, second, third = self.machine(1), self.machine(2), self.machine(3, "trixie")
        second.run(LATE_VOLUME)
        steps = self.tool("init", "meta-1", "meta-2", "meta-3", "--backup-url", f"file://{SHARED}/archive")
        (SHARED / "archive").mkdir()
        (SHARED / "archive").chmod(0o777)
        for machine in (first, second, third):
            machine.run(f"apt-get install -y {self.package} && databend-metactl kv put lone node")
        self.follow(steps)
        os.environ["METACTL_CONTEXT"] = f"{self.directory}/meta-cluster/context.toml"
        self.assertEqual("Ready: 3 members\n", self.tool("wait-ready"))
        self.tool("kv", "put", "kept", "value")
        self.assertEqual("value", third.run("databend-metactl -c /etc/databend/databend-meta.toml kv get kept"))
        self.assertIn("pass", third.run("curl -fsS --cacert /etc/databend/security/ca.crt https://meta-1:28002/v1/ready"))

        self.reboot_with_a_late_volume(second)
        self.restart_and_reload(first)
        self.follow(self.tool("init", "--renew"))
        self.machine(4).run(f"apt-get install -y {self.package}")
        self.follow(self.tool("init", "meta-4"))
        wait_for("four members", lambda: [member["health"] for member in self.members()] == ["ok"] * 4)
        self.assertEqual("kept\tvalue\n", self.tool("kv", "list"))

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


if __name__ == "__main__":
    isolation.enter()
    unittest.main(verbosity=2)

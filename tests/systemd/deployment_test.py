"""Tests the package under systemd on Debian 12 and 13: the steps that `init` prints, upgrades, and the installation over upstream."""

import re
import unittest

import isolation
import upstream
from harness import wait_for
from machine import CONFIG, MachineTest

EXAMPLE = "/usr/share/databend-meta/databend-meta.toml"
PACKAGED_UNIT = "/lib/systemd/system/databend-meta.service"
LOCAL_UNIT = "/etc/systemd/system/databend-meta.service"
PREVIOUS = "previous/databend-meta_*.deb"
LOGIN = '\n[grpc_auth]\nstrict = true\n[[grpc_auth.credentials]]\nusername = "root"\npassword = "long secret"\n'
OPEN_RAFT_PORT = f"sed -i '/^.raft_config.$/a raft_secret_strict = false' {CONFIG}"
VARIABLES = "/etc/default/databend-meta"

# Sets up a data volume that is mounted only once /run/attached exists, so that a test can delay the mount after a reboot.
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


def show(machine, *properties):
    return " ".join(machine.run(f"systemctl show -P {name} databend-meta") for name in properties)


def state_of(machine):
    return show(machine, "ActiveState", "UnitFileState")


class Deployment(MachineTest):
    def follow(self, steps):
        commands = re.findall(r"^ {5}.*\n", steps, re.MULTILINE)
        self.assertTrue(commands, steps)
        self.operator.run("".join(commands))

    def test_a_cluster_is_formed_rebooted_restarted_renewed_and_grown(self):
        first, second, third = self.machine(1), self.machine(2), self.machine(3, "trixie")
        second.run(LATE_VOLUME)
        steps = self.tool("init", "meta-1", "meta-2", "meta-3")
        for machine in (first, second, third):
            self.install(machine)
        self.follow(steps)
        self.operator.environment["METACTL_CONTEXT"] = f"{self.operator.HOME}/meta-cluster/context.toml"
        self.assertEqual("Ready: 3 members\n", self.tool("wait-ready"))
        self.tool("kv", "put", "kept", "value")
        self.assertEqual("value", third.run("databend-metactl -c /etc/databend/databend-meta.toml kv get kept"))
        self.assertIn("pass", third.run("curl -fsS --cacert /etc/databend/security/ca.crt https://meta-1:28002/v1/ready"))

        with self.assertRaisesRegex(AssertionError, "File exists"):
            self.follow(steps)
        self.reboot_with_a_late_volume(second)
        self.restart_and_reload(first)
        self.follow(self.tool("init", "--renew"))
        self.install(self.machine(4))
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


class Installation(MachineTest):
    def test_a_first_installation_starts_nothing_and_a_start_without_a_configuration_fails_once(self):
        machine = self.machine(1, "trixie")
        self.assertIn("the service is stopped", self.install(machine))
        self.assertEqual(("inactive disabled", ""), (state_of(machine), machine.run("ls /etc/databend")))
        self.assertNotEqual(0, machine.attempt("systemctl start databend-meta").returncode)
        self.assertEqual("failed", show(machine, "SubState"))
        self.assertIn(f"Error: cannot find {CONFIG}", machine.run("journalctl --sync && journalctl -t databend-meta"))

        machine.write(f"{LOCAL_UNIT}.d/elsewhere.conf", f"[Service]\nExecStart=\nExecStart=/usr/bin/databend-meta -c {EXAMPLE}\n")
        machine.run("systemctl daemon-reload && systemctl enable --now databend-meta && apt-get purge -y databend-meta")
        self.assertEqual("inactive", show(machine, "ActiveState"))
        self.assertEqual("", machine.run("find /etc/systemd/system -name databend-meta.service"))

    def test_an_upgrade_restarts_only_a_running_node_and_keeps_its_enablement(self):
        machine = self.machine(1)
        for commands, state in (("enable start", "active enabled"), ("enable stop", "inactive enabled"),
                                ("disable start", "active disabled"), ("disable stop", "inactive disabled")):
            self.install(machine, PREVIOUS, "--allow-downgrades")
            machine.run(f"cp {EXAMPLE} {CONFIG} && for command in {commands}; do systemctl $command databend-meta; done")
            for origin in ("the previous release", "this release"):
                with self.subTest(state=state, origin=origin):
                    self.install(machine, options="--reinstall")
                    self.assertEqual(state, state_of(machine))
                    if state.startswith("active"):
                        machine.run("test /proc/$(systemctl show -P MainPID databend-meta)/exe -ef /usr/bin/databend-meta")

    def test_the_variable_of_the_operator_outranks_the_file_that_the_unit_names(self):
        machine = self.machine(1)
        self.install(machine)
        machine.write("/etc/default/databend-meta", f"METASRV_CONFIG_FILE={EXAMPLE}\n")
        machine.run("systemctl start databend-meta && databend-metactl wait-ready")
        self.install(machine, options="--reinstall")
        machine.run("databend-metactl wait-ready")

    def test_an_upgrade_leaves_the_nodes_of_a_refused_configuration_running_until_it_is_corrected(self):
        machines = [self.machine(number) for number in (1, 2, 3)]
        for machine in machines:
            self.install(machine, PREVIOUS)
            machine.write(CONFIG, machine.run(f"cat /usr/share/doc/databend-meta/examples/databend-meta-{machine.number}.toml") + LOGIN)
            machine.run(f"{OPEN_RAFT_PORT} && systemctl start databend-meta")
        self.operator.environment |= {"METACTL_ENDPOINTS": "meta-1:9191,meta-2:9191,meta-3:9191", "METACTL_PASSWORD": "long secret"}
        self.tool("wait-ready")
        self.tool("kv", "put", "kept", "value")
        for machine in machines:
            process = show(machine, "MainPID")
            machine.run(f"sed -i '/^raft_secret_strict = false$/d' {CONFIG}")
            with self.assertRaisesRegex(AssertionError, "(?s)the raft port gives all data.*allow_open_raft_port = true.*dpkg --configure"):
                self.install(machine)
            self.assertEqual(f"{process} active", show(machine, "MainPID", "ActiveState"))
            machine.run(f"sed -i '/^.raft_config.$/a allow_open_raft_port = true' {CONFIG} && dpkg --configure databend-meta")
            machine.run("test /proc/$(systemctl show -P MainPID databend-meta)/exe -ef /usr/bin/databend-meta")
            self.assertEqual("Ready: 3 members\n", self.tool("wait-ready"))
        self.assertEqual("value", self.tool("kv", "get", "kept"))

    def test_an_upgrade_checks_the_variables_of_the_service_too(self):
        machine = self.machine(1)
        self.install(machine, PREVIOUS)
        machine.write(CONFIG, machine.run(f"cat {EXAMPLE}") + '\n[backup]\nurl = "/var/lib/databend/archive"\n')
        machine.run("systemctl start databend-meta")
        machine.write("/etc/default/databend-meta", 'METASRV_BACKUP_URL=""\n')
        with self.assertRaisesRegex(AssertionError, "METASRV_BACKUP_URL. is empty"):
            self.install(machine)
        machine.run("rm /etc/default/databend-meta && dpkg --configure databend-meta && databend-metactl backup now")

    def test_a_downgrade_restarts_a_running_node_and_does_not_enable_it(self):
        machine = self.machine(1)
        self.install(machine)
        machine.run(f"cp {EXAMPLE} {CONFIG} && systemctl start databend-meta && databend-metactl kv put kept value")
        self.install(machine, PREVIOUS, "--allow-downgrades")
        self.assertEqual("active disabled", state_of(machine))
        machine.run("test /proc/$(systemctl show -P MainPID databend-meta)/exe -ef /usr/bin/databend-meta && databend-metactl wait-ready")
        self.assertEqual("value", machine.run("databend-metactl kv get kept"))


class NextStart(MachineTest):
    """Each test changes what the next start of a running node will get, and lets the package check it."""

    def setUp(self):
        super().setUp()
        self.node = self.machine(1)
        self.install(self.node)
        self.node.run(f"cp {EXAMPLE} {CONFIG} && systemctl start databend-meta")

    def configure(self, drop_in, variables):
        self.node.write(f"{LOCAL_UNIT}.d/local.conf", f"[Service]\n{drop_in}\n")
        self.node.write(VARIABLES, variables)
        process = show(self.node, "MainPID")
        done = self.node.attempt("DPKG_MAINTSCRIPT_PACKAGE=databend-meta /var/lib/dpkg/info/databend-meta.postinst configure")
        return done, process != show(self.node, "MainPID")

    def expect_restart(self, drop_in="", variables=""):
        done, has_restarted = self.configure(drop_in, variables)
        self.assertEqual((0, True, "active"), (done.returncode, has_restarted, show(self.node, "ActiveState")), done.stderr)

    def expect_refusal(self, error, drop_in="", variables=""):
        done, has_restarted = self.configure(drop_in, variables)
        self.assertEqual((1, False), (done.returncode, has_restarted), done.stderr)
        self.assertIn(error, done.stderr)

    def test_the_file_is_that_of_the_next_start_and_not_that_of_the_process(self):
        command = "ExecStart=\nExecStart=/usr/bin/databend-meta"
        self.expect_refusal("/srv/old.toml", variables="METASRV_CONFIG_FILE=/srv/old.toml\n")
        self.expect_refusal("/srv/meta-1.toml", f"{command} -c /srv/%H.toml")
        self.expect_refusal("/srv/a b.toml", f"{command} $OPTIONS", "OPTIONS=-c '/srv/a b.toml'\n")
        self.node.run(f"mv {CONFIG} /srv/meta.toml")
        self.expect_restart(variables="METASRV_CONFIG_FILE=/srv/meta.toml\n")
        self.expect_restart(f"{command} -c ${{NAME}}.toml\nWorkingDirectory=/srv", "NAME=meta\nMETASRV_CONFIG_FILE=/srv/old.toml\n")
        self.expect_refusal(CONFIG)

    def test_an_argument_may_have_a_space(self):
        drop_in = 'ExecStart=\nExecStart=/usr/bin/databend-meta -c "/srv/a b.toml"'
        self.node.write(f"{LOCAL_UNIT}.d/local.conf", f"[Service]\n{drop_in}\n")
        self.node.run(f"mv {CONFIG} '/srv/a b.toml' && systemctl daemon-reload && systemctl restart databend-meta")
        self.expect_restart(drop_in)

    def test_a_script_of_the_operator_is_checked_by_the_arguments_that_it_has_passed(self):
        drop_in = "ExecStart=\nExecStart=/bin/sh /srv/start"
        self.node.write("/srv/start", f"exec databend-meta -c {CONFIG}\n")
        self.expect_restart(drop_in)
        self.node.run(f"echo wrong >>{CONFIG}")
        self.expect_refusal(CONFIG, drop_in)

    def test_the_variables_are_read_as_systemd_reads_them(self):
        self.node.run(f"mv {CONFIG} '/srv/a b.toml'")
        for variables in ("METASRV_CONFIG_FILE = /srv/a b.toml  \r\n", "METASRV_CONFIG_FILE=/srv/a\\\n\\ b.toml",
                          "METASRV_CONFIG_FILE='/srv/a '\"b.toml\"",
                          'METASRV_CONFIG_FILE="/srv/a b.toml"\n#METASRV_CONFIG_FILE=a\nNOTE="\\"\nMETASRV_CONFIG_FILE=b\n"\n'):
            with self.subTest(variables):
                self.expect_restart(variables=variables)
        named = 'Environment="METASRV_CONFIG_FILE=/srv/a b.toml"\n'
        self.expect_restart(named + "EnvironmentFile=", "METASRV_CONFIG_FILE=/srv/old.toml\n")
        self.expect_restart(named + "UnsetEnvironment=KVSRV_ID", "KVSRV_ID=none\n")
        self.expect_refusal("/srv/missing is missing", named + "EnvironmentFile=/srv/missing")
        self.node.write("/srv/id.env", "KVSRV_ID=none\n")
        self.expect_refusal("KVSRV_ID", named + "EnvironmentFile=/srv/*.env")
        self.node.run("systemctl set-environment 'METASRV_CONFIG_FILE=/srv/a b.toml'")
        self.expect_restart()

    def test_the_files_are_read_with_the_groups_of_the_service(self):
        self.node.run(f"groupadd --system secrets && chgrp secrets {CONFIG} && chmod 640 {CONFIG}")
        self.expect_refusal("Permission denied")
        self.expect_restart("SupplementaryGroups=adm secrets")
        self.expect_restart("Group=secrets")
        self.node.run("adduser databend secrets")
        self.expect_restart()

    def test_a_restart_that_fails_after_the_check_fails_the_installation(self):
        done, _ = self.configure("ExecStartPre=/bin/false", "")
        self.assertEqual(1, done.returncode)
        self.assertIn("the node did not restart", done.stderr)


class OverUpstream(MachineTest):
    def with_upstream(self, number, suite="bookworm", manually=False):
        machine = self.machine(number, suite)
        upstream.install(self.operator, machine, manually)
        return machine

    def expect_the_operators_files(self, machine):
        self.assertEqual(upstream.config_of(machine.number - 1), machine.path(CONFIG).read_text())
        self.assertEqual(upstream.ENVIRONMENT, machine.path("/etc/default/databend-meta").read_text())

    def test_upstream_keeps_running_until_a_restart_converts_the_node(self):
        machines = [self.with_upstream(1), self.with_upstream(2, manually=True), self.with_upstream(3, "trixie")]
        for machine in machines:
            process = show(machine, "MainPID")
            for _ in range(2):
                self.assertIn("the previous program keeps running", self.install(machine, options="--reinstall"))
            self.assertEqual(f"{process} on-failure enabled", show(machine, "MainPID", "Restart", "UnitFileState"))
            self.assertEqual("df_meta", machine.run(f"ls {upstream.RAFT_DIR}"))
            self.assertEqual("", machine.run("find /etc -name '*.dpkg-backup' -o -name databend-meta.service -xtype l"))
            self.expect_the_operators_files(machine)
        self.assertEqual(upstream.UNIT, machines[1].path(f"{LOCAL_UNIT}.dpkg-old").read_text())

        self.operator.run("ssh root@meta-3 systemctl restart databend-meta")
        self.operator.run("for host in meta-1 meta-2; do ssh root@$host systemctl restart databend-meta & done; wait")
        self.operator.environment["METACTL_ENDPOINTS"] = "meta-1:9191"
        self.assertEqual("Ready: 3 members\n", self.tool("wait-ready"))
        self.assertEqual(upstream.KEYS, dict(line.split("\t") for line in self.tool("kv", "list").splitlines()))
        self.assertNotIn("keeps running", self.install(machines[0], options="--reinstall"))

    def test_a_stopped_node_stays_unconverted_and_upstreams_package_installs_again(self):
        machine = self.with_upstream(1)
        machine.run("systemctl stop databend-meta")
        self.install(machine)
        self.assertEqual("inactive enabled", state_of(machine))
        self.install(machine, upstream.PACKAGE, "--allow-downgrades")
        self.assertEqual(upstream.config_of(0), machine.path(CONFIG).read_text())
        machine.run("systemctl start databend-meta")
        wait_for("upstream", lambda: upstream.is_running(machine))

    def test_the_configuration_of_a_removed_upstream_survives_a_purge_of_removed_packages(self):
        machine = self.with_upstream(1)
        machine.run("systemctl stop databend-meta && apt-get remove -y databend-meta")
        machine.write("/etc/default/databend-meta", upstream.ENVIRONMENT)
        self.install(machine)
        machine.run("apt-get purge -y '~c'")
        self.expect_the_operators_files(machine)

    def test_an_edited_unit_stays_in_effect(self):
        edits = ((LOCAL_UNIT, "/etc/databend/databend-meta.toml", "/srv/meta.toml"), (LOCAL_UNIT, "User=databend\n", ""),
                 (PACKAGED_UNIT, "User=databend", "User=daemon"))
        for number, (path, old, new) in enumerate(edits, 1):
            with self.subTest(path=path, old=old):
                machine = self.with_upstream(number, manually=path == LOCAL_UNIT)
                edited = upstream.UNIT.replace(old, new)
                machine.write(path, edited)
                machine.run(f"cp {CONFIG} /srv/meta.toml")
                self.assertIn(f"WARNING: {LOCAL_UNIT} has local changes", self.install(machine))
                self.assertEqual(f"{LOCAL_UNIT} enabled", show(machine, "FragmentPath", "UnitFileState"))
                self.assertEqual(edited, machine.path(LOCAL_UNIT).read_text())


if __name__ == "__main__":
    isolation.enter()
    unittest.main(verbosity=2)

"""Tests the errors with which a node refuses an unusable configuration, and IPv6 addresses on every port."""

import json
import os
import resource
import socket
import subprocess
import unittest
import urllib.request

from certificates import Certificates
from harness import BIN, PATIENCE_SECONDS, ClusterTest, Node, databend_meta, free_port, read, wait_for, write
from http2 import put_large

OTHER_USER = 65534  # The uid and gid of Linux's unprivileged user.
# Binding a port below this one needs CAP_NET_BIND_SERVICE.
FIRST_UNPRIVILEGED_PORT = int(read("/proc/sys/net/ipv4/ip_unprivileged_port_start"))
BASE_CONFIG = """
log_dir = "{directory}/logs"
admin_api_address = "127.0.0.1:{admin}"
grpc_api_address = "127.0.0.1:{grpc}"
[raft_config]
single = true
raft_dir = "{directory}/meta"
raft_api_port = {raft}
raft_listen_host = "127.0.0.1"
{more}
"""

# Each case is an invalid setting and the fragments that its error must contain: source, key, value and remedy. A dict holds environment variables, a
# tuple holds flags, and a string is a line of [raft_config].
INVALID_VALUES = (
    ({"KVSRV_ADVERTISE_HOST": b"m\xfcller"}, ("environment variable KVSRV_ADVERTISE_HOST", "`raft_advertise_host`", "`m\\xfcller`", "xn--")),
    ({"KVSRV_ADVERTISE_HOST": "müller"}, ("KVSRV_ADVERTISE_HOST", "`müller`", "xn--")),
    ({"KVSRV_ADVERTISE_HOST": "meta-1:28004"}, ("KVSRV_ADVERTISE_HOST", "a port does not belong here")),
    ({"METASRV_GRPC_API_ADDRESS": ""}, ("METASRV_GRPC_API_ADDRESS", "`grpc_api_address`", "an address is missing")),
    ({"ADMIN_API_ADDRESS": "localhost:0"}, ("ADMIN_API_ADDRESS", "`admin_api_address`", "`localhost:0`", "0.0.0.0:28002")),
    ({"METASRV_GRPC_API_ADDRESS": "127.0.0.1:0\r"}, ("METASRV_GRPC_API_ADDRESS", "`grpc_api_address`", "`127.0.0.1:0\\x0d`")),
    ({"METASRV_GRPC_API_ADDRESS": "localhost:0"}, ("parsing localhost:0", "METASRV_GRPC_API_ADDRESS", "`grpc_api_address`", "<ip>:<port>")),
    ({"KVSRV_LISTEN_HOST": ""}, ("KVSRV_LISTEN_HOST", "`raft_listen_host`", "a host is missing")),
    ({"KVSRV_API_PORT": ""}, ("KVSRV_API_PORT", "`raft_api_port`", "a number is missing")),
    ({"KVSRV_API_PORT": "28004\r"}, ("KVSRV_API_PORT", "`raft_api_port`", "`28004\\x0d`", "digits only")),
    ({"KVSRV_RAFT_DIR": "meta\r"}, ("KVSRV_RAFT_DIR", "`raft_dir`", "`meta\\x0d`", "line ends of Unix")),
    ({"RAFT_TLS_DOMAIN": "metä"}, ("RAFT_TLS_DOMAIN", "`raft_tls_domain`", "header")),
    (("--raft-advertise-host", b"m\xfcller"), ("flag --raft-advertise-host", "`m\\xfcller`", "xn--")),
    (("--raft-secret", "schlüssel"), ("flag --raft-secret", "`raft_secret`", "header")),
    (("--leave-via", "127.0.0.1:0", "--leave-id", "1"), ("`leave_via`", "`127.0.0.1:0`", "<host>:<port>")),
    (("--cluster-name", "a/b"), ("`cluster_name`", "log files' names")),
    ('raft_advertise_host = "müller"', ("base.toml", "`raft_advertise_host`", "`müller`")),
    ('raft_secret = "schlüssel"', ("base.toml", "`raft_secret`", "header")),
    ('raft_tls_ca = "a\\u0000b"', ("base.toml", "`raft_tls_ca`", "`a\\x00b`", "zero byte")),
)


class Mistakes(ClusterTest):
    def setUp(self):
        super().setUp()
        os.chmod(self.directory, 0o755)
        self.ports = {"admin": free_port(), "grpc": free_port(), "raft": free_port()}

    def refused(self, given=(), user=None, limit=None):
        """Starts a node that must exit with status 1 and print one error, and returns that error.

        The error is one line. If its wording is already released, the remedy follows on a second line. `given` holds environment variables (dict),
        flags (tuple) or lines of [raft_config] (string), and `limit` is a pair of a resource and its rlimit."""
        config = self.path("base.toml")
        write(config, BASE_CONFIG.format(directory=self.directory, more=given if isinstance(given, str) else "", **self.ports))
        flags = given if isinstance(given, tuple) else ()
        environment = {**os.environb, **{os.fsencode(key): os.fsencode(value) for key, value in given.items()}} if isinstance(given, dict) else None
        ended = subprocess.run([os.path.join(BIN, "databend-meta"), "-c", config, *flags], capture_output=True, cwd=self.directory, user=user,
                               group=user, extra_groups=None if user is None else [], env=environment, stdin=subprocess.DEVNULL,
                               timeout=PATIENCE_SECONDS, preexec_fn=limit and (lambda: resource.setrlimit(limit[0], (limit[1], limit[1]))))
        _, *errors = ended.stderr.decode(errors="backslashreplace").split("Error: ")
        self.assertEqual((1, 1), (ended.returncode, len(errors)), (given, ended.stderr[-2000:]))
        return errors[0]

    def expect(self, error, *fragments):
        for fragment in fragments:
            self.assertIn(fragment, error)

    def test_a_value_that_can_not_be_used_is_refused_with_its_source_its_key_and_a_remedy(self):
        for given, fragments in INVALID_VALUES:
            with self.subTest(given=given):
                error = self.refused(given)
                self.expect(error, *fragments)
                self.assertNotIn("schl", error, "a secret is not shown")
        self.assertFalse(os.path.exists(self.path("meta")), "nothing was made before the configuration was judged")

    def test_show_config_prints_the_configuration_and_the_error_that_a_start_would_end_with(self):
        missing = self.path("missing.pem")
        raft_files = "\n".join(f'raft_tls_{key} = "{missing}"' for key in ("cert", "key", "ca"))
        mistakes = ["heartbeat_interval = 0", 'join = ["meta-1:28004"]', "raft_secret_strict = true", 'raft_tls_cert = "node.crt"', raft_files]
        mistakes += [(f"--{port}-tls-server-cert", missing, f"--{port}-tls-server-key", missing) for port in ("admin", "grpc")]
        for mistake in mistakes:
            with self.subTest(mistake):
                error = self.refused(mistake)
                flags = mistake if isinstance(mistake, tuple) else ()
                shown = databend_meta("-c", self.path("base.toml"), *flags, "--cmd", "show-config")
                self.assertEqual((1, "Error: " + error), (shown.returncode, shown.stderr))
                self.assertEqual("show-config", json.loads(shown.stdout.removeprefix("config:\n"))["cmd"])
        self.assertFalse(os.path.exists(self.path("meta")), "nothing was made before the configuration was judged")

    def test_show_config_prints_the_defaults_without_an_error(self):
        shown = databend_meta("--cmd", "show-config")
        self.assertEqual((0, ""), (shown.returncode, shown.stderr))

    def test_a_configuration_file_that_can_not_be_read_is_named(self):
        os.mkdir(self.path("conf"))
        for flags, environment in ((("--config-file", self.path("conf")), {}), ((), {"METASRV_CONFIG_FILE": self.path("conf")})):
            ended = subprocess.run([os.path.join(BIN, "databend-meta"), *flags, "--cmd", "show-config"], capture_output=True, text=True,
                                   env={**os.environ, **environment}, timeout=PATIENCE_SECONDS)
            self.assertEqual((1, ""), (ended.returncode, ended.stdout))
            source = " (environment variable METASRV_CONFIG_FILE)" if environment else ""
            self.assertEqual(f"Error: Is a directory (os error 21): {self.path('conf')}{source}; the configuration is a file: name the one "
                             "in this directory\n", ended.stderr)

    def test_a_port_that_cannot_be_bound_is_named_with_the_reason(self):
        for port, key in (("raft", "`raft_api_port`"), ("grpc", "`grpc_api_address`"), ("admin", "`admin_api_address`")):
            with self.subTest(port=port), socket.socket() as other:
                other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                other.bind(("127.0.0.1", self.ports[port]))
                other.listen()
                self.expect(self.refused(), f"127.0.0.1:{self.ports[port]}", key, "base.toml", "Address already in use", "another process")
        same = ("--grpc-api-address", f"127.0.0.1:{self.ports['raft']}")
        self.expect(self.refused(same), "flag --grpc-api-address", "another key of this configuration names the same port")
        for flag, key in (("--grpc-api-address", "`grpc_api_address`"), ("--admin-api-address", "`admin_api_address`")):
            self.expect(self.refused((flag, f"192.0.2.1:{free_port()}")), key, "Cannot assign requested address", "0.0.0.0")
        self.expect(self.refused(("--raft-listen-host", "192.0.2.1")), "`raft_listen_host`", "Cannot assign requested address")
        unknown = "x" * 64  # The label is too long for DNS, so no name server is queried.
        self.expect(self.refused(("--raft-listen-host", unknown)), "`raft_listen_host`", unknown, "/etc/hosts")

    @unittest.skipUnless(os.geteuid() == 0 and FIRST_UNPRIVILEGED_PORT > 1, "needs root to be somebody else, and ports that are root's")
    def test_a_port_below_1024_names_the_capability_that_it_needs(self):
        os.chown(self.directory, OTHER_USER, OTHER_USER)
        for flags, key in ((("--raft-api-port", "1"), "`raft_api_port`"), (("--grpc-api-address", "127.0.0.1:1"), "`grpc_api_address`"),
                           (("--admin-api-address", "127.0.0.1:1"), "`admin_api_address`")):
            self.expect(self.refused(flags, user=OTHER_USER), key, "Permission denied", "CAP_NET_BIND_SERVICE")

    def test_limits_of_the_process_are_named_with_what_raises_them(self):
        for kind, most, fragments in ((resource.RLIMIT_NOFILE, 8, ("Too many open files", "LimitNOFILE")),
                                      (resource.RLIMIT_FSIZE, 0, ("File too large", "LimitFSIZE")),
                                      (resource.RLIMIT_AS, 100 * 1024 * 1024, ("the system gives this process no further", "limit"))):
            with self.subTest(limit=kind):
                self.expect(self.refused(limit=(kind, most)), *fragments)

    def test_files_of_tls_that_can_not_work_are_named_with_their_keys(self):
        certificates = Certificates(self.path("certificates"))
        certificates.authority("ca")
        certificates.issue("node", "ca")
        certificates.run("ec", "-in", "node.key", "-aes128", "-passout", "pass:secret", "-out", "locked.key")
        good, key = certificates.file("node.crt"), certificates.file("node.key")
        for port in ("grpc", "admin"):
            cert_flag, key_flag = f"--{port}-tls-server-cert", f"--{port}-tls-server-key"
            for cert, private, fragments in (
                    (self.directory, key, (self.directory, "Is a directory", f"`{port}_tls_server_cert`")),
                    ("/no/such.crt", key, ("/no/such.crt", "No such file", f"`{port}_tls_server_cert`")),
                    (good, good, ("no private key", f"`{port}_tls_server_key`")),
                    (good, certificates.file("ca.key"), ("does not belong to", f"`{port}_tls_server_key`", f"`{port}_tls_server_cert`")),
                    (good, certificates.file("locked.key"), ("protected by a passphrase", f"`{port}_tls_server_key`"))):
                with self.subTest(port=port, cert=cert, key=private):
                    self.expect(self.refused((cert_flag, cert, key_flag, private)), *fragments)

    def test_directories_that_can_not_be_used_are_named_with_the_reason(self):
        write(self.path("file"), "")
        for flag, key in (("--raft-dir", "`raft_dir`"), ("--log-dir", "`log_dir`")):
            for path in (self.path("file"), self.path("file/below")):
                with self.subTest(path=path, key=key):
                    self.expect(self.refused((flag, path)), f"flag {flag}", key, path, "is a file: name a directory")
            self.expect(self.refused((flag, "")), key, "is empty")
            os.symlink("/no/such/volume", self.path(key))
            self.expect(self.refused((flag, self.path(key))), key, "leads to /no/such/volume", "mount")

    def test_a_locked_and_a_corrupt_directory_are_named_with_the_remedy(self):
        node = self.node(1, single=True).start().wait_started()
        given = ("--raft-dir", node.raft_dir)
        self.expect(self.refused(given), "`raft_dir` (flag --raft-dir)", "already locked by another process", "stop that process")
        node.stop()
        write(os.path.join(node.raft_dir, "df_meta", "V004", "log", "CURRENT"), "x")
        self.expect(self.refused(given), "`raft_dir` (flag --raft-dir)", node.raft_dir, "restore a backup")

    @unittest.skipUnless(os.geteuid() == 0, "needs root to be somebody else")
    def test_directories_of_another_user_are_named_with_their_owner(self):
        os.mkdir(self.path("logs"))
        os.chown(self.path("logs"), OTHER_USER, OTHER_USER)
        self.expect(self.refused(user=OTHER_USER), "`raft_dir`", "Permission denied", f"{self.directory} belongs to root", "runs as nobody")
        self.expect(self.refused(("--log-dir", self.path("other/logs")), user=OTHER_USER), "`log_dir`", "belongs to root")
        # The node ran once as root, and now starts as the unprivileged user of a service.
        node = self.node(1, single=True).start().wait_started()
        node.stop()
        os.chown(node.raft_dir, OTHER_USER, OTHER_USER)
        self.expect(self.refused(("--raft-dir", node.raft_dir), user=OTHER_USER), "`raft_dir`", "df_meta", "belongs to root", "chown -R nobody")


class ToleratedValues(ClusterTest):
    """Odd values that the first release accepted. A node still starts with each of them, gives it a harmless meaning, and warns."""

    def test_a_member_starts_with_each_tolerated_value_and_show_config_accepts_it(self):
        node = self.node(1, single=True).start().wait_started()
        node.put("k", "v")
        write(node.config, read(node.config).replace("single = true", ""))
        for key, value in (("join", "127.0.0.1:1,127.0.0.1:2"), ("join", "127.0.0.1:0"), ("grpc_api_advertise_host", ""),
                           ("log.file.max_size", "0"), ("grpc_api_max_message_size", "2147483648"),
                           ("raft_grpc_max_message_size", "4294967296"), ("cluster_name", "prod\r"), ("raft_secret", "schlüssel"),
                           ("raft_advertise_host", "localhost\r")):
            with self.subTest(key=key, value=value):
                node.stop()
                flags = ("--" + key.replace("_", "-").replace(".", "-"), value)
                shown = databend_meta("-c", node.config, "--raft-dir", node.raft_dir, *flags, "--cmd", "show-config")
                self.assertEqual(0, shown.returncode, shown.stderr)
                self.assertIn(f"Warning: `{key}`", shown.stderr)
                self.assertIn(f"Warning: `{key}`", node.start(*flags).wait_started().output())
                self.assertEqual(b"v", node.get("k"))
                wait_for("the warning in the log", lambda key=key: f"`{key}` (flag" in node.logged())

    def test_a_new_node_joins_through_two_addresses_in_one_item(self):
        first = self.node(1, single=True).start().wait_started()
        self.node(2, join=[f"localhost:{first.raft},localhost:{free_port()}"]).start().wait_started()

    def test_a_member_with_peers_refuses_a_host_that_they_cannot_dial(self):
        first = self.node(1, single=True).start().wait_started()
        second = self.node(2, join=[f"localhost:{first.raft}"]).start().wait_started()
        second.stop()
        self.assertEqual(1, second.start("--raft-advertise-host", "localhost:28004").wait_exit())
        self.assertIn("a port does not belong here", second.error())
        second.start().wait_started().put("k", "v")


class Joining(ClusterTest):
    def test_a_join_that_gets_no_answer_tells_what_can_be_wrong_with_its_address(self):
        member = self.node(1, single=True).start("--raft-accepted-secrets", "key", "--raft-secret-strict", "true").wait_started()
        with socket.socket() as silent:
            silent.bind(("127.0.0.1", 0))
            for port, fragments in ((silent.getsockname()[1], ("Connection refused", "does that node run")),
                                    (member.admin, ("that is an admin port", "`raft_api_port`")),
                                    (member.grpc, ("is that a port for clients?", "`raft_api_port`")),
                                    (member.raft, ("raft secret is missing", "`raft_secret`"))):
                with self.subTest(port=port):
                    joining = self.node(2, join=[f"127.0.0.1:{port}"]).start()
                    self.assertEqual(1, joining.process.wait(timeout=PATIENCE_SECONDS))
                    error = joining.output().partition("Error: ")[2]
                    for fragment in (f"127.0.0.1:{port}", *fragments):
                        self.assertIn(fragment, error)
                    leaving = databend_meta("--leave-id", "2", "--leave-via", f"127.0.0.1:{port}")
                    self.assertEqual(1, leaving.returncode)
                    self.assertIn(fragments[0], leaving.stderr)


class Limits(ClusterTest):
    def test_the_largest_allowed_message_size_limits_take_effect(self):
        node = self.node(1, single=True).start("--grpc-api-max-message-size", "2147483647", "--raft-grpc-max-message-size", "2147483647")
        node.wait_started()
        # The value exceeds the default message size limit of 32 MiB.
        self.assertEqual(0, put_large(node.grpc, b"large", 34 << 20))

    def test_a_node_that_was_away_gets_more_writes_than_one_message_holds(self):
        flags = ("--raft-grpc-max-message-size", "65536")
        first = self.node(1, single=True).start(*flags).wait_started()
        kept, away = (self.node(node_id, join=[f"127.0.0.1:{first.raft}"]).start(*flags).wait_started() for node_id in (2, 3))
        away.stop()
        for number in range(10):
            kept.put(f"k{number}", "v" * 20_000)
        away.start(*flags).wait_started()
        wait_for("the node to have all writes", lambda: away.cluster_status()["last_seq"] == 10)

    def test_counts_that_mean_no_limit_do_not_overflow(self):
        most = str(2**64 - 1)
        flags = ("--log-cache-max-items", "--log-cache-capacity", "--snapshot-db-block-cache-size", "--snapshot-send-rate",
                 "--wait-leader-timeout", "--snapshot-logs-since-last", "--max-applied-log-to-keep", "--snapshot-chunk-size",
                 "--install-snapshot-timeout", "--log-file-limit", "--log-file-max-size")
        node = self.node(1, single=True).start(*(word for flag in flags for word in (flag, most))).wait_started()
        node.put("k", "v")
        self.assertEqual(b"v", node.get("k"))
        self.assertEqual(0, node.stop())


IPV6_TEMPLATE = """
log_dir = "./_logs{id}"
admin_api_address = "[::1]:{admin}"
grpc_api_address = "[::1]:{grpc}"
grpc_api_advertise_host = "::1"
metric_api_address = "[::1]:{metric}"
[raft_config]
id = {id}
raft_dir = "./_meta{id}"
raft_api_port = {raft}
raft_listen_host = "{listen}"
raft_advertise_host = "{advertise}"
"""


class Ipv6Node(Node):
    @property
    def grpc_address(self):
        return f"[::1]:{self.grpc}"

    def http(self, path, method="GET"):
        with urllib.request.urlopen(urllib.request.Request(f"http://[::1]:{self.admin}{path}", method=method), timeout=PATIENCE_SECONDS) as answer:
            return answer.status, answer.read().decode()


class Ipv6Addresses(ClusterTest):
    def start_ipv6_node(self, node_id, listen, advertise, **options):
        template = IPV6_TEMPLATE.replace("{listen}", listen).replace("{advertise}", advertise)
        node = Ipv6Node(self.directory, node_id, template=template, **options)
        self.nodes.append(node)
        return node.start().wait_started()

    def test_a_cluster_forms_and_is_used_over_ipv6_however_its_addresses_are_written(self):
        first = self.start_ipv6_node(1, "::1", "::1", single=True)
        second = self.start_ipv6_node(2, "[::1]", "0:0:0:0:0:0:0:1", join=[f"[::1]:{first.raft}"])
        third = self.start_ipv6_node(3, "::", "[::1]", join=[f"[0::1]:{second.raft}"])
        nodes = [first, second, third]
        wait_for("three voters", lambda: len(third.cluster_status()["voters"]) == 3)
        for node in nodes:
            self.assertEqual([("[::1]", member.raft, f"[::1]:{member.grpc}") for member in nodes],
                             [(member["endpoint"]["addr"], member["endpoint"]["port"], member["grpc_api_advertise_address"])
                              for member in node.members()])
            node.put(f"from{node.id}", "v")
            self.assertIn(f"[::1]:{first.raft}", node.ctl("status").stdout)
        leader = self.wait_for_leader(nodes)
        leader.kill()
        others = [node for node in nodes if node is not leader]
        self.wait_for_leader(others, not_id=leader.id)
        others[0].put("after", "v")
        left = databend_meta("--leave-id", str(leader.id), "--leave-via", *(f"[::1]:{node.raft}" for node in others))
        self.assertEqual(0, left.returncode, left.stderr)
        wait_for("two voters", lambda: len(others[0].cluster_status()["voters"]) == 2)

    def test_a_command_of_the_server_reaches_a_client_port_on_ipv6(self):
        node = self.start_ipv6_node(1, "::1", "::1", single=True)
        node.put("k", "v")
        got = databend_meta("--grpc-api-address", node.grpc_address, "--cmd", "kvapi::get", "--key", "k")
        self.assertEqual(list(b"v"), json.loads(got.stdout)["data"], got.stderr)

    def test_the_wildcard_of_ipv4_leaves_ipv6_alone_and_that_of_ipv6_takes_both(self):
        def is_taken(family, host, port):
            with socket.socket(family) as probe:
                probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                if family == socket.AF_INET6:
                    probe.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
                try:
                    probe.bind((host, port))
                except OSError:
                    return True
                return False

        def start(node_id, wildcard):
            node = self.node(node_id, single=True)
            write(node.config, read(node.config).replace('_address = "127.0.0.1', f'_address = "{wildcard}')
                  .replace('listen_host = "127.0.0.1"', f'listen_host = "{wildcard}"'))
            return node.start().wait_started()

        for node, binds_ipv6 in ((start(1, "0.0.0.0"), False), (start(2, "[::]"), True)):
            for port in (node.raft, node.grpc, node.admin):
                taken = is_taken(socket.AF_INET, "127.0.0.1", port), is_taken(socket.AF_INET6, "::1", port)
                self.assertEqual((True, binds_ipv6), taken, (node.id, port))


if __name__ == "__main__":
    unittest.main(verbosity=2)

"""Tests status-only logins, and that a node reports plaintext access and members whose access settings differ (docs/SECURITY.md)."""

import base64
import contextlib
import http.client
import json
import os
import re
import socket
import ssl
import unittest

import http2
from access_test import LIST_REQUEST, SECRET, STRICT, Access, basic_auth
from harness import PATIENCE_SECONDS, metactl, read, wait_for, write
from http2 import field
from tls_test import RAFT_PORT

# A login that may read only metrics and status.
MONITOR = """
[[grpc_auth.credentials]]
username = "monitor"
password = "monitor-password"
read_only = true
status_only = true
"""
API_TLS = """
grpc_tls_server_cert = "{crt}"
grpc_tls_server_key = "{key}"
admin_tls_server_cert = "{crt}"
admin_tls_server_key = "{key}"
"""
ADMIN_LOGIN = 'admin_api_login = "all"\n'
TLS_OPTIONAL = "api_tls_optional = true\n"
REFUSAL = "can only read metrics and status"  # Part of the error that a status-only login gets for any other request.


class Requests(Access):
    def get(self, node, path, authorization=None):
        """Sends a plaintext GET request to the admin port, and returns its status and body."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.admin, timeout=PATIENCE_SECONDS)) as connection:
            connection.request("GET", path, headers={"authorization": authorization} if authorization else {})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def ca_flags(self):
        return "--grpc-tls-ca-cert", self.certificates.file("ca.crt"), "--grpc-tls-domain-name", "localhost"


class StatusOnly(Requests):
    def test_a_status_only_login_reads_metrics_and_status_and_no_key_on_any_port(self):
        node = self.start(ADMIN_LOGIN, tail=STRICT + MONITOR)
        node.retried_ctl("upsert", *self.login_flags("query"), "--key", "hidden-key", "--value", "hidden-value")
        node.retried_ctl("status", *self.login_flags("monitor"))
        for command in (("get", "--key", "k"), ("upsert", "--key", "k", "--value", "v"), ("watch", "--prefix", "h"), ("export",),
                        ("keys-layout",), ("kv", "list", "h")):
            result = metactl(*command, "--grpc-api-address", node.grpc_address, *self.login_flags("monitor"))
            self.assertIn(REFUSAL, result.stderr, command)
        for path in "/meta.RaftService/Forward", "/meta.RaftService/KvReadV1":
            self.assertIn(b"grpc-status: 7", self.call(node.raft, path, field(1, LIST_REQUEST), "-u", "monitor:monitor-password"))
        for path in ("/", "/v1/metrics", "/v1/config", "/v1/features/list",
                     *(f"/v1/cluster/{name}" for name in ("nodes", "status", "state", "state_hash", "overview", "top"))):
            status, body = self.get(node, path, basic_auth("monitor"))
            self.assertEqual(200, status, path)
            self.assertNotRegex(body, "hidden-(key|value)|(query|monitor)-password")
        for path in "/v1/cluster/top/keys", "/debug/pprof/profile?seconds=1", "/v1/ctrl/trigger_snapshot":
            self.assertEqual(403, self.get(node, path, basic_auth("monitor"))[0], path)
        self.assertEqual("denied", json.loads(self.get(node, "/v1/cluster/top", basic_auth("monitor"))[1])["key_access"])

    def test_top_shows_a_status_only_login_the_tables_without_key_names(self):
        for node_id, top in (1, ADMIN_LOGIN), (2, ""):
            node = self.start(top, tail=STRICT + MONITOR, node_id=node_id)
            result = metactl("top", "--output", "json", "--admin-api-address", node.admin_address, *self.login_flags("monitor"))
            self.assertEqual(0, result.returncode, result.stderr)
            self.assertNotIn("keys", json.loads(result.stdout))

    def test_a_nodes_configuration_used_as_a_context_skips_a_status_only_login(self):
        node = self.start(tail="[grpc_auth]\nstrict = true\n" + MONITOR + MONITOR.replace("monitor", "reader").replace("status_only", "#"))
        self.assertEqual("null\n", metactl("-c", node.config, "get", "--key", "k").stdout)


class Audit(Requests):
    def test_an_allowed_request_is_no_warning_and_is_logged_wherever_warnings_are(self):
        node = self.node(1, single=True).start("--log-file-level", "WARN").wait_started()
        node.retried_ctl("export")
        self.expect_in_log(node, "INFO.*AUDIT: allowed")


class PlainText(Requests):
    def plaintext_counts(self, node):
        """Returns the number of plaintext requests that the node has counted on each port."""
        return {port: int(count) for port, count in re.findall(r'plaintext_requests_total\{port="(\w+)"\} (\d+)', node.http("/v1/metrics")[1])}

    def test_status_states_each_ports_tls_and_only_requests_without_it_are_counted(self):
        node = self.start(self.files(API_TLS) + TLS_OPTIONAL, self.files(RAFT_PORT) + "raft_tls_optional = true\n")
        node.tls = self.context()
        self.assertIn("Access: TLS: client port accepts plain text too, raft port accepts plain text too, admin port accepts plain text too\n",
                      node.retried_ctl("status", *self.ca_flags()).stderr)
        self.assertEqual({"client": 0, "raft": 0, "admin": 0}, self.plaintext_counts(node))
        token = http2.log_in(node.grpc, b"root", b"")
        http2.answer(node.grpc, "MemberList", b"", token)
        self.forward(node)
        self.get(node, "/v1/health")
        self.assertEqual({"client": 2, "raft": 1, "admin": 1}, self.plaintext_counts(node))
        node = self.start(self.files(API_TLS), node_id=2)
        self.assertIn("TLS: client port demands it, raft port has none, admin port demands it", node.output())

    def test_a_tool_without_a_ca_reaches_the_admin_port_while_tls_is_optional(self):
        node = self.start(self.files(API_TLS) + TLS_OPTIONAL)
        node.tls = self.context()
        result = metactl("--endpoints", node.grpc_address, "member", "list")
        self.assertEqual(0, result.returncode, result.stderr)

    def test_an_empty_variable_does_not_turn_off_the_tls_of_a_context(self):
        node = self.start(self.files(API_TLS) + TLS_OPTIONAL)
        node.tls = self.context()
        write(self.path("context.toml"), f'endpoints = "{node.grpc_address}"\ntls_ca = "{self.certificates.file("ca.crt")}"\n')
        result = metactl("-c", self.path("context.toml"), "status", env={**os.environ, "METACTL_TLS_CA": ""})
        self.assertEqual((0, 0), (result.returncode, self.plaintext_counts(node)["client"]), result.stderr)

    def test_with_a_ca_only_an_http_address_gets_the_password_in_plain_text(self):
        def metrics(address):
            return metactl("metrics", "--admin-api-address", address, *self.ca_flags(), *self.login_flags("query"))

        self.assertEqual(0, metrics(self.start(tail=STRICT).admin_address).returncode, "this port asks for no password")
        plain = self.start(ADMIN_LOGIN, tail=STRICT, node_id=2)
        self.assertIn(f"write http://{plain.admin_address}", metrics(plain.admin_address).stderr)
        self.assertEqual(0, metrics(f"http://{plain.admin_address}").returncode)
        both = self.start(ADMIN_LOGIN + TLS_OPTIONAL + self.files(API_TLS), tail=STRICT, node_id=3)
        self.assertIn('plaintext_requests_total{port="admin"} 1\n', metrics(both.admin_address).stdout, "only the request without a login")

    def test_no_port_accepts_a_suite_without_authenticated_encryption(self):
        node = self.start(self.files(API_TLS), self.files(RAFT_PORT))

        def handshake(port, suites):
            context = self.context("client")
            context.maximum_version = ssl.TLSVersion.TLSv1_2
            context.set_ciphers(suites)
            with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_SECONDS) as plain:
                context.wrap_socket(plain, server_hostname="localhost").close()

        for port in node.grpc, node.raft, node.admin:
            handshake(port, "ECDHE+AESGCM")
            self.assertRaises(OSError, handshake, port, "SHA1:SHA256:SHA384")

    def test_the_body_of_a_401_has_no_control_character_of_the_user_name(self):
        node = self.start(ADMIN_LOGIN, tail=STRICT)
        status, body = self.get(node, "/v1/metrics", "Basic " + base64.b64encode(b"a\x1b[2J\r\n\tb:c").decode())
        self.assertEqual((401, True), (status, body.isprintable()), body)

    def test_the_tool_accepts_any_spelling_of_the_ipv6_address_in_a_certificate(self):
        self.certificates.issue("six", "ca", "IP:fd00:0:0::3")
        node = self.start(self.files(API_TLS, "six"))
        node.retried_ctl("status", "--grpc-tls-ca-cert", self.certificates.file("ca.crt"), "--grpc-tls-domain-name", "fd00:0:0::3")


class DifferingLogins(Requests):
    def check(self, node):
        return node.ctl("status", "--check", *self.login_flags("query"))

    def pair(self, raft):
        """Starts and returns two members. The second has a different password for the login `backup`, and one additional login."""
        first = self.start(raft=raft, tail=STRICT)
        return first, self.start(raft=raft, tail=STRICT.replace("backup-password", "other") + MONITOR, node_id=2, via=first)

    def report_of(self, node, *options):
        """Polls the node's raft port for its status report, as another member would, and returns the raw reply."""
        return self.call(node.raft, "/metasrv.pb.PeerService/Call", field(1, field(6, b"\x10\x01")), *options)

    def test_differing_logins_fail_status_check_but_not_readiness_until_they_are_made_equal(self):
        first, second = self.pair(SECRET)
        expected = "the login monitor is missing on node 1 and status-only on node 2; the password of backup differs between node 1 and node 2"
        wait_for("the finding", lambda: expected in self.check(first).stderr and expected in self.findings(second))
        self.assertEqual(0, metactl("wait-ready", "--endpoints", first.grpc_address, *self.login_flags("query")).returncode)
        wait_for("the check to fail with a warning", lambda: self.check(first).returncode == 3)
        self.assertIn(b"password_digests", self.report_of(first, "-H", "x-databend-meta-raft-secret: between-nodes"))
        self.assertNotIn("password_digests", first.http("/v1/cluster/overview")[1])
        second.stop()
        write(second.config, read(second.config).replace(MONITOR, "").replace('"other"', '"backup-password"'))
        second.start()
        wait_for("the check to pass", lambda: self.check(first).returncode == 0)

    def test_an_open_raft_port_gives_no_password_digest(self):
        first, _ = self.pair("")
        wait_for("the finding", lambda: "the login monitor is missing" in self.check(first).stderr)
        report = self.report_of(first)
        self.assertIn(b"logins", report)
        self.assertNotIn(b"password_digests", report)


if __name__ == "__main__":
    unittest.main(verbosity=2)

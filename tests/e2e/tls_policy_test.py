"""Tests that the TLS policy holds for every connection of the server, and that the tools reach a node that has one."""

import os
import socket
import socketserver
import ssl
import threading
import unittest
from unittest import mock

from harness import PATIENCE_SECONDS, Node, databend_meta, wait_for
from tls_test import Secure, template

POLICY = ("--tls-min-protocol-version", "1.3", "--tls-key-exchange-groups", "secp384r1")
TLS12, TLS13 = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
# Each row has the newest version and the only group of the other side, and whether POLICY allows them.
PEERS = (TLS13, "secp384r1", True), (TLS13, "prime256v1", False), (TLS13, "X25519", False), (TLS12, "secp384r1", False)


def limited(context, version, group):
    context.maximum_version = version
    context.set_ecdh_curve(group)
    return context


def shakes_hands(context, port):
    with socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_SECONDS) as plain:
        try:
            context.wrap_socket(plain, server_hostname="localhost").close()
        except OSError:
            return False
    return True


class Handshake(socketserver.BaseRequestHandler):
    """Records whether a caller completes the TLS handshake, and closes its connection."""

    def handle(self):
        try:
            self.server.context.wrap_socket(self.request, server_side=True).close()
        except (ssl.SSLEOFError, ConnectionError):
            return  # the caller has only probed the port, or has ended
        except ssl.SSLError:
            self.server.outcomes.add(False)
        else:
            self.server.outcomes.add(True)


class TlsPolicy(Secure):
    def listen(self, version, group):
        """Returns a TLS server with the node's certificate."""
        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handshake))
        server.context, server.outcomes = limited(ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), version, group), set()
        server.context.load_cert_chain(self.certificates.file("node.crt"), self.certificates.file("node.key"))
        server.context.set_alpn_protocols(["h2", "http/1.1"])
        server.context.num_tickets = 0
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)
        return server

    def expect_policy_of_caller(self, call):
        """`call` makes a program with POLICY dial the given port, and returns its node or its result."""
        for version, group, is_allowed in PEERS:
            with self.subTest(version=version, group=group):
                server = self.listen(version, group)
                caller = call(server.server_address[1])
                wait_for("a handshake", lambda server=server: server.outcomes)
                if isinstance(caller, Node):
                    caller.kill()
                self.assertEqual({is_allowed}, server.outcomes)

    def test_every_port_refuses_other_versions_and_groups_and_the_cluster_and_the_tool_work(self):
        first = self.secure_node(1).start(*POLICY).wait_started()
        for port in first.grpc, first.admin, first.raft:
            for version, group, is_allowed in PEERS:
                self.assertEqual(is_allowed, shakes_hands(limited(self.context("client"), version, group), port), (port, version, group))
        second = self.secure_node(2, via=first).start(*POLICY).wait_started()
        second.put("k", "v")
        self.assertEqual(0, second.admin_ctl("metrics").returncode)

    def test_tls_12_needs_one_of_the_groups_whatever_the_certificate_has(self):
        self.certificates.run("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=rsa", "-keyout", "rsa.key", "-out", "rsa.crt")
        for node_id, name in enumerate(("rsa", "node"), 1):
            files = self.files('grpc_tls_server_cert = "{crt}"\ngrpc_tls_server_key = "{key}"\n', name)
            node = self.secure_node(node_id, text=template(files), client=None).start("--tls-key-exchange-groups", "P-384").wait_started()
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode, context.maximum_version = False, ssl.CERT_NONE, TLS12
            self.assertTrue(shakes_hands(context, node.grpc), name)
            context.set_ciphers("AESGCM")
            self.assertFalse(shakes_hands(limited(context, TLS12, "prime256v1"), node.grpc), name)

    def test_a_node_dials_its_peers_by_the_policy(self):
        self.expect_policy_of_caller(lambda port: self.secure_node(port, via=mock.Mock(raft=port)).start(*POLICY))

    def test_a_node_dials_its_bucket_by_the_policy(self):
        def archive_to(port):
            url = f"s3://bucket/meta?endpoint=https://localhost:{port}&addressing=path&ca_file={self.certificates.file('ca.crt')}"
            return self.secure_node(port).start(*POLICY, "--backup-url", url, "--backup-allow-unencrypted")

        with mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="secret", no_proxy="*"):
            self.expect_policy_of_caller(archive_to)

    def test_a_leave_dials_by_the_policy(self):
        def leave_via(port):
            return databend_meta(*POLICY, "--leave-id", "2", "--leave-via", f"localhost:{port}",
                                 "--raft-tls-ca", self.certificates.file("ca.crt"),
                                 "--raft-tls-cert", self.certificates.file("node.crt"), "--raft-tls-key", self.certificates.file("node.key"))

        self.expect_policy_of_caller(leave_via)

    def test_a_command_dials_by_the_policy_and_a_mistake_in_that_stops_only_its_tls(self):
        def get_from(port, policy):
            return databend_meta(*policy, "--cmd", "kvapi::get", "--key", "k", "--grpc-api-address", f"127.0.0.1:{port}")

        mistake = "--tls-min-protocol-version", "1.4"
        with mock.patch.dict(os.environ, self.environment()):
            self.expect_policy_of_caller(lambda port: get_from(port, POLICY))
            server = self.listen(TLS13, "prime256v1")
            self.assertIn("no version or key exchange group is left", get_from(server.server_address[1], mistake).stderr)
            self.assertEqual(set(), server.outcomes)
        for command in "ver", "show-config":
            shown = databend_meta(*mistake, "--cmd", command)
            self.assertEqual(0, shown.returncode)
            self.assertIn("invalid TLS minimum protocol version", shown.stderr)
        self.assertIn("invalid TLS minimum protocol version", self.refused(self.node(1, single=True), *mistake))


if __name__ == "__main__":
    unittest.main()

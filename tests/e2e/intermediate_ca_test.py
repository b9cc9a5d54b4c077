"""Every port can trust an intermediate CA. That extends no trust to the CA's root or to its sibling CAs."""

import socket
import ssl
import unittest

import tls_test
from harness import read, wait_for, write


class Intermediate(tls_test.Secure):
    """The root `ca` signs `middle`, which signs the CAs `issuer` and `sibling`. The nodes trust `issuer`, and the clients trust the root."""

    def setUp(self):
        super().setUp()
        for name, parent in (("middle", "ca"), ("issuer", "middle"), ("sibling", "middle")):
            self.certificates.intermediate(name, parent)
        for name, issuer in (("node", "issuer"), ("client", "issuer"), ("cousin", "sibling")):
            self.certificates.issue(name, issuer)
            self.concatenate(name, name, issuer, "middle")
        self.concatenate("trusted", "issuer")

    def concatenate(self, target, *names):
        write(self.certificates.file(f"{target}.crt"), "".join(read(self.certificates.file(f"{name}.crt")) for name in names))

    def configuration(self, name="node"):
        top = self.files(tls_test.CLIENT_PORT + tls_test.ADMIN_PORT, name, "trusted")
        return tls_test.template(top, self.files(tls_test.RAFT_PORT, name, "trusted"))

    def answers(self, port, client):
        """Returns whether the port serves a TLS client that presents the certificate named `client`."""
        try:
            with self.context(client).wrap_socket(socket.create_connection(("127.0.0.1", port), 20), server_hostname="localhost") as tls:
                tls.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
                return bool(tls.recv(1))
        except (ssl.SSLError, ConnectionError):
            return False

    def test_a_cluster_forms_and_serves_only_the_clients_of_that_ca(self):
        first = self.secure_node(1, text=self.configuration()).start().wait_started()
        second = self.secure_node(2, via=first, text=self.configuration()).start().wait_started()
        second.put("k", "v")
        for port in (first.grpc, first.admin, first.raft):
            self.assertEqual([True, False], [self.answers(port, client) for client in ("client", "cousin")])

    def test_a_reload_takes_another_intermediate_ca(self):
        node = self.secure_node(1, text=self.configuration()).start().wait_started()
        self.concatenate("trusted", "issuer", "sibling")
        for port in (node.grpc, node.admin, node.raft):
            wait_for("the sibling's client to be served", lambda: self.answers(port, "cousin"))

    def test_a_node_with_a_certificate_of_a_sibling_does_not_start(self):
        node = self.secure_node(1, text=self.configuration("cousin"))
        self.assertRegex(self.refused(node), "cousin.crt is not valid .*trusted.crt")

    def test_a_certificate_that_is_no_ca_is_not_trusted(self):
        self.certificates.issue("leaf", "sibling")
        self.concatenate("trusted", "leaf")
        self.assertIn("trusted.crt holds no CA certificate", self.refused(self.secure_node(1, text=self.configuration())))
        self.concatenate("trusted", "leaf", "issuer")
        node = self.secure_node(2, text=self.configuration()).start().wait_started()
        self.assertEqual([True, False], [self.answers(node.admin, client) for client in ("client", "leaf")])


if __name__ == "__main__":
    unittest.main()

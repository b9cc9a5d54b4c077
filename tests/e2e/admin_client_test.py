"""Tests what databend-metactl sends to an admin port: the token, TLS and the method. A mock stands in for the node."""

import http.server
import json
import os
import ssl
import threading
import unittest

from harness import V004, metactl, write
from tls_test import Secure

TOKEN = "t" * 32
BEARER = 'Bearer realm="databend-meta-admin"'
BASIC = 'Basic realm="databend-meta"'
CONTROL_ROUTES = "/v1/ctrl/trigger_snapshot", "/v1/ctrl/trigger_transfer_leader", "/v1/features/set"
COMMANDS = ("trigger-snapshot",), ("transfer-leader",), ("set-feature", "--feature", "dummy", "--enable", "true"), ("list-features",), ("metrics",)
LUA_CALLS = "trigger_snapshot()", "transfer_leader()", "set_feature('dummy', true)", "list_features()", "metrics()"


class AdminClient(Secure):
    def setUp(self):
        super().setUp()
        self.requests = []
        write(self.path("token"), TOKEN + "\r\n")
        self.token = "--admin-token-file", self.path("token")

    def serve(self, accepts=(None, f"Bearer {TOKEN}"), challenges=(BEARER,), methods=("GET", "POST"), tls=False):
        """Starts a mock that notes each request in `self.requests`, and returns its address. `accepts` are values of `Authorization`."""
        requests = self.requests

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                credential = self.headers["Authorization"]
                requests.append((self.command, self.path.partition("?")[0], credential))
                status, body = 200, json.dumps({"from": 1, "to": 1, "voter_ids": [1]})
                if self.command not in methods:
                    status, body = 405, ""
                elif credential not in accepts:
                    status, body = 401, "refused"
                self.send_response(status)
                for challenge in challenges if status == 401 else ():
                    self.send_header("WWW-Authenticate", challenge)
                self.end_headers()
                self.wfile.write(body.encode())

            do_POST = do_GET

            def log_message(self, *arguments):
                pass

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Handler))
        server.handle_error = lambda *arguments: None  # A client that speaks TLS to a plain port resets the connection.
        if tls:
            self.certificates.issue("named", "ca", names="DNS:meta.test")
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.certificates.file("named.crt"), self.certificates.file("named.key"))
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_address[1]}"

    def call_everything(self, address, *flags):
        """Runs upstream's admin commands, then the same calls in Lua, and returns each exit status with the standard error."""
        done = [metactl(*command, "--admin-api-address", address, *flags) for command in COMMANDS]
        done += [metactl("lua", "--script", f"assert(metactl.new_admin_client('{address}'):{call})", *flags) for call in LUA_CALLS]
        return [(one.returncode, one.stderr) for one in done]

    def expect_refusals(self, text, address, *flags):
        for status, error in self.call_everything(address, *flags):
            self.assertEqual(1, status)
            self.assertIn(text, error)

    def tls_flags(self, ca="ca.crt", name="meta.test"):
        return "--admin-tls-ca-cert", self.certificates.file(ca), "--admin-tls-domain-name", name

    def test_every_request_has_the_token_and_the_control_routes_are_called_by_post(self):
        self.assertEqual([(0, "")] * 10, self.call_everything(self.serve(), *self.token))
        expected = [("POST", route) for route in CONTROL_ROUTES] + [("GET", "/v1/features/list"), ("GET", "/v1/metrics")]
        self.assertEqual([(*request, f"Bearer {TOKEN}") for request in expected * 2], self.requests)

    def test_a_server_that_refuses_post_is_asked_once_more_by_get(self):
        self.assertEqual([(0, "")] * 10, self.call_everything(self.serve(methods=("GET",))))
        self.assertEqual([(method, route, None) for route in CONTROL_ROUTES for method in ("POST", "GET")], self.requests[:6])

    def test_a_refusal_says_whether_the_token_is_missing_or_wrong(self):
        address, refused = self.serve(accepts=()), "status code: 401 Unauthorized, msg: refused; the admin API "
        self.expect_refusals(refused + "requires a token: pass it with --admin-token-file\n", address)
        self.expect_refusals(refused + "does not accept the token of --admin-token-file\n", address, *self.token)

    def test_the_password_goes_only_to_a_port_that_asks_for_one(self):
        basic, login = "Basic cm9vdDpwdw==", os.environ | {"METACTL_PASSWORD": "pw"}
        self.assertEqual(1, metactl("metrics", "--admin-api-address", self.serve(accepts=(basic,)), env=login).returncode)
        self.assertEqual([("GET", "/v1/metrics", None)], self.requests)
        address = self.serve(accepts=(basic,), challenges=(BASIC,))
        self.assertEqual(0, metactl("metrics", "--admin-api-address", address, *self.token, env=login).returncode)
        self.assertNotIn("token", metactl("metrics", "--admin-api-address", address).stderr)
        both = self.serve(accepts=(basic,), challenges=(BEARER, BASIC))
        self.assertEqual(0, metactl("metrics", "--admin-api-address", both, env=login).returncode)
        self.assertIn("requires a token", metactl("metrics", "--admin-api-address", both).stderr)

    def test_the_tls_flags_trust_one_authority_and_one_name(self):
        address = self.serve(tls=True)
        self.expect_refusals("invalid peer certificate", address, *self.token, *self.tls_flags(ca="other.crt"))
        self.expect_refusals("invalid peer certificate", address, *self.token, *self.tls_flags(name="other.test"))
        self.assertEqual([], self.requests)
        self.assertEqual([(0, "")] * 10, self.call_everything(address, *self.token, *self.tls_flags()))

    def test_with_the_tls_flags_the_token_is_never_sent_in_plain_text(self):
        self.assertEqual(1, metactl("metrics", "--admin-api-address", f"http://{self.serve()}", *self.token, *self.tls_flags()).returncode)
        self.assertEqual([], self.requests)

    def test_a_context_names_the_token_and_the_authority(self):
        write(self.path("context.toml"), 'admin_token_file = "token"\nadmin_tls_ca = "certificates/ca.crt"\nadmin_tls_domain = "meta.test"\n')
        done = metactl("-c", self.path("context.toml"), "metrics", "--admin-api-address", self.serve(tls=True))
        self.assertEqual((0, {f"Bearer {TOKEN}"}), (done.returncode, {credential for _, _, credential in self.requests}), done.stderr)

    def test_every_kind_of_command_refuses_bad_flags_first(self):
        absent, ca = self.path("absent"), self.certificates.file("ca.crt")
        write(self.path("empty"), "\n")
        write(self.path("two"), TOKEN + "\n\n")
        metrics = "metrics", "--admin-api-address", self.serve()
        for flags, text in ((("--admin-token-file", absent), f'failed to read admin API token from "{absent}"'),
                            (("--admin-token-file", ""), 'failed to read admin API token from ""'),
                            (("--admin-token-file", self.path("two")), "a second line"),
                            (("--admin-token-file", self.path("empty")), "admin API token must not be empty"),
                            (("--admin-tls-ca-cert", ca), "--admin-tls-ca-cert and --admin-tls-domain-name must be set together"),
                            (("--admin-tls-domain-name", "n"), "--admin-tls-ca-cert and --admin-tls-domain-name must be set together"),
                            (("--admin-tls-ca-cert", "", "--admin-tls-domain-name", "n"), "admin TLS CA certificate path must not be empty"),
                            (self.tls_flags(name=""), "admin TLS domain name must not be empty")):
            for command in metrics, ("verify", "--db", V004), ("lua", "--script", "print(1)"):
                with self.subTest(flags=flags, command=command):
                    done = metactl(*command, *flags)
                    self.assertEqual((1, ""), (done.returncode, done.stdout))
                    self.assertIn(text, done.stderr)
                    self.assertNotIn(TOKEN, done.stderr)
        for name in "absent", "ca.key":
            error = metactl(*metrics, *self.tls_flags(name)).stderr
            self.assertIn(f'failed to read admin TLS CA certificate from "{self.certificates.file(name)}"', error)
        self.assertEqual([], self.requests)


if __name__ == "__main__":
    unittest.main()

"""Pins the released error texts of every client: databend-metactl, Lua, the load generator, `kvapi::*` and `--leave-via`."""

import contextlib
import os
import re
import socket
import socketserver
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from harness import BIN, PATIENCE_SECONDS, TEMPLATE, read, write
from tls_test import ADMIN_PORT, CLIENT_PORT, RAFT_PORT, Secure, template

STRICT = '[grpc_auth]\nstrict = true\n[[grpc_auth.credentials]]\nusername = "query"\npassword = "secret"\n'
LOGIN_HINT = " (the request does not have valid authentication credentials: check --user and --password-file)"


# Each of the next six functions returns the command line of one kind of client that connects to `address`.
def get(address):
    return "databend-metactl", "get", "--key", "k", "--grpc-api-address", address


def admin(address, command="list-features"):
    return "databend-metactl", command, "--admin-api-address", address


def lua(client, address, call, options="nil"):
    return "databend-metactl", "lua", "--script", f'print(select(2, metactl.new_{client}_client("{address}", {options}):{call}))'


def kvapi(address):
    return "databend-meta", "--cmd", "kvapi::get", "--key", "k", "--grpc-api-address", address


def leave(address, *flags):
    return "databend-meta", "--leave-id", "7", "--leave-via", address, *flags


def bench(address):
    return "databend-metabench", "--client", "1", "--number", "1", "--timeout-secs", "2", "--grpc-api-address", address


def not_sent(url, reason):
    """Returns the error that databend-metactl prints if its HTTP request to the admin port fails."""
    return f"Error: error sending request for url ({url}/v1/features/list): {reason}"


def not_left(address, reason):
    """Returns the error that `--leave-via` prints if it fails."""
    return f"Error: fail to leave 7 cluster via [{address}], caused by errors: {address}: {reason}"


class ClientErrors(Secure):
    def expect(self, *cases):
        """Runs the cases in parallel and checks their results.

        A case is (command, exit status, end of the output), optionally followed by environment variables. In the expected output, `…` matches any
        text, such as the message of a library."""
        def run(case):
            (program, *arguments), _, _, *variables = case
            return subprocess.run([os.path.join(BIN, program), *arguments], env=os.environ | dict(*variables), cwd=self.directory, text=True,
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE_SECONDS)

        with ThreadPoolExecutor(6) as pool:
            for (command, status, text, *variables), done in zip(cases, pool.map(run, cases)):
                with self.subTest(command, variables=variables):
                    self.assertRegex(done.stdout, "(?m)^" + re.escape(text).replace("…", ".*") + r"\n\Z")
                    self.assertEqual(status, done.returncode)

    def silent_address(self, listens):
        """Returns the address of a socket that refuses connections or, if `listens`, accepts them and never answers."""
        held = self.enterContext(socket.socket())
        held.bind(("127.0.0.1", 0))
        if listens:
            held.listen(64)
        return f"127.0.0.1:{held.getsockname()[1]}"

    def start_canned_server(self, answer):
        """Starts a server that sends the bytes `answer` in reply to every HTTP request, and returns its address."""
        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                while self.rfile.readline().strip():
                    pass
                with contextlib.suppress(OSError):
                    self.wfile.write(answer)

        server = self.enterContext(socketserver.TCPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_address[1]}"

    def tls(self, ca="ca.crt", cert="", key="", domain=""):
        """Returns the METACTL_TLS_* environment variables for these certificate files."""
        files = {"METACTL_TLS_CA": ca, "METACTL_TLS_CERT": cert, "METACTL_TLS_KEY": key}
        return {name: self.certificates.file(file) for name, file in files.items() if file} | {"METACTL_TLS_DOMAIN": domain}

    def test_a_node_that_does_not_run(self):
        at = self.silent_address(listens=False)
        refused = "failed to connect to all addresses…Connection refused"
        grpc = f"gRPC error: status: Unavailable, message: {refused} (does databend-meta run there, and is this its `grpc_api_address`?)"
        http = "Failed to connect to … (does databend-meta run there, and is this its `admin_api_address`?)"
        self.expect((get(at), 1, f"Error: {grpc}"),
                    (get(f"{at}, {at}"), 1, f"Error: none of these nodes answers:\n  {at}: {grpc}\n  {at}: {grpc}"),
                    (lua("grpc", at, 'get("k")'), 0, grpc),
                    (lua("grpc", at, 'upsert("k", "v")'), 0, grpc),
                    (("databend-metactl", "export", "--grpc-api-address", at), 1, f"WARN: {at} is not available\nError: no metasrv running on: {at}"),
                    (kvapi(at), 1, f"status: {refused}"),
                    (bench(at), 0, f"benchmark first error: {at}: {refused}"),
                    (leave(at), 1, not_left(at, f"{refused} (does that node run, and is this its `raft_api_port`?)")),
                    (admin(at), 1, not_sent(f"http://{at}", http)),
                    (admin(f"https://{at}"), 1, not_sent(f"https://{at}", "Failed to connect to …")),
                    (lua("admin", at, "list_features()"), 0, "Admin API error" + not_sent(f"http://{at}", http).removeprefix("Error")))

    def test_an_address_that_is_invalid(self):
        no_port = "gRPC error: the address localhost has no port; write <host>:<port>, and an IPv6 host in brackets"
        self.expect((get("localhost"), 1, f"Error: {no_port}"),
                    (lua("grpc", "localhost", 'get("k")'), 0, no_port),
                    (bench("localhost"), 1, f"Error: localhost: {no_port}"),
                    (get("localhost:65536"), 1, "Error: gRPC error: the address localhost:65536 has no valid port; ports end at 65535"),
                    (("databend-metactl", "keys-layout", "--grpc-api-address", "localhost"), 1, "Error: invalid address: localhost"),
                    *((admin(at), 1, f"Error: invalid address: {at}") for at in ("localhost", "https://localhost:65536", "localhost:1/", ":1")))

    def test_a_server_that_never_answers(self):
        at = self.silent_address(listens=True)
        late = "gRPC error: status: DeadlineExceeded, message: Deadline Exceeded"
        self.expect((leave(at), 1, not_left(at, "Deadline Exceeded")),
                    (get(at), 1, f"Error: {late}"),
                    (lua("grpc", at, 'get("k")', "{timeout = 2}"), 0, late),
                    (bench(at), 0, f"benchmark first error: {at}: Deadline Exceeded"))

    def test_the_wrong_port_of_a_node(self):
        node = self.node(1, single=True).start().wait_started()
        raft = f"127.0.0.1:{node.raft}"
        self.expect((get(node.admin_address), 1,
                     "Error: gRPC error: status: Unavailable, message: … (is that an admin port? Clients use `grpc_api_address`)"),
                    (get(raft), 1, "Error: gRPC error: status: Unimplemented, message: … (is that the port of `raft_api_port`? "
                                   "Clients use `grpc_api_address`)"),
                    (leave(node.grpc_address), 1,
                     not_left(node.grpc_address, "the call is unknown there (is that a port for clients? Name the node's `raft_api_port`)")),
                    (admin(node.grpc_address), 1, not_sent(f"http://{node.grpc_address}", "… (is it the port for clients, or one with TLS, "
                                                                                          "whose address begins with https://?)")),
                    (admin(f"https://{node.admin_address}"), 1,
                     not_sent(f"https://{node.admin_address}", "…wrong version number (is it a port without TLS?)")))

    def test_a_login_that_is_refused(self):
        node = self.node(1, single=True, template='admin_api_login = "all"\n' + TEMPLATE)
        write(node.config, read(node.config) + STRICT)
        node.start().wait_started()
        at, raft = node.grpc_address, f"127.0.0.1:{node.raft}"
        grpc = "gRPC error: status: Unauthenticated, message: Unknown user: root" + LOGIN_HINT
        self.expect((get(at), 1, f"Error: {grpc}"),
                    (lua("grpc", at, 'get("k")'), 0, grpc),
                    (kvapi(at), 1, "status: Unknown user: root"),
                    (bench(at), 0, f"benchmark first error: {at}: Unknown user: root{LOGIN_HINT}"),
                    (leave(raft), 1,
                     not_left(raft, "…this node has a login… (name the configuration file with -c, or log in with --username and --password)")),
                    (get(at), 1, "Error: gRPC error: status: InvalidArgument, message: the user or password to log in with is not UTF-8; "
                                 "see METACTL_USERNAME and METACTL_PASSWORD", {"METACTL_PASSWORD": os.fsdecode(b"\xff")}),
                    *((admin(node.admin_address, "trigger-snapshot"), 1, "Error: status code: 401 Unauthorized, msg: …",
                       {"METACTL_USERNAME": "query", "METACTL_PASSWORD": password}) for password in ("", "wrong")),
                    (admin(node.admin_address, "trigger-snapshot"), 0, "triggered snapshot successfully.",
                     {"METACTL_USERNAME": "query", "METACTL_PASSWORD": "secret"}))

    def test_a_request_that_is_refused(self):
        node = self.node(1, single=True).start().wait_started()
        self.expect((lua("admin", node.admin_address, 'set_feature("a b~/ü", true)'), 0,
                     "Admin API error: status code: 400 Bad Request, msg: 'feature' and 'enable' query parameters are required"),
                    (lua("grpc", node.grpc_address, 'upsert("k", ("x"):rep(40 << 20))'), 0,
                     "gRPC error: status: ResourceExhausted, message: the message has …"))

    def test_an_http_answer_that_is_unexpected(self):
        def answer(status, body, length=None):
            return self.start_canned_server(f"HTTP/1.1 {status}\r\nContent-Length: {length or len(body)}\r\n\r\n{body}".encode())

        cut = answer("200 OK", "{", length=9)
        self.expect((admin(answer("503 Out Of Order", "later")), 1, "Error: status code: 503 Out Of Order, msg: later"),
                    (admin(answer("302 Found\r\nLocation: /", "")), 1, "Error: status code: 302 Found, msg: "),
                    (admin(answer("500 Oops", "no"), "metrics"), 1, "Error: Failed to get metrics: Admin API error: status code: 500 Oops, msg: no"),
                    (admin(answer("200 OK", "<html>")), 1, "Error: answer is not JSON: <html>"),
                    *((admin(at), 1, not_sent(f"http://{at}", "… (is it the port for clients…)")) for at in (cut, self.start_canned_server(b""))))

    def test_tls_that_fails(self):
        node = self.secure_node(1).start().wait_started()
        at, url, raft = node.grpc_address, f"https://{node.admin_address}", f"127.0.0.1:{node.raft}"
        file = self.certificates.file
        client = {"cert": "client.crt", "key": "client.key"}
        unreachable = "failed to connect to all addresses…"
        unreadable = f"TLS: cannot read {file('absent')}: No such file or directory"
        write(self.path("stranger.toml"), "[raft_config]" + self.files(RAFT_PORT, "stranger", "other"))
        self.expect(
            (get(at), 1, f"Error: gRPC error: status: Unavailable, message: the server's certificate is refused: … ({unreachable}Ssl handshake…",
             self.tls("other.crt", **client)),
            (get(at), 1, f"Error: {unreadable}", self.tls("absent")),
            (lua("grpc", at, 'get("k")'), 0, unreadable, self.tls("absent")),
            (kvapi(at), 1, unreadable, self.tls("absent")),
            (bench(at), 1, f"Error: {unreadable}", self.tls("absent")),
            (kvapi(at), 1, f"status: {unreachable}Ssl handshake failed…", self.tls("other.crt", **client)),
            (leave(raft), 1, not_left(raft, f"{unreachable} (if that node has TLS between nodes, this one needs `raft_tls_cert`, …)")),
            (leave(raft, "-c", "stranger.toml"), 1, not_left(raft, f"{unreachable}Ssl handshake failed…")),
            (admin(node.admin_address), 1, not_sent(f"http://{node.admin_address}", "… (is it the port for clients, or one with TLS…)")),
            *((admin(url), 1, not_sent(url, reason), variables) for variables, reason in (
                (self.tls("other.crt", **client), "the server's certificate is refused: unable to get local issuer certificate"),
                (self.tls(domain="elsewhere", **client), "the server's certificate is refused: hostname mismatch"),
                (self.tls(domain="127.0.0.2", **client), "the server's certificate is refused: IP address mismatch"),
                (self.tls(), "… (does the port ask for a certificate? "
                             "METACTL_TLS_CERT and METACTL_TLS_KEY name one)"),
                (self.tls(cert="stranger.crt", key="stranger.key"),
                 "… (does the port refuse the certificate in METACTL_TLS_CERT?)"),
                (self.tls("absent"), f"TLS: cannot use {file('absent')} as authorities (METACTL_TLS_CA): …"),
                (self.tls(cert="client.key"), f"TLS: cannot use {file('client.key')} as certificate (METACTL_TLS_CERT): …"),
                (self.tls(cert="client.crt", key="node.key"),
                 f"TLS: cannot use {file('node.key')} as private key (METACTL_TLS_KEY): key values mismatch"))),
            (admin(url, "trigger-snapshot"), 0, "triggered snapshot successfully.", self.tls("", **client) | {"SSL_CERT_FILE": file("ca.crt")}))

    def test_an_intermediate_ca_is_trusted_alone_and_its_sibling_is_not(self):
        for name in "issuing", "sibling":
            self.certificates.intermediate(name, "ca")
        self.certificates.issue("issued", "issuing")
        node = self.secure_node(1, text=template(self.files(CLIENT_PORT + ADMIN_PORT, "issued"))).start().wait_started()
        at, url = node.grpc_address, f"https://{node.admin_address}"
        issuing, sibling = (self.tls(ca, "client.crt", "client.key") for ca in ("issuing.crt", "sibling.crt"))
        self.expect((get(at), 0, "null", issuing),
                    (kvapi(at), 0, "null", issuing),
                    (admin(url, "trigger-snapshot"), 0, "triggered snapshot successfully.", issuing),
                    (get(at), 1, "Error: gRPC error: status: Unavailable, message: …Ssl handshake failed…", sibling),
                    (admin(url), 1, not_sent(url, "the server's certificate is refused: unable to get local issuer certificate"), sibling))

    def test_an_endless_http_answer_is_refused(self):
        at = self.start_canned_server(b"HTTP/1.1 200 OK\r\n\r\n" + b"x" * (65 << 20))
        self.expect((admin(at), 1, not_sent(f"http://{at}", "the answer is longer than the request allows")))


if __name__ == "__main__":
    unittest.main()

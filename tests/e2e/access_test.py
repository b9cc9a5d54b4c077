"""Tests logins, the access policy, the second raft port and the audit log with real processes (docs/SECURITY.md)."""

import base64
import contextlib
import http.client
import json
import os
import pty
import re
import subprocess
import time
import unittest
import urllib.parse

import http2
from harness import BIN, PATIENCE_SECONDS, TEMPLATE, databend_meta, free_port, metactl, read, wait_for, write
from http2 import field
from tls_test import RAFT_PORT, Secure

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
LOGINS = """
[[grpc_auth.credentials]]
username = "query"
password = "query-password"
[[grpc_auth.credentials]]
username = "backup"
password = "backup-password"
read_only = true
"""
# Configuration fragments: STRICT requires a login on the client port, and SECRET requires the shared secret on the raft port.
STRICT = "[grpc_auth]\nstrict = true\n" + LOGINS
SECRET = 'raft_secret = "between-nodes"\nraft_accepted_secrets = ["between-nodes"]\nraft_secret_strict = true\n'
LIST_REQUEST = json.dumps({"forward_to_leader": 1, "body": {"ListKV": {"prefix": ""}}}).encode()  # Body of a Forward request that lists all keys.


def peer_get(node):
    """Returns a PeerService/Call request, as the peers of `node` send it, that forwards a transaction with one get of the key "k"."""
    cluster = int(json.loads(node.http("/v1/cluster/overview")[1])["cluster"])
    return field(1, b"\x08\x01" + field(2, field(14, field(2, field(1, field(1, b"k"))))) + b"\x49" + cluster.to_bytes(8, "little"))


def basic_auth(user):
    """Returns the value of an HTTP `authorization` header for `user`, whose password is `<user>-password`."""
    return "Basic " + base64.b64encode(f"{user}:{user}-password".encode()).decode()


class Access(Secure):
    """Helpers that start a node with access settings and send requests to each of its ports."""

    def start(self, top="", raft="", tail="", node_id=1, via=None):
        """Starts a node. `top` is added at the top of its configuration, `raft` to [raft_config], and `tail` at the end.

        The node joins through the node `via`, or bootstraps a cluster if `via` is None."""
        join = [f"localhost:{via.raft}"] if via else ()
        node = self.node(node_id, single=not via, join=join, template=top + TEMPLATE + raft)
        write(node.config, read(node.config) + tail)
        return node.start().wait_started()

    def login_flags(self, user):
        """Writes the password file of `user`, and returns the command-line flags that log in with it."""
        write(self.path(user), f"{user}-password\n")
        return "--user", user, "--password-file", self.path(user)

    def put(self, node):
        node.retried_ctl("upsert", *self.login_flags("query"), "--key", "k", "--value", "hidden-value")

    def admin(self, node, path, method="GET", **headers):
        """Sends a request to the admin port, and returns the HTTP status."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.admin, timeout=PATIENCE_SECONDS)) as connection:
            connection.request(method, path, headers={name.replace("_", "-"): value for name, value in headers.items()})
            return connection.getresponse().status

    def call(self, port, path, request, *options, scheme="http"):
        """Sends a gRPC call with curl, and returns the reply with its headers and trailers. If `request` is None, the call has no body."""
        body, sent = (("-X", "POST"), b"") if request is None else (("--data-binary", "@-"), http2.message(request))
        return subprocess.run(["curl", "-si", "--noproxy", "*", "--http2-prior-knowledge", "-H", "content-type: application/grpc",
                               *body, *options, f"{scheme}://localhost:{port}{path}"],
                              input=sent, capture_output=True, timeout=PATIENCE_SECONDS, check=False).stdout

    def forward(self, node, *options, scheme="http"):
        """Sends a Forward request that lists all keys to the raft port, and returns the raw reply."""
        return self.call(node.raft, "/meta.RaftService/Forward", field(1, LIST_REQUEST), *options, scheme=scheme)

    def findings(self, node):
        return " ".join(finding["text"] for finding in json.loads(node.http("/v1/cluster/overview")[1])["findings"])

    def expect_in_log(self, node, pattern):
        wait_for(f"{pattern} in the log", lambda: re.search(pattern, node.logged().replace('\\"', '"')))


class Logins(Access):
    def test_a_read_only_login_reads_exports_and_cannot_write(self):
        began = time.monotonic()
        node = self.start(tail=STRICT)
        self.put(node)
        self.assertIn("PermissionDenied", node.ctl("upsert", *self.login_flags("backup"), "--key", "k", "--value", "v").stderr)
        for command in ("get", "--key", "k"), ("export",), ("status",), ("keys-layout",):
            self.assertEqual(0, node.ctl(*command, *self.login_flags("backup")).returncode, command)
            self.assertIn("does not have valid authentication credentials", node.ctl(*command).stderr)
        self.expect_in_log(node, r'AUDIT: allowed user="backup" address=127.0.0.1:\d+ action="/meta.MetaService/ExportV1"')
        self.expect_in_log(node, r'AUDIT: refused user="root" address=127.0.0.1:\d+ action="login"')
        lines = len(re.findall("Unknown user: root", node.logged()))
        self.assertIn(lines, range(1, 2 + int(time.monotonic() - began) // 10), "a refusal is logged at most once in 10 s")
        self.assertIn('metasrv_meta_network_authenticated_total{username="query"} 1\n', node.http("/v1/metrics")[1])
        self.assertNotIn("-password", node.http("/v1/config")[1] + node.logged() + node.output())

    def test_with_strict_off_a_wrong_password_is_admitted_and_counted(self):
        node = self.start(tail="[grpc_auth]\nstrict = false\n" + LOGINS)
        self.assertNotIn("unauthenticated_passed_total", node.http("/v1/metrics")[1])
        for password in b"", b"wrong":
            http2.log_in(node.grpc, b"query", password)
        self.assertIn("Unknown user: root", node.ctl("status").stderr)
        for reason in "missing", "incorrect":
            self.assertIn(f'metasrv_meta_network_unauthenticated_passed_total{{reason="{reason}"}} 1\n', node.http("/v1/metrics")[1])
        self.assertIn("the client port is open", self.findings(node))

    def test_a_token_expires_and_its_watch_goes_on(self):
        node = self.start("grpc_api_token_ttl_secs = 1", tail=STRICT)
        token = http2.log_in(node.grpc, b"backup", b"backup-password")
        with http2.Connection(node.grpc) as watch:
            watch.send_request("Watch", field(1, b"k"), token)
            wait_for("the watch", lambda: "\nmetasrv_server_watchers 1\n" in node.http("/v1/metrics")[1])
            wait_for("the end of the token", lambda: http2.answer(node.grpc, "MemberList", b"", token) is None)
            self.put(node)
            self.assertIn(b"hidden-value", watch.first_message())

    def test_a_token_is_refused_with_another_signature_and_in_another_cluster(self):
        node, other = self.start(tail=STRICT), self.start(tail=STRICT, node_id=2)
        token = http2.log_in(node.grpc, b"query", b"query-password")
        for asked, sent, is_served in (node, token, True), (node, token[:-1] + b"x", False), (other, token, False), (node, token, True):
            self.assertEqual(is_served, http2.answer(asked.grpc, "MemberList", b"", sent) is not None)

    def test_the_tools_refuse_bad_flags_before_they_connect(self):
        write(self.path("empty"), "\r\n")
        for flags, text in ((("--password-file", self.path("none")), "failed to read gRPC authentication password"),
                            (("--password-file", self.path("empty")), "gRPC authentication password must not be empty"),
                            (("--grpc-tls-ca-cert", "ca"), "--grpc-tls-ca-cert and --grpc-tls-domain-name must be set together")):
            address = ("--grpc-api-address", f"127.0.0.1:{free_port()}")
            for result in (metactl(*flags, "status", *address), metactl("--export", *flags, *address), metactl("lua", *flags, stdin=""),
                           self.bench(*flags, *address)):
                self.assertEqual(1, result.returncode)
                self.assertIn(text, result.stderr)

    def bench(self, *arguments):
        return subprocess.run([os.path.join(BIN, "databend-metabench"), *arguments], capture_output=True, text=True, check=False,
                              timeout=PATIENCE_SECONDS)

    def test_lua_and_the_load_generator_log_in_with_the_flags(self):
        node = self.start(tail=STRICT)
        script = f'local _, failure = metactl.new_grpc_client("{node.grpc_address}"):upsert("k", "v") print(failure)'
        self.assertEqual("nil\n", metactl(*self.login_flags("query"), "lua", "--script", script).stdout)
        result = self.bench(*self.login_flags("query"), "--grpc-api-address", node.grpc_address, "--client", "1", "--number", "3", "--json")
        self.assertEqual(3, json.loads(result.stdout)["success"])


class RaftPort(Access):
    def test_without_a_raft_secret_tools_must_log_in_and_the_open_peer_calls_are_reported(self):
        first = self.start(tail=STRICT)
        second = self.start(tail=STRICT, node_id=2, via=first)
        self.put(second)
        self.assertIn(b"grpc-status: 16", self.forward(first))
        self.assertIn(b"grpc-status: 7", self.forward(first, "-H", "authorization: " + basic_auth("backup")))
        self.assertIn(b'"k"', self.forward(first, "-H", "authorization: " + basic_auth("query")))
        self.assertIn(b"hidden-value", self.call(first.raft, "/metasrv.pb.PeerService/Call", peer_get(first)))
        self.assertIn("raft port: any caller on this machine can read keys", first.output())
        self.assertIn("Nodes 1, 2: the raft port is open", self.findings(first))
        self.assertIn("WARN: the raft port is open", first.ctl("status", *self.login_flags("backup")).stderr)
        self.assertIn('metasrv_server_access_open{action="read",port="raft"} 1\n', first.http("/v1/metrics")[1])
        leave = ("--leave-id", "2", "--leave-via", f"localhost:{first.raft}")
        self.assertIn("name the configuration file with -c", databend_meta(*leave).stderr)
        self.assertEqual(0, databend_meta(*leave, "-c", first.config).returncode)
        self.expect_in_log(first, r'AUDIT: allowed user=- address=\S+ action="join node=2 ')
        self.expect_in_log(first, r'AUDIT: allowed user="query" address=\S+ action="leave node=2"')

    def test_with_a_strict_secret_no_call_is_served_without_it(self):
        node = self.start(raft=SECRET, tail=STRICT)
        self.put(node)
        # Deliver is sent without a body. The node rejects a stream as soon as it has the headers, and curl drops a reply that arrives before curl has
        # sent the body.
        for path, request in (("/metasrv.pb.PeerService/Call", peer_get(node)), ("/metasrv.pb.PeerService/Deliver", None),
                              ("/meta.RaftService/KvReadV1", peer_get(node))):
            self.assertIn(b"raft secret is missing", self.call(node.raft, path, request, "-H", "authorization: " + basic_auth("query")))
        self.assertIn(b"raft secret is unaccepted", self.forward(node, "-H", "x-databend-meta-raft-secret: guess"))
        self.assertIn(b'"k"', self.forward(node, "-H", "x-databend-meta-raft-secret: between-nodes"))
        self.assertIn('metasrv_raft_network_unauthenticated_refused_total{reason="missing"} 3\n', node.http("/v1/metrics")[1])
        self.assertEqual("", self.findings(node))

    def test_during_the_rollout_a_call_without_the_secret_is_served_and_counted(self):
        node = self.start(raft='raft_secret = "a"\nraft_accepted_secrets = ["a", "b"]\nraft_secret_strict = false\n')
        for options in (), ("-H", "x-databend-meta-raft-secret: b"), ("-H", "x-databend-meta-raft-secret: c"):
            self.assertIn(b"grpc-status: 0", self.forward(node, *options))
        for reason in "missing", "unaccepted":
            self.assertIn(f'metasrv_raft_network_unauthenticated_passed_total{{reason="{reason}"}} 1\n', node.http("/v1/metrics")[1])

    def test_a_certificate_for_client_use_only_does_not_authenticate_a_peer(self):
        self.certificates.issue("monitoring", "ca", usage="clientAuth")
        node = self.start(raft=self.files(RAFT_PORT), tail=STRICT)
        self.put(node)
        for name, status in ("monitoring", b"grpc-status: 16"), ("node", b"grpc-status: 0"):
            options = self.files("--http2 --cacert {ca} --cert {crt} --key {key}", name).split()
            self.assertIn(status, self.forward(node, *options, scheme="https"))
            self.assertIn(status, self.call(node.raft, "/metasrv.pb.PeerService/Call", peer_get(node), *options, scheme="https"))

    def test_an_emptied_ca_file_is_not_used_and_is_a_finding_until_it_is_repaired(self):
        node = self.start(raft=self.files(RAFT_PORT))
        ca = self.certificates.file("ca.crt")
        good = read(ca)
        write(ca, "")
        wait_for("the finding", lambda: "ca.crt is empty" in self.findings(node))
        self.assertEqual(b"", self.forward(node, "--http2", "--insecure", scheme="https"))
        write(ca, good)
        wait_for("the end of the finding", lambda: not self.findings(node))


class SecondRaftPort(Access):
    def start_with_tls_port(self, node_id, via=None, more=""):
        """Starts a node that has a second raft port with TLS. Returns the node and that port."""
        port = free_port()
        keys = self.files('raft_tls_server_cert = "{crt}"\nraft_tls_server_key = "{key}"\nraft_tls_client_root_ca_cert = "{ca}"\n')
        return self.start(raft=f"{keys}raft_tls_port = {port}\n{SECRET}{more}", node_id=node_id, via=via), port

    def expect_dialled(self, node, peer, port):
        line = f'metasrv_raft_network_active_peers{{id="{peer.id}",addr="localhost:{port}"}} 1\n'
        wait_for(line, lambda: line in node.http("/v1/metrics")[1])

    def test_nodes_dial_the_published_address_and_backups_keep_it(self):
        first, first_port = self.start_with_tls_port(1)
        second, second_port = self.start_with_tls_port(2, first)
        plain = self.start(raft=SECRET, node_id=3, via=first)
        second.put("k", "v")
        plain.put("l", "v")
        for node, peer, port in (first, second, second_port), (second, first, first_port), (first, plain, plain.raft):
            self.expect_dialled(node, peer, port)
        self.assertIn(b"raft secret is missing", self.call(first_port, "/meta.RaftService/Forward", field(1, LIST_REQUEST), "--http2", "--cacert",
                                                           self.certificates.file("ca.crt"), scheme="https"))
        addresses = [f"localhost:{first_port}", f"localhost:{second_port}", None]
        self.assertEqual(addresses, [member.get("raft_tls_advertise_address") for member in first.members()])
        write(self.path("backup"), first.export())
        self.assertEqual(0, metactl("import", "--raft-dir", self.path("copy"), "--db", self.path("backup")).returncode)
        self.assertIn(f'"raft_tls_advertise_address":"localhost:{second_port}"', metactl("export", "--raft-dir", self.path("copy")).stdout)

    def test_the_second_port_requires_client_certificates_if_the_first_port_does(self):
        first, first_port = self.start_with_tls_port(1, more=self.files(RAFT_PORT))
        second, _ = self.start_with_tls_port(2, first, self.files(RAFT_PORT))
        second.put("k", "v")
        self.expect_dialled(second, first, first_port)
        self.assertEqual(b"", self.call(first_port, "/meta.RaftService/Forward", field(1, LIST_REQUEST), "--http2", "--insecure", scheme="https"))

    def test_a_peer_whose_certificate_is_refused_is_not_dialled_in_plain_text(self):
        first, _ = self.start_with_tls_port(1)
        second, _ = self.start_with_tls_port(2, first)
        second.stop()
        self.certificates.replace("node", "stranger")
        second.start()
        wait_for("the reason", lambda: "must come from `raft_tls_client_root_ca_cert`" in self.findings(first))
        self.assertRegex(first.http("/v1/metrics")[1], r'active_peers\{id="2",[^}]*\} 0\n')


class AdminPort(Access):
    CONTROL_PATH = "/v1/features/set?feature=dummy&enable=true"

    def test_with_a_login_for_all_only_the_probes_stay_open(self):
        node = self.start('admin_api_login = "all"', tail=STRICT)
        for path, statuses in (("/v1/health", (200, 200, 200)), ("/v1/ready", (200, 200, 200)), ("/v1/metrics", (401, 200, 200)),
                               (self.CONTROL_PATH, (401, 403, 200)), ("/nothing", (404, 404, 404))):
            self.assertEqual(statuses, tuple(self.admin(node, path, authorization=basic_auth(user)) for user in ("guess", "backup", "query")), path)
        self.assertEqual(401, self.admin(node, "/"))
        snapshot = ("trigger-snapshot", "--admin-api-address", node.admin_address)
        self.assertIn("401 Unauthorized", metactl(*snapshot).stderr)
        self.assertEqual(0, metactl(*snapshot, *self.login_flags("query")).returncode)
        self.expect_in_log(node, r'AUDIT: allowed user="query" address=\S+ action="/v1/features/set enable=true feature=dummy"')

    def test_a_head_or_cross_site_request_cannot_run_a_control_request(self):
        node = self.start()
        self.assertEqual(405, self.admin(node, self.CONTROL_PATH, "HEAD"))
        self.assertEqual(403, self.admin(node, self.CONTROL_PATH, sec_fetch_site="cross-site"))
        self.assertEqual(403, self.admin(node, self.CONTROL_PATH, user_agent="Mozilla/5.0"))
        self.assertEqual([], json.loads(node.http("/v1/features/list")[1])["enabled"])
        self.assertEqual(200, self.admin(node, self.CONTROL_PATH))


class EscapingAndPermissions(Access):
    def test_a_caller_cannot_write_a_line_of_the_log(self):
        node = self.start('log.file.format = "text"')
        node.http("/v1/ctrl/trigger_transfer_leader?to=" + urllib.parse.quote("\x1b[2J\nAUDIT: forged"))
        self.expect_in_log(node, re.escape(r"\x1b[2J\nAUDIT: forged"))
        self.assertNotIn("\nAUDIT: forged", node.logged())

    def on_terminal(self, *arguments):
        """Runs databend-metactl on a pseudo-terminal, and returns the bytes that the terminal receives."""
        master_fd, slave_fd = pty.openpty()
        with open(master_fd, "rb", buffering=0) as terminal:
            subprocess.run([os.path.join(BIN, "databend-metactl"), *arguments], stdout=slave_fd, stderr=slave_fd, check=True)
            os.close(slave_fd)
            shown = b""
            with contextlib.suppress(OSError):  # The read fails with EIO after the last byte.
                while part := terminal.read(4096):
                    shown += part
            return shown

    def test_a_key_is_escaped_on_a_terminal_and_unchanged_in_a_pipe(self):
        node = self.start()
        node.put("ü\x1b]0;title\x07/k", "v")
        node.http("/v1/ctrl/trigger_snapshot")
        wait_for("the key in the layout", lambda: "ü\x1b]0;title\x07 1" in node.ctl("keys-layout").stdout)
        self.assertIn(r"ü\x1b]0;title\x07 1".encode(), self.on_terminal("keys-layout", "--grpc-api-address", node.grpc_address))
        self.assertEqual(b"\\x1b[2J\r\n", self.on_terminal("lua", "--script", r'print("\27[2J")'))

    def test_new_data_and_backups_are_for_their_owner_only(self):
        self.addCleanup(os.umask, os.umask(0))
        node = self.start()
        node.ctl("export", "--db", self.path("backup"))
        metactl("import", "--raft-dir", self.path("imported"), "--db", self.path("backup"))
        paths = [self.path("backup")]
        for top in node.raft_dir, self.path("imported"):
            paths += [top] + [os.path.join(folder, name) for folder, _, names in os.walk(top) for name in names]
        self.assertEqual([], [path for path in paths if os.stat(path).st_mode & 0o077])


if __name__ == "__main__":
    unittest.main()

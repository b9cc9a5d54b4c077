"""Tests which node, cluster and files a databend-metactl command uses, and its errors when they are wrong."""

import contextlib
import json
import os
import re
import socketserver
import struct
import subprocess
import threading
import unittest
from pathlib import Path

import http2
from everyday_test import WithContext
from harness import BIN, PATIENCE_SECONDS, STABLE_LEADER, TEMPLATE, databend_meta, metactl, read, retried, wait_for, write
from tls_test import ADMIN_PORT, CLIENT_PORT, Secure, template

SECRET = 'wait_leader_timeout = 3600000\nraft_secret = "right"\nraft_accepted_secrets = ["right"]\nraft_secret_strict = true\n'
# These commands do not select a serving node among the endpoints: `lua` and `confirm-move` address their nodes explicitly, and `wait-ready` waits for
# every endpoint.
COMMANDS_WITHOUT_NODE_SELECTION = {"lua", "confirm-move", "wait-ready"}


class DeposedUpstream(socketserver.StreamRequestHandler):
    """Imitates the client port of an upstream node 1 that still believes it is the leader of term 0.

    The first call on a connection, the handshake, gets a token. Every later call gets the node's status."""

    NODE = b"id=1 raft=localhost:1 grpc=127.0.0.1:1"
    STATUS = b"\x08\x01\x38\x01" + http2.field(13, NODE) + http2.field(15, NODE)

    def handle(self):
        def headers(flags, **fields):
            block = b"".join(b"\0" + http2.text(name.encode()) + http2.text(value) for name, value in fields.items())
            return http2.frame(http2.HEADERS, http2.END_HEADERS | flags, stream, block)

        self.rfile.read(len(http2.PREFACE))
        self.wfile.write(http2.frame(http2.SETTINGS, 0, 0))
        with contextlib.suppress(OSError, struct.error):
            while True:
                high, low, kind, flags, stream = struct.unpack(">BHBBI", self.rfile.read(9))
                self.rfile.read(high << 16 | low)
                if kind == http2.DATA and flags & http2.END_STREAM:
                    reply = http2.field(2, b"token") if stream == 1 else self.STATUS
                    self.wfile.write(headers(0, **{":status": b"200", "content-type": b"application/grpc"})
                                     + http2.frame(http2.DATA, 0, stream, http2.message(reply)) + headers(http2.END_STREAM, **{"grpc-status": b"0"}))


class FirstEndpoint(WithContext):
    def first_line(self, *arguments):
        """Runs a command that does not exit by itself, such as a watch, and returns the first line of its output."""
        with subprocess.Popen([f"{BIN}/databend-metactl", "-c", self.context, *arguments], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                              text=True) as watch:
            try:
                return watch.stdout.readline()
            finally:
                watch.kill()

    def expect_results_of_the_majority(self, state):
        """Runs every command, and checks that the result comes from the majority and not from the first endpoint. Returns the commands run.

        `state` names the condition of the first endpoint. It is also written as a value, which only the majority then has."""
        commands = set()

        def expect(words, pattern, *arguments, run=self.tool):
            commands.add(words)
            with self.subTest(state=state, command=words):
                self.assertRegex(run(*words.split(), *arguments), pattern)

        def eventually(*arguments):
            return retried(lambda: self.attempt(*arguments)).stdout

        key = f"app/{state}"
        expect("kv put", "wrote", key, state)
        expect("kv get", state, key)
        expect("kv list", state, key)
        expect("kv watch", state, key, "--initial", run=self.first_line)
        expect("get", state, "--key", key, "--decode")
        expect("list", state, "--prefix", key)
        expect("watch", "INIT", "--prefix", "app", run=self.first_line)
        expect("export", key, "--require-confirmed")
        expect("sizes", "app/")
        expect("keys-layout", "app", "--live")
        expect("bench-client-num-conn", r"Ok\(None\)", "--num", "1")
        expect("upsert", "result", "--key", "other", "--value", "1")
        expect("delete", "^deleted", "--key", "other")
        expect("status", r"(?s)Node: id=[234] .*Leader: id=[234] ")
        expect("member-list", self.nodes[3].grpc_address)
        expect("member list", r" [234] +\S+ +leader ")
        expect("member can-stop", "(?i)node 5", "5")
        expect("bug-report", state, self.path(f"report-{state}.json"))
        expect("member remove", "Plan: .*remove node 5", "5", run=self.refusal)
        expect("member force-quorum", "has a leader", "1", "--yes", run=self.refusal)
        expect("metrics", "metasrv_server_current_leader_id [234]")
        expect("top", "(?i)calls", "--once")
        expect("trigger-snapshot", "triggered")
        expect("set-feature", "Done", "--feature", "dummy", "--enable", "true")
        expect("list-features", r'"enabled": \[\s*"dummy"')
        expect("kv delete", "deleted 1 key", key, "--prefix", "--yes", run=lambda *arguments: self.keep_undo(self.attempt(*arguments)))
        expect("backup now", "Restorable")
        expect("undo", key, *self.undo, "--apply", run=eventually)
        expect("history", key, key, run=eventually)
        wait_for("the archive", lambda: key in self.attempt("diff", "--from", str(self.first_index)).stdout)
        commands.add("diff")
        leader = next(id for id, role in self.roles().items() if role == "leader")
        following = 2 if leader != 2 else 3
        expect("transfer-leader", f"from {leader} to {following}", "--to", str(following))
        wait_for("the transfer", lambda: self.roles()[following] == "leader")
        self.assertEqual(state, eventually("kv", "get", key))
        return commands

    def keep_undo(self, done):
        """Stores the arguments of the `undo` command that a delete has printed. Returns the output of the delete."""
        self.undo = re.search(r"`databend-metactl undo (.*?)`", done.stderr)[1].split()
        return done.stdout

    def test_every_command_gives_the_result_of_the_serving_majority(self):
        archive = self.path("archive")
        settings = TEMPLATE.replace("[raft_config]", f'[backup]\nurl = "{archive}"\n[raft_config]') + STABLE_LEADER + SECRET
        first, *majority = self.form_cluster(4, settings)
        self.node(5, join=[f"localhost:{majority[0].raft}"], template=settings + "learner = true\n").start().wait_started()
        self.write_context(first, *majority)
        write(self.context, read(self.context) + f'archive = "{archive}"\n')
        self.tool("backup", "now")
        self.tool("transfer-leader", "--to", "2")
        self.wait_for_leader(majority, not_id=1)
        self.first_index = majority[0].cluster_status()["last_log_index"]

        with first.frozen():
            commands = self.expect_results_of_the_majority("frozen")
        first.kill()
        self.expect_results_of_the_majority("down")

        socketserver.ThreadingTCPServer.allow_reuse_address = True
        with socketserver.ThreadingTCPServer(("127.0.0.1", first.grpc), DeposedUpstream) as upstream:
            threading.Thread(target=upstream.serve_forever, args=(0.05,)).start()
            try:
                self.assertIn("Leader: id=1 ", first.ctl("status").stdout)
                self.expect_results_of_the_majority("upstream")
            finally:
                upstream.shutdown()

        # With a different raft secret, node 1 and its peers reject each other's messages.
        write(first.config, read(first.config).replace('"right"', '"wrong"'))
        first.start()
        self.assertIn("knows no leader", first.retried_ctl("status").stderr)
        self.expect_results_of_the_majority("cut-off")
        for flag, address in ("--endpoints", first.grpc_address), ("--admin-api-address", first.admin_address):
            self.assertIn("has a leader", metactl("member", "force-quorum", "1", "--yes", flag, address).stderr)
            self.assertRegex(metactl("member", "list", flag, address).stdout, " leader ")

        first.kill()
        write(first.config, read(first.config).replace('"wrong"', '"right"'))
        first.start().wait_ready()
        self.tool("member", "remove", "1", "--yes")
        self.expect_results_of_the_majority("removed")

        completions = self.tool("--help-as", "bash")
        self.assertEqual(set(re.findall(r"(?m)^ +'([a-z -]+)'\) words='[^']*--password-file", completions)),
                         commands | COMMANDS_WITHOUT_NODE_SELECTION)


class MemberWithAnotherLogin(WithContext):
    def test_a_quorum_is_not_forced_while_a_missing_member_rejects_the_login(self):
        first, second = self.form_cluster(2, TEMPLATE + STABLE_LEADER + SECRET)
        for node in first, second:
            node.kill()
        write(second.config, read(second.config).replace('"right"', '"wrong"')
              + '[grpc_auth]\nstrict = true\n[[grpc_auth.credentials]]\nusername = "query"\npassword = "secret"\n')
        self.write_context(first.start())
        second.start()
        wait_for("the refusal", lambda: "node 2 may have a leader" in self.refusal("member", "force-quorum", "1"))


class NamedCluster(WithContext):
    def setUp(self):
        super().setUp()
        self.production, self.test = (self.node(id, single=True).start().wait_ready() for id in (1, 2))
        self.write_context(self.production)

    def features(self, node):
        return json.loads(self.tool("list-features", "--json", "--admin-api-address", node.admin_address))["enabled"]

    def test_a_change_goes_to_the_cluster_that_the_command_line_names(self):
        self.tool("--endpoints", self.test.grpc_address, "set-feature", "--feature", "dummy", "--enable", "true")
        self.tool("-c", self.test.config, "set-feature", "--feature", "dummy_feature2", "--enable", "true",
                  METACTL_ENDPOINTS=self.production.grpc_address)
        self.assertEqual(([], ["dummy", "dummy_feature2"]), (self.features(self.production), self.features(self.test)))
        self.assertEqual(2, self.attempt("kv", "put", "k", "v", "--endpoints", "").returncode)
        self.assertIn("METACTL_ENDPOINTS is empty", self.refusal("kv", "put", "k", "v", METACTL_ENDPOINTS=""))
        self.write_context(self.production, self.test)
        wait_for("both answers", lambda: "different clusters" in self.refusal("kv", "put", "k", "v", "--if-seq", "9"))
        self.assertEqual([None, None], [node.get("k") for node in self.nodes])

    def test_a_broken_context_stops_only_the_commands_that_use_it(self):
        self.tool("export", "--db", self.path("backup.jsonl"))
        write(self.context, "endpoints = [\n")
        self.tool("verify", "--db", self.path("backup.jsonl"))
        self.tool("import", "--db", self.path("backup.jsonl"), "--raft-dir", self.path("imported"))
        self.tool("export", "--raft-dir", self.path("imported"))
        for command in ("status",), ("history", "k"), ("backup", "status"):
            self.assertIn(f"the context {self.context}", self.refusal(*command))
        write(self.context, f'archive = "{self.path("absent")}"\n')
        self.assertIn(f"The context {self.context} names this archive", self.refusal("backup", "status"))

    def test_a_script_can_distinguish_a_value_an_absent_key_and_a_failure(self):
        value = bytes(range(256))

        def run(*arguments, **options):
            return subprocess.run([f"{BIN}/databend-metactl", "-c", self.context, "kv", *arguments], capture_output=True,
                                  timeout=PATIENCE_SECONDS, **options)

        run("put", "binary", input=value)
        self.assertEqual(value, run("get", "binary").stdout)
        self.tool("kv", "put", "escaped", "\\n")
        self.tool("kv", "put", "feed", "\n")
        self.assertRegex(self.tool("kv", "list"), r"(?s)\Abinary\t\\x00\\x01.*\\xff\nescaped\t\\\\n\nfeed\t\\n\n\Z")
        self.assertEqual('{"key":"feed"}\n', self.tool("kv", "list", "f", "--keys-only", "-o", "json"))
        outcomes = [run("get", "absent", "--json"), run("put", "feed", "v", "--if-seq", "1", "--json"),
                    run("get", "absent", "--json", "--endpoints", self.test.admin_address)]
        self.assertEqual([(1, b'{"error":"not_found"}\n'), (1, b'{"error":"condition_failed","seq":3}\n'), (1, b"")],
                         [(done.returncode, done.stdout) for done in outcomes])
        with open("/dev/zero", "rb") as endless:
            self.assertIn(b"more than 30198987 bytes", run("put", "endless", stdin=endless).stderr)

    def test_the_removal_of_an_unknown_id_says_so(self):
        left = databend_meta("--leave-id", "33", "--leave-via", f"localhost:{self.test.raft}")
        self.assertEqual(0, left.returncode)
        self.assertIn("node 33 is not a member", left.stderr)
        self.assertIn("was not a member", json.loads(self.test.http("/v1/ctrl/remove_member?id=33")[1])["warning"])


class SecuredCluster(Secure):
    # The ways in which an editor may save a text file.
    EDITOR_ENCODINGS = {"a byte order mark": lambda text: text.encode("utf-8-sig"), "CRLF": lambda text: text.replace("\n", "\r\n").encode(),
                        "UTF-16": lambda text: text.encode("utf-16"), "blank lines": lambda text: f"\n{text}\n\n".encode()}

    def setUp(self):
        super().setUp()
        self.folder = Path(self.certificates.file("ca.crt")).parent
        write(self.folder / "password", "secret\n")
        write(self.folder / "backup.key", "5a" * 32 + "\n")
        tables = (f'[backup]\nurl = "{self.path("archive")}"\nkey_file = "{self.folder}/backup.key"\n'
                  '[grpc_auth]\nstrict = true\n[[grpc_auth.credentials]]\nusername = "admin"\npassword = "secret"\n')
        self.server = self.secure_node(1, text=template(self.files(CLIENT_PORT + ADMIN_PORT, "node") + tables)).start().wait_started()
        self.context_file = self.folder / "context.toml"
        self.settings = {"endpoints": [self.server.grpc_address], "user": "admin", "password_file": "password", "tls_ca": "ca.crt",
                         "tls_cert": "client.crt", "tls_key": "client.key", "archive": self.path("archive"), "key_files": ["backup.key"]}
        self.save()

    def save(self, **changes):
        """Writes the context file from `self.settings` with `changes` applied. A value of None removes the key."""
        write(self.context_file, "".join(f"{key} = {json.dumps(value)}\n" for key, value in (self.settings | changes).items() if value))

    def test_a_file_that_an_editor_has_changed_works(self):
        retried(lambda: metactl("-c", self.context_file, "backup", "now"))
        for name in "context.toml", "password", "backup.key", "ca.crt", "client.crt", "client.key":
            clean = read(self.folder / name)
            copy = self.folder / ("copy-of-" + name)
            for way, encode in self.EDITOR_ENCODINGS.items():
                with self.subTest(file=name, saved_with=way):
                    copy.write_bytes(encode(clean))
                    write(self.folder / "other.toml", read(self.context_file).replace(f'"{name}"', f'"{copy.name}"'))
                    context = copy if name == "context.toml" else self.folder / "other.toml"
                    done = metactl("-c", context, *(("export", "--from") if name == "backup.key" else ("list-features",)))
                    self.assertEqual(0, done.returncode, done.stderr)

    def test_relative_paths_begin_beside_the_target_of_a_link(self):
        os.symlink(self.context_file, self.path("link.toml"))
        self.assertEqual(0, metactl("-c", self.path("link.toml"), "kv", "list").returncode)

    def test_a_wrong_login_or_certificate_is_named_first_and_is_not_retried(self):
        plain = self.node(2, single=True).start().wait_started()
        for changes, cause in (({"user": "nobody"}, "Unknown user: nobody"),
                               ({"password_file": "backup.key"}, "Invalid password"),
                               ({"password_file": "absent"}, "failed to read .*absent"),
                               ({"tls_ca": None}, "connections to this port need TLS"),
                               ({"tls_ca": "other.crt"}, "the server's certificate is refused: unable to get local issuer"),
                               ({"tls_ca": "password"}, "password holds no certificate"),
                               ({"tls_domain": "elsewhere"}, "hostname mismatch: it does not have the name elsewhere"),
                               ({"tls_cert": None, "tls_key": None}, "requires a client certificate"),
                               ({"tls_cert": "stranger.crt", "tls_key": "stranger.key"}, "refuses the client certificate .*stranger.crt"),
                               ({"tls_key": "stranger.key"}, "does not belong to the certificate"),
                               ({"endpoints": [plain.grpc_address]}, "the port has no TLS")):
            self.save(**changes)
            for command in ("kv", "list"), ("wait-ready", "--timeout", "1m"):
                with self.subTest(changes=changes, command=command):
                    done = metactl("-c", self.context_file, *command)
                    lines = done.stderr.splitlines()
                    self.assertEqual(1, done.returncode)
                    self.assertRegex(lines[0], f"^Error: .*{cause}")
                    self.assertLessEqual(len(lines), 2, lines)
                    self.assertIn(str(self.context_file), lines[-1])


if __name__ == "__main__":
    unittest.main(verbosity=2)

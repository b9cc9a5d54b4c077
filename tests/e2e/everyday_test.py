"""Tests the interactive commands of databend-metactl: `init`, context files, `member`, `wait-ready` and `kv`."""

import json
import os
import re
import ssl
import subprocess
import tomllib
import unittest
from pathlib import Path

from harness import BIN, STABLE_LEADER, TEMPLATE, ClusterTest, Node, databend_meta, free_port, metactl, read, retried, wait_for, write

HOSTS = ["localhost", "127.0.0.2", "127.0.0.3"]


class WithContext(ClusterTest):
    """Helpers that run databend-metactl with a context: the file `self.context`, which tells the tool how to reach a cluster."""

    def attempt(self, *arguments, stdin="", **variables):
        """Runs databend-metactl with the context and the given environment variables, and returns the completed process."""
        return metactl(*arguments, stdin=stdin, env=os.environ | {"METACTL_CONTEXT": self.context} | variables)

    def tool(self, *arguments, **options):
        """Runs a command that must succeed, and returns its stdout."""
        done = self.attempt(*arguments, **options)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def refusal(self, *arguments, **options):
        """Runs a command that must exit with status 1, and returns its stderr."""
        done = self.attempt(*arguments, **options)
        self.assertEqual(1, done.returncode, done.stdout + done.stderr)
        return done.stderr

    def write_context(self, *nodes):
        """Writes a context whose endpoints are `nodes`."""
        self.context = self.path("context.toml")
        write(self.context, f"endpoints = {json.dumps([node.grpc_address for node in nodes])}\n")

    def roles(self):
        return {member["id"]: member["role"] for member in json.loads(self.tool("member", "list", "--output", "json"))}


class Init(WithContext):
    def setUp(self):
        super().setUp()
        self.folder = Path(self.directory, "cluster")
        self.context = str(self.folder / "context.toml")

    def init(self, *arguments):
        return metactl("init", "--dir", self.folder, *arguments)

    def files(self):
        return {path: path.read_bytes() for path in self.folder.rglob("*") if path.is_file()}

    def start_nodes(self):
        """Starts the nodes that `init` has configured, after changing them to use free ports and paths in the test's directory."""
        ports = {(host, port): free_port() for host in HOSTS for port in ("9191", "28002", "28004")}

        def moved(text):
            return re.sub(r'"([\w.]+):(9191|28004)"', lambda found: f'"{found[1]}:{ports[found[1], found[2]]}"', text)

        write(self.context, moved(read(self.context)))
        for host in HOSTS:
            home = self.folder / "nodes" / host
            text = re.sub(r"(0\.0\.0\.0:|= )(9191|28002|28004)", lambda found: f"{found[1]}{ports[host, found[2]]}",
                          read(home / "databend-meta.toml"))
            write(home / "node.toml", re.sub(r"/etc/databend|/var/l\w+/databend", str(home), moved(text)).replace("0.0.0.0", host)
                  .replace('address       = "localhost', 'address = "127.0.0.1').replace('address        = "localhost', 'address = "127.0.0.1'))
            self.nodes.append(Node.of_file(str(home / "node.toml")).start())
        return self.nodes

    def test_its_files_form_a_secured_cluster_that_needs_no_connection_flag(self):
        self.assertEqual(0, self.init(*HOSTS, "--name", "prod", "--backup-url", self.path("archive")).returncode)
        self.assertEqual({"ca.crt"}, {path.name for path in (self.folder, *self.folder.rglob("*")) if path.stat().st_mode & 0o077})
        nodes = self.start_nodes()
        self.assertEqual("Ready: 3 members\n", self.tool("wait-ready"))
        self.assertNotIn("open", self.attempt("status").stderr)
        self.assertRegex(retried(lambda: self.attempt("kv", "put", "role", "analyst")).stderr, r"\ACluster prod \(id \d+\) at localhost:")
        self.tool("backup", "now")
        # The command is retried, because the log may reach the archive after the full backup.
        retried(lambda: self.attempt("backup", "verify"))
        self.assertIn("role", self.tool("history", "role"))
        self.assertIn('"role"', self.tool("export", "--from"))

        query = tomllib.loads(read(self.folder / "query.toml"))["meta"]
        self.assertEqual("analyst", self.tool("kv", "get", "role", METACTL_USERNAME=query["username"], METACTL_PASSWORD=query["password"],
                                              METACTL_TLS_DOMAIN=query["rpc_tls_meta_service_domain_name"]))
        self.assertIn("check --user", self.refusal("kv", "get", "role", METACTL_PASSWORD="wrong"))
        self.assertIn("need TLS", metactl("kv", "get", "role", "--endpoints", nodes[0].grpc_address).stderr)
        strict = ssl.create_default_context(cafile=self.folder / "ca.crt")
        strict.verify_flags |= ssl.VERIFY_X509_STRICT
        nodes[0].tls = strict
        self.assertEqual(200, nodes[0].http("/v1/health")[0])

        nodes[2].kill()
        advice = wait_for("the advice", lambda: re.search(r"`databend-metactl (-c \S+ member remove 3)`", self.attempt("member", "list").stderr))
        retried(lambda: metactl(*advice[1].split(), "--yes"))
        self.assertEqual({1, 2}, set(self.roles()))

    def test_a_later_run_adds_a_host_or_renews_and_changes_no_member_s_configuration(self):
        self.init("a", "b")
        write(self.context, 'endpoints = ["tunnel:9191"]\n')
        before = self.files()
        self.assertIn("Nothing was changed", self.init("b", "a").stdout)
        self.assertIn("another --name", self.init("c", "--name", "other").stderr)
        self.assertEqual(before, self.files())
        self.assertIn("root@c ", self.init("c").stdout)
        added = tomllib.loads(read(self.folder / "nodes/c/databend-meta.toml"))["raft_config"]
        self.assertEqual((3, True, ["a:28004", "b:28004", "c:28004"]), (added["id"], added["bootstrap_if_empty"], added["join"]))
        self.assertEqual(0, self.init("--renew").returncode)
        self.assertEqual({"node.crt", "context.toml", "query.toml", "next-id"},
                         {path.name for path, content in before.items() if path.read_bytes() != content})

    def test_the_file_for_query_nodes_names_the_versions_without_tls_and_their_remedy(self):
        self.init("a")
        self.assertRegex(read(self.folder / "query.toml"), r"(?s)1\.2\.739 to 1\.2\.847 cannot use TLS.*rpc_tls.*api_tls_optional = true")

    def test_the_configuration_of_a_single_host_is_valid(self):
        for number, host in enumerate(("meta-1", "10.0.0.1", "fd00::1")):
            self.folder = Path(self.directory, str(number))
            self.init(host)
            home = self.folder / "nodes" / host
            write(home / "node.toml", re.sub(r"/etc/databend|/var/l\w+/databend", str(home), read(home / "databend-meta.toml")))
            shown = databend_meta("-c", home / "node.toml", "--cmd", "show-config")
            self.assertEqual((0, ""), (shown.returncode, shown.stderr))

    def test_bad_input_is_named_and_writes_nothing(self):
        for arguments, words in (((), "name the hosts"), (("a:9191",), "is no host"), (("../a",), "is no host"), (("a", "a"), "twice"),
                                 (("a", "--name", "x/y"), "--name"), (("a", "--backup-url", "bucket"), "s3://"), (("--renew",), "--dir")):
            self.assertIn(words, self.init(*arguments).stderr)
        self.assertFalse(self.folder.exists())


class RestoreFromConfigurations(WithContext):
    def test_wait_ready_restored_fails_until_the_node_serves_that_exact_restore(self):
        node = self.node(0, single=True).start().wait_ready()
        self.write_context(node)
        node.put("table", "good")
        self.tool("export", "--db", self.path("backup.jsonl"))
        for attempt in ("first", "second"):
            node.put("table", "wrong")
            root = self.path(attempt)
            self.tool("restore", "--db", self.path("backup.jsonl"), "--raft-dir-root", root, "--members", node.config)
            self.assertIn("do not serve the data in", self.refusal("wait-ready", "--restored", root))
            node.stop()
            data = Path(node.raft_dir, "df_meta")
            data.rename(data.with_name(attempt))
            Path(root, "localhost/df_meta").rename(data)
            node.start()
            self.assertIn("serves the restored state", self.tool("wait-ready", "--restored", root))
            self.assertEqual("good", self.tool("kv", "get", "table"))
        self.assertIn("a completed `restore --members`", self.refusal("wait-ready", "--restored", self.path("none")))


class Members(WithContext):
    def test_the_leader_is_removed_through_itself_and_no_removal_loses_the_quorum(self):
        first, second, third = self.form_cluster()
        self.write_context(first, second)
        self.assertRegex(self.tool("member", "list"), r"\AID +ADDRESS +ROLE +HEALTH +LAG +VERSION\n 1 +localhost:\d+ +leader +ok ")
        self.assertIn("the members are 1, 2, 3", self.refusal("member", "remove", "7", "--yes"))
        self.assertIn("add --yes", self.refusal("member", "remove", "1"))
        self.assertIn("add --yes", self.refusal("member", "remove", f"localhost:{third.raft}"))
        self.assertIn("several members", self.refusal("member", "remove", "localhost", "--yes"))
        self.assertIn("no member; name one of 1 at", self.refusal("member", "remove", "elsewhere", "--yes"))
        self.assertIn("member remove", databend_meta("--leave-id", "1", "--leave-via", f"localhost:{second.raft}").stderr)
        with third.frozen():
            self.assertIn("would lose its quorum", self.refusal("member", "remove", "2", "--yes"))
            self.assertIn("node 3 at", self.refusal("wait-ready", "--timeout", "10ms"))
        self.tool("wait-ready")
        self.tool("member", "remove", "1", "--yes")
        self.write_context(third)
        self.assertEqual({2: "leader", 3: "follower"}, self.roles())
        self.tool("set-feature", "--feature", "dummy", "--enable", "true")
        self.tool("transfer-leader", "--to", "3")
        wait_for("the transfer", lambda: self.roles()[3] == "leader")

    def test_a_quorum_is_forced_only_without_a_leader(self):
        first, second, third = self.form_cluster(template=TEMPLATE + "heartbeat_interval = 200\n")
        self.write_context(first, second, third)
        wait_for("the refusal", lambda: "has a leader" in self.refusal("member", "force-quorum", "3"))
        first.kill()
        second.kill()
        wait_for("the plan", lambda: "Plan: make node 3 the only voter" in self.refusal("member", "force-quorum", "3"))
        self.assertIn("does not answer", self.refusal("member", "force-quorum", "1", "--yes"))
        for arguments in ("get", "k"), ("put", "k", "v"):
            self.assertRegex(self.refusal("kv", *arguments), "(?m)^Error: the cluster has no quorum")
        retried(lambda: self.attempt("member", "force-quorum", "3", "--yes"))
        self.write_context(third)
        self.assertEqual("Ready: 1 member\n", self.tool("wait-ready"))

    def test_an_open_admin_port_removes_no_member_of_a_secured_raft_port(self):
        secret = 'raft_secret = "s"\nraft_accepted_secrets = ["s"]\nraft_secret_strict = true\n'
        first, _ = self.form_cluster(2, TEMPLATE.replace("127.0.0.1:{admin}", "0.0.0.0:{admin}") + STABLE_LEADER + secret)
        self.assertEqual(403, first.http("/v1/ctrl/remove_member?id=2")[0])


class Keys(WithContext):
    def setUp(self):
        super().setUp()
        self.write_context(self.node(1, single=True).start().wait_ready())

    def test_values_come_back_as_they_were_put(self):
        self.assertEqual('wrote "a" (seq 1)\n', self.tool("kv", "put", "a", "1"))
        self.tool("kv", "put", "ab", stdin="two\nlines ü\n")
        self.tool("kv", "put", "b", "")
        self.tool("kv", "put", "c", stdin="\0\1")
        self.assertEqual(["1", "two\nlines ü\n", ""], [self.tool("kv", "get", key) for key in ("a", "ab", "b")])
        self.assertEqual("\0\1", self.tool("kv", "get", "c", "--raw"))
        self.assertEqual("1", json.loads(self.tool("kv", "get", "a", "--output", "json"))["text"])
        self.assertIn('"z" does not exist', self.refusal("kv", "get", "z"))
        self.assertEqual(2, len(self.tool("kv", "list", "a").splitlines()))
        self.assertEqual("a\nab\nb\n", self.tool("kv", "list", "--keys-only", "--limit", "3"))

    def test_conditions_and_a_ttl_hold(self):
        self.tool("kv", "put", "lock", "me", "--if-seq", "0")
        self.assertIn("has seq 1", self.refusal("kv", "put", "lock", "you", "--if-seq", "0"))
        self.assertIn("has seq 1", self.refusal("kv", "delete", "lock", "--if-seq", "2"))
        self.tool("kv", "put", "lock", "me", "--if-seq", "1", "--ttl", "100ms")
        wait_for("the expiry", lambda: self.tool("kv", "list") == "")
        self.assertEqual("deleted 0 keys\n", self.tool("kv", "delete", "lock"))

    def test_a_prefix_is_watched_counted_and_deleted(self):
        for key in ("app/a", "apple", "other"):
            self.tool("kv", "put", key, "v")
        self.assertIn("add --live", self.attempt("keys-layout").stderr)
        inner, total = (json.loads(line) for line in self.tool("keys-layout", "--live", "--bytes", "--output", "json").splitlines())
        self.assertEqual((1, 3, 3 * inner["bytes"]), (inner["count"], total["count"], total["bytes"]))
        with subprocess.Popen([f"{BIN}/databend-metactl", "-c", self.context, "kv", "watch", "app", "--initial"], stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, text=True) as watch:
            try:
                self.assertEqual(["PUT\tapp/a\tv\n", "PUT\tapple\tv\n"], [watch.stdout.readline() for _ in range(2)])
                self.assertIn("Plan: delete 2 keys", self.refusal("kv", "delete", "app", "--prefix"))
                self.assertEqual("deleted 2 keys\n", self.tool("kv", "delete", "app", "--prefix", "--yes"))
                self.assertEqual(["DELETE\tapp/a\n", "DELETE\tapple\n"], [watch.stdout.readline() for _ in range(2)])
            finally:
                watch.kill()
        self.assertEqual("other\tv\n", self.tool("kv", "list"))

    def test_a_prefix_that_covers_cascade_links_is_refused_without_a_plan(self):
        self.tool("kv", "put", "__fd_cascadex", "v")
        for prefix in "_", "__fd_", "__fd_cascade/", "__fd_cascade/2/":
            error = self.refusal("kv", "delete", prefix, "--prefix", "--yes")
            self.assertIn("reserved for cascade links", error)
            self.assertNotIn("Plan", error)
        self.assertEqual("deleted 1 key\n", self.tool("kv", "delete", "__fd_cascadex", "--prefix", "--yes"))

    def test_flags_win_over_variables_and_those_over_the_file(self):
        closed = f"127.0.0.1:{free_port()}"
        self.assertIn(closed, self.refusal("kv", "list", METACTL_ENDPOINTS=closed))
        self.tool("kv", "list", "--endpoints", self.nodes[0].grpc_address, METACTL_ENDPOINTS=closed)
        self.tool("-c", self.nodes[0].config, "trigger-snapshot", METACTL_CONTEXT=self.path("absent"))

    def test_a_comment_does_not_turn_a_context_into_a_configuration(self):
        write(self.context, "# The grpc_api_address of each node, not its raft_config\n" + read(self.context))
        self.assertEqual({1: "leader"}, self.roles())

    def test_nothing_is_ignored_silently(self):
        warnings = self.attempt("--db", "f", "kv", "list", METACTL_ENDPOINT="a:1", METASRV_GRPC_API_ADDRESS="a:1").stderr
        for words in ("--db has no effect", "the nearest is METACTL_ENDPOINTS", "METASRV_GRPC_API_ADDRESS has no effect"):
            self.assertIn(words, warnings)
        write(self.context, 'endpoint = "a:1"\n')
        self.assertIn(f"{self.context}: unknown key `endpoint`; did you mean endpoints?", self.refusal("status"))
        write(self.path("node.toml"), "[raft_config]\nlerner = true\nmemory_budget = 1\nsnapshot_db_block_keys = 1\n")
        warnings = databend_meta("-c", self.path("node.toml"), "--cmd", "show-config").stderr
        for words in ("did you mean `learner`", "it belongs at the top", "snapshot_db_block_keys"):
            self.assertIn(words, warnings)


if __name__ == "__main__":
    unittest.main(verbosity=2)

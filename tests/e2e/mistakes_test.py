"""For each common operator mistake, the error must name the cause and the remedy. This is row C18 of tests/e2e/README.md."""

import os
import shutil
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from certificates import Certificates
from harness import BIN, PATIENCE_SECONDS, TEMPLATE, UNKNOWN_HOST, V004, ClusterTest, databend_meta, free_port, metactl, read, write

# Placeholders in the tables below: {grpc}, {admin} and {raft} are the ports of a running node, {dir} is its data directory, and {here} is the
# directory with the test's files.

# Each case is a text to add to a new node's configuration, followed by fragments of the expected error. The text goes into [raft_config], or to the
# top level if it begins with `^`.
BAD_CONFIGS = (
    ("", "at least one of `single` and `join`", "`single` for the first node"),
    ('single = true\njoin = ["a:1"]', "both are", "keep `single` for the first node"),
    ("single = true\nheartbeat_interval = 0", "`heartbeat_interval` must be greater than 0"),
    ('join = ["localhost"]', "`join`", "`localhost`", "write <host>:<port>"),
    ('join = ["localhost:1"]', "fail to join", "Connection refused", "does that node run"),
    ('join = ["localhost:{grpc}"]', "is that a port for clients?", "`raft_api_port`"),
    ('join = ["localhost:{admin}"]', "that is an admin port", "`raft_api_port`"),
    (f'join = ["{UNKNOWN_HOST}:28004"]\nwait_leader_timeout = 3000', UNKNOWN_HOST, "correct the name"),
    ('single = true\nraft_dir = "{dir}"', "already locked by another process", "name another directory"),
    ('single = true\nraft_dir = "{here}/a-file"', "Not a directory", "is a file: name a directory"),
    ('single = true\nraft_dir = "/proc/meta"', "`raft_dir`", "/proc/meta"),
    ('^grpc_api_address = "127.0.0.1:{grpc}"', "Address already in use", "`grpc_api_address`", "stop the one or change the other"),
    ('^admin_api_address = "127.0.0.1:{admin}"', "Address already in use", "`admin_api_address`"),
    ("single = true\nraft_api_port = {raft}", "Address already in use", "`raft_api_port`"),
    ('^grpc_api_address = "localhost:9"', "`grpc_api_address`", "write <ip>:<port>"),
    ('^grpc_api_address = "127.0.0.1:99999"', "`grpc_api_address`", "write <ip>:<port>"),
    ('^admin_api_address = "203.0.113.9:9"', "`admin_api_address`", "203.0.113.9"),
    ('^log_dir = "/proc/logs"', "`log_dir`", "/proc/logs"),
    ('^grpc_tls_server_cert = "no.crt"\ngrpc_tls_server_key = "no.key"', "cannot read no.crt", "correct `grpc_tls_server_cert`"),
    ('^grpc_tls_server_cert = "{here}/a-file"\ngrpc_tls_server_key = "{here}/a-file"', "no certificate in PEM form", "convert it"),
    ('^grpc_tls_server_cert = "{here}/tls/one.crt"\ngrpc_tls_server_key = "{here}/tls/two.key"', "one.crt", "two.key"),
    ('single = true\nraft_tls_cert = "{here}/tls/one.crt"', "`raft_tls_key`"),
    ("single = maybe", "TOML parse error at line", "meta.toml"),
    ('single = "yes"', "`raft_config.single`", "expected a boolean"),
)

# Each case is a list of flags for databend-meta, followed by fragments of the expected error.
BAD_FLAGS = (
    (("--raft-directory", "x"), "--raft-directory", "--help"),
    (("--config-file", "nowhere.toml"), "No such file or directory", "nowhere.toml"),
    (("--config-file", "{here}"), "the configuration is a file"),
    (("--leave-via", "localhost:{raft}"), "`leave_id` is not"),
    (("--leave-id", "1", "--leave-via", "localhost:{raft}"), "can not leave id=1 via itself"),
    (("--leave-id", "2", "--leave-via", "localhost:1"), "localhost:1", "does that node run"),
)

# Each case is a list of arguments for databend-metactl, followed by fragments of the expected error.
BAD_COMMANDS = (
    (("stats",), "unrecognized subcommand 'stats'", "status"),
    (("get",), "--key is required"),
    (("status", "--grpc-api-address", "127.0.0.1:1"), "Connection refused", "does databend-meta run there"),
    (("status", "--grpc-api-address", "127.0.0.1:{admin}"), "is that an admin port?", "`grpc_api_address`"),
    (("status", "--grpc-api-address", "127.0.0.1:{raft}"), "`raft_api_port`", "`grpc_api_address`"),
    (("status", "--grpc-api-address", "127.0.0.1:99999"), "127.0.0.1:99999", "ports end at 65535"),
    (("status", "--grpc-api-address", "http://127.0.0.1:{grpc}"), "write <host>:<port>"),
    (("status", "--grpc-api-address", "127.0.0.1"), "127.0.0.1 has no port", "write <host>:<port>"),
    (("status", "--grpc-api-address", "::1"), "::1 has no port", "brackets"),
    (("metrics", "--admin-api-address", "127.0.0.1:{grpc}"), "is it the port for clients"),
    (("metrics", "--admin-api-address", "127.0.0.1:1"), "does databend-meta run there", "`admin_api_address`"),
    (("transfer-leader", "--admin-api-address", "127.0.0.1:{admin}", "--to", "9"), "node 9 can not lead", "choose one of"),
    (("confirm-move", "--admin-api-address", "127.0.0.1:{admin},127.0.0.1:{admin}"), "name one node"),
    (("export", "--raft-dir", "{dir}"), "already locked", "stop the node that runs on it first", "--grpc-api-address"),
    (("import", "--raft-dir", "{dir}", "--db", V004), "already locked", "stop the node that runs on it first"),
    (("import", "--raft-dir", "{here}/new", "--db", "nowhere"), "nowhere: No such file or directory"),
    (("import", "--raft-dir", "{here}/new", "--db", "{here}/a-file"), "(line 1, column 1)", "Correct the backup or use another one"),
    (("import", "--raft-dir", "{here}/new", "--db", "{here}/empty"), "no data found", "use another one"),
    (("import", "--raft-dir", "{here}/new", "--db", V004, "--initial-cluster", "localhost:1"), "invalid peer str", "<id>=<host>:<port>"),
    (("import", "--raft-dir", "{here}/new", "--db", V004, "--id", "4", "--initial-cluster", "1=a:1"), "node id (4)", "with --id"),
    (("restore", "--raft-dir", "1={here}/used", "--db", V004, "--initial-cluster", "1=a:1"), "already holds the data of a node", "--overwrite"),
    (("verify", "--db", V004, "--state-hash", "00"), "the state hash is", "not 00"),
    (("dump-raft-log-wal", "--raft-dir", "nowhere"), "is not the data directory of a node"),
    (("lua", "--file", "no.lua"), "no.lua", "No such file or directory"),
    (("lua", "--file", "{here}"), "Failed to read Lua script file", "Is a directory"),
    (("filter-tenant", "--tenant", "", "--input", V004), "name a tenant"),
)

# Each case lists the files below {here} for METACTL_TLS_CA, METACTL_TLS_CERT and METACTL_TLS_KEY, followed by the error that every program prints.
BAD_TLS_FILES = (
    (("tls",), "cannot read {here}/tls: Is a directory"),
    (("a-file",), "{here}/a-file holds no certificate in PEM form"),
    (("tls/one.crt", "a-file", "tls/one.key"), "{here}/a-file holds no certificate in PEM form"),
    (("tls/one.crt", "tls/one.crt", "a-file"), "{here}/a-file holds no private key in PEM form"),
    (("tls/one.crt", "tls/one.crt", "tls/two.key"), "{here}/tls/two.key does not belong to the certificate {here}/tls/one.crt"),
)


class MistakesTest(ClusterTest):
    def setUp(self):
        super().setUp()
        running = self.node(1, single=True).start().wait_started()
        self.placeholders = {"grpc": running.grpc, "admin": running.admin, "raft": running.raft, "dir": running.raft_dir, "here": self.directory}
        write(self.path("a-file"), "hello\n")
        write(self.path("empty"), "")
        certificates = Certificates(self.path("tls"))
        for name in ("one", "two"):
            certificates.authority(name)

    def substitute(self, text):
        for name, value in self.placeholders.items():
            text = text.replace("{" + name + "}", str(value))
        return text

    def refused(self, ended, *fragments):
        self.assertIn(ended.returncode, (1, 2), ended.stderr)
        for fragment in fragments:
            self.assertIn(fragment, ended.stderr)

    def start(self, mistake):
        """Runs a new node with `mistake` in its configuration until it exits, and returns the completed process."""
        text = TEMPLATE.format(id=7, admin=free_port(), grpc=free_port(), raft=free_port())
        lines = self.substitute(mistake).removeprefix("^").splitlines()
        for line in lines:  # TOML allows each key only once, so remove the template's line for it.
            text = "".join(old for old in text.splitlines(keepends=True) if old.partition(" =")[0] != line.partition(" =")[0])
        text = "\n".join(lines) + text + "single = true\n" if mistake.startswith("^") else text + "\n".join(lines) + "\n"
        directory = self.path(f"start-{BAD_CONFIGS.index(next(start for start in BAD_CONFIGS if start[0] == mistake))}")
        os.mkdir(directory)
        write(os.path.join(directory, "meta.toml"), text)
        return subprocess.run([shutil.which("databend-meta", path=os.environ["METASRV_BIN"]), "-c", "meta.toml"], cwd=directory, text=True,
                              capture_output=True, stdin=subprocess.DEVNULL, timeout=2 * PATIENCE_SECONDS)

    def test_a_start_that_can_not_work_ends_with_its_reason_and_a_remedy(self):
        # The cases run in parallel, because some of them try to reach other nodes for a while before they fail.
        with ThreadPoolExecutor(8) as pool:
            for (mistake, *fragments), ended in zip(BAD_CONFIGS, pool.map(lambda start: self.start(start[0]), BAD_CONFIGS)):
                with self.subTest(mistake):
                    self.refused(ended, *fragments)

    def test_unusable_flags_are_refused_with_the_reason(self):
        for flags, *fragments in BAD_FLAGS:
            with self.subTest(flags):
                self.refused(databend_meta(*map(self.substitute, flags)), *fragments)

    def test_commands_that_can_not_work_say_what_to_do(self):
        used = self.path("used")
        self.assertEqual(0, metactl("import", "--raft-dir", used, "--db", V004).returncode)
        for arguments, *fragments in BAD_COMMANDS:
            with self.subTest(arguments):
                self.refused(metactl(*map(self.substitute, arguments)), *fragments)

    def test_tls_files_that_can_not_be_used_are_named(self):
        address = self.substitute("127.0.0.1:{grpc}")
        script = f'print(select(2, metactl.new_grpc_client("{address}"):get("k")))'
        for files, reason in BAD_TLS_FILES:
            variables = zip(("METACTL_TLS_CA", "METACTL_TLS_CERT", "METACTL_TLS_KEY"), map(self.path, files))
            with self.subTest(files), mock.patch.dict(os.environ, dict(variables)):
                self.refused(metactl("status", "--grpc-api-address", address), "Error: TLS: ", self.substitute(reason))
                self.assertIn(self.substitute(reason), metactl("lua", "--script", script).stdout)
                single = databend_meta("--grpc-api-address", address, "--cmd", "kvapi::get", "--key", "k")
                self.assertEqual(1, single.returncode)
                self.assertIn(self.substitute(reason), single.stdout + single.stderr)

    def test_an_export_of_a_missing_directory_says_that_the_path_may_be_wrong(self):
        for arguments in ([], ["--db", self.path("backup")]):
            self.refused(metactl("export", "--raft-dir", self.path("typo"), *arguments), "is the path right?")
        self.assertFalse(os.path.exists(self.path("typo")) or os.path.exists(self.path("backup")))

    def test_a_node_that_bootstrapped_a_cluster_warns_that_it_does_not_join_another(self):
        node = self.node(2, single=True).start().wait_started()
        node.stop()
        write(node.config, read(node.config).replace("single = true", f'join = ["localhost:{self.placeholders["raft"]}"]'))
        self.assertIn("Warning: `join` is not heeded", node.start().wait_started().output())

    def test_a_directory_that_may_not_be_written_is_named(self):
        node = self.node(2, single=True)
        os.makedirs(node.raft_dir, mode=0o500)
        os.makedirs(self.path("_logs2"))
        os.chmod(self.path("_logs2"), 0o777)
        os.chmod(self.directory, 0o755)
        user = {"user": 65534, "group": 65534} if os.geteuid() == 0 else {}
        self.refused(subprocess.run([os.path.join(BIN, "databend-meta"), "-c", node.config], capture_output=True, text=True, cwd=self.directory,
                                    stdin=subprocess.DEVNULL, timeout=PATIENCE_SECONDS, **user), "Error: ", "Permission denied", "_meta2")


if __name__ == "__main__":
    unittest.main()

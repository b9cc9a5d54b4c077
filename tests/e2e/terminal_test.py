"""Text from users must neither control a terminal nor forge a line. Only data reaches a pipe unchanged."""

import contextlib
import json
import os
import pty
import subprocess
import unittest

import http2
from harness import BIN, ClusterTest, metactl, wait_for, write

# TEXT has terminal control sequences and a line break. ESCAPED is the form in which a terminal must receive it.
TEXT = "a\x1b]0;title\x07\u009b2J\r\nFORGED"
ESCAPED = r"a\x1b]0;title\x07\u009b2J\x0d\nFORGED"
KEY = f"app/{TEXT}/k"
HARMFUL = "[\x00-\x08\x0b-\x1f\x7f-\x9f]|\nFORGED"


class Terminal(ClusterTest):
    def shown(self, *arguments, program="databend-metactl", until=None):
        """Runs a program on a pseudo-terminal, and returns its stdout and stderr. Stops when the program exits or prints the text `until`."""
        master_fd, slave_fd = pty.openpty()
        shown = b""
        with open(master_fd, "rb", buffering=0) as terminal, subprocess.Popen(
                [os.path.join(BIN, program), *arguments], cwd=self.directory, stdin=subprocess.DEVNULL, stdout=slave_fd, stderr=slave_fd) as process:
            os.close(slave_fd)
            with contextlib.suppress(OSError):  # The read fails with EIO after the last byte.
                while not (until and until.encode() in shown) and (part := terminal.read(4096)):
                    shown += part
            process.kill()
        # The second replacement removes the sequence that erases a progress line.
        return shown.decode().replace("\r\n", "\n").replace("\r\x1b[K", "")

    def expect_harmless(self, *arguments, showing=ESCAPED, **how):
        """Asserts that the terminal receives the text `showing`, but no control character and no forged line."""
        with self.subTest(arguments):
            shown = self.shown(*arguments, **how)
            self.assertIn(showing, shown)
            self.assertNotRegex(shown, HARMFUL)

    def expect_harmless_prose(self, *arguments, program="databend-metactl", showing=ESCAPED):
        """Like `expect_harmless`, for a terminal and for a pipe."""
        self.expect_harmless(*arguments, program=program, showing=showing)
        with self.subTest(piped=arguments):
            piped = subprocess.run([os.path.join(BIN, program), *arguments], cwd=self.directory, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, check=False).stdout.decode()
            self.assertIn(showing, piped)
            self.assertNotRegex(piped, HARMFUL)

    def node_with_text(self):
        node = self.node(1, single=True).start().wait_started()
        for key in KEY, f"{TEXT}/k", f"__fd_database/{TEXT}/db":
            node.put(key, TEXT)
        node.http("/v1/ctrl/trigger_snapshot")
        wait_for("the key in the layout", lambda: "FORGED" in node.ctl("keys-layout").stdout)
        return node

    def test_the_kv_commands_tell_people_of_owners_and_targets(self):
        node = self.node(1, single=True).start().wait_started()
        at = "--grpc-api-address", node.grpc_address
        self.assertEqual(200, node.http("/v1/features/set?feature=cascade_key&enable=true")[0])
        node.put("o", "x")
        owner, target = http2.field(1, b"o"), http2.field(1, b"a")
        enable, bind = http2.field(8, http2.field(1, owner)), http2.field(7, http2.field(1, target) + http2.field(2, b"1") + http2.field(4, owner))
        http2.answer(node.grpc, "Transaction", http2.field(2, enable) + http2.field(2, bind), http2.log_in(node.grpc))
        self.assertEqual("a\t1\t[owner_cascade_id=2]\n", self.shown("kv", "list", "a", *at))
        self.assertEqual("a\t1\n", node.ctl("kv", "list", "a").stdout)
        self.assertIn("PUT\to\tx\t[cascade_id=2]", self.shown("kv", "watch", "o", "--initial", *at, until="]"))
        self.assertEqual("owner_cascade_id=2: this key is deleted with its owner\n1\n", self.shown("kv", "get", "a", *at))
        self.assertIn('"owner_cascade_id":2', node.ctl("get", "--key", "a").stdout)
        self.assertIn("Owners among them: 1.", self.shown("kv", "delete", "o", "--prefix", *at))
        self.assertIn("its targets were deleted too", self.shown("kv", "delete", "o", *at))

    def test_keys_and_values_of_a_running_node(self):
        node = self.node_with_text()
        at = "--grpc-api-address", node.grpc_address
        self.expect_harmless("list", "--prefix", "", "--decode", *at)
        self.expect_harmless("keys-layout", *at)
        self.expect_harmless("watch", "--prefix", "app", "--decode", *at, until="CHANGE:None")
        for command in ("list", "--prefix", "app", "--output", "json"), ("export",), ("delete", "--key", f"{TEXT}/k"):
            self.expect_harmless(*command, *at, showing="FORGED")
        self.expect_harmless("--cmd", "kvapi::list", "--prefix", "app", *at, program="databend-meta", showing="FORGED")
        piped = subprocess.run([os.path.join(BIN, "databend-metactl"), "list", "--prefix", "app", *at], capture_output=True, check=True)
        self.assertEqual(f"{KEY}\n".encode(), piped.stdout)

    def test_keys_of_a_data_directory_and_of_a_backup(self):
        node = self.node_with_text()
        backup = node.export()
        node.stop()
        write(self.path("backup"), backup)
        write(self.path("twice"), backup + "".join(line + "\n" for line in backup.split("\n") if '"GenericKV"' in line and "app/" in line))
        self.expect_harmless("dump-raft-log-wal", "--raft-dir", node.raft_dir, "--decode-values", "--raw")
        for mode in ("--dry-run",), ("--unmarked", "drop"):
            self.expect_harmless_prose("filter-tenant", "--tenant", "t", "--input", "backup", *mode)
        self.expect_harmless_prose("verify", "--db", "twice")
        self.expect_harmless_prose("import", "--raft-dir", "new", "--db", "twice")
        self.expect_harmless_prose("restore", "--raft-dir", "1=new", "--initial-cluster", "1=localhost:1", "--db", "twice")

    def test_the_address_of_a_member(self):
        node = self.node(1, single=True).start().wait_started()
        backup = node.export()
        node.stop()
        member = {"name": "2", "endpoint": {"addr": "localhost", "port": 1}, "grpc_api_advertise_address": TEXT}
        write(self.path("backup"), backup + json.dumps(["state_machine/0", {"Nodes": {"key": 2, "value": member}}]) + "\n")
        imported = metactl("import", "--raft-dir", node.raft_dir, "--id", "1", "--db", self.path("backup"))
        self.assertEqual(0, imported.returncode, imported.stderr)
        node.start().wait_started()
        self.expect_harmless_prose("member-list", "--grpc-api-address", node.grpc_address)

    def test_the_name_of_a_cluster(self):
        name = TEXT.replace("\r\n", "")
        node = self.node(1, single=True).start("--cluster-name", name).wait_started()
        self.assertNotRegex(node.output() + "".join(os.listdir(self.path("_logs1"))), HARMFUL)
        self.expect_harmless_prose("kv", "put", "k", "v", "--endpoints", node.grpc_address, showing=r"a\x1b]0;title")

    def test_the_error_text_of_a_server(self):
        node = self.node(1, single=True).start().wait_started()
        self.expect_harmless_prose("status", "--user", TEXT, "--grpc-api-address", node.grpc_address, showing="\n  FORGED")
        self.expect_harmless("--cmd", "kvapi::get", "--key", "k", "--username", TEXT, "--grpc-api-address", node.grpc_address,
                             program="databend-meta", showing="FORGED")
        self.expect_harmless("--user", TEXT, "--grpc-api-address", node.grpc_address, program="databend-metabench", showing="FORGED")

    def test_what_a_script_writes_and_raises(self):
        for script in "io.stderr:write('\\27[2J')", "warn('@on') warn('\\27[2J')", "error('\\27[2J\\nFORGED')":
            self.expect_harmless("lua", "--script", script, showing=r"\x1b[2J")
        self.expect_harmless("lua", "--script", "metactl.spawn(function() error('\\nFORGED') end):join()", showing="\n  FORGED")


if __name__ == "__main__":
    unittest.main()

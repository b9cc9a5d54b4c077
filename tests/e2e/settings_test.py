"""Tests `show-config`, unknown configuration keys and secret files with real processes (config-and-cli.md §2.10, §2.11, §6.6)."""

import os
import subprocess
import threading
import unittest
from pathlib import Path

from certificates import Certificates
from harness import BIN, PATIENCE_SECONDS, TEMPLATE, ClusterTest, metactl, read, wait_for, write

LOGIN = '[grpc_auth]\nstrict = true\n[[grpc_auth.credentials]]\nusername = "query"\npassword_file = "{}"\n'


class Settings(ClusterTest):
    def configured(self, tail="", raft=""):
        """Returns a node, not yet started, with `raft` added to its [raft_config] and `tail` at the end of its configuration."""
        node = self.node(1, single=True, template=TEMPLATE + raft)
        write(node.config, read(node.config) + tail)
        return node

    def pipe(self, name, text):
        """Creates a FIFO that gives `text` to its first reader, and returns its path. A second reader would block."""
        os.mkfifo(self.path(name))
        threading.Thread(target=write, args=(self.path(name), text), daemon=True).start()
        return self.path(name)

    def test_show_config_refuses_what_a_start_refuses(self):
        node = self.configured()
        write(self.path("file"), "")
        weak = Certificates(self.path("weak"))
        weak.run("req", "-x509", "-newkey", "rsa:512", "-nodes", "-subj", "/CN=weak", "-keyout", "key", "-out", "crt")
        for text, flags, variables in (
                ("AWS_REGION", ("--backup-url", "s3://bucket?endpoint=http://127.0.0.1:1"),
                 {"AWS_REGION": "no region", "METASRV_BACKUP_ALLOW_UNENCRYPTED": "true"}),
                ("log files' names", ("--cluster-name", "a/b"), {}),
                ("is a file", ("--log-dir", self.path("file/logs")), {}),
                ("TLS: ", ("--grpc-tls-server-cert", weak.file("crt"), "--grpc-tls-server-key", weak.file("key")), {})):
            for command in ("--cmd", "show-config"), ():
                with self.subTest(text, command=command):
                    ended = subprocess.run([os.path.join(BIN, "databend-meta"), "-c", node.config, *flags, *command], text=True,
                                           capture_output=True, cwd=self.directory, env={**os.environ, **variables}, timeout=PATIENCE_SECONDS)
                    self.assertEqual(1, ended.returncode)
                    self.assertIn(text, ended.stderr)

    def test_a_misspelt_key_of_backup_is_refused_with_the_nearest_one(self):
        node = self.configured(f'[backup]\nurl = "{self.path("archive")}"\nretension = "30d"\n')
        self.assertEqual(1, node.start().wait_exit())
        self.assertIn("`backup.retension` has no effect: did you mean `retention`", node.error())

    def test_a_password_file_from_an_editor_admits_the_password_and_the_tool_with_that_file(self):
        write(self.path("plain"), "pass")
        node = self.configured(LOGIN.format(self.path("saved")))
        for saved in b"pass\n\n", "pass\r\n".encode("utf-8-sig"), "pass\r\n".encode("utf-16"):
            Path(self.path("saved")).write_bytes(saved)
            node.start().wait_started()
            for name in "plain", "saved":
                status = node.ctl("status", "--user", "query", "--password-file", self.path(name))
                self.assertEqual(0, status.returncode, status.stderr)
            node.stop()

    def test_every_secret_may_come_from_a_pipe(self):
        secret, key = self.pipe("raft", "between-nodes\n"), "1" * 64
        backup = f'[backup]\nurl = "{self.path("archive")}"\nkey_file = "{self.pipe("key", key)}"\n'
        node = self.configured(LOGIN.format(self.pipe("password", "pass\n")) + backup,
                               f'raft_secret_file = "{secret}"\nraft_accepted_secrets_file = "{secret}"\n').start().wait_started()
        self.assertEqual(0, node.ctl("status", "--user", "query", "--password-file", self.pipe("login", "pass\n")).returncode)
        wait_for("an archive that the key opens",
                 lambda: metactl("backup", "verify", self.path("archive"), "--key-file", "/dev/stdin", stdin=key).returncode == 0)


if __name__ == "__main__":
    unittest.main()

"""Tests a log entry that no replica can parse, which a host name in Latin-1 once caused. It must stop no node and lose no other data."""

import os
import tarfile
import unittest

from harness import DATA, ClusterTest, Node, keys_of, metactl, read, wait_for

WARNING = "holds a command that can not be read"


class Unreadable(ClusterTest):
    def setUp(self):
        super().setUp()
        with tarfile.open(os.path.join(DATA, "unreadable.tar.xz")) as archive:
            archive.extractall(self.directory)
        self.old = Node.of_file(self.path("metasrv-1.toml"))
        self.old.move()
        self.nodes.append(self.old)

    def logged(self, node):
        files = [os.path.join(root, name) for root, _, names in os.walk(self.path(f"_logs{node.id}")) for name in names]
        return any(WARNING in read(file) for file in files)

    def test_a_stopped_directory_is_exported_and_the_backup_restored(self):
        backup = metactl("export", "--raft-dir", self.old.raft_dir)
        self.assertEqual(0, backup.returncode, backup.stderr)
        self.assertIn(WARNING, backup.stderr)
        self.assertNotIn("protobuf", backup.stderr)
        self.assertEqual({"before": (1, b"kept")}, keys_of(backup.stdout))
        restored = metactl("import", "--raft-dir", self.path("restored"), stdin=backup.stdout)
        self.assertEqual(0, restored.returncode, restored.stderr)
        again = metactl("export", "--raft-dir", self.path("restored"))
        self.assertEqual((backup.stdout, False), (again.stdout, WARNING in again.stderr))

    def test_the_bytes_of_the_entry_can_be_seen(self):
        dump = metactl("dump-raft-log-wal", "--raft-dir", self.old.raft_dir, "--raw")
        self.assertEqual(0, dump.returncode, dump.stderr)
        self.assertIn(", ".join(str(byte) for byte in "müller".encode("latin-1")), dump.stdout)

    def test_every_replica_skips_the_entry_logs_a_warning_and_serves(self):
        self.old.start().wait_started()
        new = self.node(2, join=[f"localhost:{self.old.raft}"]).start().wait_started()
        self.assertEqual(b"kept", new.get("before"))
        new.put("after", "x")
        for node in (self.old, new):
            self.assertEqual({"before": (1, b"kept"), "after": (2, b"x")}, keys_of(node.export()))
            wait_for(f"the log of node {node.id} to name the entry", lambda node=node: self.logged(node))
        wait_for("the same state on both", lambda: len({node.http("/v1/cluster/state_hash") for node in self.nodes}) == 1)


if __name__ == "__main__":
    unittest.main()

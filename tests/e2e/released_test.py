"""Every later version must open the data directories of released versions, find all their data, and start the same cluster from them.

tests/data/released has an archive for each released format. A format change that fails these tests would also fail for operators: keep
the code that reads the old format, or convert the old format at the first start. Then record the new format as the README.md there
describes, and leave the existing archives unchanged.
"""

import glob
import json
import os
import shutil
import socket
import tarfile
import unittest
from pathlib import Path

from harness import DATA, ClusterTest, Node, keys_of, metactl, read, wait_for
from isolation import enter_own_network

RELEASED = sorted(os.path.basename(path).removesuffix(".tar.xz") for path in glob.glob(os.path.join(DATA, "released", "*.tar.xz")))


def is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
        return True


def interrupt_repair(raft_dir, steps):
    """Puts the directory into the state that release 4 left if its repair of a corrupt directory stopped after `steps` steps."""
    meta, new, old = (Path(raft_dir, name) for name in ("df_meta", "df_meta.importing", "df_meta.replaced"))

    def prepare():
        for folder in ("log", "state", "snapshot"):
            (new / "V004" / folder).mkdir(parents=True)
        (new / "VERSION").write_bytes((meta / "VERSION").read_bytes())
        (new / "REPAIR").write_text(json.dumps(json.loads((meta / "REPAIR").read_text()) | {"damaged": [1]}))

    (meta / "V004" / "state" / "CURRENT").write_text("corrupt")
    (meta / "DAMAGED").write_text("a block has a wrong checksum")
    for step in [prepare, lambda: meta.rename(old), lambda: new.rename(meta), lambda: old.rename(f"{meta}.damaged.1")][:steps]:
        step()


class Released(ClusterTest):
    def unpack(self, name):
        """Unpacks the cluster of the release `name`. Returns each node with the backup that this release exported from the node's directory."""
        with tarfile.open(os.path.join(DATA, "released", f"{name}.tar.xz")) as archive:
            archive.extractall(self.path(name))
        self.nodes = [Node.of_file(path) for path in sorted(glob.glob(self.path(f"{name}/*.toml")))]
        self.assertEqual([1, 2, 3], [node.id for node in self.nodes])
        return [(node, read(self.path(f"{name}/{node.id}.jsonl"))) for node in self.nodes]

    def start_all(self):
        for node in self.nodes:
            for port in (node.admin, node.grpc, node.raft):
                wait_for(f"port {port}, which belongs to the stored cluster, to be free", lambda port=port: is_free(port))
            node.start()
        for node in self.nodes:
            node.wait_started()
        self.wait_for_leader(self.nodes)

    def test_every_directory_opens_with_every_tool_and_holds_what_its_own_version_exported(self):
        for name in RELEASED:
            for node, backup in self.unpack(name):
                with self.subTest(version=name, node=node.id):
                    exported = metactl("export", "--raft-dir", node.raft_dir)
                    self.assertEqual(0, exported.returncode, exported.stderr)
                    missing = set(backup.splitlines()) - set(exported.stdout.splitlines())
                    self.assertEqual([], sorted(line for line in missing if "GenericKV" in line or "LogEntry" in line))
                    for document in (backup, exported.stdout):
                        verified = metactl("verify", stdin=document)
                        self.assertEqual(0, verified.returncode, verified.stderr)
                    dumped = metactl("dump-raft-log-wal", "--raft-dir", node.raft_dir)
                    self.assertEqual(0, dumped.returncode, dumped.stderr)

    def test_the_stored_nodes_start_as_the_same_cluster_and_accept_writes(self):
        for name in RELEASED:
            with self.subTest(version=name):
                # The backup of the node that stopped gracefully has all records. The other nodes have some of them only in their logs.
                records = max((keys_of(backup) for _, backup in self.unpack(name)), key=len)
                self.assertGreaterEqual(len(records), 300)
                members = {str(node.id): node.raft for node in self.nodes}
                self.start_all()
                for node in self.nodes:
                    self.assertEqual(members, {member["name"]: member["endpoint"]["port"] for member in node.members()})
                    self.assertEqual(list(members), [member["name"] for member in node.cluster_status()["voters"]])
                    key = max(records, key=records.get)
                    self.assertEqual(records[key][1], node.get(key))
                    self.assertEqual(records, keys_of(node.export()))
                for node in self.nodes:
                    node.put(f"new/{node.id}", "x")
                for node in self.nodes:
                    self.assertEqual([b"x"] * 3, [node.get(f"new/{member}") for member in members])
                for node in self.nodes:
                    self.assertEqual(0, node.stop())

    def test_a_repair_that_release_4_left_after_any_step_is_finished(self):
        for steps in range(5):
            with self.subTest(steps=steps):
                shutil.rmtree(self.path("ad931ec"), ignore_errors=True)
                records = max((keys_of(backup) for _, backup in self.unpack("ad931ec")), key=len)
                victim = self.nodes[2]
                interrupt_repair(victim.raft_dir, steps)
                self.start_all()
                self.assertEqual(records, keys_of(victim.export()))
                wait_for("the vote", lambda victim=victim: len(victim.cluster_status()["voters"]) == 3)
                wait_for("the removal of the corrupt data", lambda victim=victim: os.listdir(victim.raft_dir) == ["df_meta"])
                for node in self.nodes:
                    self.assertEqual(0, node.stop())

    def test_the_outline_file_of_release_5_lets_a_node_with_a_corrupt_state_keep_its_log(self):
        records = max((keys_of(backup) for _, backup in self.unpack("19caaa83")), key=len)
        victim = self.nodes[2]
        Path(victim.raft_dir, "df_meta", "V004", "state", "CURRENT").write_text("corrupt")
        self.start_all()
        self.assertIn("the node has fetched the leader's state", victim.output())
        self.assertEqual(records, keys_of(victim.export()))


if __name__ == "__main__":
    # The stored directories record the ports of their cluster, and three nodes that all changed their ports at once would not find each other. If no
    # network namespace can be created, the test waits until those ports are free.
    enter_own_network()
    unittest.main(verbosity=2)

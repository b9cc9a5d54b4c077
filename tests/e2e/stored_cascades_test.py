"""Cascades and features survive a takeover, a backup and the archive, and stored data of a newer release is refused by name."""

import json
import os
import shutil
import subprocess
import sys
import tarfile
import unittest

import archives
from harness import DATA, PATIENCE_SECONDS, ClusterTest, Node, metactl, read, write
from isolation import enter_own_network
from upstream_test import UPSTREAM_FILES, log_id, log_line, records_of, tree

RAFT_PORTS = {1: 24162, 2: 24164, 3: 24166}  # The stored cluster has these.
# Each pair is a text in the stored backup, and the same with a member that no release knows.
NOVELTIES = (('"cascade_id":2}', '"cascade_id":2,"novelty":1}'), ('"EnableCascade":{', '"EnableCascade":{"novelty":null,'),
             ('"Normal":{', '"Normal":{"novelty":[],'), ('"endpoint":{', '"novelty":"","endpoint":{'))


def features_of(node):
    return json.loads(node.http("/v1/features/list")[1])["enabled"]


class StoredCascades(ClusterTest):
    def setUp(self):
        super().setUp()
        with tarfile.open(os.path.join(DATA, "upstream.tar.xz")) as archive:
            archive.extractall(self.path("data"))
        self.backup = read(self.path("data/cascades-node1.jsonl"))
        records = map(json.loads, read(self.path("data/cascades-state.jsonl")).splitlines())
        self.served = {record["key"]: (record["seq"], record["meta"], record["data"]) for record in records}

    def succeed(self, *arguments, stdin=None):
        done = metactl(*arguments, stdin=stdin)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def restore(self, node, *source, stdin=None):
        self.succeed("restore", *source, *archives.members([node]), "--raft-dir", f"{node.id}={node.raft_dir}", stdin=stdin)
        return node.start().wait_ready()

    def expect_cascades(self, node):
        """Asserts that `node` has upstream's records and feature, and that an owner of the snapshot takes its targets along."""
        self.assertEqual(self.served, records_of(node.export()))
        self.assertEqual(["cascade_key"], features_of(node))
        self.succeed("kv", "delete", "s/renewed", "--endpoints", node.grpc_address)
        gone = {key for key in self.served if key == "s/renewed" or "s/renewed/" in key}
        self.assertEqual(7, len(gone))
        self.assertEqual(self.served.keys() - gone, records_of(node.export()).keys())

    def test_upstreams_cluster_is_taken_over_with_every_record_id_and_feature(self):
        for number, port in RAFT_PORTS.items():
            node = self.node(number, raft_port=port)
            write(node.config, read(node.config).replace('"localhost"', '"127.0.0.1"'))
            shutil.copytree(self.path(f"data/cascades/{number}"), node.raft_dir)
            node.start()
        for node in self.nodes:
            self.assertEqual(self.served, records_of(node.wait_ready().export()))
        self.expect_cascades(self.nodes[0])

    def test_a_directory_and_its_imported_backup_export_as_upstream_exports_them(self):
        for number in RAFT_PORTS:
            backup = read(self.path(f"data/cascades-node{number}.jsonl"))
            self.assertEqual(backup, self.succeed("export", "--raft-dir", self.path(f"data/cascades/{number}")))
            self.succeed("import", "--raft-dir", self.path(f"imported{number}"), stdin=backup)
            self.assertEqual(backup, self.succeed("export", "--raft-dir", self.path(f"imported{number}")))

    def test_an_import_for_a_new_cluster_keeps_cascades_and_features(self):
        node = self.node(1)
        self.succeed("import", "--raft-dir", node.raft_dir, "--id", "1", *archives.members([node]), stdin=self.backup)
        self.expect_cascades(node.start().wait_ready())

    def test_a_restore_from_a_file_and_then_from_the_archive_keeps_cascades_and_features(self):
        url = self.path("archive")
        first = self.restore(self.node(1, template=archives.template(url=url)), stdin=self.backup)
        self.succeed("backup", "now", "--endpoints", first.grpc_address)
        self.assertEqual(0, first.stop())
        self.assertEqual(["cascade_key"], archives.result_of("verify", "--from", url)["features"])
        self.expect_cascades(self.restore(self.node(2), "--from", url))

    def test_a_restore_applies_the_changes_of_features_that_only_the_log_has(self):
        lines = self.backup.splitlines()
        end = max(number for number, line in enumerate(lines) if '"LogEntry"' in line) + 1
        for index, feature, enable in (83, "dummy", True), (84, "cascade_key", False):
            command = {"SetFeature": {"feature": feature, "enable": enable}}
            lines.insert(end + index - 83, log_line("LogEntry", {"log_id": log_id(2, 1, index), "payload": {"Normal": {"cmd": command}}}))
        write(self.path("backup"), "\n".join(lines) + "\n")
        self.assertIn("\nFeatures: dummy\n", self.succeed("verify", "--db", self.path("backup")))
        node = self.restore(self.node(1), "--db", self.path("backup"))
        self.assertEqual(["dummy"], features_of(node))
        self.assertEqual(self.served, records_of(node.export()))

    def expect_refusal(self, error):
        self.assertRegex(error, "unknown field `novelty`; a newer release is needed")
        self.assertNotRegex(error, "(?i)move|corrupt|correct|cut short|allow-incomplete")

    def test_a_takeover_of_an_unknown_member_names_it_and_changes_nothing(self):
        for known, newer in NOVELTIES:
            with self.subTest(newer=newer):
                node = self.node(1, single=True)
                shutil.rmtree(node.raft_dir, ignore_errors=True)
                write(self.path("backup"), self.backup.replace(known, newer, 1))
                subprocess.run([UPSTREAM_FILES, self.path("backup"), node.raft_dir], check=True, timeout=PATIENCE_SECONDS)
                before = tree(node.raft_dir)
                self.assertEqual(1, node.start().wait_exit())
                self.expect_refusal(node.error())
                self.expect_refusal(metactl("export", "--raft-dir", node.raft_dir).stderr)
                self.assertEqual(before, tree(node.raft_dir))

    def test_every_command_refuses_a_backup_with_an_unknown_member_and_changes_nothing(self):
        node = Node(self.directory, 1)
        self.succeed("import", "--raft-dir", node.raft_dir, stdin=self.backup)
        before = tree(node.raft_dir)
        # The last line lacks its line feed, and must not pass for one that was cut short.
        in_last_line = self.backup.removesuffix("}}}]\n") + ',"novelty":1}}}]'
        for backup in (*(self.backup.replace(known, newer, 1) for known, newer in NOVELTIES), in_last_line):
            for command in (["verify"], ["import", "--allow-incomplete", "--raft-dir", node.raft_dir],
                            ["restore", "--allow-incomplete", "--overwrite", *archives.members([node]), "--raft-dir", f"1={node.raft_dir}"]):
                refused = metactl(*command, stdin=backup)
                self.assertEqual(1, refused.returncode, command)
                self.expect_refusal(refused.stderr)
        self.assertEqual(before, tree(node.raft_dir))


if __name__ == "__main__":
    if not enter_own_network():
        print("the stored nodes have fixed ports, so the test needs the right to make a network namespace")
        sys.exit(77)
    unittest.main(verbosity=2)

"""A cluster that starts from a backup issues no seq that the original may have issued since."""

import json
import shutil
import unittest

import archives
from harness import ClusterTest, metactl, read, write


def seq_of_new_key(node, key):
    node.put(key, "v")
    return json.loads(node.retried_ctl("get", "--key", key).stdout)["seq"]


def state_hash_of(node):
    return json.loads(node.http("/v1/cluster/state_hash")[1])["state_hash"]


class RestoredSeqs(ClusterTest):
    def succeed(self, *arguments):
        done = metactl(*arguments)
        self.assertEqual(0, done.returncode, done.stderr)
        return done

    def lost_node(self):
        """Returns a stopped node without its directory, whose backup in `self.backup` lacks the write with the returned seq."""
        node = self.node(1, single=True).start().wait_ready()
        node.put("old", "1")
        self.backup = self.path("backup")
        write(self.backup, node.export())
        lost = seq_of_new_key(node, "lost")
        node.kill()
        shutil.rmtree(node.raft_dir)
        return node, lost

    def test_every_way_to_restore_one_backup_continues_above_all_earlier_ones(self):
        node, used = self.lost_node()
        member = archives.members([node])
        for command in (("restore", "--db", self.backup, *member, "--overwrite", "--raft-dir", f"1={node.raft_dir}"),
                        ("restore", "--from", self.backup, *member, "--overwrite", "--raft-dir", f"1={node.raft_dir}"),
                        ("import", "--db", self.backup, *member, "--id", "1", "--raft-dir", node.raft_dir),
                        ("import", "--db", self.backup, "--raft-dir", node.raft_dir)):
            with self.subTest(command):
                self.succeed(*command)
                seq = seq_of_new_key(node.start().wait_ready(), "new")
                self.assertTrue(used < seq < 2**53, (used, seq))
                node.stop()
                used = seq_of_new_key(node.start().wait_ready(), "after a restart")
                self.assertEqual(seq + 1, used)
                node.stop()

    def test_a_restored_node_shows_the_printed_state_hash_until_the_first_write(self):
        node, _ = self.lost_node()
        restored = self.succeed("restore", "--db", self.backup, *archives.members([node]), "--raft-dir", f"1={node.raft_dir}")
        self.assertIn(f"StateHash: {state_hash_of(node.start().wait_ready())}\n", restored.stdout)
        self.assertNotIn("--bump-seq", restored.stdout + restored.stderr)

    def test_a_node_that_has_joined_raises_the_seq_if_it_leads_at_the_first_write(self):
        node, used = self.lost_node()
        self.succeed("import", "--db", self.backup, "--raft-dir", node.raft_dir)
        node.start().wait_ready()
        joiner = self.node(2, join=[f"localhost:{node.raft}"]).start().wait_ready()
        self.succeed("transfer-leader", "--to", "2", "--admin-api-address", node.admin_address)
        self.wait_for_leader([node, joiner], not_id=1)
        self.assertGreater(seq_of_new_key(node, "new"), used)

    def test_an_export_after_the_raise_has_no_entry_that_upstream_would_replay_to_other_seqs(self):
        node, _ = self.lost_node()
        self.succeed("import", "--db", self.backup, "--raft-dir", node.raft_dir)
        seq = seq_of_new_key(node.start().wait_ready(), "new")
        write(self.backup, node.export())
        self.assertIn(f'"generic-kv","value":{seq}}}', read(self.backup))
        entries = [line for line in read(self.backup).splitlines() if '"LogEntry"' in line]
        self.assertEqual([True], ['"key":"new"' in line for line in entries])
        self.succeed("verify", "--db", self.backup)

    def test_a_member_that_is_imported_into_a_running_cluster_changes_no_seq_even_as_its_leader(self):
        nodes = self.form_cluster()
        last = seq_of_new_key(nodes[0], "old")
        write(self.path("backup"), nodes[2].export())
        nodes[2].stop()
        self.succeed("import", "--db", self.path("backup"), "--raft-dir", nodes[2].raft_dir)
        nodes[2].start().wait_ready()
        self.succeed("transfer-leader", "--to", "3", "--admin-api-address", nodes[0].admin_address)
        self.wait_for_leader(nodes, not_id=1)
        self.assertEqual(last + 1, seq_of_new_key(nodes[2], "new"))


if __name__ == "__main__":
    unittest.main()

"""One backup becomes a new cluster of three: imports with --initial-cluster, then three servers."""

import json
import shutil
import unittest

from harness import V003, V004, ClusterTest, free_port, keys_of, metactl, read, wait_for, write


class Restore(ClusterTest):
    def restored_cluster(self):
        nodes = [self.node(node_id, raft_port=free_port()) for node_id in (1, 2, 3)]
        for node in nodes:
            self.restore(node, nodes, V003)
        return nodes

    def restore(self, node, members, backup):
        peers = [argument for member in members for argument in ("--initial-cluster", f"{member.id}=localhost:{member.raft}")]
        result = metactl("import", "--raft-dir", node.raft_dir, "--db", backup, f"--id={node.id}", *peers)
        self.assertEqual(0, result.returncode, result.stderr)

    def test_three_directories_become_a_cluster_that_serves_every_key_of_the_backup(self):
        nodes = self.restored_cluster()
        for node in nodes:
            exported = metactl("export", "--raft-dir", node.raft_dir).stdout
            self.assertIn(f'["raft_log",{{"NodeId":{node.id}}}]', exported)
            self.assertIn('"configs":[[1,2,3]]', exported)
            for other in nodes:
                self.assertIn(f'"endpoint":{{"addr":"localhost","port":{other.raft}}}', exported)
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_started()
        self.wait_for_leader(nodes)
        expected = keys_of(read(V004), lasting=True)  # the rest expired years ago
        for node in nodes:
            self.assertEqual(b"87", node.get("__fd_table/1/nation"))
            self.assertEqual(expected, keys_of(node.export()))
            self.assertEqual({"1", "2", "3"}, {member["name"] for member in node.members()})
        nodes[2].put("after/restore", "x")
        for node in nodes:
            self.assertEqual(b"x", node.get("after/restore"))
        wait_for("every node to export the same state",
                 lambda: len({json.dumps(sorted(keys_of(node.export()).items()), default=str) for node in nodes}) == 1)

    def test_a_record_that_comes_again_out_of_order_is_refused(self):
        lines = read(V004).splitlines(keepends=True)
        first, *_, last = [line for line in lines if '{"GenericKV"' in line]
        write(self.path("twice"), "".join(lines).replace(last, last + first))
        members = "--initial-cluster=1=localhost:1", "--initial-cluster=2=localhost:2"
        for command in (("restore", "--raft-dir-root", self.path("restored"), *members), ("history", "--prefix", "_", "--temp-dir", self.directory)):
            done = metactl(*command, "--db", self.path("twice"))
            self.assertEqual((1, True), (done.returncode, "duplicate" in done.stderr), done.stderr)

    def test_a_restore_warns_of_shared_table_files_only_at_new_addresses(self):
        node = self.node(1, single=True).start("--backup-url", self.path("archive")).wait_ready()
        node.retried_ctl("export", "--db", self.path("backup"))
        self.assertEqual(0, metactl("backup", "now", "--endpoints", node.grpc_address).returncode)
        for source in (("--db", self.path("backup")), ("--from", self.path("archive"))):
            for host, is_new in (("localhost", False), ("rehearsal", True)):
                done = metactl("restore", *source, "--raft-dir-root", self.path("restored"), "--overwrite", f"--initial-cluster=1={host}:{node.raft}")
                self.assertEqual((0, is_new), (done.returncode, "read-only storage credentials" in done.stderr), done.stderr)

    def test_a_member_that_the_restore_left_out_does_not_serve_and_says_why(self):
        nodes = self.restored_cluster()
        for node in nodes:
            node.start()
        self.wait_for_leader(nodes)
        backup = self.path("backup")
        nodes[0].retried_ctl("export", "--db", backup)
        for node in nodes:
            node.stop()
        for node in nodes[:2]:
            shutil.rmtree(node.raft_dir)
            self.restore(node, nodes, backup)
        for node in nodes:
            node.start()
        wait_for("the reason", lambda: nodes[2].must_live() and "node 3 belongs to another cluster than " in nodes[2].output())
        self.assertTrue(nodes[2].failed_checks())

    def test_a_member_from_an_export_of_one_voter_rejoins_the_cluster_that_has_grown_since(self):
        first = self.node(1, single=True).start().wait_ready()
        backup = self.path("backup")
        first.retried_ctl("export", "--db", backup)
        others = [self.node(node_id, join=[f"localhost:{first.raft}"]).start().wait_ready() for node_id in (2, 3)]
        wait_for("all voters", lambda: len(first.cluster_status()["voters"]) == 3)
        first.put("after/export", "x")
        first.kill()
        shutil.rmtree(first.raft_dir)
        self.assertEqual(0, metactl("import", "--raft-dir", first.raft_dir, "--db", backup, "--id=1").returncode)
        first.start().wait_ready()
        self.assertEqual(b"x", first.get("after/export"))
        self.wait_for_leader([first, *others])


if __name__ == "__main__":
    unittest.main(verbosity=2)

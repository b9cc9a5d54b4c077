"""The tools never silently accept an empty, stale or truncated backup, and a restore can advance the seq (`--bump-seq`)."""

import json
import os
import re
import unittest

from harness import UNKNOWN_HOST, V004, ClusterTest, free_port, keys_of, metactl, read, wait_for, write


def records_of(document):
    return [line for line in document.splitlines() if '"GenericKV"' in line or '"Expire"' in line]


def seq_of(document):
    return int(re.search(r'"generic-kv","value":(\d+)', document).group(1))


class BackupGuards(ClusterTest):
    def expect_exit(self, status, result, *parts):
        """Asserts that the command exited with `status` and printed all `parts` on stderr. Returns `result`."""
        self.assertEqual(status, result.returncode, result.stderr)
        for part in parts:
            self.assertIn(part, result.stderr)
        return result

    def restore(self, name, document, *arguments, port=28103):
        return metactl("restore", "--raft-dir", f"1={self.path(name)}", "--initial-cluster", f"1=localhost:{port}", *arguments,
                       stdin=document)

    def test_a_node_without_a_leader_is_exported_with_a_warning_and_replaces_no_newer_backup(self):
        first, second, third = self.form_cluster()
        first.put("old", "1")
        self.assertEqual(b"1", third.get("old"))
        third.stop()
        first.put("new", "2")
        good = self.path("good")
        self.assertNotIn("WARN", self.expect_exit(0, second.ctl("export", "--require-confirmed", "--db", good)).stderr)
        self.assertEqual({"old", "new"}, set(keys_of(read(good))))
        first.kill()
        second.kill()
        third.start()
        wait_for("the client port", lambda: third.ctl("status").returncode == 0)
        self.expect_exit(1, third.ctl("export", "--db", good), "this export is older", "--allow-stale")
        self.expect_exit(1, third.ctl("export", "--require-confirmed", "--db", good), "could not confirm")
        self.assertEqual({"old", "new"}, set(keys_of(read(good))))
        self.expect_exit(0, third.ctl("export", "--db", self.path("last resort")), "WARN", "may lack acknowledged writes")
        self.assertIn('"key":"old"', read(self.path("last resort")))

    def test_a_node_that_is_not_filled_gives_no_backup(self):
        write(self.path("good"), read(V004))
        # A node retries a name that does not resolve until its start times out.
        node = self.node(2, join=[f"{UNKNOWN_HOST}:28004"]).start("--wait-leader-timeout", "3600000")
        wait_for("the client port", lambda: node.ctl("status").returncode == 0)
        self.assertEqual("", self.expect_exit(1, node.ctl("export"), "not a member").stdout)
        self.expect_exit(1, node.ctl("export", "--allow-stale", "--db", self.path("good")), "not filled yet")
        self.assertEqual(read(V004), read(self.path("good")))

    def test_an_empty_directory_replaces_no_file_that_may_have_records_and_stays_empty(self):
        os.mkdir(self.path("empty"))
        self.expect_exit(0, metactl("import", "--raft-dir", self.path("full"), "--db", V004))
        self.expect_exit(0, metactl("export", "--raft-dir", self.path("full"), "--db", self.path("good.zst")))
        log_only = "".join(line for line in read(V004).splitlines(keepends=True) if "state_machine/" not in line)
        for name, text in (("good", read(V004)), ("log only", log_only), ("damaged.gz", "???"), ("good.zst", None)):
            if text:
                write(self.path(name), text)
            before = os.stat(self.path(name))
            self.expect_exit(1, metactl("export", "--raft-dir", self.path("empty"), "--db", self.path(name)), "has no records")
            self.assertEqual(before.st_mtime_ns, os.stat(self.path(name)).st_mtime_ns)
        self.expect_exit(0, metactl("export", "--raft-dir", self.path("empty"), "--db", self.path("blank")), "holds no data")
        self.assertEqual([], os.listdir(self.path("empty")))
        self.expect_exit(1, metactl("verify", "--db", self.path("blank")), "holds nothing")
        self.expect_exit(1, self.restore("new", read(self.path("blank"))), "holds nothing")

    def test_restore_refuses_what_verify_calls_cut_short(self):
        lines = read(V004).splitlines(keepends=True)
        cuts = ["".join(lines[:1 + next(i for i, line in enumerate(lines) if last in line)])
                for last in ('"LastApplied"', '"LastMembership"', '"Expire"')]
        for number, cut in enumerate([*cuts, cuts[-1][:-1]]):
            with self.subTest(cut[-100:]):
                self.expect_exit(1, metactl("verify", stdin=cut), "cut short")
                self.expect_exit(1, self.restore(str(number), cut), "cut short", "--allow-incomplete")
        self.expect_exit(0, self.restore("0", cuts[-1], "--allow-incomplete"), "WARN", "--bump-seq", "vacuum")

    def test_restore_warns_of_a_missing_last_line_feed_and_refuses_a_partial_line(self):
        self.expect_exit(1, metactl("verify", stdin=read(V004)[:-1]), "the last line has no end")
        self.expect_exit(0, self.restore("whole", read(V004)[:-1]), "WARN: the last line")
        self.expect_exit(1, self.restore("partial", read(V004)[:-2]))

    def test_a_bump_takes_effect_after_the_log_and_reaches_a_node_that_joins(self):
        node = self.node(1, single=True).start().wait_started()
        node.put("a", "1")
        earlier = node.export().splitlines(keepends=True)
        node.put("b", "2")
        whole = node.export()
        node.stop()
        log = [line for line in whole.splitlines(keepends=True) if "state_machine/" not in line]
        behind = "".join(log + [line for line in earlier if "state_machine/" in line])
        exports = []
        for name, document in (("whole", whole), ("behind", behind), ("log only", "".join(log))):
            restored = self.expect_exit(0, self.restore(name, document, "--bump-seq", port=node.raft))
            self.assertNotIn("NOTE", restored.stderr)
            exports.append((restored.stdout.split("StateHash: ")[1][:16], metactl("export", "--raft-dir", self.path(name)).stdout))
        self.assertEqual([exports[0]] * 3, exports)
        self.assertEqual((records_of(whole), seq_of(whole) + 10**12), (records_of(exports[0][1]), seq_of(exports[0][1])))
        self.expect_exit(0, metactl("restore", "--overwrite", "--bump-seq", "500", "--raft-dir", f"1={node.raft_dir}", "--initial-cluster",
                                    f"1=localhost:{node.raft}", stdin=behind))
        node.start().wait_started()
        joiner = self.node(2, join=[f"localhost:{node.raft}"]).start().wait_started()
        node.put("c", "3")
        self.assertEqual(seq_of(whole) + 501, json.loads(joiner.ctl("get", "--key", "c").stdout)["seq"])
        self.expect_exit(0, metactl("verify", stdin=joiner.export()))

    def test_nodes_with_different_bumps_are_different_clusters(self):
        ports = {1: free_port(), 2: free_port()}
        peers = [word for node_id, port in ports.items() for word in ("--initial-cluster", f"{node_id}=localhost:{port}")]
        nodes = [self.node(node_id, raft_port=port) for node_id, port in ports.items()]
        for node in nodes:
            restored = metactl("restore", "--db", V004, *peers, "--raft-dir", f"{node.id}={node.raft_dir}", f"--bump-seq={node.id}")
            self.assertIn(f"--bump-seq {node.id} ", self.expect_exit(0, restored).stdout)
            node.start()
        wait_for("a complaint", lambda: any("another cluster" in node.output() + node.logged() for node in nodes))

    def test_a_bump_that_overflows_is_refused(self):
        for bump in (2**64 - 1, 2**62):
            self.expect_exit(1, self.restore("new", read(V004), "--bump-seq", str(bump)), "choose a smaller --bump-seq")


if __name__ == "__main__":
    unittest.main()

"""Tests restores when other data exists: an original cluster that still runs, newer writes in the archive, or members with complete data."""

import glob
import json
import os
import re
import shutil
import stat
import subprocess
import unittest

import archives
import large_state
from harness import BIN, ClusterTest, Writer, keys_of, metactl, wait_for, write


class LineageTest(ClusterTest):
    def setUp(self):
        super().setUp()
        self.url = f"file://{self.path('archive')}"

    def start_cluster(self, count, *flags, **settings):
        template = archives.template(url=self.url, upload_interval="100ms", **settings)
        first, *_ = self.form_cluster(count, template, flags)
        self.put_and_archive("early")
        return first

    def put_and_archive(self, key):
        return archives.archived_write([node for node in self.nodes if node.process.poll() is None], self.url, key)

    @staticmethod
    def destroy_disks(*nodes):
        for node in nodes:
            node.kill()
        for node in nodes:
            shutil.rmtree(node.raft_dir)

    def restore(self, node, *source):
        return metactl("restore", *source, "--overwrite", "--raft-dir", f"{node.id}={node.raft_dir}", *archives.members([node]))

    def finding(self, node, code):
        """Waits until both `status` and the cluster page report a finding with this code, and returns the finding."""
        def find():
            findings = json.loads(node.ctl("status", "--output", "json").stdout or "{}").get("diagnosis", [])
            return next((finding for finding in findings if finding["code"] == code), None)

        def is_on_page():
            return code in [finding["code"] for finding in json.loads(node.http("/v1/cluster/overview")[1])["findings"]]

        found = wait_for(f"the finding {code}", find)
        wait_for(f"the finding {code} on the cluster page", is_on_page)
        return found


class EmptyCluster(LineageTest):
    def test_with_start_an_empty_cluster_starts_and_names_the_command_that_restores_its_predecessor(self):
        node = self.start_cluster(1, if_empty="start")
        self.destroy_disks(node)
        finding = self.finding(node.start().wait_ready(), "archive_predecessor")
        self.assertEqual("urgent", finding["severity"])
        node.kill()
        source = re.search(r"databend-metactl restore (.*) --raft-dir", finding["remedy"])[1].split()
        self.assertEqual(0, self.restore(node, *source).returncode)
        self.assertEqual(b"v", node.start().wait_ready().get("early"))

    def test_by_default_an_empty_node_exits_and_names_the_restore_command(self):
        node = self.start_cluster(1)
        self.destroy_disks(node)
        self.assertEqual(1, node.start().wait_exit())
        self.assertIn(f"restore --from {self.url} --history", node.error())

    def test_with_restore_an_empty_cluster_waits_for_every_voter_and_then_has_all_data(self):
        first = self.start_cluster(3, if_empty="restore")
        self.put_and_archive("late")
        self.destroy_disks(*self.nodes)
        for node in self.nodes[:2]:
            node.start()
        wait_for("the wait for node 3", lambda: f":{self.nodes[2].raft} does not answer" in first.output())
        self.assertFalse(first.try_put("premature", "v"))
        self.nodes[2].start()
        for node in self.nodes:
            self.assertEqual(b"v", node.wait_ready().get("late"))
        self.put_and_archive("new")
        self.assertEqual(2, len(archives.histories_of(self.url)))

    def test_with_restore_an_empty_cluster_gets_all_data_although_the_leader_outlived_the_other_volumes(self):
        # A leader without a quorum steps down after an election timeout. The long heartbeat interval lets the other nodes return before then.
        leader = self.start_cluster(3, "--heartbeat-interval", "10000", if_empty="restore")
        self.assertEqual(0, metactl("transfer-leader", "--to", "3", "--admin-api-address", f"127.0.0.1:{leader.admin}").returncode)
        *emptied, leader = self.nodes
        self.put_and_archive("late")
        self.destroy_disks(*emptied)
        for node in emptied:
            node.start()
        for node in emptied:
            wait_for("the leader's term", lambda: re.search("CurrentTerm: [1-9]", node.ctl("status").stdout))
        self.destroy_disks(leader)
        emptied[0].kill()
        for node in (emptied[0], leader):
            node.start()
        for node in self.nodes:
            self.assertEqual(b"v", node.wait_ready().get("late"))

    def test_with_restore_an_empty_node_does_not_choose_between_a_trial_restore_and_its_original(self):
        node = self.start_cluster(1, if_empty="restore")
        point = archives.end_of(self.url)
        self.put_and_archive("late")
        self.destroy_disks(node)
        self.assertEqual(0, self.restore(node, "--from", self.url, "--to-index", str(point["index"])).returncode)
        node.start().wait_ready()
        wait_for("the trial's history", lambda: len([one for one in archives.histories_of(self.url) if one["intervals"]]) == 2)
        self.destroy_disks(node)
        self.assertRegex(self.restore(node, "--from", self.url).stderr, r"(?s)ambiguous.*history.*history.*--history")
        self.assertRegex(metactl("backup", "status", self.url).stdout, rf"(?s)Lineage.*{point['history']}.*entry {point['index']}")
        node.start()
        wait_for("the refusal to choose", lambda: "several histories" in node.output())

    def test_with_restore_an_empty_node_takes_an_older_file_that_was_restored_in_place_and_written(self):
        node = self.start_cluster(1, if_empty="restore")
        write(self.path("old.jsonl"), node.export())
        self.put_and_archive("late")
        for command in (("restore", "--overwrite", *archives.members([node]), "--raft-dir", f"1={node.raft_dir}"),
                        ("import", "--raft-dir", node.raft_dir)):
            node.kill()
            self.assertEqual(0, metactl(*command, "--db", self.path("old.jsonl")).returncode)
            node.start().wait_ready().put("restored by", command[0])
            self.put_and_archive("last")
            self.destroy_disks(node)
            self.assertEqual(command[0].encode(), node.start().wait_ready().get("restored by"))
            self.assertIsNone(node.get("late"))

    def test_with_restore_an_empty_node_waits_until_a_copy_of_the_archive_is_complete(self):
        node = self.start_cluster(1, if_empty="restore")
        self.destroy_disks(node)
        full, = glob.glob(self.path("archive/*/*/full/*.rows.zst"))
        os.rename(full, self.path("late"))
        node.start()
        wait_for("the wait for the copy", lambda: node.must_live() and "archive is incomplete" in node.output())
        os.rename(self.path("late"), full)
        self.assertEqual(b"v", node.wait_ready().get("early"))


class SharedArchive(LineageTest):
    def start_copy(self):
        """Restores a second cluster that writes to the same archive, and returns its only node."""
        copy = self.node(2, single=True, template=archives.template(url=self.url, upload_interval="100ms"))
        self.assertEqual(0, self.restore(copy, "--from", self.url).returncode)
        copy.start().wait_ready()
        wait_for("its history", lambda: len([one for one in archives.histories_of(self.url) if one["intervals"]]) == 2)
        return copy

    def test_a_drill_without_writes_does_not_keep_production_from_restoring_itself(self):
        node = self.start_cluster(1, if_empty="restore")
        own = archives.end_of(self.url)["history"]
        self.destroy_disks(self.start_copy())
        # The copy's history has higher indexes, so its end could be mistaken for this write. Repeat until the archive ends in the node's own history.
        wait_for("the write in the node's own history", lambda: self.put_and_archive("late")["history"] == own)
        self.destroy_disks(node)
        self.assertEqual(b"v", node.start().wait_ready().get("late"))

    def test_a_copy_with_writes_has_findings_and_its_history_is_pruned_only_once_it_has_stopped(self):
        node = self.start_cluster(1, if_empty="restore")
        own = self.put_and_archive("late")["history"]
        copy = self.start_copy()
        other, = {one["history"] for one in archives.histories_of(self.url)} - {own}
        node.put("later", "v")
        prune = ("backup", "prune", self.url, "--history", other, "--apply")
        writer = Writer(copy)
        writer.start()
        self.addCleanup(writer.stopping.set)
        for text in ("another cluster writes", "`backup.if_empty` could not restore"):
            wait_for(text, lambda text=text: text in node.ctl("status").stderr)
        self.assertIn("still grows", metactl(*prune).stderr)
        writer.stopping.set()
        writer.join()
        self.destroy_disks(copy)
        archives.result_of(*prune)
        wait_for("the end of the findings", lambda: node.ctl("status", "--check").returncode == 0)


class NewerWrites(LineageTest):
    def test_a_restore_of_an_older_file_has_a_finding(self):
        node = self.start_cluster(1)
        write(self.path("old.jsonl"), node.export())
        history = self.put_and_archive("late")["history"]
        node.kill()
        self.assertEqual(0, self.restore(node, "--db", self.path("old.jsonl"), "--bump-seq").returncode)
        self.assertIn(f"--history {history}", self.finding(node.start().wait_ready(), "archive_ahead")["remedy"])

    def test_a_quorum_is_forced_on_a_shorter_log_only_if_the_operator_discards_the_archived_writes(self):
        self.start_cluster(3)
        behind = self.nodes[2]
        self.assertEqual(0, behind.stop())
        self.put_and_archive("late")
        self.destroy_disks(*self.nodes[:2])
        behind.start()
        force = "/v1/ctrl/force_single_voter?id=3"
        wait_for("the refusal", lambda: "discard_archived=true" in behind.http(force)[1])
        wait_for("the forced quorum", lambda: behind.http(force + "&discard_archived=true")[0] == 200)
        self.assertIsNone(behind.wait_ready().get("late"))


class Sources(LineageTest):
    def test_every_command_reads_an_archive_a_file_and_a_directory(self):
        node = self.start_cluster(1)
        key = "__fd_settings/t/a"
        index = str(self.put_and_archive(key)["index"])
        self.put_and_archive("__fd_settings/t/later")
        write(self.path("backup.jsonl"), node.export())
        self.assertEqual(0, node.stop())
        for flag, source in (("--archive", self.url), ("--db", self.path("backup.jsonl")), ("--raft-dir", node.raft_dir)):
            with self.subTest(flag):
                point = ("--from", source, "--to-index", index)
                self.assertEqual({"early", key}, set(keys_of(metactl("export", *point).stdout)))
                self.assertEqual({key}, set(keys_of(metactl("filter-tenant", "--tenant", "t", "--unmarked", "drop", *point).stdout)))
                self.assertEqual(2, archives.result_of("verify", *point)["generic_kv"])
                self.assertEqual(int(index), archives.result_of("history", key, flag, source)["index"])
                self.assertEqual("__fd_settings/t/later", archives.result_of("diff", "--from", index, flag, source)["key"])
                target = self.path("restored" + flag)
                archives.result_of("restore", *point, "--raft-dir", f"1={target}", *archives.members([node]))
                self.assertEqual({"early", key}, set(keys_of(metactl("export", "--raft-dir", target).stdout)))

    def test_a_temporary_state_is_private_and_the_next_run_removes_that_of_a_killed_one(self):
        temp = self.path("temp")
        os.mkdir(temp)
        command = [f"{BIN}/databend-metactl", "filter-tenant", "--tenant", "t", "--unmarked", "drop", "--temp-dir", temp]
        with subprocess.Popen(command, stdin=subprocess.PIPE) as killed:
            left, = wait_for("the temporary directory", lambda: os.listdir(temp))
            self.assertEqual(0o700, stat.S_IMODE(os.stat(os.path.join(temp, left)).st_mode))
            killed.kill()
        self.assertEqual(0, metactl(*command[1:], stdin="".join(large_state.backup_lines(1, None))).returncode)
        self.assertEqual([], os.listdir(temp))


if __name__ == "__main__":
    unittest.main()

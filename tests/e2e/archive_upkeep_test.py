"""Tests the maintenance that keeps an archive restorable: merges, checks and repairs, `backup now`, and encryption keys."""

import glob
import json
import os
import shutil
import unittest

import archives
from harness import PATIENCE_SECONDS, ClusterTest, keys_of, metactl, wait_for, write


class ArchiveMaintenance(ClusterTest):
    def setUp(self):
        super().setUp()
        self.url = f"file://{self.path('archive')}"

    def start(self, node_id=1, join=(), upload_interval="50ms", **settings):
        template = archives.template(url=self.url, upload_interval=upload_interval, **settings)
        return self.node(node_id, single=not join, join=join, template=template).start().wait_ready()

    def objects(self, pattern):
        return sorted(glob.glob(self.path(f"archive/**/{pattern}"), recursive=True))

    def restorable_write(self, node, key):
        """Writes `key`, waits until the archive can restore that write, and returns its index."""
        node.put(key, "v")
        index = archives.last_applied([node])
        wait_for(f"{key} to be restorable", lambda: (node.cluster_status()["archive"]["restorable_index"] or 0) >= index)
        return index

    def archived_keys(self, *flags):
        return sorted(keys_of(metactl("export", "--from", self.url, *flags).stdout))

    def key_file(self, name):
        write(self.path(name), os.urandom(32).hex())
        return self.path(name)

    def test_small_objects_are_merged_and_each_write_stays_a_restore_point(self):
        node = self.start(upload_interval="10ms")
        first = self.restorable_write(node, "first")
        while not self.objects("merged/**/*.zst") and archives.last_applied([node]) < 2000:
            node.put("later", "v")
        wait_for("its sources to go", lambda: not self.objects(f"recent/**/{first:020}-*"))
        self.assertEqual(["first"], self.archived_keys("--to-index", str(first)))
        archives.result_of("backup", "verify", self.url)

    def test_a_deleted_and_a_corrupt_log_object_are_uploaded_again(self):
        node = self.start()
        indexes = [self.restorable_write(node, key) for key in "abc"]
        for count, corrupt in enumerate((os.remove, lambda path: os.truncate(path, 5)), 1):
            corrupt(self.objects(f"{indexes[-2]:020}-*.log.zst")[0])
            wait_for("the repair", lambda: node.logged().count("uploaded its entries again") == count)
            indexes += [self.restorable_write(node, key) for key in "de"]
        self.assertEqual(list("abcde"), self.archived_keys())
        self.assertEqual(1, archives.result_of("backup", "verify", self.url)["full_backups"])

    def test_a_corrupt_full_backup_is_replaced_at_once(self):
        node = self.start()
        self.restorable_write(node, "a")
        os.truncate(self.objects("*.rows.zst")[0], 5)
        wait_for("a sound full backup", lambda: self.archived_keys() == ["a"])

    def test_an_old_full_backup_that_vanishes_is_a_finding_until_it_returns(self):
        node = self.start()
        self.restorable_write(node, "a")
        oldest, = self.objects("*.rows.zst")
        archives.result_of("backup", "now", "--admin-api-address", node.admin_address)
        os.rename(oldest, self.path("aside"))
        wait_for("the finding", lambda: "have vanished" in node.ctl("status").stderr)
        os.rename(self.path("aside"), oldest)
        wait_for("its end", lambda: "have vanished" not in node.ctl("status").stderr)

    def test_an_unfinished_backup_of_the_first_writes_stops_an_empty_node_until_it_is_pruned(self):
        node = self.start(if_empty="refuse")
        archives.result_of("backup", "now", "--admin-api-address", node.admin_address)
        history = node.cluster_status()["archive"]["history"]
        self.assertEqual(0, node.stop())
        folder, name = os.path.split(self.objects("*.requests.zst")[-1])
        _, time, term, _, *rest = name.split("-")
        write(os.path.join(folder, "-".join([f"{99:020}", time, term, "3", *rest])), "")
        shutil.rmtree(node.raft_dir)
        self.assertEqual(1, node.start().process.wait(PATIENCE_SECONDS))
        archives.result_of("backup", "prune", self.url, "--history", history, "--apply")
        node.start().wait_ready()

    def test_prune_needs_the_key_to_read_the_backup_that_it_keeps(self):
        key = self.key_file("key")
        node = self.start(key_file=key)
        self.restorable_write(node, "a")
        archives.result_of("backup", "now", "--admin-api-address", node.admin_address)
        self.assertEqual(0, node.stop())
        prune = ("backup", "prune", self.url, "--keep", "10ms", "--apply")
        self.assertRegex(metactl(*prune).stderr, "Error: .*is encrypted.*--key-file.*Nothing was deleted")
        archives.result_of(*prune, "--key-file", key)
        self.assertEqual(1, len(self.objects("*.rows.zst.enc")))

    def test_backup_now_asks_any_node_and_returns_when_the_backup_is_restorable(self):
        first = self.start(upload_interval="1s")
        follower = self.start(2, join=[f"localhost:{first.raft}"], upload_interval="1s")
        first.put("a", "v")
        index = archives.last_applied([first])
        result = archives.result_of("backup", "now", "--admin-api-address", follower.admin_address)
        self.assertGreaterEqual(result["index"], index)
        self.assertGreaterEqual(int(os.path.basename(self.objects("*.rows.zst")[-1]).split("-")[0]), index)

    def test_backup_now_names_what_stops_it(self):
        plain = self.node(2, single=True).start().wait_ready()
        self.assertIn("set `backup.url`", metactl("backup", "now", "--admin-api-address", plain.admin_address).stderr)
        write(self.path("archive"), "")
        node = self.start(if_empty="start")
        wait_for("the error", lambda: node.cluster_status()["archive"]["error"])
        done = metactl("backup", "now", "--admin-api-address", node.admin_address, "--timeout", "1s")
        self.assertEqual(1, done.returncode)
        self.assertIn("not restorable after 1s", done.stderr)

    def test_a_node_without_the_key_uploads_nothing_to_an_encrypted_archive(self):
        key = self.key_file("key")
        node = self.node(1, single=True, template=archives.template(url=self.url, upload_interval="50ms"))
        self.restorable_write(node.start("--backup-key-file", key).wait_ready(), "a")
        node.stop()
        node.start().wait_ready()
        wait_for("the refusal", lambda: "backup.key_file" in (node.cluster_status()["archive"]["error"] or ""))
        self.assertEqual([], self.objects("*.zst"))

    def test_a_reader_with_a_key_takes_a_history_in_plain_text_only_if_it_is_allowed(self):
        key = self.key_file("key")
        node = self.node(1, single=True, template=archives.template(url=self.url, upload_interval="50ms"))
        self.restorable_write(node.start().wait_ready(), "a")
        node.stop()
        self.restorable_write(node.start("--backup-key-file", key).wait_ready(), "b")
        self.assertEqual(1, metactl("backup", "verify", self.url, "--key-file", key).returncode)
        archives.result_of("backup", "verify", self.url, "--key-file", key, "--allow-unencrypted")

    def test_with_both_keys_history_and_undo_cross_a_rotation(self):
        keys = [self.key_file("old"), self.key_file("new")]
        node = self.node(1, single=True, template=archives.template(url=self.url, upload_interval="50ms"))
        indexes = []
        for key in keys:
            node.start("--backup-key-file", key).wait_ready()
            wait_for("a full backup", lambda: len(self.objects("*.rows.zst.enc")) > len(indexes))
            indexes.append(self.restorable_write(node, os.path.basename(key)))
            if key != keys[-1]:
                node.stop()
        flags = ["--archive", self.url, "--key-file", keys[1], "--key-file", keys[0]]
        changes = metactl("history", "--prefix", "", "--output", "json", *flags).stdout.splitlines()
        self.assertEqual(["old", "new"], [json.loads(line)["key"] for line in changes])
        undone = node.ctl("undo", str(indexes[0]), "--apply", *flags)
        self.assertEqual((0, ["new"]), (undone.returncode, list(keys_of(node.export()))), undone.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)

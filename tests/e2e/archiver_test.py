"""Tests the archiver in real processes: what it uploads, and how a failing storage affects the service."""

import glob
import json
import os
import re
import socket
import unittest

from harness import TEMPLATE, ClusterTest, databend_meta, wait_for, write

ZSTD_MAGIC = b"\x28\xb5\x2f\xfd"
CREDENTIALS = "[default]\naws_access_key_id = test\naws_secret_access_key = test\n"
os.environ["no_proxy"] = "127.0.0.1"


def metric(node, name):
    found = wait_for(name, lambda: re.search(rf"^metasrv_archive_{name} (\S+)$", node.http("/v1/metrics")[1], re.MULTILINE))
    return float(found[1])


def findings(node):
    overview = json.loads(wait_for("the overview", lambda: node.http("/v1/cluster/overview")[1]))
    return "\n".join(finding["text"] for finding in overview["findings"])


def status_of(node):
    return wait_for(f"the status of node {node.id}", lambda: node.must_live() and node.cluster_status())


class ArchiverTest(ClusterTest):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("volume"))
        write(self.path("no-volume"), "")
        self.mount("volume")

    def mount(self, name):
        """Atomically points the symbolic link that is the archive's path at `name`."""
        os.symlink(name, self.path("link"))
        os.replace(self.path("link"), self.path("archive"))

    def start(self, node_id=1, join=(), **backup):
        backup = {"url": "file://" + self.path("archive"), "upload_interval": "100ms", **backup}
        table = "[backup]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in backup.items())
        template = TEMPLATE.replace("[raft_config]", table + "[raft_config]") + "max_applied_log_to_keep = 0\n"
        return self.node(node_id, single=not join, join=join, template=template).start().wait_started()

    def start_with_bucket(self, server):
        """Starts a new cluster that does not ask `server` for a predecessor first."""
        url = f"s3://bucket?endpoint=http://127.0.0.1:{server.getsockname()[1]}&credentials_file={self.path('credentials')}"
        return self.start(url=url, allow_unencrypted=True, if_empty="start")

    def objects(self, pattern):
        return sorted(glob.glob(self.path(f"volume/*/{pattern}"), recursive=True))

    def histories(self):
        """Returns the reason why each history in the archive began (such as `first`, `gap` or `rekey`), oldest history first."""
        return [os.path.basename(path).split("-")[2] for path in self.objects("*-*-*")]

    def log_ranges(self):
        """Returns the first and last entry index of each log object, sorted by the last index."""
        return [(int(first), int(last)) for last, first, *_ in (os.path.basename(path).split("-") for path in self.objects("*/log/**/*.zst"))]

    def put(self, node):
        """Writes a key. Returns a log index that the archive reaches only after it has uploaded this write."""
        before = status_of(node)["last_applied"]["index"]
        node.put("key", "value")
        return before + 1

    def wait_archived(self, node):
        """Writes a key, and waits until `node` reports that the archive has both this write and a full backup."""
        index = self.put(node)

        def is_archived():
            archive = status_of(node)["archive"]
            return (archive["last_index"] or 0) >= index and archive["lag_seconds"] == 0 and archive["full_backup_age_seconds"] is not None

        wait_for(f"entry {index} in the archive", is_archived)

    def flush(self, node):
        """Writes a key and flushes the state to disk, which lets the node purge its log. Returns the index of the write."""
        index = self.put(node)
        wait_for("the order", lambda: node.http("/v1/ctrl/trigger_snapshot")[0] == 200)
        wait_for("a durable state", lambda: (status_of(node)["snapshot_last_log_id"] or {"index": 0})["index"] >= index)
        return index

    def test_a_new_leader_continues_the_history_without_a_hole(self):
        first = self.start()
        self.wait_archived(first)
        nodes = [first] + [self.start(number, join=[f"localhost:{first.raft}"]) for number in (2, 3)]
        wait_for("three voters", lambda: len(status_of(first)["voters"]) == 3)
        for node in nodes:
            self.wait_archived(node)
        wait_for("one writer", lambda: sorted(metric(node, "is_writer") for node in nodes) == [0, 0, 1])
        leader = self.wait_for_leader(nodes)
        self.put(leader)
        leader.kill()
        nodes.remove(leader)
        self.wait_for_leader(nodes, not_id=leader.id)
        for node in nodes:
            self.wait_archived(node)
        self.assertEqual(["first"], self.histories())
        ranges = self.log_ranges()
        archived = {index for begin, last in ranges for index in range(begin, last + 1)}
        self.assertEqual(set(range(min(archived), max(archived) + 1)), archived, ranges)

    def test_the_log_is_kept_during_an_outage_which_metrics_and_findings_show(self):
        node = self.start()
        self.wait_archived(node)
        self.assertEqual(1, metric(node, "has_full_backup"))
        self.assertGreater(metric(node, "uploaded_bytes_total"), 0)
        self.mount("no-volume")
        wait_for("the error as a finding", lambda: "archiving the log failed" in findings(node))
        for _ in range(2):
            self.flush(node)
        wait_for("the lag as a finding", lambda: "the archive lacks writes that are more than 3s old" in findings(node))
        for name in ("lag_seconds", "last_entry_age_seconds", "full_backup_age_seconds"):
            self.assertGreaterEqual(metric(node, name), 3, name)
        self.assertGreater(metric(node, "failures_total"), 0)
        self.assertIn("archiving the log failed", "".join(json.loads(node.ctl("status", "--output", "json").stdout)["findings"]))
        self.mount("volume")
        self.wait_archived(node)
        wait_for("the findings to end", lambda: "archiv" not in findings(node))
        self.assertEqual(["first"], self.histories())
        archived = status_of(node)["archive"]["last_index"]
        self.flush(node)
        wait_for("the purge", lambda: (status_of(node)["purged"] or {"index": 0})["index"] >= archived - 1)

    def test_an_outage_beyond_log_keep_ends_with_a_gap_and_a_new_full_backup(self):
        node = self.start(log_keep=1)
        self.wait_archived(node)
        self.mount("no-volume")
        wait_for("the outage", lambda: status_of(node)["archive"]["error"])
        index = self.flush(node)
        wait_for("the purge", lambda: (status_of(node)["purged"] or {"index": 0})["index"] >= index)
        self.mount("volume")
        wait_for("the gap", lambda: metric(node, "gaps_total") == 1)
        self.wait_archived(node)
        self.assertEqual(["first", "gap"], self.histories())
        self.assertTrue(self.objects("*-gap/full/*"))
        wait_for("the gap as a finding", lambda: "the archive got a gap" in findings(node))

    def test_a_graceful_stop_uploads_the_last_writes(self):
        node = self.start(upload_interval="24s")

        def uploads_at_stop():
            """Returns whether a graceful stop uploaded the last write. It is retried, because a busy disk can outlast the 2 s that a stop waits."""
            if node.process.poll() is not None:
                node.start().wait_started()
            wait_for("the writer", lambda: metric(node, "is_writer") == metric(node, "has_full_backup") == 1)
            index = self.put(node)
            self.assertEqual(0, node.stop())
            return any(last >= index for _, last in self.log_ranges())

        wait_for("a stop that uploads", uploads_at_stop)

    def test_a_leader_warns_only_if_it_stops_with_writes_that_are_not_archived(self):
        warning = "archive: stopping before"
        node = self.start()
        self.wait_archived(node)
        self.assertEqual(0, node.stop())
        self.assertNotIn(warning, node.logged())
        self.wait_archived(node.start().wait_started())
        self.mount("no-volume")
        self.put(node)
        self.assertEqual(0, node.stop())
        self.assertEqual(1, node.logged().count(warning))

    def test_a_server_that_never_answers_holds_up_neither_start_nor_writes_nor_stop(self):
        write(self.path("credentials"), CREDENTIALS)
        with socket.create_server(("127.0.0.1", 0)) as server:
            server.settimeout(60)
            node = self.start_with_bucket(server)
            with server.accept()[0]:
                node.put("key", "value")
                self.assertEqual(0, node.stop())

    def test_a_system_call_that_never_returns_holds_up_neither_writes_nor_stop(self):
        os.mkfifo(self.path("credentials"))  # Opening a FIFO blocks, like opening a file on a dead NFS mount.
        with socket.create_server(("127.0.0.1", 0)) as server:
            node = self.start_with_bucket(server)
            node.put("key", "value")
            wait_for("the finding", lambda: "no full backup" in findings(node))
            self.assertEqual(0, node.stop())
        self.assertIn("a call to its storage has not returned", node.logged())
        self.assertEqual(b"value", node.start("--backup-url", self.path("archive")).wait_started().get("key"))

    def test_a_key_starts_a_history_whose_objects_are_all_encrypted(self):
        node = self.start()
        self.wait_archived(node)
        self.assertEqual(0, node.stop())
        write(self.path("key"), os.urandom(32).hex() + "\n")
        node.start("--backup-key-file", self.path("key")).wait_started()
        wait_for("the new history", lambda: self.objects("*-rekey-*/full/*"))
        self.wait_archived(node)
        self.assertEqual(["first", "rekey"], self.histories())
        key_id = status_of(node)["archive"]["key_id"]
        for history, is_plain in (("*-first", True), (f"*-rekey-{key_id}", False)):
            self.assertTrue(self.objects(history + "/full/*"), history)
            for path in self.objects(history + "/**/*.zst*"):
                with open(path, "rb") as file:
                    self.assertEqual(is_plain, file.read(4) == ZSTD_MAGIC, path)

    def test_show_config_refuses_what_a_start_would_and_repeats_no_secret(self):
        write(self.path("key"), "hunter2\n")
        cases = {"backup.url": ["--backup-url", "s3://user:hunter2@bucket/prefix"],
                 "would be lost with the data": ["--backup-url", self.path("data/archive"), "--raft-dir", self.path("data")],
                 "holds no key": ["--backup-url", self.path("archive"), "--backup-key-file", self.path("key")]}
        for text, flags in cases.items():
            with self.subTest(text):
                result = databend_meta("--cmd", "show-config", *flags)
                self.assertEqual(1, result.returncode)
                self.assertIn(text, result.stderr)
                self.assertNotIn("hunter2", result.stdout + result.stderr)


if __name__ == "__main__":
    unittest.main()

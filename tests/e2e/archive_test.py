"""A cluster under write load loses its leaders, its bucket, some keys and finally all disks, and is then restored from its archive.

  archive_test.py [InDirectory | InS3 | InSeaweed | RolledBack]
"""

import contextlib
import itertools
import os
import secrets
import shutil
import sys
import threading
import time
import unittest
from unittest import mock

import archives
import large_state
import s3_server
from harness import ClusterTest, keys_of, metactl, wait_for, write

WRITE_PAUSE_SECONDS = 0.02


def now_ms():
    return time.time_ns() // 1_000_000


class TimedWriter(threading.Thread):
    """Writes new keys through the nodes in turn, and records when. Every second key has the prefix that the test later deletes."""

    def __init__(self, nodes):
        super().__init__()
        self.nodes = nodes
        self.begun = {}  # key -> time in ms at which its write was sent
        self.acknowledged = []  # (key, time in ms at which its write was acknowledged)
        self.stopping = threading.Event()

    def run(self):
        for count, node in enumerate(itertools.cycle(self.nodes)):
            if self.stopping.wait(WRITE_PAUSE_SECONDS):
                return
            key = f"{large_state.PREFIX if count % 2 else 'kept/'}{count}"
            self.begun[key] = now_ms()
            with contextlib.suppress(OSError, AssertionError, IndexError):  # The node may be down.
                if large_state.transact(node, large_state.put(key)) is not None:
                    self.acknowledged.append((key, now_ms()))

    def stop(self):
        self.stopping.set()
        self.join()

    def wait_past(self, moment):
        """Waits until a write is acknowledged after `moment`."""
        wait_for("an acknowledged write", lambda: self.acknowledged and self.acknowledged[-1][1] > moment)

    def acknowledged_before(self, moment):
        return {key for key, at in self.acknowledged if at < moment}

    def begun_after(self, moment):
        return {key for key, at in self.begun.items() if at > moment}


class ArchivedCluster:
    """Mixin for a cluster of three nodes with an archive.

    A subclass defines the archive's `url`, the other `settings` of [backup], and `key_flags`, the flags that name the encryption key."""

    def start_cluster(self):
        self.form_cluster(template=archives.template(url=self.url, **self.settings))
        wait_for("the first full backup", lambda: archives.status(self.url))

    def start_all(self):
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            node.wait_ready()

    def destroy_disks(self):
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            shutil.rmtree(node.raft_dir)

    def restored_keys(self, name, *target):
        """Restores one node into the directory `name`, up to `target`. Returns the JSON result of the restore and the restored records."""
        result = archives.result_of("restore", "--from", self.url, *self.key_flags, *target, "--initial-cluster", "1=localhost:1",
                                    "--raft-dir", f"1={self.path(name)}")
        return result, keys_of(metactl("export", "--raft-dir", self.path(name)).stdout)


class Disaster(ArchivedCluster):
    """The disaster test, shared by all kinds of archive storage.

    A subclass defines `outage()`, a context in which the storage is unreachable, and `check_objects()`, which inspects the stored objects."""

    outage_ms = 2000

    def kill_leader(self, writer):
        leader = self.wait_for_leader(self.nodes)
        leader.kill()
        self.wait_for_leader([node for node in self.nodes if node is not leader], not_id=leader.id)
        writer.wait_past(now_ms() + 500)
        leader.start().wait_started()

    def run_disaster(self, writer):
        """Kills leaders, interrupts the archive storage, deletes a prefix, and finally destroys all disks.

        Returns three times in ms: just before the delete, just after it, and the time up to which the archive has every write."""
        writer.wait_past(now_ms() + 1000)
        self.kill_leader(writer)
        with self.outage():
            outage_start = now_ms()
            writer.wait_past(outage_start + self.outage_ms // 4)
            self.kill_leader(writer)  # This leader has entries that it could not upload.
            writer.wait_past(outage_start + self.outage_ms)
        outage_end = now_ms()
        wait_for("the archive to catch up", lambda: archives.end_of(self.url)["time_ms"] > outage_end)
        before = now_ms()
        writer.wait_past(before + 200)
        wait_for("the delete", lambda: large_state.transact(self.nodes[0], large_state.delete_by_prefix()) is not None)
        deleted = now_ms()
        wait_for("writes after the delete", lambda: len(writer.begun_after(deleted) & writer.acknowledged_before(now_ms())) > 10)
        archived = now_ms()
        wait_for("these writes in the archive", lambda: archives.end_of(self.url)["time_ms"] > archived)
        self.destroy_disks()
        writer.stop()
        return before, deleted, archived

    def restore_cluster(self, *target):
        """Restores and starts the cluster as an operator would on three machines: the first restore prints the commands for the others."""
        first, *others = self.nodes
        done = metactl("restore", "--from", self.url, *self.key_flags, *target, *archives.members(self.nodes),
                       "--raft-dir", f"1={first.raft_dir}")
        self.assertEqual(0, done.returncode, done.stderr)
        for node in others:
            other = metactl(*archives.printed_command(done.stdout, node))
            self.assertEqual(0, other.returncode, other.stderr)
        self.start_all()

    def test_a_restore_has_every_write_until_the_moment_before_a_delete_or_until_the_end_of_the_archive(self):
        self.start_cluster()
        writer = TimedWriter(self.nodes)
        writer.start()
        self.addCleanup(writer.stop)
        before, deleted, archived = self.run_disaster(writer)
        _, at_end = self.restored_keys("end")
        prefixed = {key for key in writer.begun if key.startswith(large_state.PREFIX)}
        must_be_archived = writer.acknowledged_before(archived)
        self.assertTrue(must_be_archived & writer.begun_after(deleted))
        self.assertEqual(set(), must_be_archived - (prefixed - writer.begun_after(deleted)) - set(at_end))
        self.assertEqual(set(), prefixed & writer.acknowledged_before(before) & set(at_end))

        old, = archives.histories_of(self.url)
        self.assertEqual(([], 1), (old["gaps"], len(old["intervals"])))
        self.check_objects(old)

        moment = ("--to-time", f"@{before // 1000}.{before % 1000:03}")
        self.restore_cluster(*moment)
        restored = keys_of(self.nodes[2].export())
        self.assertTrue(prefixed & set(restored))
        self.assertEqual(set(), writer.acknowledged_before(before) - set(restored))
        self.assertEqual(set(), writer.begun_after(before) & set(restored))

        new = archives.result_of("upsert", "--grpc-api-address", self.nodes[1].grpc_address, "--key", "new", "--value", "v")["result"]
        self.assertGreater(new["seq"], max(seq for seq, _ in at_end.values()) + len(writer.begun))
        # The wait compares indexes, because a full backup that began while the write was in flight has a later time but lacks the write.
        applied = archives.last_applied(self.nodes)
        wait_for("the new history", lambda: any(interval["to"]["index"] >= applied for history in archives.histories_of(self.url)
                                                if history["history"] != old["history"] for interval in history["intervals"]))
        self.destroy_disks()
        first, *_, second = archives.histories_of(self.url)
        self.assertEqual((old["history"], old["objects"], "first"), (first["history"], first["objects"], second["reason"]))
        result, keys = self.restored_keys("second", "--history", second["history"])
        self.assertEqual((second["history"], {**restored, "new": (new["seq"], b"v")}), (result["archive"]["history"], keys))
        self.assertEqual(new["seq"], result["last_seq"])
        result, keys = self.restored_keys("again", *moment)
        self.assertEqual((old["history"], restored), (result["archive"]["history"], keys))
        verified = archives.result_of("backup", "verify", self.url, *self.key_flags, "--temp-dir", self.directory)
        self.assertLessEqual({old["history"], second["history"]}, {one["history"] for one in verified["restorable"]})


class InDirectory(Disaster, ClusterTest):
    """The archive is an encrypted one in a local directory."""

    def setUp(self):
        super().setUp()
        os.mkdir(self.path("volume"))
        self.mount("volume")
        self.url = f"file://{self.path('mount')}/meta"
        write(self.path("key"), secrets.token_hex(32))
        os.chmod(self.path("key"), 0o600)
        self.settings, self.key_flags = {"key_file": self.path("key")}, ("--key-file", self.path("key"))

    def mount(self, target):
        """Atomically points the symbolic link in the archive's path at `target`."""
        os.symlink(target, self.path("next"))
        os.replace(self.path("next"), self.path("mount"))

    @contextlib.contextmanager
    def outage(self):
        self.mount("key")  # "key" is a regular file, so the archiver cannot create a directory below it.
        yield
        self.mount("volume")

    def check_objects(self, history):
        self.assertIsNotNone(history["key_id"])
        full = os.path.join(self.path("volume/meta"), history["intervals"][0]["full_backups"][0]["object"])
        self.assertEqual(1, metactl("verify", "--db", full).returncode)
        refused = metactl("export", "--from", self.url)
        self.assertEqual((1, ""), (refused.returncode, refused.stdout))
        self.assertRegex(refused.stderr, f"is encrypted with the key {history['key_id']}.*--key-file")


class RolledBack(ArchivedCluster, ClusterTest):
    key_flags = ()

    def setUp(self):
        super().setUp()
        self.url, self.settings = f"file://{self.path('archive')}", {"upload_interval": "100ms"}

    def restart_after(self, change_disk):
        """Kills all nodes, calls `change_disk` with the data directory of each, and starts them again."""
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            change_disk(node.raft_dir)
        self.start_all()

    def test_a_cluster_on_old_copies_of_its_disks_begins_a_history_and_both_can_be_restored(self):
        self.start_cluster()
        archives.archived_write(self.nodes, self.url, "common")
        self.restart_after(lambda disk: shutil.copytree(disk, disk + ".copy"))
        for _ in range(5):
            self.nodes[0].put("lost", "v")
        lost = archives.archived_write(self.nodes, self.url, "lost")

        def roll_back(disk):
            shutil.rmtree(disk)
            os.rename(disk + ".copy", disk)

        self.restart_after(roll_back)
        self.nodes[0].put("new", "v")
        applied = archives.last_applied(self.nodes)

        def diverged():
            return [one for one in archives.histories_of(self.url)[1:] if one["intervals"] and one["intervals"][0]["to"]["index"] >= applied]

        wait_for("the new history", diverged)
        self.destroy_disks()
        old, new = archives.histories_of(self.url)[0], diverged()[-1]
        self.assertEqual((lost["history"], "diverged"), (old["history"], archives.histories_of(self.url)[1]["reason"]))
        self.assertRegex(metactl("backup", "status", self.url).stderr,
                         rf"WARN: a restore needs more than the URL: the histories {old['history']}, .*{new['history']} end .* --history\n")
        refused = metactl("export", "--from", self.url)
        self.assertEqual((1, ""), (refused.returncode, refused.stdout))
        self.assertRegex(refused.stderr, f"(?s)ambiguous.*{old['history']}.*{new['history']}.*--history")
        self.assertEqual(["common", "lost"], list(self.restored_keys("old", "--to-time", lost["time"])[1]))
        result, keys = self.restored_keys("new", "--history", new["history"])
        self.assertEqual(["common", "new"], list(keys))
        self.assertGreater(result["last_seq"], 10**12)
        archives.result_of("backup", "verify", self.url, "--temp-dir", self.directory)


class InS3(Disaster, ClusterTest):
    settings, key_flags = {"allow_unencrypted": True}, ()
    server_class = s3_server.S3Server
    outage_ms = 20_000  # Testing the long outage with one S3 server is enough.

    def setUp(self):
        self.server = self.enterContext(self.server_class())
        super().setUp()
        self.server.make_bucket("backups")
        self.url = self.server.url("backups", "meta")
        self.enterContext(mock.patch.dict(os.environ, self.server.environment(), clear=True))

    @contextlib.contextmanager
    def outage(self):
        self.server.stop()
        yield
        self.server.start()

    def check_objects(self, history):
        listed = [line.split()[2:] for line in self.server.aws("s3", "ls", "--recursive", "s3://backups/meta/").decode().splitlines()
                  if not line.endswith(".origin")]
        self.assertEqual((history["objects"], history["bytes"]), (len(listed), sum(int(size) for size, _ in listed)))
        full = history["intervals"][0]["full_backups"][0]
        self.server.aws("s3", "cp", f"s3://backups/meta/{full['object']}", self.path("full.rows.zst"))
        verified = metactl("verify", "--db", self.path("full.rows.zst"), "--state-hash", full["state_hash"])
        self.assertEqual(0, verified.returncode, verified.stderr)


class InSeaweed(InS3):
    server_class = s3_server.SeaweedServer
    outage_ms = Disaster.outage_ms


if __name__ == "__main__":
    if sys.argv[1:] in ([], ["InS3"], ["InSeaweed"]) and not s3_server.is_available():
        print(f"left out: {s3_server.INSTALL_HINT}")
        if sys.argv[1:]:
            sys.exit(77)
        sys.argv += ["InDirectory", "RolledBack"]
    unittest.main()

"""Tests `backup status`, `verify`, `prune`, `restore --from` and `export --from` on intact and corrupted copies of one small archive."""

import ctypes
import fcntl
import glob
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import archives
from harness import BIN, ClusterTest, Node, keys_of, metactl, read, wait_for, write


def restart(node, full_interval):
    """Restarts the node with another interval between full backups."""
    node.stop()
    write(node.config, re.sub(r'full_interval = ".*"', f'full_interval = "{full_interval}"', read(node.config)))
    node.start().wait_ready()


def zstd(verb, data):
    """Compresses or decompresses a small object with libzstd, which the programs also use. `verb` is `compress` or `decompress`."""
    out = ctypes.create_string_buffer(1 << 16)
    size = getattr(ctypes.CDLL("libzstd.so.1"), f"ZSTD_{verb}")(out, ctypes.c_size_t(len(out)), data, ctypes.c_size_t(len(data)), 1)
    assert size > 0
    return out.raw[:size]


def full_backups_in(root):
    return sorted(glob.glob(f"{root}/*/*/full/*.rows.zst"))


class ArchiveTest(ClusterTest):
    """Each test gets a copy of one archive, which holds a full backup, the keys a, b and c, a second full backup, and the keys d and e."""

    @classmethod
    def setUpClass(cls):
        home = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="metasrv-e2e-"))
        cls.original = os.path.join(home, "archive")
        url = "file://" + cls.original
        node = Node(home, 1, single=True, template=archives.template(url=url, upload_interval="100ms", full_interval="1h"))
        cls.addClassCleanup(node.kill)
        node.start().wait_ready()
        wait_for("the first full backup", lambda: archives.status(url))
        # `after` maps each key to the end of the archive (index, time and history) right after the write of that key.
        cls.after = {key: archives.archived_write([node], url, key) for key in "abc"}
        restart(node, "1s")
        wait_for("the second full backup", lambda: len(full_backups_in(cls.original)) > 1)
        restart(node, "1h")
        cls.after.update({key: archives.archived_write([node], url, key) for key in "de"})
        cls.state_hash = json.loads(node.http("/v1/cluster/state_hash")[1])["state_hash"]
        node.stop()
        for full in full_backups_in(cls.original)[1:-1]:
            for path in glob.glob(full.removesuffix(".rows.zst") + ".*"):
                os.remove(path)
        cls.history = cls.after["e"]["history"]

    def setUp(self):
        super().setUp()
        self.root = shutil.copytree(self.original, self.path("archive"))
        self.url = "file://" + self.root
        self.raft_dir = self.path("restored")

    def index(self, key):
        """Returns the index of the log entry that wrote `key`, as a command-line argument."""
        return str(self.after[key]["index"])

    def log_object(self, key):
        """Returns the path of the archived log object that ends with the write of `key`."""
        path, = glob.glob(f"{self.root}/*/*/log/**/{self.after[key]['index']:020}-*", recursive=True)
        return path

    def restore(self, *flags, **options):
        return metactl("restore", "--from", self.url, "--initial-cluster", "1=localhost:1", "--raft-dir", f"1={self.raft_dir}",
                       "--overwrite", *flags, **options)

    def restored_keys(self):
        self.assertEqual(["df_meta"], os.listdir(self.raft_dir))
        return "".join(keys_of(metactl("export", "--raft-dir", self.raft_dir).stdout))

    def expect_restored(self, keys, *flags, **options):
        done = self.restore(*flags, **options)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertEqual(keys, self.restored_keys())
        return done

    def expect_error(self, done, pattern):
        self.assertEqual(1, done.returncode, done.stdout + done.stderr)
        self.assertRegex(done.stderr, "(?s)Error: .*" + pattern)

    def verify(self, *flags):
        """Runs `backup verify`. Returns its exit status, the last index of each restorable range, and its findings."""
        done = metactl("backup", "verify", self.url, "--temp-dir", self.directory, "--output", "json", *flags)
        self.assertEqual([], glob.glob(self.path("metactl-*")))
        result = json.loads(done.stdout)
        return done.returncode, [one["to"]["index"] for one in result["restorable"]], result["findings"]

    def verify_during(self, change):
        """Runs `backup verify`, and calls `change` after the tool has first listed the archive. Returns the exit status and the output."""
        os.mkfifo(self.path("stderr"))
        reader = os.open(self.path("stderr"), os.O_RDWR | os.O_NONBLOCK)
        self.addCleanup(os.close, reader)
        # Fill the pipe, so that the tool blocks when it prints its first line, which it does after the listing.
        os.write(reader, b" " * fcntl.fcntl(reader, fcntl.F_GETPIPE_SZ))
        with open(self.path("stderr"), "w") as stderr:
            tool = subprocess.Popen([os.path.join(BIN, "databend-metactl"), "backup", "verify", self.url], stdout=subprocess.PIPE, stderr=stderr)
        self.addCleanup(tool.kill)
        wait_for("the listing", lambda: "pipe" in read(f"/proc/{tool.pid}/wchan"))
        change()
        os.read(reader, 1 << 20)
        output = tool.communicate()[0].decode()
        return tool.returncode, output

    def truncate(self, path):
        os.truncate(path, os.path.getsize(path) - 3)

    def change_state_hash(self, path):
        """Flips a bit of the state hash in a log object. The first byte is the length of the first record, and the hash ends that record."""
        content = bytearray(zstd("decompress", pathlib.Path(path).read_bytes()))
        content[content[0]] ^= 1
        pathlib.Path(path).write_bytes(zstd("compress", bytes(content)))

    def copy_history(self, folder):
        """Copies the first history to `folder`, as if a second leader or cluster had written it. Returns the path of the copy."""
        history, = glob.glob(f"{self.root}/*/*-first")
        return shutil.copytree(history, os.path.join(os.path.dirname(history), folder))

    def test_status_prints_the_interval_the_full_backups_the_size_and_foreign_objects(self):
        write(os.path.join(self.root, "notes.txt"), "")
        text = metactl("backup", "status", self.url).stdout
        end = f"{self.after['e']['time']} (entry {self.index('e')})"
        self.assertRegex(text, rf"  History {self.history}\n    Began: .*new.*\n    Encryption: none\n    Size: .* in \d+ objects\n"
                               rf"    Restorable: .* to {re.escape(end)}, .*s ago\n(      Full backup: .*\n){{2}}"
                               rf"Lineage:\n  {self.history}: began empty\nSize: ")
        self.assertIn(f"Foreign objects: 1, which are ignored\nEnd: {end} of history {self.history}, ", text)
        objects = glob.glob(f"{self.root}/**/*.zst", recursive=True)
        self.assertEqual(sum(map(os.path.getsize, objects)), archives.status(self.url)["bytes"])

    def test_an_absent_or_empty_archive_and_a_bad_url_are_errors_that_create_nothing(self):
        os.mkdir(self.path("empty"))
        for self.url, error in ((f"file://{self.path('absent')}", "does not exist"), (f"file://{self.path('empty')}", "it is empty"),
                                (f"file://{self.directory}", "none of its objects"), ("ftp://user:secret@host/", "invalid archive URL")):
            for done in (metactl("backup", "status", self.url), metactl("backup", "verify", self.url), self.restore(),
                         metactl("export", "--from", self.url, "--db", self.path("out"))):
                self.expect_error(done, error)
                self.assertNotIn("secret", done.stderr)
        self.assertEqual(["archive", "empty"], sorted(os.listdir(self.directory)))

    def test_an_archive_whose_copy_has_only_begun_is_incomplete_and_not_empty(self):
        history, = glob.glob(f"{self.root}/*/*/full")
        shutil.rmtree(os.path.dirname(history))
        os.makedirs(history)
        write(f"{history}/.partial", "")
        self.expect_error(self.restore(), "is incomplete")

    def test_a_restore_reaches_the_end_an_index_or_a_time_and_says_what_it_understood(self):
        done = self.expect_restored("abcde")
        self.assertIn(f"History: {self.history}\nReached: {self.after['e']['time']} (entry {self.index('e')})\nTables: 0\n", done.stdout)
        self.assertIn("LastSeq: 5\n", done.stdout)
        self.assertIn("vacuum", done.stderr)
        self.expect_restored("ab", "--to-index", self.index("b"))
        time = self.after["d"]["time"]
        done = self.expect_restored("abcd", "--to-time", time, env={**os.environ, "TZ": "Asia/Tokyo"})
        self.assertRegex(done.stderr, rf"Up to: .* \(\+09:00\), {time[:-1].replace('T', ' ')} UTC\n")
        self.expect_restored("a", "--to-time", f"@{(self.after['b']['time_ms'] - 1) / 1000:.3f}")

    def test_an_explicit_bump_overrides_the_seq_with_a_warning_if_it_is_too_small(self):
        done = self.expect_restored("ab", "--to-index", self.index("b"), "--bump-seq", "1")
        self.assertIn("LastSeq: 3\n", done.stdout)
        self.assertIn("WARN: this history has used seqs up to 5", done.stderr)
        self.assertNotIn("WARN", self.restore("--to-index", self.index("b"), "--bump-seq", "3").stderr)

    def test_the_printed_command_gives_the_same_cluster_after_the_archive_has_grown(self):
        nodes = [self.node(1), self.node(2)]
        newest = self.log_object("e")
        os.rename(newest, self.path("later"))
        first = metactl("restore", "--from", self.url, *archives.members(nodes), "--raft-dir", f"1={nodes[0].raft_dir}")
        os.rename(self.path("later"), newest)
        self.assertEqual(0, metactl(*archives.printed_command(first.stdout, nodes[1])).returncode)
        for node in nodes:
            node.start()
        self.assertEqual("abcd", "".join(keys_of(nodes[1].wait_ready().export())))

    def test_a_target_outside_the_archive_is_refused_with_the_intervals_and_the_remedy(self):
        for flags, error in ((("--to-time", "now"), "after the last archived entry.*{}.*Omit --to-time"),
                             (("--to-index", "999"), "after the last archived entry.*{}.*Omit --to-index"),
                             (("--to-time", "1h ago"), "before the oldest full backup.*{}.*Choose --to-time"),
                             (("--to-time", "teatime"), "--to-time: .*teatime"),
                             (("--history", "12"), "8 hexadecimal digits"),
                             (("--history", "00000000"), f"none of the archive's histories: {self.history}"),
                             (("--key-file", self.path("absent")), "cannot read --key-file")):
            self.expect_error(self.restore(*flags), error.format(f"history {self.history}: .* to {self.after['e']['time']}"))
        self.assertFalse(os.path.exists(self.raft_dir))

    def test_histories_that_disagree_need_a_choice(self):
        self.copy_history("0000000002-0000abcd-diverged")
        self.expect_error(self.restore("--to-index", self.index("b")), f"ambiguous.*{self.history}.*0000abcd.*--history")
        done = self.expect_restored("ab", "--to-index", self.index("b"), "--history", "0000abcd")
        self.assertIn("History: 0000abcd\n", done.stdout)
        self.assertEqual((0, [self.after["e"]["index"]], []), self.verify("--history", "0000abcd"))

    def test_a_history_without_a_complete_full_backup_is_shown_and_not_restored(self):
        for path in glob.glob(f"{self.root}/*/*/full/*"):
            if not path.endswith(".rows.zst"):
                os.remove(path)
        shown = metactl("backup", "status", self.url)
        self.assertIn("Restorable: nothing, because no full backup is complete", shown.stdout)
        for done in (shown, self.restore()):
            self.expect_error(done, "no complete full backup")
        self.assertEqual((1, []), self.verify()[:2])

    def test_verify_fails_if_the_newest_writes_have_no_full_backup_or_are_too_old(self):
        self.assertEqual(0, self.verify("--max-age", "1h")[0])
        self.assertIn("--max-age is 10ms", self.verify("--max-age", "10ms")[2][0])
        shutil.rmtree(self.copy_history("0000000002-0000abcd-gap") + "/full")
        self.assertEqual(0, self.verify()[0])
        os.remove(glob.glob(f"{self.root}/*/*-first/log/**/{self.after['e']['index']:020}-*", recursive=True)[0])
        status, _, (finding,) = self.verify()
        self.assertEqual(1, status)
        self.assertIn("0000abcd has no complete full backup", finding)

    def test_verify_succeeds_while_a_prune_deletes_objects(self):
        status, output = self.verify_during(lambda: archives.result_of("backup", "prune", self.url, "--keep", "10ms", "--apply"))
        self.assertIn("FullBackups: 1\n", output)
        self.assertEqual(0, status)

    def test_verify_waits_for_the_log_that_a_full_backup_has_overtaken_and_fails_if_it_never_arrives(self):
        for path in glob.glob(f"{self.root}/*/*/log/**/*.zst", recursive=True):
            if int(os.path.basename(path).partition("-")[0]) > self.after["a"]["index"]:
                os.remove(path)
        status, _, (finding,) = self.verify()
        self.assertEqual(1, status)
        self.assertIn("lacks log objects", finding)

        status, output = self.verify_during(lambda: shutil.copytree(self.original, self.root, dirs_exist_ok=True))
        self.assertIn(f"(entry {self.index('e')})\n", output)
        self.assertEqual(0, status)

    def test_prune_prints_a_plan_first_and_keeps_the_last_restorable_state(self):
        self.assertEqual("Nothing to delete.\n", metactl("backup", "prune", self.url, "--keep", "1d").stdout)
        self.assertRegex(metactl("backup", "prune", self.url, "--keep", "10ms").stdout, f"History {self.history} .*what precedes .*\n.*--apply")
        self.assertEqual(2, len(full_backups_in(self.root)))
        self.assertTrue(archives.result_of("backup", "prune", self.url, "--keep", "10ms", "--apply")["applied"])
        self.assertEqual(1, len(full_backups_in(self.root)))
        self.expect_restored("abcde")
        self.expect_error(metactl("backup", "prune", self.url, "--history", self.history, "--apply"), "no other history")

    def test_prune_deletes_a_former_clusters_history_only_by_name_while_a_restore_could_select_it(self):
        former = f"{self.root}/{'0' * 15}1"
        shutil.copytree(glob.glob(f"{self.root}/*/*-first")[0], f"{former}/0000000001-0000abcd-first")
        self.assertIn("0000abcd keeps its end", metactl("backup", "prune", self.url, "--keep", "10ms", "--apply").stderr)
        archives.result_of("backup", "prune", self.url, "--history", "0000abcd", "--apply")
        self.assertFalse(os.path.exists(former))
        self.expect_restored("abcde")

    def test_prune_keeps_the_backup_before_a_corrupt_one(self):
        self.truncate(full_backups_in(self.root)[-1])
        self.assertIn("replaces no older backup", metactl("backup", "prune", self.url, "--keep", "10ms", "--apply").stderr)
        self.expect_restored("abcde")

    def test_a_time_is_refused_with_its_bounds_while_the_clock_of_the_store_contradicts_it(self):
        for path in glob.glob(f"{self.root}/**/*.zst", recursive=True):
            os.utime(path, (os.path.getmtime(path) - 3600,) * 2)
        moment = ("--to-time", f"@{self.after['b']['time_ms'] / 1000:.3f}")
        self.expect_error(self.restore(*moment), f"in doubt.*between entries \\d+ and {self.index('e')}.*--ignore-store-clock")
        self.assertIn("puts --to-time in doubt", metactl("backup", "verify", self.url).stderr)
        self.expect_restored("ab", *moment, "--ignore-store-clock")

    def test_a_restore_to_a_time_warns_of_writes_that_were_stored_much_later(self):
        late = self.log_object("b")
        os.utime(late, (os.path.getmtime(late) + 3600,) * 2)
        done = self.expect_restored("ab", "--to-time", f"@{self.after['b']['time_ms'] / 1000:.3f}")
        self.assertIn("was stored only at", done.stderr)

    def test_a_restore_falls_back_from_a_corrupt_full_backup_to_an_older_one(self):
        older, newer = full_backups_in(self.root)
        self.truncate(newer)
        self.assertRegex(self.expect_restored("abcde").stderr, f"WARN: .*{os.path.basename(newer)}.*older full backup")
        self.assertEqual((0, [self.after["e"]["index"]], []), self.verify())
        self.assertRegex(metactl("backup", "verify", self.url).stderr, f"WARN: .*{os.path.basename(newer)}")
        self.truncate(older)
        self.assertEqual(1, self.verify()[0])
        self.expect_error(self.restore(), "no good full backup.*All directories are as before")
        self.assertEqual("abcde", self.restored_keys())

    def test_a_corrupt_log_object_names_the_last_good_index_and_verify_goes_on_after_it(self):
        self.truncate(self.log_object("b"))
        self.expect_error(self.restore("--to-index", self.index("c")), f"is corrupt.*--to-index {self.index('a')}\\.")
        self.expect_restored("a", "--to-index", self.index("a"))
        status, ends, findings = self.verify()
        self.assertEqual((1, [self.after["a"]["index"], self.after["e"]["index"]], 1), (status, ends, len(findings)))

    def test_a_missing_log_object_is_a_gap(self):
        os.remove(self.log_object("b"))
        self.assertRegex(metactl("backup", "status", self.url).stdout, rf"Gap: .*\(entry {self.index('a')}\) to .*: log objects are missing")
        self.expect_error(self.restore("--to-time", self.after["b"]["time"]), "is in a gap")
        self.expect_restored("abcde")
        self.assertEqual(1, self.verify()[0])

    def test_a_missing_log_object_does_not_silently_shorten_a_restore_to_the_end(self):
        os.remove(self.log_object("d"))
        refused = self.restore()
        self.expect_error(refused, "goes on to .* is missing")
        self.expect_restored("abc", *re.search(r"--history \w+ --to-index \d+", refused.stderr)[0].split())
        self.assertEqual(1, len(archives.histories_of(self.url)[0]["gaps"]))
        self.assertEqual(1, self.verify()[0])

    def test_only_a_mismatch_of_the_last_state_hash_refuses_a_restore(self):
        self.change_state_hash(self.log_object("d"))
        self.assertIn("records another state hash", self.expect_restored("abcde").stderr)
        self.expect_error(self.restore("--to-index", self.index("d")), "--ignore-state-hash")
        self.expect_restored("abcd", "--to-index", self.index("d"), "--ignore-state-hash")
        status, _, (finding,) = self.verify()
        self.assertEqual(1, status)
        self.assertIn(os.path.basename(self.log_object("d")), finding)

    def test_an_export_is_a_plain_backup_with_the_seq_of_that_instant(self):
        done = metactl("export", "--from", self.url, "--to-time", self.after["b"]["time"], "--temp-dir", self.directory)
        self.assertEqual({"a": (1, b"v"), "b": (2, b"v")}, keys_of(done.stdout))
        result = archives.result_of("export", "--from", self.url, "--db", self.path("end.jsonl.zst"))
        self.assertEqual(self.state_hash, result["archive"]["state_hash"])
        self.assertEqual(5, archives.result_of("verify", "--db", self.path("end.jsonl.zst"), "--state-hash", self.state_hash)["last_seq"])
        self.assertEqual(["archive", "end.jsonl.zst"], sorted(os.listdir(self.directory)))
        self.expect_error(metactl("export", "--from", self.url, "--output", "json"), "needs --db")

    def test_the_temporary_state_of_a_killed_run_is_removed_and_that_of_a_running_one_stays(self):
        for name in ("metactl-replay-1/state", "metactl-replay-2", "metactl-replay-notes"):
            os.makedirs(self.path(f"temp/{name}"))
        running = os.open(self.path("temp/metactl-replay-2"), os.O_RDONLY)
        self.addCleanup(os.close, running)
        fcntl.flock(running, fcntl.LOCK_EX)
        self.assertEqual(0, metactl("export", "--from", self.url, "--temp-dir", self.path("temp")).returncode)
        self.assertEqual(["metactl-replay-2", "metactl-replay-notes"], sorted(os.listdir(self.path("temp"))))
        self.expect_error(metactl("export", "--from", self.url, "--temp-dir", self.path("absent")), "absent.*--temp-dir")

    def test_a_restore_replays_in_its_own_directory_and_needs_no_temporary_one(self):
        self.expect_restored("abcde", "--temp-dir", self.path("absent"))


if __name__ == "__main__":
    unittest.main()

"""Backup and restore with the real programs and a real backup."""

import gzip
import json
import os
import re
import subprocess
import sys
import unittest

from harness import BIN, V003, V004, ClusterTest, free_port, keys_of, metactl, read, wait_for, write

sys.path.insert(0, os.path.dirname(V003))
import make_golden  # noqa: E402

# How one process can have mounts of its own, as in a container.
MOUNTING = [way for way in (["unshare", "--mount"], ["unshare", "--mount", "--map-root-user"])
            if subprocess.run([*way, "true"], capture_output=True, check=False).returncode == 0]


class Backup(ClusterTest):
    def import_file(self, directory, *arguments, db=V003):
        result = metactl("import", "--raft-dir", directory, "--db", db, *arguments)
        self.assertEqual((0, ""), (result.returncode, result.stdout), result.stderr)
        return result.stderr

    def export_directory(self, directory):
        result = metactl("export", "--raft-dir", directory)
        self.assertEqual(0, result.returncode, result.stderr)
        return result.stdout

    def test_the_golden_file_is_what_the_rules_make_of_the_genuine_backup(self):
        self.assertEqual(read(V004), make_golden.golden(read(V003).splitlines()))

    def test_import_and_export_give_the_golden_bytes_and_are_a_fixed_point(self):
        report = self.import_file(self.path("a"))
        path = re.search(r"^V004: Imported 165 records, snapshot: (1-0-83-\d{13}); snapshot_path: (\S+/df_meta/V004/snapshot/\1\.snap);",
                         report, re.MULTILINE)[2]
        self.assertTrue(os.path.isfile(path), path)
        self.assertTrue(report.endswith("Finished import, max_log_id: 'T1-N0.83'\n"), report)
        self.assertEqual(read(V004), self.export_directory(self.path("a")))
        self.import_file(self.path("b"), db=V004)
        self.assertEqual(read(V004), self.export_directory(self.path("b")))

    def test_import_reads_standard_input_and_export_writes_a_file(self):
        result = metactl("import", "--raft-dir", self.path("a"), stdin=read(V003))
        self.assertEqual(0, result.returncode, result.stderr)
        self.assertIn("From: <stdin>", result.stderr)
        result = metactl("export", "--raft-dir", self.path("a"), "--db", self.path("out"))
        self.assertEqual((0, ""), (result.returncode, result.stdout))
        self.assertIn("Exported 167 records\n", result.stderr)
        self.assertEqual(read(V004), read(self.path("out")))

    def test_a_directory_is_exported_while_no_node_answers(self):
        self.import_file(self.path("a"))
        nodes = f"127.0.0.1:{free_port()},127.0.0.1:{free_port()}"
        for done in (metactl("--export", "--raft-dir", self.path("a"), env={**os.environ, "METASRV_GRPC_API_ADDRESS": nodes}),
                     metactl("--grpc-api-address", nodes, "export", "--raft-dir", self.path("a"))):
            self.assertEqual((0, read(V004)), (done.returncode, done.stdout), done.stderr)

    @unittest.skipUnless(MOUNTING, "this system lets nobody mount a file here")
    def test_a_file_that_nothing_can_replace_receives_the_lines_itself(self):
        self.import_file(self.path("a"))
        root, backup = self.path("root"), self.path("root/backup")
        os.mkdir(root)
        export = [os.path.join(BIN, "databend-metactl"), "export", "--raft-dir", self.path("a"), "--db", backup]
        # `docker run -v $PWD/backup:/backup` does this, the second one with `--read-only`.
        for seal in ("", 'mount -o remount,bind,ro "$0" && '):
            write(backup, 2 * read(V004))
            mounts = f'mount --bind "$0" "$0" && mount --bind "$0/backup" "$0/backup" && {seal} exec "$@"'
            done = subprocess.run([*MOUNTING[0], "sh", "-c", mounts, root, *export], capture_output=True, text=True, check=False)
            self.assertEqual((0, read(V004)), (done.returncode, read(backup)), done.stderr)
            self.assertEqual(["backup"], os.listdir(root))

    def test_a_binary_backup_of_a_node_or_a_directory_serves_every_reader_and_turns_into_json(self):
        node = self.node(1, single=True).start().wait_started()
        for key in "abc":
            node.put(key, key)
        expected = keys_of(node.export())
        self.assertEqual(0, node.ctl("export", "--db", self.path("online.rows.zst")).returncode)
        node.stop()
        self.assertEqual(0, metactl("export", "--raft-dir", node.raft_dir, "--db", self.path("offline.rows.zst")).returncode)
        for name in "online", "offline":
            renamed = self.path(f"{name}.backup")
            os.rename(self.path(f"{name}.rows.zst"), renamed)
            self.assertIn("LogEntries: 0\n", metactl("verify", "--db", renamed).stdout)
            self.assertEqual(expected, keys_of(metactl("export", "--from", renamed).stdout))
            self.import_file(self.path(name), db=renamed)
            self.assertEqual(expected, keys_of(self.export_directory(self.path(name))))

    def test_filter_tenant_gives_the_same_records_in_both_forms(self):
        def filtered(source, target):
            done = metactl("filter-tenant", "--tenant", "test_tenant", "--unmarked", "keep", "--input", source, "--output", self.path(target))
            self.assertEqual(0, done.returncode, done.stderr)
            return keys_of(metactl("export", "--from", self.path(target)).stdout)

        self.assertEqual(0, metactl("export", "--from", V004, "--db", self.path("all.rows.zst")).returncode)
        expected = filtered(V004, "tenant.jsonl")
        self.assertTrue(expected)
        self.assertEqual(expected, filtered(self.path("all.rows.zst"), "tenant.rows.zst"))

    def test_a_backup_is_read_however_it_was_saved(self):
        text = read(V004)
        self.import_file(self.path("original"))
        self.assertEqual(0, metactl("export", "--raft-dir", self.path("original"), "--db", self.path("packed.zst")).returncode)
        with open(self.path("packed.zst"), "rb") as file:
            packed = file.read()
        windows = text.replace("\n", "\r\n")
        half = text.index("\n", len(text) // 2)
        # pzstd writes a frame without data before each one that has some.
        size = b"\x50\x2a\x4d\x18" + (4).to_bytes(4, "little") + len(packed).to_bytes(4, "little")
        forms = {
            "Notepad": ("a.jsonl", ("\ufeff" + windows).encode()),
            "`>` of PowerShell": ("b.jsonl", ("\ufeff" + windows + "\r\n").encode("utf-16-le")),
            "UTF-16, the other way round": ("c.jsonl", ("\ufeff" + text).encode("utf-16-be")),
            "blank lines at the end": ("e.jsonl", (text + "\n \t\n\r\n").encode()),
            "gzip in several members": ("f.gz", gzip.compress(text[:half].encode()) + gzip.compress(text[half:].encode())),
            "gzip of Windows": ("g.gz", gzip.compress(("\ufeff" + windows).encode("utf-16-le"))),
            "pzstd": ("h.zst", size + packed + size[:4] + bytes(4)),
        }
        for what, (name, content) in forms.items():
            with self.subTest(what=what):
                with open(self.path(name), "wb") as file:
                    file.write(content)
                self.assertEqual(0, metactl("verify", "--db", self.path(name)).returncode)
                self.import_file(self.path(what), db=self.path(name))
                self.assertEqual(text, self.export_directory(self.path(what)))

    def test_expiry_entries_of_a_running_node_have_the_seq_of_their_record(self):
        def expiries(text):
            entries = [json.loads(line)[1].get("Expire") for line in text.splitlines()]
            return {entry["value"]["key"]: (entry["key"]["seq"], entry["value"]["seq"]) for entry in entries if entry}

        node = self.node(1, single=True).start().wait_started()
        node.put("lasting", "v")
        put = 'assert(grpc:transaction(metactl.new_txn({}, {metactl.put_op("lock", "v", 600)})))'
        result = metactl("lua", stdin=f'local grpc = metactl.new_grpc_client("{node.grpc_address}")\n{put}')
        self.assertEqual(0, result.returncode, result.stderr)
        seq = keys_of(node.export())["lock"][0]
        self.assertGreater(seq, 1)
        self.assertEqual({"lock": (seq, seq)}, expiries(node.export()))
        node.stop()
        backup = self.export_directory(node.raft_dir)
        self.assertEqual({"lock": (seq, seq)}, expiries(backup))
        self.assertEqual(0, metactl("import", "--raft-dir", self.path("copy"), stdin=backup).returncode)
        self.assertEqual(backup, self.export_directory(self.path("copy")))

    def test_the_flag_only_form_of_old_does_the_same(self):
        result = metactl("--import", "--raft-dir", self.path("a"), "--db", V003)
        self.assertEqual(0, result.returncode, result.stderr)
        result = metactl("--export", "--raft-dir", self.path("a"))
        self.assertEqual((0, read(V004)), (result.returncode, result.stdout))

    def test_an_empty_directory_exports_five_lines_and_keeps_the_id_it_was_given(self):
        for arguments in (["--id", "7"], []):
            result = metactl("export", "--allow-stale", "--raft-dir", self.path("new"), *arguments)
            self.assertEqual(['["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}]',
                              '["raft_log",{"NodeId":7}]', '["raft_log",{"Vote":null}]',
                              '["raft_log",{"Committed":null}]', '["raft_log",{"Purged":null}]'], result.stdout.splitlines())

    def test_a_failed_import_leaves_the_old_data(self):
        self.import_file(self.path("a"))
        lines = read(V003).splitlines(keepends=True)
        for broken in ([lines[0].replace("V003", "V100")], lines[1:], lines[:40] + ["not json\n"] + lines[40:], [],
                       lines[:30] + lines[31:]):
            result = metactl("import", "--raft-dir", self.path("a"), stdin="".join(broken))
            self.assertEqual(1, result.returncode)
            self.assertIn("Error: ", result.stderr)
            self.assertEqual(read(V004), self.export_directory(self.path("a")))

    def test_import_replaces_the_data_and_keeps_other_files(self):
        os.makedirs(self.path("a"))
        with open(self.path("a/notes.txt"), "w", encoding="utf-8") as file:
            file.write("mine")
        self.import_file(self.path("a"))
        header = read(V004).splitlines()[0] + "\n"
        self.assertEqual(0, metactl("import", "--allow-incomplete", "--raft-dir", self.path("a"), stdin=header).returncode)
        self.assertEqual({}, keys_of(metactl("export", "--allow-stale", "--raft-dir", self.path("a")).stdout))
        self.assertEqual("mine", read(self.path("a/notes.txt")))

    def test_a_member_list_without_this_node_is_refused_and_nothing_is_touched(self):
        result = metactl("import", "--raft-dir", self.path("a"), "--db", V003, "--id=4", "--initial-cluster", "1=localhost:29103",
                         "--initial-cluster", "2=localhost:29203")
        self.assertEqual(1, result.returncode)
        self.assertIn("node id (4) has to be one of cluster member([1, 2])", result.stderr)
        self.assertFalse(os.path.exists(self.path("a")))

    def test_a_server_on_an_imported_directory_exports_the_same_bytes_before_it_has_a_leader(self):
        node = self.node(1)
        self.import_file(node.raft_dir)
        node.start("--heartbeat-interval", "100000")
        wait_for("the gRPC port", lambda: node.must_live() and node.ctl("status").returncode == 0)
        self.assertEqual(read(V004), node.export())
        for command in (["import", "--db", V003], ["export"]):
            result = metactl(command[0], "--raft-dir", node.raft_dir, *command[1:])
            self.assertEqual(1, result.returncode)
            self.assertIn("already locked by another process", result.stderr)
        self.assertEqual(read(V004), node.export())

    def test_a_single_node_serves_a_restored_backup(self):
        port = free_port()
        node = self.node(1, raft_port=port)
        self.import_file(node.raft_dir, "--id=1", "--initial-cluster", f"1=localhost:{port}")
        node.start().wait_started()
        self.assertEqual(b"87", node.get("__fd_table/1/nation"))
        self.assertEqual(keys_of(read(V004), lasting=True), keys_of(node.export()))  # the rest expired years ago
        node.put("after/restore", "x")
        running = node.export()
        self.assertEqual(0, node.stop())
        offline = self.export_directory(node.raft_dir)
        without_commit_point = [line for line in running.splitlines() if '{"Committed"' not in line]
        self.assertEqual(without_commit_point, [line for line in offline.splitlines() if '{"Committed"' not in line])


if __name__ == "__main__":
    unittest.main(verbosity=2)

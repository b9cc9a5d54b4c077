"""Tests the command `filter-tenant`: its files, exit statuses and output (metactl.md §6.7)."""

import os
import subprocess
import unittest

from harness import BIN, V003, ClusterTest, keys_of, metactl, read, write


class FilterTenant(ClusterTest):
    def run_filter(self, *arguments, **options):
        return metactl("filter-tenant", *arguments, **options)

    def test_a_real_backup_is_cut_down_to_one_tenant(self):
        for tenant, kept in (("test_tenant", 80), ("other", 8)):
            output = self.path(f"{tenant}.jsonl")
            done = self.run_filter("--tenant", tenant, "--input", V003, "--output", output)
            summary = f"filter-tenant: total=166, header=1, raft_log_skipped=85, state_machine=80, kept={kept}, dropped={80 - kept}"
            self.assertEqual((0, "", summary), (done.returncode, done.stdout, done.stderr.splitlines()[-1]))
            lines = read(output).splitlines()
            self.assertEqual(1 + kept, len(lines))
            self.assertLessEqual(set(lines), set(read(V003).splitlines()), "lines are copied as they are")

    def test_a_filtered_backup_starts_a_new_cluster(self):
        done = self.run_filter("--tenant", "test_tenant", stdin=read(V003))
        self.assertEqual(0, done.returncode, done.stderr)
        node = self.node(1)
        member = f"1=localhost:{node.raft}"
        imported = metactl("import", "--raft-dir", node.raft_dir, "--id", "1", "--initial-cluster", member, stdin=done.stdout)
        self.assertEqual(0, imported.returncode, imported.stderr)
        node.start().wait_started()
        self.assertEqual(keys_of(done.stdout, lasting=True), keys_of(node.export(), lasting=True))

    def test_the_backup_of_a_crashed_node_keeps_every_write(self):
        node = self.node(1, single=True).start().wait_started()
        for count in range(5):
            node.put(f"__fd_settings/{'other' if count == 2 else 't1'}/{count}", str(count))
        expected = {key: record for key, record in keys_of(node.export()).items() if "/t1/" in key}
        node.kill()
        crashed, output = self.path("crashed"), self.path("t1")
        self.assertEqual(0, metactl("export", "--raft-dir", node.raft_dir, "--db", crashed).returncode)
        done = self.run_filter("--tenant", "t1", "--input", crashed, "--output", output)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertEqual(expected, keys_of(read(output)))
        self.assertEqual(4, len(expected))
        restored = metactl("restore", "--db", crashed, "--raft-dir", f"1={self.path('new')}", "--initial-cluster", f"1=localhost:{node.raft}")
        state_hash, = (line for line in metactl("verify", "--from", crashed).stdout.splitlines() if line.startswith("StateHash"))
        self.assertIn(state_hash, restored.stdout)
        self.assertEqual(5, len(keys_of(metactl("export", "--raft-dir", self.path("new")).stdout)))

    def test_a_failure_leaves_the_output_as_it_was_and_prints_no_line(self):
        record = '["state_machine/0",{"GenericKV":{"key":"__other/101","value":{"seq":1,"meta":null,"data":[]}}}]\n'
        write(self.path("in"), record)
        write(self.path("out"), "before")
        for arguments in ((), ("--output", self.path("out"))):
            done = self.run_filter("--tenant", "ta", "--input", self.path("in"), *arguments)
            self.assertEqual((1, ""), (done.returncode, done.stdout))
            self.assertIn("Error: did not mark all state machine entries: line 1: __other/101", done.stderr)
        self.assertEqual("before", read(self.path("out")))
        self.assertEqual([], [name for name in os.listdir(self.directory) if "input-" in name])
        same = self.run_filter("--tenant", "ta", "--input", self.path("in"), "--output", self.path("in"), "--unmarked", "keep")
        self.assertEqual((0, record), (same.returncode, read(self.path("in"))))

    def test_an_input_without_a_backup_leaves_the_output_as_it_was(self):
        write(self.path("out"), "before")
        arguments = ("--tenant", "ta", "--output", self.path("out"))
        nothing = self.run_filter(*arguments, stdin="")
        self.assertEqual((1, "Error: no data found"), (nothing.returncode, nothing.stderr.splitlines()[-1]))
        directory = os.open(self.directory, os.O_RDONLY)
        self.addCleanup(os.close, directory)
        unreadable = subprocess.run([os.path.join(BIN, "databend-metactl"), "filter-tenant", *arguments], stdin=directory,
                                    capture_output=True, text=True, check=False)
        self.assertEqual((1, "Error: can not read <stdin>: Is a directory\n"), (unreadable.returncode, unreadable.stderr))
        self.assertEqual((["out"], "before"), (os.listdir(self.directory), read(self.path("out"))))

    def test_a_dry_run_names_every_problem(self):
        lines = [f'["state_machine/0",{{"GenericKV":{{"key":"{key}","value":{{"seq":1,"meta":null,"data":[49]}}}}}}]\n'
                 for key in ("__fd_database/ta/d", "__other/1")]
        done = self.run_filter("--tenant", "ta", "--dry-run", stdin="".join(lines))
        self.assertEqual(1, done.returncode)
        self.assertEqual(3, done.stderr.count("filter-tenant: problem: "), done.stderr)
        self.assertEqual("__fd_database kept=1 dropped=0 unmarked=0\n__other kept=0 dropped=0 unmarked=1\ntenant ta: 1 keys\n", done.stdout)

    def test_a_usage_error_exits_with_status_2(self):
        for arguments in ((), ("--tenant", ""), ("--tenant", "t", "--unmarked", "perhaps")):
            self.assertEqual(2, self.run_filter(*arguments, stdin="").returncode, arguments)


if __name__ == "__main__":
    unittest.main()

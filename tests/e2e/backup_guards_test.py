"""The tools never silently write or accept an empty, stale or truncated backup, and `--bump-seq` names an exact amount."""

import errno
import json
import os
import re
import subprocess
import unittest

from harness import BIN, STABLE_LEADER, TEMPLATE, UNKNOWN_HOST, V004, ClusterTest, free_port, keys_of, metactl, read, wait_for, write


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

    def test_a_node_without_a_leader_is_exported_only_as_a_rescue_which_keeps_the_newer_backup(self):
        first, second, third = self.form_cluster()
        first.put("old", "1")
        self.assertEqual(b"1", third.get("old"))
        third.stop()
        first.put("new", "2")
        good = self.path("good")
        self.assertNotIn("WARN", self.expect_exit(0, second.ctl("export", "--db", good)).stderr)
        self.assertEqual({"old", "new"}, set(keys_of(read(good))))
        first.kill()
        second.kill()
        third.start()
        wait_for("the client port", lambda: third.ctl("status").returncode == 0)
        self.expect_exit(1, third.ctl("export", "--db", good), "could not confirm", "--allow-stale")
        self.expect_exit(1, third.ctl("export", "--require-confirmed", "--db", good), "could not confirm")
        self.assertEqual({"old", "new"}, set(keys_of(read(good))))
        self.expect_exit(0, third.ctl("export", "--allow-stale", "--db", good), "may lack acknowledged writes", f"is kept as {good}.kept-1")
        self.assertIn('"key":"old"', read(good))
        self.assertEqual({"old", "new"}, set(keys_of(read(f"{good}.kept-1"))))

    def test_an_export_passes_over_a_cut_off_node_but_never_takes_another_cluster(self):
        first, second, third = self.form_cluster(template=TEMPLATE + STABLE_LEADER + 'raft_secret = "right"\n')
        third.stop()
        write(third.config, read(third.config).replace('"right"', '"wrong"'))
        third.start().retried_ctl("status")
        first.put("key", "1")
        other = self.node(4, single=True).start().wait_ready()
        self.expect_exit(1, metactl("export", "--endpoints", f"{third.grpc_address},{other.grpc_address}"), "could not confirm")
        done = self.expect_exit(0, metactl("export", "--endpoints", f"{third.grpc_address},{second.grpc_address}"))
        self.assertEqual({"key"}, set(keys_of(done.stdout)))

    def test_a_node_that_has_had_no_leader_since_its_import_exports_the_same_bytes(self):
        nodes = self.form_cluster()
        nodes[0].put("key", "1")
        backup = nodes[0].export()
        self.assertIn('"committed":false', backup, "upstream would resume as the leader")
        for node in nodes:
            node.kill()
        backup = backup.replace('"committed":false', '"committed":true')
        self.expect_exit(0, metactl("import", "--raft-dir", nodes[0].raft_dir, stdin=backup))
        self.assertEqual(backup, metactl("export", "--raft-dir", nodes[0].raft_dir).stdout)
        nodes[0].start()
        wait_for("the client port", lambda: nodes[0].ctl("status").returncode == 0)
        self.assertEqual(backup, self.expect_exit(0, nodes[0].ctl("export"), "no leader since its import").stdout)
        self.expect_exit(1, nodes[0].ctl("export", "--require-confirmed"))

    def test_a_node_that_is_not_filled_gives_no_backup(self):
        write(self.path("good"), read(V004))
        # A node retries a name that does not resolve until its start times out.
        node = self.node(2, join=[f"{UNKNOWN_HOST}:28004"]).start("--wait-leader-timeout", "3600000")
        wait_for("the client port", lambda: node.ctl("status").returncode == 0)
        self.assertEqual("", self.expect_exit(1, node.ctl("export"), "not a member").stdout)
        self.expect_exit(1, node.ctl("export", "--db", self.path("good")), "not filled yet")
        self.assertEqual(read(V004), read(self.path("good")))

    def test_a_directory_without_data_gives_no_backup_and_stays_as_it_is(self):
        os.mkdir(self.path("empty"))
        for name, cause in (("empty", "holds no data"), ("missing", "does not exist")):
            self.assertEqual("", self.expect_exit(1, metactl("export", "--raft-dir", self.path(name)), cause, "--allow-stale").stdout)
        self.assertEqual((["empty"], []), (os.listdir(self.directory), os.listdir(self.path("empty"))))

    def test_an_export_keeps_each_file_that_has_more_and_replaces_any_other(self):
        self.expect_exit(0, metactl("import", "--raft-dir", self.path("full"), "--db", V004))
        whole = metactl("export", "--raft-dir", self.path("full")).stdout
        later_seq = whole.replace(f'"generic-kv","value":{seq_of(whole)}', f'"generic-kv","value":{seq_of(whole) + 1}')
        later_term = re.sub(r'"term":\d+', '"term":99', whole)
        db = self.path("nightly")
        for number, (old, source, cause) in enumerate(((whole, "missing", "has records"), (later_seq, "full", "reaches seq"),
                                                       (later_term, "full", "reaches entry"), ("???\n", "full", "cannot be read")), 1):
            write(db, old)
            self.expect_exit(0, metactl("export", "--allow-stale", "--raft-dir", self.path(source), "--db", db), cause, f"{db}.kept-{number}")
            self.assertEqual(old, read(f"{db}.kept-{number}"))
        self.assertNotIn("kept", self.expect_exit(0, metactl("export", "--raft-dir", self.path("full"), "--db", db)).stderr)

    def test_a_redirected_export_is_private_and_shares_its_file_with_the_shell(self):
        self.expect_exit(0, metactl("import", "--raft-dir", self.path("full"), "--db", V004))
        whole = metactl("export", "--raft-dir", self.path("full")).stdout
        for redirect in ">", ">>":
            script = f'umask 022; rm -f out; {{ "$0" export --raft-dir full; echo end; }} {redirect}out'
            subprocess.run(["sh", "-c", script, os.path.join(BIN, "databend-metactl")], cwd=self.directory, check=True, capture_output=True)
            self.assertEqual((0o600, whole + "end\n"), (os.stat(self.path("out")).st_mode & 0o777, read(self.path("out"))))

    def test_a_redirected_dump_of_the_log_is_private(self):
        self.expect_exit(0, metactl("import", "--raft-dir", self.path("full"), "--db", V004))
        script = 'umask 022; "$0" dump-raft-log-wal --raft-dir full >out'
        subprocess.run(["sh", "-c", script, os.path.join(BIN, "databend-metactl")], cwd=self.directory, check=True, capture_output=True)
        self.assertEqual(0o600, os.stat(self.path("out")).st_mode & 0o777)
        self.assertEqual(metactl("dump-raft-log-wal", "--raft-dir", self.path("full")).stdout, read(self.path("out")))

    def test_a_restore_needs_neither_links_nor_synced_directories(self):
        os.symlink(str(errno.EPERM), self.path("fail-link"))
        os.symlink(str(errno.EINVAL), self.path("fail-sync_directory"))
        command = [os.path.join(BIN, "databend-metactl"), "restore", "--from", V004, "--raft-dir", "1=new", "--initial-cluster", "1=a:1"]
        self.expect_exit(0, subprocess.run(command, cwd=self.directory, env=os.environ | {"LD_PRELOAD": os.environ["METASRV_FAULT_SHIM"]},
                                           capture_output=True, text=True))
        self.assertEqual(set(keys_of(read(V004))), set(keys_of(metactl("export", "--raft-dir", self.path("new")).stdout)))

    def test_verify_import_and_restore_refuse_the_same_files_for_the_same_cause(self):
        whole = read(V004)
        lines = whole.splitlines(keepends=True)
        cuts = ["".join(lines[:1 + next(i for i, line in enumerate(lines) if last in line)])
                for last in ('"LastApplied"', '"LastMembership"', '"Expire"')]
        bad = [(cut, "cut short") for cut in (*cuts, whole[:-2], "?" + whole[1:])]
        bad += [(lines[0], "holds nothing"), (whole.replace(f'"generic-kv","value":{seq_of(whole)}', '"generic-kv","value":1'), "above the last")]
        self.expect_exit(0, metactl("import", "--raft-dir", self.path("data"), "--db", V004))
        before = metactl("export", "--raft-dir", self.path("data")).stdout
        for number, (text, cause) in enumerate(bad):
            with self.subTest(number=number, cause=cause):
                self.expect_exit(1, metactl("verify", stdin=text), cause)
                self.expect_exit(1, metactl("import", "--raft-dir", self.path("data"), stdin=text), cause, "--allow-incomplete")
                self.expect_exit(1, self.restore("data", text, "--overwrite"), cause, "--allow-incomplete")
                self.assertEqual(before, metactl("export", "--raft-dir", self.path("data")).stdout)
                self.expect_exit(0, metactl("import", "--raft-dir", self.path("rescued"), "--allow-incomplete", stdin=text))
                self.expect_exit(0, self.restore("rescued", text, "--overwrite", "--allow-incomplete"))

    def test_a_missing_last_line_feed_is_only_warned_of(self):
        text = read(V004)[:-1]
        for done in (metactl("verify", stdin=text), metactl("import", "--raft-dir", self.path("a"), stdin=text), self.restore("b", text)):
            self.expect_exit(0, done, "WARN: the last line")

    def test_verify_reports_the_state_that_a_backup_with_only_a_log_restores_to(self):
        node = self.node(1, single=True).start().wait_started()
        node.put("a", "1")
        node.put("b", "2")
        log = "".join(line for line in node.export().splitlines(keepends=True) if "state_machine/" not in line)
        write(self.path("log"), log)
        verified = self.expect_exit(0, metactl("verify", "--db", self.path("log"))).stdout
        for line in "LastSeq: 2\n", "GenericKV: 2\n", re.search("StateHash: .*", self.restore("new", log).stdout)[0]:
            self.assertIn(line, verified)
        self.expect_exit(0, metactl("verify", stdin=log), "WARN: the figures lack the writes in the log")

    def test_an_empty_argument_changes_nothing(self):
        node = self.node(1, single=True).start().wait_ready()
        node.put("key", "1")
        at = ("--endpoints", node.grpc_address)
        for command in (("kv", "delete", "", "--prefix", "--yes", *at), ("kv", "delete", "key", "--if-seq", "", *at),
                        ("import", "--raft-dir", "", "--db", V004), ("restore", "--db", V004, "--initial-cluster", "1=a:1", "--raft-dir-root", "")):
            with self.subTest(command):
                self.expect_exit(2, metactl(*command))
        self.assertEqual(b"1", node.get("key"))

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

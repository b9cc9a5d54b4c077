"""Corrupts each kind of file in each way on a follower, a leader and a single node (docs/internals/storage.md, "Corrupt files")."""

import hashlib
import json
import os
import re
import shlex
import shutil
import unittest
from pathlib import Path

from harness import TEMPLATE, ClusterTest, metactl, wait_for

BLOCK = 4096
EXPECTED = {f"key/{number}": hashlib.sha256(str(number).encode()).hexdigest() * 3 for number in range(400)}
KEYS = list(EXPECTED)
# This Lua script writes more data than one log file holds, and then empties the value so that the state stays small.
FILL_A_LOG_FILE = """
for _ = 1, 17 do assert(client:upsert("filler", string.rep("\\1", 1 << 20))) end
assert(client:upsert("filler", ""))
"""
PUT_TWO = 'client:upsert("key/0", "old") client:upsert("key/1", "old")'


def written_bytes(path):
    """Returns the length of the file without its trailing zero bytes."""
    return len(path.read_bytes().rstrip(b"\0"))


def flip_a_bit(path):
    if length := written_bytes(path):
        with path.open("r+b") as file:
            os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, length // 2)[0] ^ 4]), length // 2)


def zero_a_block(path):
    begin = written_bytes(path) // 2 // BLOCK * BLOCK
    with path.open("r+b") as file:
        os.pwrite(file.fileno(), bytes(min(BLOCK, path.stat().st_size - begin)), begin)


def truncate(path):
    os.truncate(path, written_bytes(path) // 2)


def delete(path):
    path.unlink()


CORRUPTIONS = (flip_a_bit, zero_a_block, truncate, delete)


def files_by_kind(node):
    meta = Path(node.raft_dir, "df_meta")
    state = meta / "V004" / "state"
    logs = sorted(meta.glob("V004/log/*.wal"))
    kinds = {
        "newest log file": [log for log in logs if EXPECTED[KEYS[-1]].encode()[:32] in log.read_bytes()],
        "older log file": logs[:1],
        "log mark": list(meta.glob("V004/log/DURABLE-*")),
        "table": [max(state.glob("*.sst"), key=lambda path: path.stat().st_size)],
        "MANIFEST": [state / (state / "CURRENT").read_text().strip()],
        "CURRENT": [state / "CURRENT"],
        "VERSION": [meta / "VERSION"],
        "REPAIR": [meta / "REPAIR"],
    }
    assert all(len(paths) == 1 for paths in kinds.values()), kinds
    named = {paths[0] for paths in kinds.values()} | set(state.glob("*.sst"))
    return kinds | {"all others": [path for path in meta.rglob("*") if path.is_file() and path not in named]}


# The kinds of file that hold log entries or state. The names are the keys of `files_by_kind`.
DATA_KINDS = ("newest log file", "older log file", "table", "MANIFEST", "CURRENT")
KINDS = (*DATA_KINDS, "log mark", "VERSION", "REPAIR", "all others")
# A node cannot serve without these kinds of file. An older log file is not among them, because the state already contains its entries.
ESSENTIAL_KINDS = set(DATA_KINDS) - {"older log file"}


def lua(node, script):
    return metactl("lua", stdin=f'local client = metactl.new_grpc_client("{node.grpc_address}")\n{script}')


def read_keys(node):
    """Reads all KEYS through the node. Returns those that exist with their values, or None if a read fails."""
    result = lua(node, f"""for number = 0, {len(KEYS) - 1} do
        local record, problem = client:get("key/" .. number)
        if problem then error(problem) end
        if type(record) == "table" then print("key/" .. number .. "=" .. metactl.to_string(record.data)) end
    end""")
    return dict(re.findall(r'^(key/\d+)="?(\w*)', result.stdout, re.MULTILINE)) if result.returncode == 0 else None


def fingerprint(directory):
    return {path: (path.stat().st_size, path.stat().st_mtime_ns) for path in Path(directory).rglob("*") if path.is_file()}


class CorruptionTest(ClusterTest):
    def write_keys(self, node, keys):
        result = lua(node, "".join(f'assert(client:upsert("{key}", "{EXPECTED[key]}"))\n' for key in keys))
        self.assertEqual(0, result.returncode, result.stderr)

    def prepare(self, size):
        """Forms a cluster, gives each node two log files and a flushed state, stops it, and saves the data directories."""
        first, *_ = self.form_cluster(size, TEMPLATE)
        self.assertEqual(0, lua(first, FILL_A_LOG_FILE).returncode)
        self.write_keys(first, KEYS[:-20])
        for node in self.nodes:
            self.assertEqual(EXPECTED[KEYS[-21]].encode(), node.get(KEYS[-21]))
        for node in self.nodes:
            self.assertEqual(0, node.stop())
            os.rename(node.raft_dir, f"{node.raft_dir}.saved")

    def crash_and_corrupt(self, is_leader, kind, corruption):
        """Starts the saved cluster, writes the last keys, kills one node and corrupts its files of this `kind`. Returns that node.

        The last keys are not flushed, so they exist only in the logs."""
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            shutil.rmtree(node.raft_dir, ignore_errors=True)
            shutil.copytree(f"{node.raft_dir}.saved", node.raft_dir)
            node.start()
        leader = self.wait_for_leader([node.wait_started() for node in self.nodes])
        victim = next(node for node in self.nodes if (node is leader) == is_leader)
        self.write_keys(leader, KEYS[-20:])
        self.assertEqual(EXPECTED[KEYS[-1]].encode(), victim.get(KEYS[-1]))
        victim.kill()
        for path in files_by_kind(victim)[kind]:
            corruption(path)
        return victim

    def try_to_read(self, node):
        """Returns all keys, or None if the node is not ready or a read fails. Asserts that the node never serves wrong data."""
        found = read_keys(node) if node.failed_checks() == {} else None
        self.assertIn(found, (None, EXPECTED))
        return found


class InACluster(CorruptionTest):
    def restart_if_exited(self, node):
        """Acts as a service manager: starts the node again if it has exited to ask for a restart. Always returns True."""
        if node.process.poll() is not None:
            self.assertEqual(1, node.process.returncode, node.output())
            self.assertIn("start the node again", node.output())
            node.start()
        return True

    def all_are_voters_with_equal_hashes(self):
        voters = [[voter["name"] for voter in node.cluster_status().get("voters", ())] for node in self.nodes]
        hashes = {node.http("/v1/cluster/state_hash") for node in self.nodes}
        return voters == [["1", "2", "3"]] * 3 and len(hashes) == 1 and hashes.pop()[0] == 200

    def expect_repair(self, victim, is_refilled):
        """Starts the corrupted node and waits for its repair. `is_refilled` says whether it must fetch data from its peers."""
        victim.start()
        wait_for("all keys on the damaged node", lambda: self.restart_if_exited(victim) and self.try_to_read(victim))
        wait_for("three voters with equal hashes", self.all_are_voters_with_equal_hashes)
        wait_for("the removal of the corrupt data", lambda: os.listdir(victim.raft_dir) == ["df_meta"])
        findings = json.loads(victim.http("/v1/cluster/overview")[1])["findings"]
        self.assertEqual([victim.id] * is_refilled, [one["node"] for one in findings if one["code"] == "repaired"])
        # Stop another node, so that the write commits only if the repaired node takes part in the quorum.
        other = next(node for node in self.nodes if node is not victim)
        other.stop()
        victim.put("after", "x")

    def run_matrix(self, is_leader):
        """Tests every kind of file with every kind of corruption."""
        self.prepare(3)
        for kind in KINDS:
            for corruption in CORRUPTIONS:
                with self.subTest(kind=kind, corruption=corruption.__name__):
                    self.expect_repair(self.crash_and_corrupt(is_leader, kind, corruption), kind in ESSENTIAL_KINDS)


class Follower(InACluster):
    def test_a_corrupt_follower_repairs_itself_and_is_a_voter_with_all_data_again(self):
        self.run_matrix(is_leader=False)

    def test_a_node_stops_refilling_a_disk_that_corrupts_its_data_again_and_again(self):
        self.prepare(3)
        victim = self.crash_and_corrupt(False, "CURRENT", delete)
        for _ in range(3):
            victim.start().wait_ready()
            wait_for("the removal of the corrupt data", lambda: os.listdir(victim.raft_dir) == ["df_meta"])
            status = victim.ctl("status", "--check")
            victim.kill()
            flip_a_bit(Path(victim.raft_dir, "df_meta", "V004", "state", "CURRENT"))
        self.assertEqual(4, status.returncode)
        self.assertRegex(status.stderr, rf"node {victim.id} has met corrupt data 3 times in 24 hours: replace the disk of")
        self.assertEqual(1, victim.start().wait_exit())
        self.assertIn("3 times in 24 hours: replace the disk of", victim.error())


class Leader(InACluster):
    def test_a_corrupt_leader_repairs_itself_and_is_a_voter_with_all_data_again(self):
        self.run_matrix(is_leader=True)


class WithOneOtherNodeDown(InACluster):
    def test_a_corrupt_state_costs_no_vote_and_a_corrupt_log_stays_in_place_until_a_quorum_answers(self):
        self.prepare(3)
        for kind in sorted(ESSENTIAL_KINDS):
            for corruption in CORRUPTIONS:
                with self.subTest(kind=kind, corruption=corruption.__name__):
                    victim = self.crash_and_corrupt(False, kind, corruption)
                    down = next(node for node in self.nodes if node is not victim and node.cluster_status()["state"] != "Leader")
                    down.kill()
                    victim.start()
                    if kind == "newest log file":
                        wait_for("the remedy", lambda victim=victim: "no quorum of voters is there to repair it" in victim.output())
                        self.assertFalse(list(Path(victim.raft_dir).glob("df_meta.damaged*")))
                        down.start()
                    wait_for("all keys on the damaged node", lambda victim=victim: self.restart_if_exited(victim) and self.try_to_read(victim))
                    victim.put("after", "x")


class OnAllNodes(InACluster):
    def test_files_that_are_put_back_are_used_again(self):
        self.prepare(3)
        for kind in ("table", "newest log file"):
            with self.subTest(kind=kind):
                self.crash_and_corrupt(False, "REPAIR", lambda path: None).start().wait_ready()
                for node in self.nodes:
                    node.get(KEYS[-1])
                for node in self.nodes:
                    node.kill()
                taken = [(path, path.read_bytes()) for node in self.nodes for path in files_by_kind(node)[kind]]
                for path, _ in taken:
                    delete(path)
                for node in self.nodes:
                    node.start()
                for node in self.nodes:
                    wait_for("the remedy", lambda node=node: "put it back and restart this node" in node.output())
                    self.assertEqual(0, node.stop())
                for path, content in taken:
                    path.write_bytes(content)
                for node in self.nodes:
                    node.start()
                wait_for("all keys", lambda: self.try_to_read(self.nodes[0]))

    def test_corrupt_data_is_kept_if_the_cluster_was_rolled_back_without_its_last_entries(self):
        self.prepare(3)
        victim = self.crash_and_corrupt(False, "newest log file", flip_a_bit)
        others = [node for node in self.nodes if node is not victim]
        for node in others:
            node.kill()
        for node in others:
            shutil.rmtree(node.raft_dir)
            shutil.copytree(f"{node.raft_dir}.saved", node.raft_dir)
            node.start()
        victim.start().wait_ready()
        wait_for("the warning", lambda: "may have entries that the cluster lacks" in victim.logged())
        self.assertTrue(Path(victim.raft_dir, "df_meta.damaged.1", "V004", "log").is_dir())


class Single(CorruptionTest):
    def restored(self, node, backup):
        """Replaces the node's data by an import of `backup`, starts the node, and returns its keys."""
        shutil.rmtree(node.raft_dir)
        imported = metactl("import", "--raft-dir", node.raft_dir, "--id", "1", "--initial-cluster", f"1=localhost:{node.raft}", "--db", backup)
        self.assertEqual(0, imported.returncode, imported.stderr)
        return read_keys(node.start().wait_ready())

    def expect_salvage(self, node):
        """Runs the salvage command that the node's error names, and checks its output. Returns whether it recovered all data."""
        command = shlex.split(re.search(r"`databend-metactl (export [^`]*)`", node.output())[1])
        backup = self.path(command.pop())
        command[command.index("--raft-dir") + 1] = node.raft_dir
        before = fingerprint(node.raft_dir)
        self.assertEqual(1, metactl("export", "--raft-dir", node.raft_dir, "--db", backup).returncode)
        salvaged = metactl(*command, backup)
        self.assertEqual(before, fingerprint(node.raft_dir))
        found = self.restored(node, backup)
        self.assertLessEqual(found.items(), EXPECTED.items())
        self.assertEqual(salvaged.returncode, int("Missing: " in salvaged.stderr), salvaged.stderr)
        self.assertTrue(found == EXPECTED or salvaged.returncode == 1)
        return salvaged.returncode == 0

    def test_a_single_node_serves_all_data_or_names_the_command_that_saves_what_is_readable(self):
        self.prepare(1)
        for kind in KINDS:
            for corruption in CORRUPTIONS:
                with self.subTest(kind=kind, corruption=corruption.__name__):
                    node = self.crash_and_corrupt(True, kind, corruption).start()
                    wait_for("all keys, or an exit", lambda node=node: node.process.poll() is not None or self.try_to_read(node))
                    self.assertEqual(1 if kind in ESSENTIAL_KINDS else None, node.process.poll(), node.output())
                    if kind in ESSENTIAL_KINDS:
                        # The log is complete from its first entry, so the salvage can rebuild a corrupt state. Only a corrupt newest log file loses
                        # data.
                        self.assertEqual(kind != "newest log file", self.expect_salvage(node))

    def test_a_salvage_without_the_log_lacks_only_the_keys_that_it_names(self):
        node = self.node(1, single=True, template=TEMPLATE + "max_applied_log_to_keep = 0\n").start().wait_ready()
        self.write_keys(node, KEYS)
        node.http("/v1/ctrl/trigger_snapshot")
        wait_for("a purge", lambda: (node.cluster_status()["purged"] or {"index": 0})["index"] > len(KEYS))
        node.stop()
        flip_a_bit(max(Path(node.raft_dir).rglob("*.sst"), key=lambda path: path.stat().st_size))
        salvaged = metactl("export", "--raft-dir", node.raft_dir, "--salvage", "--db", self.path("salvaged.jsonl"))
        self.assertEqual(1, salvaged.returncode, salvaged.stderr)
        [(last, first)] = re.findall(r"Missing: the rows of the state between key `(\S+)` and key `(\S+)`", salvaged.stderr)
        kept = {key: value for key, value in EXPECTED.items() if not last < key < first}
        self.assertGreater(len(kept), len(KEYS) // 2)
        self.assertEqual(kept, self.restored(node, self.path("salvaged.jsonl")))

    def flushed_and_purged(self, *scripts):
        """Runs each script, flushes its writes into a table file and purges the log, so that the log cannot rebuild the state.

        Returns the stopped node and its state directory."""
        node = self.node(1, single=True, template=TEMPLATE + "max_applied_log_to_keep = 0\n").start().wait_ready()
        for script in scripts:
            self.assertEqual(0, lua(node, script).returncode)
            last = node.cluster_status()["last_log_index"]
            node.http("/v1/ctrl/trigger_snapshot")
            wait_for("a purge", lambda last=last: (node.cluster_status()["purged"] or {"index": 0})["index"] >= last)
        node.stop()
        return node, Path(node.raft_dir, "df_meta", "V004", "state")

    def salvage(self, node):
        salvaged = metactl("export", "--raft-dir", node.raft_dir, "--salvage", "--db", self.path("salvaged.jsonl"))
        return salvaged, self.restored(node, self.path("salvaged.jsonl"))

    def test_a_salvage_needs_no_current_file_to_apply_deletions(self):
        node, state = self.flushed_and_purged(PUT_TWO, 'client:transaction(metactl.new_txn({}, {metactl.delete_op("key/0")}))')
        delete(state / "CURRENT")
        salvaged, found = self.salvage(node)
        self.assertEqual((0, {"key/1": "old"}), (salvaged.returncode, found), salvaged.stderr)

    def test_a_salvage_without_a_manifest_has_the_newest_value_of_each_key(self):
        node, state = self.flushed_and_purged(PUT_TWO, 'client:upsert("key/0", "new")')
        for manifest in state.glob("MANIFEST-*"):
            delete(manifest)
        salvaged, found = self.salvage(node)
        self.assertEqual((0, {"key/0": "new", "key/1": "old"}), (salvaged.returncode, found), salvaged.stderr)

    def test_a_salvage_without_a_manifest_says_if_a_deleted_record_has_returned(self):
        node, state = self.flushed_and_purged(PUT_TWO, 'client:transaction(metactl.new_txn({}, {metactl.delete_op("key/0")}))')
        for manifest in state.glob("MANIFEST-*"):
            os.truncate(manifest, 0)
        salvaged, found = self.salvage(node)
        self.assertEqual("old", found["key/1"])
        self.assertEqual("key/0" in found, "may have returned" in salvaged.stderr, salvaged.stderr)


if __name__ == "__main__":
    unittest.main()

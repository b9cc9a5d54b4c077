"""This server must start on the data directories that upstream wrote, and its tools must read them."""

import json
import os
import random
import shutil
import subprocess
import tarfile
import time
import unittest

from harness import BIN, DATA, PATIENCE_SECONDS, ClusterTest, metactl, read, wait_for, write

# A test program that writes a backup as a data directory in upstream's format.
UPSTREAM_FILES = os.path.join(BIN, "..", "..", "tests", "support", "upstream-files")
DIRECTORIES = (("log-only", 1), ("torn-end", 1), ("three-nodes", 1), ("three-nodes", 2), ("three-nodes", 3))  # (fixture name, node id)
KILLS = int(os.environ.get("METASRV_KILLS", "12"))  # How often a test kills a conversion.


def tree(directory):
    """Maps the relative path of every file below `directory` to the file's content."""
    files = {}
    for folder, _, names in os.walk(directory):
        for name in names:
            with open(os.path.join(folder, name), "rb") as file:
                files[os.path.relpath(os.path.join(folder, name), directory)] = file.read()
    return files


def records_of(document):
    """Maps the key of every record in a backup to its (seq, meta, data)."""
    found = (json.loads(line)[1].get("GenericKV") for line in document.splitlines())
    return {record["key"]: (record["value"]["seq"], record["value"]["meta"], record["value"]["data"]) for record in found if record}


def log_id(term, node, index):
    return {"leader_id": {"term": term, "node_id": node}, "index": index}


def log_line(kind, value):
    return json.dumps(["raft_log", {kind: value}], separators=(",", ":"))


class UpstreamTest(ClusterTest):
    def setUp(self):
        super().setUp()
        self.data = self.path("data")
        with tarfile.open(os.path.join(DATA, "upstream.tar.xz")) as archive:
            archive.extractall(self.data)

    def stored(self, name, node):
        """Returns a data directory that upstream wrote, and upstream's export of that directory."""
        return os.path.join(self.data, name, str(node)), read(os.path.join(self.data, f"{name}-node{node}.jsonl"))

    def served(self, name):
        """Returns the records that upstream serves after it starts on a copy of the fixture `name`, in the form of `records_of`."""
        records = map(json.loads, read(os.path.join(self.data, f"{name}-state.jsonl")).splitlines())
        return {record["key"]: (record["seq"], record["meta"], record["data"]) for record in records}

    def make_directory(self, node, backup):
        """Writes `backup` into the node's data directory in upstream's on-disk format."""
        write(self.path("backup"), backup)
        subprocess.run([UPSTREAM_FILES, self.path("backup"), node.raft_dir], check=True, timeout=PATIENCE_SECONDS)

    def export_of(self, raft_dir):
        exported = metactl("export", "--raft-dir", raft_dir)
        self.assertEqual(0, exported.returncode, exported.stderr)
        return exported.stdout

    def reexport(self, backup):
        """Imports and exports `backup`, and so returns it in the form in which this server writes it."""
        imported = self.path("imported")
        shutil.rmtree(imported, ignore_errors=True)
        self.assertEqual(0, metactl("import", "--raft-dir", imported, stdin=backup).returncode)
        return self.export_of(imported)

    def cluster_of(self, backups):
        """Returns one node for each backup, with a data directory in upstream's format. The members' raft ports are replaced by free ones."""
        nodes = [self.node(number) for number in range(1, len(backups) + 1)]
        for node, backup in zip(nodes, backups):
            lines = []
            for line in backup.splitlines():
                for member in nodes:
                    marker = f'"name":"{member.id}","endpoint":'
                    if marker in line:
                        begin, rest = line.split(marker, 1)
                        line = f'{begin}{marker}{{"addr":"localhost","port":{member.raft}{rest[rest.index("}"):]}'
                lines.append(line)
            self.make_directory(node, "\n".join(lines) + "\n")
        return nodes

    def stand_in_for(self, node):
        """Imitates upstream at the raft port of `node`, with the client port of another node: a gRPC server that lacks this server's peer service."""
        stand_in = self.node(10 + node.id, single=True)
        stand_in.move({**stand_in.new_ports(), stand_in.grpc: node.raft})
        return stand_in.start().wait_started()

    def findings_of_member_list(self, node):
        """Waits until the node knows that the cluster is half migrated, and returns the findings that `member list` then prints."""
        def findings():
            listed = metactl("member", "list", "--endpoints", node.grpc_address)
            return node.must_live() and listed.returncode == 0 and "half migrated" in listed.stderr and listed.stderr.splitlines()

        return wait_for("the finding", findings)

    def test_the_tools_read_a_directory_in_place(self):
        for name, number in DIRECTORIES:
            with self.subTest(name=name, node=number):
                directory, backup = self.stored(name, number)
                before = tree(directory)
                self.assertEqual(self.reexport(backup), self.export_of(directory))
                dump = metactl("dump-raft-log-wal", "--raft-dir", directory)
                self.assertEqual(backup.count('"LogEntry"'), dump.stdout.count(": Append("), dump.stderr)
                refused = metactl("import", "--raft-dir", directory, stdin=backup)
                self.assertEqual(1, refused.returncode)
                self.assertIn("databend-meta", refused.stderr)
                self.assertEqual(before, tree(directory))

    def test_a_node_starts_on_a_directory_and_serves_what_upstream_served(self):
        for name in ("log-only", "torn-end"):
            with self.subTest(name=name):
                directory, _ = self.stored(name, 1)
                node = self.node(1, single=True)
                shutil.rmtree(node.raft_dir, ignore_errors=True)
                shutil.copytree(directory, node.raft_dir)
                node.start().wait_started()
                self.assertEqual(self.served(name), records_of(node.export()))
                self.assertEqual(0, node.stop())
                kept = os.path.join(node.raft_dir, "df_meta.databend-meta")
                self.assertEqual(tree(os.path.join(directory, "df_meta")), tree(kept))
                # The node has written nothing but its own address since the conversion, so a rollback to upstream's files is still possible.
                shutil.rmtree(os.path.join(node.raft_dir, "df_meta"))
                os.rename(kept, os.path.join(node.raft_dir, "df_meta"))
                self.assertEqual(tree(directory), tree(node.raft_dir))

    def test_the_members_of_a_cluster_are_replaced_one_after_the_other(self):
        one, two, three = self.cluster_of([self.stored("three-nodes", number)[1] for number in (1, 2, 3)])
        old = self.stand_in_for(two)
        one.start()
        wait_for("node 1 to say what it waits for", lambda: "node 2 still runs databend-meta" in one.http("/v1/health")[1])
        self.assertEqual(["2"], [member["name"] for member in one.cluster_status()["upstream_members"]])
        self.assertIn("(still runs databend-meta)", one.ctl("status").stdout)
        wait_for("the log to say it, too", lambda: "it still runs databend-meta" in "".join(map(bytes.decode, tree(self.path("_logs1")).values())))
        old.stop()
        two.start()
        for node in (one, two):
            node.wait_started()
        self.assertEqual('{"status":"pass"}', one.http("/v1/health")[1])
        one.put("written", "by two of three")
        three.start().wait_started()
        self.wait_for_leader([one, two, three])
        expected = self.served("three-nodes")
        for node in (one, two, three):
            wait_for("the write on every node", lambda node=node: node.get("written"))
            records = records_of(node.export())
            del records["written"]
            self.assertEqual(expected, records)

    def test_a_half_migrated_cluster_has_one_finding_and_refuses_to_force_a_quorum(self):
        one, two, three = self.cluster_of([self.stored("three-nodes", number)[1] for number in (1, 2, 3)])
        second, _ = self.stand_in_for(two), self.stand_in_for(three)
        one.start()
        both = f"nodes 2 at localhost:{two.raft}, 3 at localhost:{three.raft} still run upstream"

        def findings_with_both_nodes():
            found = self.findings_of_member_list(one)
            return both in found[0] and found

        finding, = wait_for("both nodes", findings_with_both_nodes)
        self.assertIn("Upstream's majority may be serving", finding)
        self.assertNotIn("nothing can be written", one.retried_ctl("status").stdout)
        self.assertIn("Error: the node at", one.ctl("export").stderr, "upstream's majority may have taken more writes")
        refused = metactl("member", "force-quorum", "1", "--yes", "--endpoints", one.grpc_address)
        self.assertEqual(1, refused.returncode)
        self.assertIn("upstream still runs on nodes 2, 3", refused.stderr)
        self.assertNotIn("Plan:", refused.stderr + refused.stdout)
        status, body = one.http("/v1/ctrl/force_single_voter?id=1")
        self.assertEqual(409, status)
        self.assertIn("node 2 still runs upstream", body)

        second.stop()
        two.start()
        for node in (one, two):
            node.wait_ready()

        def single_finding(node):
            found = self.findings_of_member_list(node)
            return len(found) == 1 and found

        for node in (one, two):
            finding, = wait_for("one finding", lambda node=node: single_finding(node))
            self.assertIn(f"node 3 at localhost:{three.raft} still runs upstream. The converted nodes are a majority", finding)

    def test_a_second_conversion_renames_the_files_of_the_first_and_warns(self):
        node = self.node(1, single=True)
        kept = os.path.join(node.raft_dir, "df_meta.databend-meta")
        first, second = (os.path.join(self.stored(name, 1)[0], "df_meta") for name in ("torn-end", "log-only"))
        shutil.copytree(first, kept)
        shutil.copytree(second, os.path.join(node.raft_dir, "df_meta"))
        self.assertEqual(0, node.start().wait_started().stop())
        self.assertEqual(tree(second), tree(kept))
        self.assertEqual(tree(first), tree(kept + ".earlier.1"))
        self.assertRegex(node.logged(), r"WARN.*from an earlier conversion, and was renamed to \S*df_meta\.databend-meta\.earlier\.1")
        self.assertNotIn("more than once", node.logged())

        os.rename(kept + ".earlier.1", kept + ".2")  # Release 5 gave this name to the files of a second conversion.
        self.assertEqual(0, node.start().wait_started().stop())
        self.assertRegex(node.logged(), r"WARN.*converted this directory more than once.*df_meta\.databend-meta\.2")

    def test_leaders_that_shared_a_term_leave_one_history(self):
        def backup(node, vote, entries):
            lines = ['["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}]', log_line("NodeId", node),
                     log_line("Vote", {"leader_id": {"term": 5, "node_id": vote}, "committed": True}), log_line("Committed", None),
                     log_line("Purged", None)]
            members = {"configs": [[1, 2, 3]], "nodes": {"1": {}, "2": {}, "3": {}}}
            payloads = [(log_id(0, 1, 0), {"Membership": members})]
            for member in (1, 2, 3):
                address = {"name": str(member), "endpoint": {"addr": "x", "port": 1}, "grpc_api_advertise_address": None,
                           "raft_tls_advertise_address": "x:2"}
                command = {"AddNode": {"node_id": member, "node": address, "overriding": True}}
                payloads.append((log_id(1, 1, member), {"Normal": {"time_ms": 1, "cmd": command}}))
            for index, (leader, key) in enumerate(entries, 4):
                put = {"UpsertKV": {"key": key, "seq": {"GE": 0}, "value": {"Update": [leader]}, "value_meta": None}}
                payloads.append((log_id(5, leader, index), {"Normal": {"time_ms": 1, "cmd": put}}))
            return "\n".join(lines + [log_line("LogEntry", {"log_id": entry, "payload": payload}) for entry, payload in payloads]) + "\n"

        # Upstream allows several leaders in one term. Node 1 led term 5 first, and only its own log has its writes. Then node 3 led the same term,
        # and its writes reached two of the three nodes.
        confirmed = [(3, "confirmed/1"), (3, "confirmed/2")]
        backups = [backup(1, 1, [(1, "lost/1"), (1, "lost/2"), (1, "lost/3")]), backup(2, 3, confirmed), backup(3, 3, confirmed)]
        nodes = self.cluster_of(backups)
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_started()
        self.wait_for_leader(nodes)
        nodes[0].put("after", "the conversion")
        for node in nodes:
            wait_for("the write on every node", lambda node=node: node.get("after"))
            self.assertEqual(["after", "confirmed/1", "confirmed/2"], sorted(records_of(node.export())))
            self.assertIn('"raft_tls_advertise_address":"x:2"', node.export())

    def test_a_conversion_that_is_killed_begins_again_or_is_done(self):
        _, backup = self.stored("three-nodes", 1)
        lines = [line for line in backup.splitlines() if '"GenericKV"' not in line]
        for number in range(20_000):
            record = {"key": f"many/{number:06}", "value": {"seq": number + 1, "meta": None, "data": list(b"x" * 100)}}
            lines.append(json.dumps(["state_machine/0", {"GenericKV": record}], separators=(",", ":")))
        node = self.node(1)
        self.make_directory(node, "\n".join(lines) + "\n")
        original = self.path("original")
        shutil.copytree(node.raft_dir, original)
        expected = self.export_of(original)
        set_aside = os.path.join(node.raft_dir, "df_meta.databend-meta")
        draws = random.Random(16)
        states = set()
        duration = None
        for _ in range(KILLS):
            began = time.monotonic()
            node.start()
            # The first conversion runs to completion. The later kills are spread at random over the time that it took on this machine.
            if duration is None:
                wait_for("the end of the conversion", lambda: os.path.exists(set_aside))
                duration = time.monotonic() - began
            else:
                time.sleep(draws.uniform(0, 1.2 * duration))
            node.kill()
            states.add(tuple(sorted(os.listdir(node.raft_dir))))
            self.assertEqual(expected.count('"GenericKV"'), self.export_of(node.raft_dir).count('"GenericKV"'))
            if os.path.exists(set_aside):
                self.assertEqual(tree(os.path.join(original, "df_meta")), tree(set_aside))
                shutil.rmtree(node.raft_dir)
                shutil.copytree(original, node.raft_dir)
        self.assertGreater(len(states), 1, "some kills must have struck before the end of a conversion, and some after")


if __name__ == "__main__":
    unittest.main()

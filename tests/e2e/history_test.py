"""Tests `history`, `get --at`, `diff` and `undo` on the archive of a cluster that was restored from a real Databend backup."""

import json
import os
import re
import shlex
import shutil
import unittest
import uuid

import archives
import large_state
from harness import ClusterTest, Writer, keys_of, metactl, wait_for
from http2 import Connection, field, log_in

BACKUP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "data", "databend-export-v004.jsonl")
ROLE = "__fd_roles/test_tenant/analyst"
# Databend's values end with two protobuf fields: the version of the writer, and the oldest version that can read the value.
VERSION_FIELDS = b"\xa0\x06\x18\xa8\x06\x18"
QUERY_ID = "7c0e5e0a-drop"


def put(key, value):
    return field(2, field(2, field(1, key.encode()) + field(2, value)))


def delete(key):
    return field(2, field(3, field(1, key.encode())))


def enable(key):
    return field(2, field(8, field(1, field(1, key.encode()))))


def bind(key, value, owner):
    return field(2, field(7, field(1, field(1, key.encode())) + field(2, value) + field(4, field(1, owner.encode()))))


def records_of(node):
    return {key: data for key, (_, data) in keys_of(node.export(), lasting=True).items()}


class HistoryTest(ClusterTest):
    def setUp(self):
        super().setUp()
        self.url = f"file://{self.path('archive')}"

    def add_nodes(self, count):
        return [self.node(node_id, template=archives.template(url=self.url, upload_interval="100ms")) for node_id in range(1, count + 1)]

    def start_all(self):
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            node.wait_ready()
        wait_for("the first full backup", lambda: archives.status(self.url))

    def start_from_backup(self, count):
        nodes = self.add_nodes(count)
        directories = [argument for node in nodes for argument in ("--raft-dir", f"{node.id}={node.raft_dir}")]
        archives.result_of("restore", "--db", BACKUP, *directories, *archives.members(nodes))
        self.start_all()
        self.transact(put(ROLE, field(1, b"analyst") + field(2, VERSION_FIELDS) + VERSION_FIELDS))

    def transact(self, request, node=None, query_id=None):
        """Sends a serialized transaction as a statement of its own, and waits until the archive has it."""
        query_id = query_id or str(uuid.uuid4())
        port = (node or self.nodes[0]).grpc
        with Connection(port) as connection:
            connection.send_request("Transaction", request, log_in(port), queryid=query_id.encode())
            self.assertIsNotNone(connection.first_message())
        archives.wait_archived(self.nodes, self.url)

    def run_on_archive(self, *arguments):
        return metactl(*arguments, "--archive", self.url, "--temp-dir", self.directory)

    def json_rows(self, *arguments):
        done = self.run_on_archive(*arguments, "--output", "json")
        self.assertEqual(0, done.returncode, done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def undo(self, index, *flags, node=None):
        return self.run_on_archive("undo", str(index), "--grpc-api-address", (node or self.nodes[0]).grpc_address, *flags)

    def expect_refusal(self, done, pattern):
        self.assertEqual(1, done.returncode, done.stdout)
        self.assertRegex(done.stderr, re.compile(pattern, re.DOTALL))


class Undo(HistoryTest):
    def test_a_dropped_table_and_role_come_back_and_later_writes_remain(self):
        self.start_from_backup(3)
        leader = self.wait_for_leader(self.nodes)
        follower = next(node for node in self.nodes if node is not leader)
        before = records_of(leader)
        table = before["__fd_table/42/books"].decode()
        dropped = ["__fd_table/42/books", "__fd_table_id_list/42/books", f"__fd_table_by_id/{table}", ROLE]
        writer = Writer(*self.nodes)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(writer.stopping.set)
        wait_for("a write of another client", lambda: writer.acknowledged)
        self.transact(b"".join(map(delete, dropped)) + put("__fd_table_count/test_tenant", b"12"), follower, QUERY_ID)

        created, deleted = self.json_rows("history", ROLE)
        self.assertEqual(("create", "delete", created["new"], None), (created["change"], deleted["change"], deleted["old"], deleted["new"]))
        self.assertIn('RoleInfo { name: "analyst"', deleted["old"]["text"])
        self.assertEqual(("root", QUERY_ID), (deleted["origin"]["login"], deleted["origin"]["query_id"]))
        self.assertRegex(deleted["origin"]["address"], r"^127\.0\.0\.1:\d+$")
        self.assertNotIn(QUERY_ID, leader.export())

        self.assertIn("Nothing was changed", self.undo(deleted["index"]).stdout)
        self.assertIsNone(leader.get(ROLE))
        self.assertIn("Reverted 5 keys", self.undo(deleted["index"], "--apply", node=follower).stdout)
        writer.stopping.set()
        writer.join()
        self.assertEqual([], writer.failures)
        self.assertEqual({**before, **dict(writer.acknowledged)}, records_of(leader))
        self.assertIn("Nothing to do", self.undo(deleted["index"], "--apply").stdout)

    def test_undo_refuses_if_one_key_was_written_later(self):
        self.start_from_backup(1)
        self.transact(delete(ROLE) + delete("__fd_table/42/books"))
        self.transact(put("__fd_table/42/books", b"200"), query_id=QUERY_ID)
        deleted, later = self.json_rows("history", "__fd_table/42/books")
        before = records_of(self.nodes[0])
        self.expect_refusal(self.undo(deleted["index"], "--apply"),
                            rf"__fd_table/42/books  \(table book_db.books .*\): by entry {later['index']}\n"
                            rf".*\(entry {later['index']}\), by root at .*{QUERY_ID}")
        refusal = json.loads(self.undo(deleted["index"], "--apply", "--json").stdout)
        self.assertEqual(("conflict", ["__fd_table/42/books"], [later["index"]]), (refusal["error"], refusal["keys"], refusal["entries"]))
        self.assertEqual(before, records_of(self.nodes[0]))

    def test_each_applied_undo_is_audited_and_prints_the_command_that_takes_it_back(self):
        self.start_from_backup(1)
        node, = self.nodes
        self.transact(delete(ROLE))
        index = self.json_rows("history", ROLE)[-1]["index"]
        self.assertEqual(0, self.undo(index).returncode)
        for _ in range(2):
            revert = shlex.split(re.search(r"`databend-metactl (undo .*)`", self.undo(index, "--apply").stderr)[1])
            self.assertIsNotNone(node.get(ROLE))
            self.assertIn("Reverted 1 key", self.run_on_archive(*revert, "--apply", "--grpc-api-address", node.grpc_address).stdout)
            self.assertIsNone(node.get(ROLE))

        def audited():
            return re.findall(r'AUDIT: allowed user="root" address=\S+ action="undo-(\d+)"', node.logged().replace('\\"', '"'))

        wait_for("four undos in the audit trail", lambda: len(audited()) == 4)
        self.assertEqual([str(index)] * 2, audited()[::2])

    def test_a_query_is_undone_in_one_transaction_without_waiting_for_the_archive(self):
        self.start_from_backup(1)
        node, = self.nodes
        before = records_of(node)
        for request in (delete("__fd_table/42/books"), put("__fd_id_gen/table_id", b""), delete(ROLE)):
            with Connection(node.grpc) as connection:
                connection.send_request("Transaction", request, log_in(node.grpc), queryid=b"several")
                self.assertIsNotNone(connection.first_message())
        *_, summary = self.json_rows("undo", "--query", "several", "--grpc-api-address", node.grpc_address, "--apply")
        self.assertEqual((3, 2, 1), (summary["entries"], summary["reverted"], summary["transactions"]))
        self.assertEqual(before, records_of(node))

    def test_a_query_is_undone_from_a_directory_that_has_the_whole_log(self):
        node = self.node(1, single=True, template=archives.template(url=self.url, upload_interval="100ms"))
        self.start_all()
        node.put("app/kept", "1")
        self.transact(delete("app/kept"), query_id="wrong")
        node.stop()
        copy = shutil.copytree(node.raft_dir, self.path("copy"))
        node.start().wait_ready()
        done = metactl("undo", "--query", "wrong", "--raft-dir", copy, "--temp-dir", self.directory, "--endpoints", node.grpc_address, "--apply")
        self.assertEqual((0, b"1"), (done.returncode, node.get("app/kept")), done.stderr)

    def test_another_cluster_is_refused(self):
        self.start_from_backup(1)
        self.transact(delete(ROLE))
        other = self.node(9, single=True)
        other.start().wait_ready()
        index = self.json_rows("history", ROLE)[-1]["index"]
        self.expect_refusal(self.undo(index, "--apply", node=other), "may be another one")
        self.assertIsNone(other.get(ROLE))
        self.assertIn("Reverted 1 key", self.undo(index, "--apply", "--any-cluster", node=other).stdout)

    def test_without_other_records_the_node_identifies_the_cluster(self):
        self.node(1, single=True, template=archives.template(url=self.url, upload_interval="100ms"))
        self.start_all()
        self.transact(put("only", b"v"))
        self.transact(delete("only"))
        other = self.node(9, single=True)
        other.start().wait_ready()
        index = self.json_rows("history", "only")[-1]["index"]
        self.expect_refusal(self.undo(index, "--apply", node=other), "may be another one")
        self.assertIn("Reverted 1 key", self.undo(index, "--apply").stdout)

    def test_a_large_undo_needs_steps_and_can_be_resumed(self):
        count = 45_000
        node, = self.add_nodes(1)
        large_state.restore([node], count)
        self.start_all()
        before = records_of(node)
        first = min(key for key in before if key.startswith(large_state.PREFIX))
        self.transact(large_state.delete_by_prefix())
        deleted, = self.json_rows("history", first)
        self.expect_refusal(self.undo(deleted["index"], "--apply"), "too large for one transaction.*--in-steps")
        self.transact(put(first, before[first]))  # An interrupted undo would have restored some keys like this.
        *_, summary = self.json_rows("undo", str(deleted["index"]), "--grpc-api-address", node.grpc_address, "--apply", "--in-steps")
        self.assertEqual((count - 1, 0), (summary["reverted"], summary["pending"]))
        self.assertGreater(summary["transactions"], 20)
        self.assertEqual(before, records_of(node))


class Cascades(HistoryTest):
    OWNER = "__fd_settings/t/owner"
    TARGET = "__fd_settings/t/target"

    def setUp(self):
        super().setUp()
        self.server = self.node(1, single=True, template=archives.template(url=self.url, upload_interval="100ms"))
        self.start_all()
        self.switch("true")
        self.transact(put("__fd_settings/other/key", b"v"))
        self.transact(put(self.OWNER, b"o") + enable(self.OWNER) + bind(self.TARGET, b"t", self.OWNER))

    def switch(self, is_on):
        done = metactl("set-feature", "--feature", "cascade_key", "--enable", is_on, "--admin-api-address", self.server.admin_address)
        self.assertEqual(0, done.returncode, done.stderr)

    def test_undo_binds_a_target_to_its_restored_owner_only_while_the_feature_is_on(self):
        self.transact(delete(self.OWNER))
        deleted, = self.json_rows("history", self.TARGET, "--deleted")
        self.assertEqual(self.OWNER, deleted["deleted_with"]["key"])
        self.switch("false")
        self.expect_refusal(self.undo(deleted["index"], "--apply"), "`cascade_key`, which is off.*Nothing was changed")
        self.assertIsNone(self.server.get(self.OWNER))
        self.switch("true")
        self.assertIn("Reverted 2 keys", self.undo(deleted["index"], "--apply").stdout)
        self.assertIsNotNone(self.server.get(self.TARGET))
        self.transact(delete(self.OWNER))
        self.assertIsNone(self.server.get(self.TARGET))

    def test_undo_deletes_an_owner_only_with_the_targets_of_its_plan(self):
        created, = self.json_rows("history", self.TARGET)
        self.transact(bind("later", b"v", self.OWNER))
        self.expect_refusal(self.undo(created["index"], "--apply"), "would take along targets.*such as later")
        self.transact(delete("later"))
        self.assertIn("Reverted 2 keys", self.undo(created["index"], "--apply").stdout)
        self.assertEqual(["__fd_settings/other/key"], list(records_of(self.server)))

    def test_a_tenant_from_a_replay_keeps_its_links_and_the_feature(self):
        done = metactl("filter-tenant", "--tenant", "t", "--from", self.url, "--temp-dir", self.directory)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertIn('{"Features":["cascade_key"]}', done.stdout)
        self.assertRegex(done.stdout, rf'"__fd_cascade/\d+/{self.TARGET}"')
        self.assertNotIn("__fd_settings/other/key", done.stdout)


class Reading(HistoryTest):
    def test_history_and_diff_show_a_write_that_the_archive_lacks_when_they_begin(self):
        node = self.node(1, single=True, template=archives.template(url=self.url))
        self.start_all()
        for key, command in (("first", ("history",)), ("second", ("diff", "--from", str(archives.last_applied(self.nodes))))):
            self.assertEqual(0, metactl("kv", "put", key, "value", "--endpoints", node.grpc_address).returncode)
            self.assertIn(key, self.run_on_archive(*command, "--prefix", key, "--grpc-api-address", node.grpc_address).stdout)

    def test_after_a_restart_without_a_write_no_command_warns_of_missing_entries(self):
        node = self.node(1, single=True, template=archives.template(url=self.url, upload_interval="100ms"))
        self.start_all()
        self.transact(put("other", b"v"))
        index = archives.archived_write(self.nodes, self.url, "key")["index"]
        node.stop()
        node.start().wait_ready()
        self.assertGreater(archives.last_applied(self.nodes), archives.end_of(self.url)["index"])
        for command in (("history", "key"), ("diff", "--from", str(index - 1)), ("undo", str(index))):
            done = self.run_on_archive(*command, "--grpc-api-address", node.grpc_address)
            self.assertEqual((0, True, False), (done.returncode, "key" in done.stdout, "WARN" in done.stderr), done.stderr)

    def test_history_and_undo_follow_the_cluster_back_through_its_restores(self):
        node = self.node(1, single=True, template=archives.template(url=self.url, upload_interval="100ms"))
        self.start_all()
        live = ("--grpc-api-address", node.grpc_address)
        self.transact(put("app/kept0", b"1"), query_id="first")
        for lap in 1, 2:
            node.put(f"app/kept{lap}", "1")
            point, = self.json_rows("history", f"app/kept{lap}", *live)
            node.put("app/kept0", "discarded")
            self.assertEqual(0, metactl("backup", "now", "--endpoints", node.grpc_address).returncode)
            source = max(archives.histories_of(self.url), key=lambda one: one["intervals"][-1]["to"]["time_ms"])["history"]
            node.stop()
            archives.result_of("restore", "--from", self.url, "--history", source, "--to-index", str(point["index"]), "--overwrite",
                               "--raft-dir", f"1={node.raft_dir}", *archives.members([node]))
            node.start().wait_ready()
            self.assertEqual(0, metactl("backup", "now", "--endpoints", node.grpc_address).returncode)
        node.put("app/later", "1")
        listed = self.json_rows("history", "--prefix", "app/", "--since", "2h ago", *live)
        self.assertEqual(["app/kept0", "app/kept1", "app/kept2", "app/later"], [row["key"] for row in listed])
        for entries in ([str(listed[2]["index"])], ["--query", "first"]):
            done = self.run_on_archive("undo", *entries, "--apply", *live)
            self.assertEqual((True, False), ("Reverted 1 key" in done.stdout, "WARN" in done.stderr), done.stderr)

    def test_the_help_has_no_remarks_of_its_library(self):
        for command in "history", "undo":
            self.assertNotRegex(metactl(command, "--help").stdout, "Excludes|options? (is|are) required")

    def test_secrets_are_shown_only_when_asked_for(self):
        self.start_from_backup(1)
        key = "__fd_connection/test_tenant/s3"
        self.transact(put(key, field(1, b"s3") + field(3, field(1, b"secret_access_key") + field(2, b"hunter2")) + VERSION_FIELDS))
        index = self.json_rows("history", key)[0]["index"]
        undo = ("undo", str(index), "--grpc-api-address", self.nodes[0].grpc_address)
        for command in (("history", key), ("get", "--key", key, "--at", "now"), ("diff", "--from", str(index - 1)), undo):
            with self.subTest(command[0]):
                hidden = self.run_on_archive(*command).stdout + self.run_on_archive(*command, "--output", "json").stdout
                self.assertIn('"secret_access_key": "***"', hidden)
                self.assertNotRegex(hidden, 'hunter2|"data"')
                self.assertIn("hunter2", self.run_on_archive(*command, "--show-secrets").stdout)

    def test_a_backup_file_serves_as_far_as_its_log_reaches(self):
        done = metactl("history", "--prefix", "__fd_table/42/", "--db", BACKUP, "--temp-dir", self.directory)
        self.assertRegex(done.stdout, r"^TIME +INDEX +CHANGE +KEY\n2022-\S+ +\d+ +\S+ +__fd_table/42/books  \(table book_db.books .*\)\n")

    def test_mistakes_name_their_remedy(self):
        self.start_from_backup(1)
        self.expect_refusal(metactl("history", ROLE), "--archive URL")
        self.expect_refusal(self.run_on_archive("history", ROLE, "--since", "soon"), "--since: .*soon")
        self.expect_refusal(self.run_on_archive("history", ROLE, "--since", "now", "--until", "1h ago"), "--since is after --until")
        self.expect_refusal(self.run_on_archive("get", "--key", ROLE, "--at", "1h ago"), "before the oldest full backup.*Choose --at")
        self.expect_refusal(self.run_on_archive("diff", "--from", self.url), "give the URL with --archive")
        self.expect_refusal(self.undo(10**6), "after the last archived entry")


if __name__ == "__main__":
    unittest.main()

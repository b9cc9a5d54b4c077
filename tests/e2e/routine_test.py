"""Tests the routine tasks of an operator: changing credentials, checking a stop, and collecting a bug report."""

import json
import os
import re
import subprocess
import threading
import unittest

import http2
from access_test import SECRET, STRICT, Access
from harness import BIN, STABLE_LEADER, TEMPLATE, ClusterTest, free_port, metactl, read, wait_for, write
from http2 import field

SECRET_FILE = 'raft_secret_file = "raft{id}.secret"\nraft_accepted_secrets_file = "raft{id}.secret"\n'
REPORT_CALL = field(1, field(6, b"\x10\x01"))  # A member's poll of a brief report.


def login(user):
    return f'[[grpc_auth.credentials]]\nusername = "{user}"\npassword = "{user}-password"\n'


def replace(path, text):
    write(path + ".new", text)
    os.replace(path + ".new", path)


class Load(threading.Thread):
    """Writes and reads through the nodes in turn, with the login flags that `flags` has at that moment."""

    def __init__(self, nodes, flags):
        super().__init__()
        self.nodes, self.flags, self.rounds, self.failures, self.is_stopping = nodes, flags, 0, [], False

    def run(self):
        while not self.is_stopping:
            for node in self.nodes:
                for command in ("put", "k", "v"), ("get", "k"):
                    done = metactl("kv", *command, "--endpoints", node.grpc_address, *self.flags)
                    self.failures += [done.stderr] if done.returncode else []
            self.rounds += 1

    def wait_for_rounds(self):
        rounds = self.rounds + 2
        wait_for("the load", lambda: self.rounds >= rounds)

    def stop(self):
        self.is_stopping = True
        self.join()


class Reload(Access):
    def start_cluster(self, size):
        for number in range(1, size + 1):
            write(self.path(f"raft{number}.secret"), "old-secret\n")
            self.start(raft=STABLE_LEADER + SECRET_FILE, tail=login("query"), node_id=number, via=self.nodes[0] if self.nodes else None)
        return [node.wait_ready() for node in self.nodes]

    def admits(self, node, user):
        return node.ctl("member-list", *self.login_flags(user)).returncode == 0

    def accepts(self, node, secret):
        return b"grpc-status: 0" in self.call(node.raft, "/metasrv.pb.PeerService/Call", REPORT_CALL, "-H", f"x-databend-meta-raft-secret: {secret}")

    def test_a_password_and_the_raft_secret_change_under_load_without_a_restart_or_a_failed_call(self):
        nodes = self.start_cluster(3)
        term = nodes[0].cluster_status()["current_term"]
        load = Load(nodes, self.login_flags("query"))
        load.start()
        self.addCleanup(load.stop)
        for node in nodes:
            replace(node.config, read(node.config) + login("query2"))
            wait_for("the second login", lambda: self.admits(node, "query2"))
        load.flags = self.login_flags("query2")
        load.wait_for_rounds()
        for node in nodes:
            replace(node.config, read(node.config).replace(login("query"), ""))
            wait_for("the end of the first login", lambda: not self.admits(node, "query"))
        self.assertNotIn('"query"', nodes[0].http("/v1/config")[1])
        for node in nodes:
            self.assertTrue(all(self.accepts(other, "old-secret") for other in nodes))
            replace(self.path(f"raft{node.id}.secret"), "new-secret\n")
            wait_for("the new secret", lambda: self.accepts(node, "new-secret"))
            load.wait_for_rounds()
            if node.id == 1:
                self.assertIn("the raft secret is replaced on node 1 and not replaced yet on nodes 2, 3", self.findings(node))
        wait_for("the end of the old secret", lambda: not any(self.accepts(node, "old-secret") for node in nodes))
        load.wait_for_rounds()
        load.stop()
        self.assertEqual([], load.failures)
        self.assertEqual([term] * 3, [node.must_live() and node.cluster_status()["current_term"] for node in nodes])
        wait_for("a passing check", lambda: nodes[0].ctl("status", "--check", *load.flags).returncode == 0)
        for node in nodes:
            self.expect_in_log(node, 'AUDIT: reloaded secret="raft_secret"')
            self.assertEqual(['login="query2" change=added', 'login="query" change=removed', 'secret="raft_secret" change=changed'],
                             re.findall(r"AUDIT: reloaded (\S+ change=\w+)", node.logged().replace('\\"', '"')))
            self.assertNotRegex(node.logged(), "-password|new-secret")

    def test_different_new_raft_secrets_leave_the_old_one_in_use_until_they_are_made_equal(self):
        nodes = self.start_cluster(3)
        for node in nodes:
            replace(self.path(f"raft{node.id}.secret"), f"secret-{node.id}")
        for node in nodes:
            wait_for("the finding", lambda: "the new raft secret differs between node 1 and node 2 and node 3" in self.findings(node))
        self.assertTrue(all(self.accepts(node, "old-secret") for node in nodes))
        for node in nodes:
            replace(self.path(f"raft{node.id}.secret"), "new-secret")
        wait_for("the end of the old secret", lambda: not any(self.accepts(node, "old-secret") for node in nodes))

    def test_a_member_that_starts_with_another_raft_secret_names_it_in_its_error(self):
        *_, last = self.start_cluster(3)
        last.stop()
        replace(self.path("raft3.secret"), "another")
        self.assertEqual(1, last.start("--wait-leader-timeout", "8000").wait_exit())
        self.assertRegex(last.error(), "Node 1: raft secret is unaccepted.* does not accept the `raft_secret` here")

    def test_a_file_is_taken_only_when_its_writer_has_closed_it(self):
        (node,) = self.start_cluster(1)
        whole = read(node.config) + login("guest")
        for is_created_anew in False, True:
            if is_created_anew:
                os.remove(node.config)
            with open(node.config, "w", encoding="utf-8") as file:
                print(whole if is_created_anew else whole.replace(login("query"), ""), file=file, flush=True)
                wait_for("the finding", lambda: "is being written" in self.findings(node))
                self.assertEqual([True, False], [self.admits(node, user) for user in ("query", "guest")])
                file.write("" if is_created_anew else login("query"))
            wait_for("the new login", lambda: self.admits(node, "guest"))
            replace(node.config, whole.replace(login("guest"), ""))
            wait_for("the first state", lambda: not self.admits(node, "guest") and "is being written" not in self.findings(node))

    def test_a_changed_password_ends_its_tokens_and_watches_and_no_others(self):
        node = self.start(tail=STRICT)
        token = http2.log_in(node.grpc, b"query", b"query-password")
        watches = {}
        for user in "query", "backup":
            watch = subprocess.Popen([os.path.join(BIN, "databend-metactl"), "kv", "watch", "--endpoints", node.grpc_address,
                                      *self.login_flags(user)],
                                     stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
            self.addCleanup(watch.communicate)
            self.addCleanup(watch.kill)
            self.assertIn("Watching", watch.stderr.readline())
            watches[user] = watch
        self.assertIsNotNone(http2.answer(node.grpc, "MemberList", b"", token))
        replace(node.config, read(node.config).replace("query-password", "another"))
        self.assertEqual(1, watches["query"].wait())
        self.assertIsNone(http2.answer(node.grpc, "MemberList", b"", token))
        write(self.path("query"), "another")
        node.retried_ctl("upsert", "--user", "query", "--password-file", self.path("query"), "--key", "k", "--value", "v")
        self.assertEqual("PUT\tk\tv\n", watches["backup"].stdout.readline())
        self.expect_in_log(node, 'AUDIT: reloaded login="query" change=changed')

    def test_a_bad_file_keeps_the_working_credentials_and_is_a_finding(self):
        (node,) = self.start_cluster(1)
        good = read(node.config)
        for text, cause in ((good.replace(login("query"), ""), "needs a restart"), (good + "[[", node.config),
                            (good + login("guest") + "readonly = true\n", "did you mean `read_only`")):
            replace(node.config, text)
            wait_for(cause, lambda: cause in self.findings(node))
            self.assertEqual([True, False, False], [self.admits(node, user) for user in ("query", "root", "guest")])
        replace(node.config, good)
        replace(self.path("raft1.secret"), "")
        wait_for("the empty secret", lambda: "is empty" in self.findings(node))
        self.assertTrue(self.accepts(node, "old-secret"))
        replace(self.path("raft1.secret"), "old-secret")
        wait_for("the end of the finding", lambda: "cannot be used" not in self.findings(node))


class Relay(Access):
    def test_the_leader_audits_the_caller_of_a_relayed_request(self):
        leader = self.start('admin_api_login = "orders"\n', STABLE_LEADER + SECRET, STRICT)
        follower = self.start('admin_api_login = "orders"\n', STABLE_LEADER + SECRET, STRICT, node_id=2, via=leader).wait_ready()
        follower.retried_ctl("set-feature", "--feature", "dummy", "--enable", "true", *self.login_flags("query"))
        follower.retried_ctl("transfer-leader", "--to", "2", *self.login_flags("query"))
        for action in "set-feature enable=true feature=dummy", "transfer-leader to=2":
            self.expect_in_log(leader, rf'AUDIT: allowed user="query" address=\S+ action="{action} caller=127.0.0.1:\d+"')

    def test_an_open_admin_port_is_no_way_around_the_protected_one_of_the_leader(self):
        leader = self.start(raft=STABLE_LEADER)
        template = TEMPLATE.replace('admin_api_address = "127.0.0.1', 'admin_api_address = "0.0.0.0') + STABLE_LEADER
        follower = self.node(2, join=[f"localhost:{leader.raft}"], template=template).start().wait_ready()
        self.assertIn("node 1 protects its admin port", follower.ctl("transfer-leader", "--to", "2").stderr)
        self.assertEqual(1, follower.leader_id())


class CanStop(ClusterTest):
    def test_a_node_may_stop_only_while_the_others_have_a_quorum(self):
        first, second, third = self.form_cluster()

        def ask(member):
            return metactl("member", "can-stop", member, "--endpoints", first.grpc_address)

        self.assertEqual(["Node 1 can stop: the others keep serving.\n", 0, 1], [ask("1").stdout, ask("2").returncode, ask("7").returncode])
        third.kill()
        self.assertEqual([1, 1, 0], [ask(member).returncode for member in "123"])
        self.assertIn("node 3 is not ready", ask("2").stderr)
        third.start().wait_ready()
        wait_for("the quorum without node 2", lambda: ask(str(second.id)).returncode == 0)


class BugReport(Access):
    def test_it_has_the_parts_of_all_members_and_none_of_the_planted_secrets(self):
        write(self.path("backup.key"), "5ec2e7" * 10 + "abcd")
        write(self.path("credentials"), "[default]\naws_access_key_id = PLANTEDACCESS\naws_secret_access_key = planted-aws-secret\n")
        url = (f"s3://bucket/meta?endpoint=http://127.0.0.1:{free_port()}&credentials_file={self.path('credentials')}"
               "&sse=aws:kms&sse_kms_key_id=planted-in-url")
        tail = (STRICT.replace("backup-password", "planted-password") +
                '[log.file]\nlevel = "debug"\n' +
                f'[backup]\nurl = "{url}"\nkey_file = "backup.key"\nif_empty = "start"\n')
        secret = SECRET.replace("between-nodes", "planted-raft-secret")
        first = self.start(raft=STABLE_LEADER + secret, tail=tail)
        second = self.start(raft=STABLE_LEADER + secret, tail=tail, node_id=2, via=first).wait_ready()
        flags = "--endpoints", first.grpc_address, *self.login_flags("query")
        with second.frozen():
            slow = subprocess.Popen([os.path.join(BIN, "databend-metactl"), "kv", "put", 'a "planted\\" key', "planted-value", *flags])
            wait_for("the write", lambda: "write LogEntry: Transaction" in first.logged())
            wait_for("two seconds of silence", lambda: json.loads(first.http("/v1/cluster/overview")[1])["members"][1].get("silent_ms", 0) > 1000)
        slow.wait()
        self.expect_in_log(first, "Elapsed.*planted")
        first.ctl("status", "--user", "planted-as-user")
        second.wait_ready()
        done = metactl("bug-report", self.path("report.json"), *flags)
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        text = read(self.path("report.json"))
        self.assertEqual([], re.findall(r"(?i).*(?:planted|query-password|5ec2e7|_digest).*", text))
        self.assertIn("Elapsed: total", text)
        for member in json.loads(text)["cluster"]["members"]:
            parts = {name: "\n".join(lines) for name, lines in member["report"]["diagnostics"].items()}
            self.assertIn(f'"id": {member["id"]}', parts["config"])
            self.assertIn("metasrv_server_is_leader", parts["metrics"])
            self.assertIn("Databend Meta version", parts["log"])
        self.assertIn("File exists", metactl("bug-report", self.path("report.json"), *flags).stderr)
        second.kill()
        self.assertEqual([2], json.loads(metactl("bug-report", self.path("second.json"), "--json", *flags).stdout)["missing"])


if __name__ == "__main__":
    unittest.main()

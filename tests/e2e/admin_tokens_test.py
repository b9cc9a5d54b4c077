"""Tests the bearer tokens of the admin port with real processes (docs/SECURITY.md, "Admin tokens")."""

import contextlib
import json
import re
import time
import unittest

from harness import STABLE_LEADER, TEMPLATE, ClusterTest, metactl, read, wait_for, write

OPS, NEXT, WRONG = "0" * 31 + "a", "1" * 31 + "b", "2" * 31 + "c"


def table(strict, **tokens):
    rows = "".join(f'[[admin_auth.tokens]]\nname = "{name}"\ntoken = "{token}"\n' for name, token in tokens.items())
    return f"\n[admin_auth]\nstrict = {strict}\n{rows}"


def ask(node, path, token=None, method="GET"):
    with contextlib.closing(node.admin_connection()) as connection:
        connection.request(method, path, headers={"Authorization": f"Bearer {token}"} if token else {})
        answer = connection.getresponse()
        return answer.status, answer.read().decode()


def counters(node):
    return dict(re.findall(r"^metasrv_admin_(\S+) (\d+)$", ask(node, "/v1/metrics", OPS)[1], re.MULTILINE))


class AdminTokens(ClusterTest):
    def start(self, tail, via=None):
        node = self.node(2 if via else 1, single=not via, join=[f"localhost:{via.raft}"] if via else (), template=TEMPLATE + STABLE_LEADER)
        write(node.config, read(node.config) + tail)
        return node.start().wait_started()

    def expect_in_log(self, node, pattern):
        wait_for(f"{pattern} in the log", lambda: re.search(pattern, node.logged()))

    def test_a_strict_node_counts_and_logs_refusals_and_shows_no_token(self):
        node = self.start(table("true", ops=OPS))
        began = time.monotonic()
        self.assertEqual((401, "admin token is missing"), ask(node, "/" + "x" * 200 + f"?token={OPS}"))
        self.assertEqual((401, "admin token is unaccepted"), ask(node, "/v1/metrics", WRONG))
        self.assertEqual({'authenticated_total{name="ops"}': "1", 'unauthenticated_refused_total{reason="missing"}': "1",
                          'unauthenticated_refused_total{reason="unaccepted"}': "1"}, counters(node))
        for path, request in (("ctrl/trigger_snapshot", "trigger_snapshot"), ("ctrl/trigger_transfer_leader", "trigger_transfer_leader"),
                              ("features/set?feature=dummy&enable=true", "set_feature")):
            self.assertEqual(200, ask(node, f"/v1/{path}", OPS, "POST")[0])
            self.expect_in_log(node, f"Received {request} request.*token name: ops")
        self.expect_in_log(node, r"admin token is missing: from:127.0.0.1:\d+ path:/x{127}: refused because `admin_auth.strict` is on")
        self.assertLessEqual(node.logged().count("admin token is "), 1 + (time.monotonic() - began) // 10)
        self.assertNotIn("is deprecated", node.logged())
        shown = ask(node, "/v1/config", OPS)[1] + ask(node, "/v1/cluster/bug_report", OPS)[1] + node.logged() + node.output()
        self.assertNotRegex(shown, f"{OPS}|{WRONG}")

    def test_a_lenient_node_serves_a_script_without_a_token_and_warns_of_its_get(self):
        node = self.start(table("false", ops=OPS))
        self.assertEqual((200, "null"), ask(node, "/v1/ctrl/trigger_snapshot"))
        self.assertEqual({'authenticated_total{name="ops"}': "1", 'unauthenticated_passed_total{reason="missing"}': "1"}, counters(node))
        for line in ("path:/v1/ctrl/trigger_snapshot: accepted because `admin_auth.strict` is off", "token name: -",
                     "Admin API: GET /v1/ctrl/trigger_snapshot is deprecated"):
            self.expect_in_log(node, line)

    def test_a_running_node_takes_other_tokens_but_keeps_its_protection(self):
        node = self.start(table("true", ops=OPS))
        without_table = read(node.config).removesuffix(table("true", ops=OPS))
        write(node.config, without_table + table("true", next=NEXT))
        wait_for("the new token", lambda: ask(node, "/v1/config", NEXT)[0] == 200)
        self.assertEqual(401, ask(node, "/v1/config", OPS)[0])
        self.assertEqual([{"name": "next", "token": "***"}], json.loads(ask(node, "/v1/config", NEXT)[1])["admin"]["auth"]["tokens"])
        wait_for("the audit trail", lambda: 'AUDIT: reloaded admin_token="ops" change=removed' in node.logged().replace('\\"', '"'))
        write(node.config, without_table + table("false", next=NEXT))
        wait_for("the finding", lambda: "needs a restart" in ask(node, "/v1/cluster/overview", NEXT)[1])
        self.assertEqual(401, ask(node, "/v1/config")[0])

    def test_the_tool_takes_the_token_from_the_configuration_of_the_node(self):
        node = self.start(table("true", ops=OPS))
        done = metactl("-c", node.config, "trigger-snapshot")
        self.assertEqual(0, done.returncode, done.stderr)
        self.expect_in_log(node, "token name: ops")

    def test_wait_ready_does_not_wait_for_a_node_that_refuses_its_token(self):
        node = self.start(table("true", ops=OPS))
        done = metactl("wait-ready", "--endpoints", node.grpc_address, "--timeout", "5s")
        self.assertEqual(1, done.returncode)
        self.assertIn("--admin-token-file", done.stderr)
        self.assertNotIn("waiting", done.stderr)

    def test_a_relayed_request_is_audited_under_the_name_of_its_token(self):
        leader = self.start(table("true", ops=OPS))
        follower = self.start(table("true", ops=OPS), via=leader)
        self.assertEqual(200, ask(follower, "/v1/features/set?feature=dummy&enable=true&forward=true", OPS, "POST")[0])
        self.expect_in_log(leader, r'AUDIT: allowed user=\\?"ops')


if __name__ == "__main__":
    unittest.main()

"""Tests the databend-metactl commands `top`, `list` and `delete`."""

import json
import os
import pty
import re
import select
import subprocess
import termios
import unittest

import http2
from access_test import STRICT
from harness import BIN, TEMPLATE, ClusterTest, metactl, read, wait_for, write
from http2 import field

HOT = "__fd_table_by_id/42"
QUERY_ID = "0198c2a4-7b1e-4c55-9d3a-6f2e8b7a1c90"


def get(key):
    return "KvReadV1", field(1, json.dumps({"MGetKV": {"keys": [key]}}).encode())


def put_if_seq(key, seq):
    return "Transaction", field(1, field(1, key.encode()) + bytes([3 << 3, seq])) + field(2, field(2, field(1, key.encode())))


def top(node, *flags):
    done = metactl("top", "--admin-api-address", node.admin_address, *flags)
    assert done.returncode == 0, done.stderr
    return done.stdout


class Top(ClusterTest):
    def run_calls(self, node, token, source, calls):
        """Sends `calls` over one connection from the local address `source`, and waits until all of them have ended."""
        with http2.Connection(node.grpc, source=source) as connection:
            for call in calls:
                connection.send_request(*call, token)
            connection.wait_for_calls_to_end(len(calls))

    def test_top_finds_a_hot_key_among_ten_thousand_and_the_query_of_a_slow_call(self):
        leader = self.node(1, single=True).start().wait_started()
        follower = self.node(2, join=[f"localhost:{leader.raft}"]).start().wait_started()
        wait_for("two voters", lambda: len(leader.cluster_status().get("voters", [])) == 2)
        token = http2.log_in(leader.grpc)
        self.run_calls(follower, token, "127.0.0.201", [put_if_seq("contended", 9)] * 3 + [put_if_seq("created", 0)])
        for client in range(100):
            node = self.nodes[client % 2]
            self.run_calls(node, token, f"127.0.0.{client + 2}", [get(f"__fd_table/{client}/{table}") for table in range(100)])
            self.run_calls(follower, token, "127.0.0.200", [get(HOT)] * 4)
        with http2.Connection(leader.grpc) as slow:
            with follower.frozen():
                slow.send_request(*put_if_seq("slow/key", 0), token, queryid=QUERY_ID.encode())
                for _ in range(2):  # Each report waits one second for the frozen follower, which makes the write slow.
                    self.assertEqual([2], [missing["node"] for missing in json.loads(leader.http("/v1/cluster/top")[1])["missing"]])
            slow.wait_for_calls_to_end(1)

        shown = top(leader)
        self.assertRegex(shown, r"^Last \d+ s of nodes 1, 2")
        self.assertRegex(shown, rf"\nKEY .*\n{HOT} .* root@127.0.0.200 100%\n")
        self.assertRegex(shown, r"\nCLIENT .*\nroot@127.0.0.200 ")
        self.assertRegex(shown, r"\nPREFIX .*\n__fd_table/ ")
        self.assertRegex(shown, r"\nFAILED CONDITION .*\ncontended +3 +root@127.0.0.201 100%\n\n")
        self.assertRegex(shown, rf"\nSLOWEST .*\n *[\d.]+s .* transaction.* \(cause: peer\) +slow/key +root@127.0.0.1:\d+ +{QUERY_ID}\n")
        calls = json.loads(top(follower, "--output", "json"))["calls"]
        name_lookups = 1  # The first `top` has made it.
        self.assertEqual([("mget", 10_400 + name_lookups)], [(call["name"], call["count"]) for call in calls[:1]])
        wait_for("the slow call in the log", lambda: QUERY_ID in leader.logged())
        self.assertRegex(leader.logged().replace('\\"', '"'),
                         rf'Elapsed: total: \d+ms; write; .*key="slow/key" user="root" address=127.0.0.1:\d+ '
                         rf'query_id="{QUERY_ID}" cause=peer')
        self.assertRegex(leader.http("/v1/metrics")[1], r'metasrv_raft_slow_commits_total\{cause="peer"\} [1-9]')
        with follower.frozen():
            self.assertRegex(top(leader), r"WARN: without node 2: .*\nNote: cannot read the names of tables")

    def test_key_names_need_the_login_that_the_client_port_needs(self):
        node = self.node(1, single=True)
        write(node.config, read(node.config) + STRICT)
        node.start().wait_started()
        write(self.path("password"), "backup-password")
        login = "--user", "backup", "--password-file", self.path("password")
        self.assertEqual(0, node.ctl("get", "--key", "secret/name", *login).returncode)
        self.assertIn("key names need a login", top(node))
        self.assertIn("backup@127.0.0.1", top(node))
        self.assertNotIn("secret/", top(node) + node.http("/v1/cluster/top")[1] + node.http("/v1/cluster/overview")[1])
        self.assertEqual(401, node.http("/v1/cluster/top/keys")[0])
        self.assertIn("secret/name", top(node, *login))
        write(self.path("password"), "wrong")
        self.assertIn("401 Unauthorized", metactl("top", "--admin-api-address", node.admin_address, *login).stderr)

    def test_key_names_are_hidden_if_only_the_admin_port_is_open_to_the_network(self):
        node = self.node(1, single=True, template=TEMPLATE.replace('admin_api_address = "127.0.0.1', 'admin_api_address = "0.0.0.0'))
        node.start().wait_started().put("secret/name", "value")
        self.assertIn("key names are hidden", top(node))
        self.assertNotIn("secret/", top(node))
        self.assertEqual(403, node.http("/v1/cluster/top/keys")[0])
        # The one refused request is the one above: `top` has caused none.
        self.assertRegex(node.http("/v1/metrics")[1], r"\nmetasrv_server_access_refused_total\S* 1\n")

    def test_the_live_view_fits_the_terminal_escapes_keys_and_outlasts_the_node(self):
        node = self.node(1, single=True).start().wait_started()
        self.run_calls(node, http2.log_in(node.grpc), "127.0.0.1", [get(f"{number}/\x1b[31m{'é' * 12}") for number in range(30)])
        screen, device = pty.openpty()
        self.addCleanup(os.close, screen)
        termios.tcsetwinsize(device, (24, 80))
        command = [os.path.join(BIN, "databend-metactl"), "top", "--admin-api-address", node.admin_address]
        live = subprocess.Popen(command, stdout=device, stderr=device)
        os.close(device)
        self.addCleanup(live.wait)
        self.addCleanup(live.kill)
        written = bytearray()

        def has_shown(text):
            if select.select([screen], [], [], 0)[0]:
                written.extend(os.read(screen, 1 << 16))
            return text in written

        wait_for("a frame", lambda: has_shown(b"Ctrl-C quits"))
        self.assertNotIn(b"\x1b[31m", written)
        lines = re.sub(r"\x1b\[[?\d]*[a-zA-Z]", "", written.split(b"Ctrl-C")[0].decode()).splitlines()
        self.assertEqual((23, 80), (len(lines), max(map(len, lines))))
        node.kill()
        wait_for("the error", lambda: has_shown(b"Error: "))
        self.assertIsNone(live.poll())

    def test_q_ends_the_live_view_and_leaves_the_terminal_as_it_was(self):
        node = self.node(1, single=True).start().wait_started()
        screen, device = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, device)
        termios.tcsetwinsize(device, (24, 80))
        modes = termios.tcgetattr(device)
        command = ["setsid", "--ctty", "--wait", os.path.join(BIN, "databend-metactl"), "top", "--endpoints", node.grpc_address]
        live = subprocess.Popen(command, stdin=device, stdout=device, stderr=device)
        self.addCleanup(live.kill)
        wait_for("single keys", lambda: termios.tcgetattr(device) != modes)
        os.write(screen, b"q")
        wait_for("the end", lambda: live.poll() is not None)
        self.assertEqual((0, modes), (live.returncode, termios.tcgetattr(device)))


class Keys(ClusterTest):
    def test_list_prints_the_keys_of_a_prefix_and_delete_removes_one(self):
        node = self.node(1, single=True).start().wait_started()
        for key in "a/2", "a/1", "ab", "b":
            node.put(key, "7")
        self.assertEqual("a/1\na/2\nab\n", node.ctl("list", "--prefix", "a").stdout)
        self.assertRegex(node.ctl("list", "--prefix", "b", "--decode").stdout, r"^b\n    value: .*7.*\n$")
        self.assertEqual('deleted "a/1" (seq 2)\n', node.ctl("delete", "--key", "a/1").stdout)
        self.assertEqual('nothing deleted: "a/" does not exist\n', node.ctl("delete", "--key", "a/").stdout)
        self.assertEqual(list(b"7"), json.loads(node.ctl("delete", "--key", "b", "--output", "json").stdout)["previous"]["data"])
        self.assertEqual({"previous": None}, json.loads(node.ctl("delete", "--key", "b", "--output", "json").stdout))
        items = [json.loads(line) for line in node.ctl("list", "--prefix", "", "--output", "json").stdout.splitlines()]
        self.assertEqual([("a/2", 1), ("ab", 3)], [(item["key"], item["record"]["seq"]) for item in items])


if __name__ == "__main__":
    unittest.main()

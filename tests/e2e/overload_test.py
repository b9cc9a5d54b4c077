"""A node that refuses service says so, and a stopping one invites no resend."""

import concurrent.futures
import contextlib
import json
import re
import unittest

import http2
from harness import ClusterTest, metactl, wait_for

BUDGET = 256 << 20
CONNECTIONS_MAX = 640  # of that budget
UNKNOWN = 2  # the gRPC status


def findings(node):
    return {finding["code"] for finding in json.loads(node.http("/v1/cluster/overview")[1])["findings"]}


class Overload(ClusterTest):
    def test_a_full_port_turns_new_clients_away_and_serves_the_working_ones_and_the_tool(self):
        node = self.node(1, single=True).start("--memory-budget", str(BUDGET)).wait_started()
        token = http2.log_in(node.grpc)
        working = self.enterContext(http2.Connection(node.grpc))
        working.send_request("MemberList", b"", token)
        working.wait_for_calls_to_end(1)
        for _ in range(CONNECTIONS_MAX + 100):
            with contextlib.suppress(ConnectionError):
                self.enterContext(http2.Connection(node.grpc)).send_request("Watch", http2.field(1, b"k"), token)
        wait_for("the finding", lambda: "at_limit" in findings(node))
        self.assertRegex(node.http("/v1/metrics")[1], r'metasrv_server_refusals_total\{limit="connections"\} [1-9]')
        working.send_request("MemberList", b"", token)
        self.assertIsNotNone(working.first_message())
        wait_for("the diagnosis", lambda: "limit of connections" in metactl("status", "--check", "--grpc-api-address", node.grpc_address).stderr)

    def test_a_stopping_node_tells_a_write_that_waits_for_a_quorum_that_its_outcome_is_unknown(self):
        first, second = self.form_cluster(2)
        token = http2.log_in(first.grpc)
        put = http2.field(2, http2.field(2, http2.field(1, b"key") + http2.field(2, b"value")))
        with second.frozen(), concurrent.futures.ThreadPoolExecutor() as pool:
            status = pool.submit(http2.transact_with_curl, first.grpc, token, put)
            wait_for("the proposal", lambda: re.search(r"^metasrv_server_proposals_pending 1", first.http("/v1/metrics")[1], re.MULTILINE))
            first.process.terminate()
            self.assertEqual(UNKNOWN, status.result())


if __name__ == "__main__":
    unittest.main()

"""Seeded sequences of client calls get the same replies, sequence numbers and watch events from upstream's server and from ours."""

import json
import os
from unittest import mock

from client import Client, Watch
from comparison import Comparison, Difference
from fixture import UPSTREAM, DatabendTest, main_in_own_network

FIRST_SEED = int(os.environ.get("METASRV_FIRST_SEED", "0"))
SEEDS = int(os.environ.get("METASRV_SEEDS", "9"))


def in_current_format(fields):
    """An object of upstream's export, with the names and fields that later versions write."""
    if "FetchAddU64" in fields:
        return {"FetchIncreaseU64": fields["FetchAddU64"] | {"max_value": 0}}
    if "Put" in fields:
        fields["Put"]["match_seq"] = None
    if "prev_value" in fields:
        fields["prev_value"] = True
    return fields


def exported_writes(chunks, object_hook=None):
    """The clients' commands in the log of an export."""
    entries = [json.loads(line, object_hook=object_hook)[1].get("LogEntry") for chunk in chunks for line in chunk["data"]]
    commands = [entry["payload"]["Normal"]["cmd"] for entry in entries if entry and "Normal" in entry["payload"]]
    return [command for command in commands if "UpsertKV" in command or "Transaction" in command]


class Differential(DatabendTest):
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.start_upstream()
        self.upstream = self.enterContext(Client(UPSTREAM))
        self.ours = [self.enterContext(Client(address)) for address in self.start_cluster()]

    def test_both_servers_answer_random_calls_alike_through_the_leader_and_the_followers(self):
        calls = events = 0
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS):
            comparison = Comparison(self.upstream, self.ours[seed % len(self.ours)], seed)
            comparison.run()
            calls += comparison.compared_calls
            events += comparison.compared_events
        print(f"{SEEDS} seeds from {FIRST_SEED}: {calls} calls and {events} watch messages agree")

    def test_both_servers_export_the_same_writes_and_describe_themselves_with_the_same_fields(self):
        ours = self.ours[0]
        Comparison(self.upstream, ours, seed=0).run()
        for call in (("Export", {}), ("ExportV1", {"chunk_size": 7})):
            expected, found = self.upstream.call(*call), ours.call(*call)
            self.assertEqual(len(expected[0]["data"]), len(found[0]["data"]))
            self.assertGreater(len(exported_writes(found)), 50)
            for pair in zip(exported_writes(expected, in_current_format), exported_writes(found), strict=True):
                self.assertEqual(*pair)
        for name in ("GetClusterStatus", "GetClientInfo", "MemberList"):
            self.assertEqual(set(), set(self.upstream.call(name, {})[0]) - set(ours.call(name, {})[0]), name)

    def test_the_comparison_fails_for_a_wrong_sequence_number_in_an_event_or_in_the_state(self):
        ours, finish = self.ours[0], Watch.finish

        def finish_with_wrong_event(watch):
            messages = finish(watch)
            if watch.client is ours:
                record = messages[0]["event"]["current"]
                record["seq"] = str(int(record["seq"]) + 1)
            return messages

        with mock.patch.object(Watch, "finish", finish_with_wrong_event), self.assertRaisesRegex(Difference, "^message 0 of the watch"):
            Comparison(self.upstream, ours, seed=0).run()
        ours.call("Transaction", {"if_then": [{"put": {"key": "expired", "expire_at": 1}}]})  # only consumes a sequence number
        with self.assertRaisesRegex(Difference, r"(?s)^call \d+: .*METASRV_FIRST_SEED=5 "):
            Comparison(self.upstream, ours, seed=5).run()

    def test_upstreams_server_deviates_from_the_reference_on_the_transactions_that_the_generator_avoids(self):
        cases = [  # the request, a field of the reply, and its value on upstream's server and on ours
            ({"operations": [{"predicate": {"operator": "OR", "conditions": [{"key": "k", "seq": 5}]}}]}, "execution_path", "operation:0", "then"),
            ({"if_then": [{}]}, "responses", None, [{"get": {}}]),
            ({"condition": [{"key": "k", "seq": 0, "expected": 9}]}, "success", None, True),
            ({"if_then": [{"put": {"key": "k", "expire_at": 2**64 - 1}}]}, "success", None, True),
        ]
        for request, field, *expected in cases:
            self.assertEqual(expected, [client.call("Transaction", request)[0].get(field) for client in (self.upstream, self.ours[0])], request)


if __name__ == "__main__":
    main_in_own_network()

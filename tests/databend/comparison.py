"""Sends one seeded sequence of calls to two servers, and compares the replies. README.md lists the known differences, with reasons."""

import itertools
import re
import time

from calls import DAY_MS, Calls
from client import Watch, envelope
from harness import wait_for

STEPS = 100
CLOCK_TOLERANCE_MS = 1000
STARTED_MS = time.time() * 1000
# Error texts that may differ: those of upstream's libraries for JSON, Protobuf and tokens, and the one with its oldest client version.
OWN_TEXT = re.compile(r" at line \d+ column \d+|^invalid type: |^failed to decode Protobuf message|^token verify failed|min-compatible")


class Difference(AssertionError):
    pass


def comparable_expiry(meta):
    """A time to live counts from each server's own clock, so such a time becomes its number of days."""
    expire_at = (meta or {}).get("expire_at")
    if expire_at is not None:
        days, offset_ms = divmod(int(expire_at) - STARTED_MS + CLOCK_TOLERANCE_MS, DAY_MS)
        if 0 <= days < 10 and offset_ms <= time.time() * 1000 - STARTED_MS + 2 * CLOCK_TOLERANCE_MS:
            return f"after {days:.0f} days"
    return expire_at


def comparable(value):
    """Reduces the `meta` of every record to its expiry."""
    if isinstance(value, list):
        return [comparable(item) for item in value]
    if not isinstance(value, dict):
        return value
    if "seq" in value:
        return value | {"meta": comparable_expiry(value.get("meta"))}
    if "protocol_version" in value:  # each server has its own version and tokens
        return sorted(value)
    return {name: comparable(field) for name, field in value.items()}


def without_repeated_deletions(messages):
    return messages[:1] + [message for previous, message in itertools.pairwise(messages) if message != previous or "current" in message["event"]]


class Comparison:
    """Both servers must have the same last sequence number. A run leaves them without keys, so a seed can be replayed alone."""

    def __init__(self, upstream, ours, seed):
        self.upstream, self.ours, self.seed = upstream, ours, seed
        self.calls = Calls(seed)
        self.watches = []
        self.compared_calls = self.compared_events = 0

    def run(self):
        self.open_watch({"key": "", "key_end": "\U0010ffff" * 2})
        steps = {self.random_call: 90, self.expire_keys: 3, lambda: self.open_watch(self.calls.watch()): 7}
        for step in self.calls.random.choices(list(steps), steps.values(), k=STEPS):
            step()
        self.call("Transaction", {"if_then": [{"delete_by_prefix": {"prefix": ""}}]})
        self.finish_watches()
        self.compare("the last sequence number", self.upstream.last_seq(), self.ours.last_seq())

    def compare(self, what, expected, found):
        if comparable(expected) != comparable(found):
            raise Difference(f"{what}\nupstream: {expected}\nours:     {found}\nreplay with METASRV_FIRST_SEED={self.seed} METASRV_SEEDS=1")

    def call(self, *arguments):
        expected, found = self.upstream.call(*arguments), self.ours.call(*arguments)
        if expected and found and OWN_TEXT.search(expected[-1].get("text", "")):
            expected[-1]["text"] = found[-1].get("text")
        self.compared_calls += 1
        self.compare(f"call {self.compared_calls}: {arguments}", expected, found)
        return expected

    def random_call(self):
        self.call(*self.calls.next())
        self.calls.records = {item.get("key", ""): item["value"] for item in self.call("KvReadV1", envelope(ListKV={"prefix": ""}))}

    def expire_keys(self):
        """Leaves records that have expired on both servers, for the next write to sweep."""
        keys = [self.calls.key() for _ in range(3)]
        self.call("Transaction", {"if_then": [{"put": {"key": key, "ttl_ms": self.calls.one_of(0, 1, 2)}} for key in keys]})
        for client in (self.upstream, self.ours):
            wait_for(f"keys to expire (seed {self.seed})",
                     lambda: not any("value" in item for item in client.call("KvReadV1", envelope(MGetKV={"keys": keys}))))

    def open_watch(self, request):
        marker = f"end of watch {len(self.watches)}"
        self.watches.append((request, Watch(self.upstream, request, marker), Watch(self.ours, request, marker)))

    def finish_watches(self):
        for request, upstream, ours in self.watches:
            for number, pair in enumerate(itertools.zip_longest(without_repeated_deletions(upstream.finish()), ours.finish())):
                self.compared_events += 1
                self.compare(f"message {number} of the watch {request}", *pair)

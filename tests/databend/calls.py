"""Random client calls, with every field that both servers know. README.md lists the inputs that are left out."""

import json
import random

from client import credentials, encoded, envelope

DAY_MS = 86_400_000
U64_MAX = 2**64 - 1
KEYS = ["", "a", "a/", "a/1", "a/2", "a/1/x", "a0", "ab", "b", "B", "n", 'q"\\\n\0', "a\x7f", "é", "é/锤", "\uffff", "😀", "\U0010ffff", "k" * 300]
PREFIXES = ["", "a", "a/", "a/1", "a\x7f", "b", "q", "s/", "é", "\uffff", "\U0010ffff", "absent"]
VALUES = [b"", b"v", b"v1", b"v10", b"v2", b"\0", b"\xff\xfe", b"0", b"41", b" 7\n", b"007", b"-3", b"7.0", b'"7"', b"%d" % U64_MAX,
          b"%d" % (U64_MAX + 1), bytes(range(256))]
# Far in the past or the future, in seconds and milliseconds, and on both sides of the boundary between those (kv-semantics.md §4.1).
EXPIRY_TIMES = [0, 1, 1_600_000_000, 1_600_000_000_123, 9_000_000_000, 9_000_000_000_123, 10**11, 10**11 + 1]
UNKNOWN_ENUM = 9
BAD_FIELDS = [{"key": 1}, {"key": None}, {"key": "\ud800"}, {"seq": "Exact"}, {"seq": {"Exact": -1}}, {"seq": {"GE": U64_MAX + 1}},
              {"seq": {"GE": 1.5}}, {"seq": {"GE": "1"}}, {"seq": {"GE": 0, "Exact": 0}}, {"value": "Update"}, {"value": {"Update": [256]}},
              {"value": {"Update": "v"}}, {"value": None}, {"value_meta": 1}, {"value_meta": {"ttl": 5}}, {"value_meta": {"ttl": {}}},
              {"value_meta": {"expire_at": -1}}, {"unknown": 1}]
BAD_JSON = ["", "{", "null", "[]", "{}", '"GetKV"', '{"Unknown":{}}', '{"UpsertKV":{}}', '{"GetKV":{}}', '{"GetKV":{"key":"a"}}',
            '{"GetKV":{"key":"a"}} x', '{"MGetKV":{"keys":[1]}}', '{"ListKV":{"prefix":null}}', '{"GetKV":{"key":"a"},"ListKV":{"prefix":""}}']


class Calls:
    """`next` returns the arguments of Client.call. The caller keeps `records` current, so that conditions often hold."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.keys = self.random.sample(KEYS, self.random.randint(3, 10))
        self.records = {}

    def next(self):
        weights = {self.upsert: 10, self.transaction: 16, self.read: 5, self.bad_input: 3, self.handshake: 1}
        return self.random.choices(list(weights), weights.values())[0]()

    def one_of(self, *choices):
        return self.random.choice(choices)

    def several(self, make, most):
        return [make() for _ in range(self.random.randint(0, most))]

    def key(self):
        return self.one_of(*self.keys)

    def value(self):
        return encoded(self.one_of(*VALUES))

    def seq(self, key):
        current = int(self.records.get(key, {}).get("seq", 0))
        return self.one_of(current, current, current, current + 1, max(current - 1, 0), 0, 1, U64_MAX)

    def expire_at(self):
        return self.one_of(None, None, None, self.one_of(*EXPIRY_TIMES))

    def ttl(self):
        return self.one_of(None, None, None, self.random.randint(1, 9) * DAY_MS)

    def upsert(self):
        key, ttl, update = self.key(), self.ttl(), {"Update": list(self.one_of(*VALUES))}
        meta = {"expire_at": self.expire_at(), "ttl": ttl and {"millis": ttl}}
        return "KvApi", envelope(UpsertKV={"key": key, "seq": self.one_of("Any", {"Exact": self.seq(key)}, {"GE": self.seq(key)}),
                                           "value": self.one_of(update, update, "Delete", "AsIs"), "value_meta": self.one_of(None, meta, meta)})

    def read(self):
        return "KvReadV1", self.one_of(envelope(GetKV={"key": self.key()}), envelope(MGetKV={"keys": self.several(self.key, 5)}),
                                       envelope(ListKV={"prefix": self.one_of(*PREFIXES)}))

    def condition(self):
        key = self.key()
        value = self.one_of(self.value(), self.records.get(key, {}).get("data", ""))
        targets = [{"seq": self.seq(key)}, {"value": value}, {"key": self.one_of(*PREFIXES), "keys_with_prefix": self.random.randint(0, 3)}]
        return {"key": key, "expected": self.one_of("EQ", "NE", "LT", "LE", "GT", "GE"), **self.one_of(*targets * 4, {})}

    def predicate(self, depth=2):
        operator = self.one_of("AND", "OR", UNKNOWN_ENUM)
        conditions, expressions = self.several(self.condition, 3), self.several(lambda: self.predicate(depth - 1), depth)
        if operator == "OR" and (conditions or expressions):  # upstream's server takes every OR as true
            conditions.insert(self.random.randint(0, len(conditions)), {"key": self.key(), "expected": "GE", "seq": 0})
        return {"operator": operator, "conditions": conditions, "sub_expressions": expressions}

    def operation(self):
        key = self.key()
        match_seq = self.one_of(None, self.seq(key))
        put = {"put": {"key": key, "value": self.value(), "expire_at": self.expire_at(), "ttl_ms": self.ttl()}}
        return self.one_of(
            put, put, put, {"get": {"key": key}}, {"delete": {"key": key, "match_seq": match_seq}},
            {"delete_by_prefix": {"prefix": self.one_of(*PREFIXES)}},
            {"fetch_increase_u64": {"key": key, "match_seq": match_seq, "delta": self.one_of(0, 1, 1000, -1, -50, 2**63 - 1, -2**63)}},
            {"put_sequential": {"prefix": self.one_of("s/", "a/", ""), "sequence_key": key, "value": self.value(),
                                "expires_at_ms": self.expire_at(), "ttl_ms": self.ttl()}})

    def branch(self):
        return {"predicate": self.predicate() if self.random.random() < 0.9 else None, "operations": self.several(self.operation, 4)}

    def transaction(self):
        return "Transaction", {"operations": self.several(self.branch, 2), "condition": self.several(self.condition, 2),
                               "if_then": self.several(self.operation, 5), "else_then": self.several(self.operation, 3)}

    def watch(self):
        """The request of a watch; some ranges are empty."""
        key = self.one_of("", self.key(), self.key())
        return {"key": key, "key_end": self.one_of(None, self.key(), key + "\U0010ffff", "\U0010ffff"),
                "filter_type": self.one_of("ALL", "UPDATE", "DELETE", UNKNOWN_ENUM), "initial_flush": self.one_of(False, True)}

    def handshake(self):
        payload = self.one_of(credentials("root"), credentials("root"), credentials("guest"), "", encoded(b"\xff"))
        return "Handshake", {"protocol_version": self.one_of(0, 1, 1_002_287, 1_002_676, 1_002_784, 260_304_000_000), "payload": payload}

    def bad_input(self):
        upsert = json.loads(self.upsert()[1]["data"])["UpsertKV"]
        return self.one_of(
            ("KvApi", envelope(UpsertKV=upsert | self.one_of(*BAD_FIELDS))),
            (self.one_of("KvApi", "KvReadV1"), {"data": self.one_of(*BAD_JSON)}),
            (self.one_of("KvApi", "KvReadV1", "Transaction", "Watch"), self.one_of(b"\xff", b"\x0a\x05a", b"\x0a\x01\xff")),
            (*self.one_of(self.upsert(), self.read(), self.transaction(), ("MemberList", {})), self.one_of(b"", b"wrong")))

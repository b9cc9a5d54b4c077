"""A request that can never succeed is answered with a gRPC status that clients do not retry, and with a message that names the cause."""

import base64
import json
import re
import subprocess
import unittest
import urllib.parse

import http2
from harness import ClusterTest
from http2 import field
from memory_test import send

INVALID_ARGUMENT, RESOURCE_EXHAUSTED, UNIMPLEMENTED = 3, 8, 12


def predicate(levels):
    """Returns a serialized transaction predicate whose expressions are nested `levels` deep."""
    expression = field(3, field(1, b"k"))
    for _ in range(levels - 1):
        expression = field(2, expression)
    return field(1, expression)


class BadRequests(ClusterTest):
    def setUp(self):
        super().setUp()
        self.server = self.node(1, single=True).start().wait_started()
        self.token = base64.b64encode(http2.log_in(self.server.grpc)).decode()

    def status(self, method, content, port=None, is_compressed=False):
        """Sends one gRPC call with curl, and returns its status code and message."""
        path = method if "/" in method else f"meta.MetaService/{method}"
        heads = subprocess.run(["curl", "-s", "--noproxy", "*", "--http2-prior-knowledge", "--data-binary", "@-", "-D", "-", "-o", "/dev/null",
                                "-H", "content-type: application/grpc", "-H", f"auth-token-bin: {self.token}",
                                f"http://127.0.0.1:{port or self.server.grpc}/{path}"],
                               input=bytes([is_compressed]) + http2.message(content)[1:], capture_output=True, check=False).stdout.decode()
        found = dict(re.findall(r"(grpc-\w+): (.*)\r", heads))
        return int(found["grpc-status"]), urllib.parse.unquote(found.get("grpc-message", ""))

    def expect_too_deep(self, code, status):
        self.assertEqual(code, status[0], status)
        self.assertIn("nests", status[1])

    def test_a_predicate_nests_too_deep(self):
        for method, number in (("Transaction", 4), ("KvTransaction", 1)):
            self.assertEqual((0, ""), self.status(method, field(number, predicate(98))))
            self.expect_too_deep(RESOURCE_EXHAUSTED, self.status(method, field(number, predicate(99))))

    def test_unknown_fields_nest_too_deep(self):
        for method in ("KvList", "KvGetMany", "Watch", "Handshake"):
            self.expect_too_deep(RESOURCE_EXHAUSTED, self.status(method, b"\x7b" * 101 + b"\x7c" * 101))

    def test_json_nests_too_deep(self):
        deep = json.loads("[" * 200 + "]" * 200)
        get = {"GetKV": {"key": "k", "x": deep}}
        upsert = {"UpsertKV": {"key": "k", "seq": "Any", "value": "Delete", "x": deep}}
        for method, port, request in (("KvReadV1", None, get), ("KvApi", None, upsert),
                                      ("meta.RaftService/Forward", self.server.raft, {"forward_to_leader": 1, "body": get})):
            self.expect_too_deep(INVALID_ARGUMENT, self.status(method, field(1, json.dumps(request).encode()), port))

    def test_a_handshake_or_a_reflection_request_is_huge(self):
        for method in ("Handshake", "grpc.reflection.v1.ServerReflection/ServerReflectionInfo"):
            with http2.Connection(self.server.grpc) as connection:
                path = f"/{method}" if "/" in method else f"/meta.MetaService/{method}"
                send(connection, path, b"", field(1, bytes(2 << 20)) + field(2, field(2, b"root")))
                self.assertIsNone(connection.first_message(), method)

    def test_reflection_is_asked_for_the_extensions_of_an_unknown_type(self):
        with http2.Connection(self.server.grpc) as connection:
            send(connection, "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", b"", field(6, b"meta.Nothing"))
            self.assertIn(b"not found: meta.Nothing", connection.first_message())

    def test_a_message_is_compressed(self):
        self.assertEqual(UNIMPLEMENTED, self.status("KvList", b"", is_compressed=True)[0])


if __name__ == "__main__":
    unittest.main()

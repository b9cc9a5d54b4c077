"""Tests the outgoing connections of every program: they bypass proxies, and they carry values and lists of any size."""

import json
import os
import socket
import subprocess
import unittest
from unittest import mock

from harness import BIN, PATIENCE_SECONDS, ClusterTest, databend_meta, metactl

PROXY_VARIABLES = ("http_proxy", "https_proxy", "grpc_proxy", "all_proxy")


def metabench(*arguments):
    return subprocess.run([os.path.join(BIN, "databend-metabench"), *arguments], capture_output=True, text=True,
                          timeout=PATIENCE_SECONDS, check=False)


class Outgoing(ClusterTest):
    def succeed(self, done):
        self.assertEqual((0, ""), (done.returncode, done.stderr if done.returncode else ""), done.args)
        return done.stdout

    def kvapi(self, node, operation, *arguments):
        done = databend_meta("--grpc-api-address", node.grpc_address, "--cmd", f"kvapi::{operation}", *arguments)
        self.assertEqual("", done.stderr)
        return json.loads(done.stdout)

    def test_no_program_uses_the_proxy_that_the_environment_names(self):
        with socket.create_server(("127.0.0.1", 0)) as proxy:
            url = f"http://127.0.0.1:{proxy.getsockname()[1]}"
            names = PROXY_VARIABLES + tuple(name.upper() for name in PROXY_VARIABLES)
            with mock.patch.dict(os.environ, {name: url for name in names}):
                for name in ("no_proxy", "NO_PROXY", "no_grpc_proxy"):
                    os.environ.pop(name, None)
                self.use_every_program()
            proxy.setblocking(False)
            with self.assertRaises(BlockingIOError, msg="somebody connected"):
                proxy.accept()

    def use_every_program(self):
        one = self.node(1, single=True).start().wait_started()
        two = self.node(2, join=[f"localhost:{one.raft}"]).start().wait_started()
        self.assertEqual([49], self.kvapi(two, "upsert", "--key", "k", "--value", "1")["result"]["data"])
        for command in ("status", "export", "keys-layout", "member-list"):
            self.succeed(two.ctl(command))
        self.assertEqual(b"1", two.get("k"))
        for command in ("metrics", "trigger-snapshot", "list-features"):
            self.succeed(metactl(command, "--admin-api-address", two.admin_address))
        script = f"""print(#metactl.new_grpc_client("{two.grpc_address}"):get("k").data)
                     print(metactl.new_admin_client("{two.admin_address}"):status().id)"""
        self.assertEqual("1\n2\n", self.succeed(metactl("lua", "--script", script)))
        self.succeed(metabench("--client", "1", "--number", "3", "--grpc-api-address", two.grpc_address))
        self.succeed(databend_meta("--leave-id", "2", "--leave-via", f"localhost:{one.raft}"))

    def test_a_value_of_many_megabytes_reaches_every_client(self):
        node = self.node(1, single=True).start().wait_started()
        size = 6 << 20
        script = f'''local _, failure = metactl.new_grpc_client("{node.grpc_address}"):upsert("big", ("x"):rep({size}))
                     print(failure)'''
        self.assertEqual("nil\n", self.succeed(metactl("lua", "--script", script)))
        self.assertEqual(size, len(node.get("big")))
        self.assertEqual(size, len(self.kvapi(node, "get", "--key", "big")["data"]))
        self.assertEqual(size, len(self.kvapi(node, "upsert", "--key", "big", "--value", "small")["prev"]["data"]))

    def test_kvapi_prints_a_list_of_any_length_as_indented_json(self):
        node = self.node(1, single=True).start().wait_started()
        for count in range(3):
            for command in ("kvapi::list", "--prefix", "k"), ("kvapi::mget", "--key", "k0", "--key", "absent"):
                printed = self.succeed(databend_meta("--grpc-api-address", node.grpc_address, "--cmd", *command))
                self.assertEqual(json.dumps(json.loads(printed), indent=2) + "\n", printed)
            self.assertEqual(count, len(self.kvapi(node, "list", "--prefix", "k")))
            node.put(f"k{count}", "v")


if __name__ == "__main__":
    unittest.main()

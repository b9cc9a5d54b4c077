"""A minimal test that the programs work on a platform. scripts/cross-arm64 runs it under qemu-user."""

import unittest

from harness import ClusterTest, keys_of, metactl


class Smoke(ClusterTest):
    def test_a_node_keeps_a_key_across_a_crash_and_exports_it(self):
        # The key and value have bytes above 127, because `char` is unsigned on arm64 and signed on amd64.
        key, value = "grüße/1", "größer"
        node = self.node(1, single=True).start().wait_ready()
        node.put(key, value)
        self.assertEqual(value.encode(), node.get(key))

        node.kill()
        node.start().wait_ready()
        self.assertEqual(value.encode(), node.get(key))
        self.expect_keys(node, {key: value.encode()})

        self.assertEqual(0, node.stop())
        exported = metactl("export", "--raft-dir", node.raft_dir)
        self.assertEqual(0, exported.returncode, exported.stderr)
        self.assertEqual(value.encode(), keys_of(exported.stdout)[key][1])


if __name__ == "__main__":
    unittest.main()

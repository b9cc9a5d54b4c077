"""Tests log entries that touch more rows than one write batch holds (decision 0041). bench/mass-deletion times them at full size."""

import re
import time
import unittest

import large_state
from harness import ClusterTest, keys_of, wait_for
from watch_test import Watch

KEYS = 100_000  # Enough for a bulk entry to be applied in several chunks.


class BulkEntries(ClusterTest):
    def cluster(self, size, count=KEYS, expire_at=None, owners=frozendict()):
        nodes = [self.node(node_id) for node_id in range(1, size + 1)]
        large_state.restore(nodes, count, expire_at, owners)
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_started()
        return nodes

    def expect_only(self, nodes, keys):
        """Asserts that every node has exactly `keys`."""
        for node in nodes:
            self.assertEqual(b"v", node.get(keys[-1]))
            self.assertEqual(keys, sorted(keys_of(node.export())))

    def test_a_mass_expiry_leaves_the_same_keys_on_all_nodes_and_survives_a_kill(self):
        nodes = self.cluster(3, expire_at=int(time.time()) - 60)
        self.assertIsNotNone(large_state.transact(self.wait_for_leader(nodes), large_state.put("a")))
        self.expect_only(nodes, ["a"])
        nodes[0].kill()
        self.expect_only([nodes[0].start().wait_started()], ["a"])

    def test_a_watcher_gets_every_deletion_of_a_prefix_in_order_and_then_the_next_write(self):
        node, = self.cluster(1)
        watch = Watch(node, large_state.PREFIX)
        self.addCleanup(watch.close)
        watch.wait_for_lines(KEYS)
        self.assertIsNotNone(large_state.transact(node, large_state.delete_by_prefix() + large_state.put("p/same-entry")))
        node.put("p/next-entry", "v")
        wait_for("the last change", lambda: "p/next-entry" in watch.lines()[-1])
        changed = re.findall(r"p/[-\w]+", "\n".join(watch.lines()))[-KEYS - 2:]
        self.assertEqual([f"p/{seq:09}" for seq in range(1, KEYS + 1)] + ["p/same-entry", "p/next-entry"], changed)
        self.expect_only([node], ["p/next-entry", "p/same-entry"])

    def test_a_condition_counts_all_keys_of_a_large_prefix(self):
        node, = self.cluster(1)
        for count, key in ((KEYS, "equal"), (KEYS + 1, "differs")):
            self.assertIsNotNone(large_state.transact(node, large_state.unless_prefix_has(count) + large_state.put(key)))
        self.assertEqual((None, b"v"), (node.get("equal"), node.get("differs")))

    def test_a_chain_of_owners_goes_with_its_first_one_on_all_nodes_and_a_watcher_gets_every_deletion(self):
        nodes = self.cluster(3, owners={seq: seq + 1 for seq in range(1, KEYS)})
        watch = Watch(nodes[0], large_state.PREFIX)
        self.addCleanup(watch.close)
        watch.wait_for_lines(KEYS)
        self.assertIsNotNone(large_state.transact(nodes[1], large_state.delete(large_state.key_of(KEYS)) + large_state.put("p/last")))
        wait_for("the last change", lambda: "p/last" in watch.lines()[-1])
        changed = re.findall(r"p/\w+", "\n".join(watch.lines()))[-KEYS - 1:]
        self.assertEqual([large_state.key_of(seq) for seq in range(KEYS, 0, -1)] + ["p/last"], changed)
        self.expect_only(nodes, ["p/last"])

    def test_a_cascade_needs_no_memory_for_each_target(self):
        node, = self.cluster(1, count=500_000, owners=dict.fromkeys(range(2, 500_001), 1))
        before = large_state.peak_memory_mib(node)
        self.assertIsNotNone(large_state.transact(node, large_state.delete(large_state.key_of(1)) + large_state.put("a")))
        self.assertLess(large_state.peak_memory_mib(node) - before, 100)
        self.expect_only([node], ["a"])

    def test_a_delete_by_prefix_needs_no_memory_for_each_key(self):
        node, = self.cluster(1, count=500_000)
        before = large_state.peak_memory_mib(node)
        self.assertIsNotNone(large_state.transact(node, large_state.delete_by_prefix()))
        self.assertLess(large_state.peak_memory_mib(node) - before, 100)


if __name__ == "__main__":
    unittest.main()

"""A key's time to live is a duration. It does not depend on what the clocks of the current or earlier leaders showed."""

import re
import time
import unittest

from harness import ClusterTest, free_port, metactl, retried, wait_for

HOUR = 3600


class Expiry(ClusterTest):
    def backup(self):
        node = self.node(1, single=True).start().wait_started()
        node.put("a", "1")
        node.stop()
        exported = metactl("export", "--raft-dir", node.raft_dir)
        self.assertEqual(0, exported.returncode, exported.stderr)
        return exported.stdout

    def restored(self, backup, seconds_ahead, *ids):
        """Starts a new cluster from `backup`, after changing its entries as if the leader's clock had been `seconds_ahead` fast."""
        time_ms = int((time.time() + seconds_ahead) * 1000)
        backup, changed = re.subn(r'"time_ms":\d{13}', f'"time_ms":{time_ms}', backup)
        self.assertGreater(changed, 0)
        ports = {node_id: free_port() for node_id in ids}
        peers = [argument for node_id, port in ports.items() for argument in ("--initial-cluster", f"{node_id}=localhost:{port}")]
        nodes = [self.node(node_id, raft_port=port) for node_id, port in ports.items()]
        for node in nodes:
            result = metactl("import", "--raft-dir", node.raft_dir, f"--id={node.id}", *peers, stdin=backup)
            self.assertEqual(0, result.returncode, result.stderr)
            node.start()
        for node in nodes:
            node.wait_started()
        return nodes

    def put_with_ttl(self, node, key, seconds):
        script = f"""
            local client = metactl.new_grpc_client("{node.grpc_address}")
            local _, err = client:transaction({{["then"] = {{metactl.put_op("{key}", "v", {seconds})}}}})
            if err then error(err) end"""
        retried(lambda: metactl("lua", "--script", script))

    def test_a_key_expires_after_its_ttl_although_a_clock_was_corrected(self):
        backup = self.backup()
        for node_id, ahead in ((2, HOUR), (3, 30 * 24 * HOUR), (4, -HOUR)):
            with self.subTest(seconds_ahead=ahead):
                node, = self.restored(backup, ahead, node_id)
                self.put_with_ttl(node, "short", 2)
                self.put_with_ttl(node, "long", 2 * HOUR)
                wait_for("the key to expire", lambda node=node: node.get("short") is None)
                self.assertEqual(b"v", node.get("long"))

    def test_a_key_expires_after_its_ttl_across_a_leader_change(self):
        nodes = self.restored(self.backup(), HOUR, 2, 3, 4)
        leader = self.wait_for_leader(nodes)
        self.put_with_ttl(nodes[0], "lock", 3)
        leader.kill()
        others = [node for node in nodes if node is not leader]
        self.wait_for_leader(others, not_id=leader.id)
        for node in others:
            wait_for(f"the key to expire at node {node.id}", lambda node=node: node.get("lock") is None)


if __name__ == "__main__":
    unittest.main(verbosity=2)

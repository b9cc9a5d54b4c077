"""When a file system or disk fails the log or the state, the node must fall back, keep answering, or exit with the cause."""

import errno
import glob
import os
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from harness import ClusterTest, metactl, wait_for

VALUE = os.urandom(40_000).hex()


def tables(node):
    return glob.glob(os.path.join(node.raft_dir, "df_meta", "V004", "state", "*.sst"))


class StateErrors(ClusterTest):
    def test_a_file_system_without_hard_links_keeps_the_state(self):
        os.symlink(str(errno.EPERM), self.path("fail-link"))
        with mock.patch.dict(os.environ, LD_PRELOAD=os.environ["METASRV_FAULT_SHIM"]):
            node = self.node(1, single=True).start().wait_started()
        node.put("k", "v")
        node.http("/v1/ctrl/trigger_snapshot")
        wait_for("a flush", lambda: node.must_live() and tables(node))
        node.put("k", "w")
        node.stop()
        self.assertEqual(b"w", node.start().wait_started().get("k"))

    def test_a_corrupt_row_ends_the_node_with_its_cause_in_the_log(self):
        node = self.node(1, single=True).start().wait_started()
        node.put("k", VALUE)
        node.stop()
        node.start().wait_started()
        largest = max(tables(node), key=os.path.getsize)
        with open(largest, "r+b") as table:
            table.seek(os.path.getsize(largest) // 2)
            table.write(b"damage")
        node.ctl("get", "--key", "k")
        self.assertEqual(1, node.wait_exit())
        self.assertIn("checksum mismatch", node.logged())
        self.assertIn(os.path.basename(largest), node.output())


class LogErrors(ClusterTest):
    def start(self, node):
        with mock.patch.dict(os.environ, LD_PRELOAD=os.environ["METASRV_FAULT_SHIM"]):
            return node.start()

    def test_a_log_that_cannot_be_listed_stops_the_start_and_stays_whole(self):
        node = self.node(1, single=True).start().wait_started()
        node.put("k", "v")
        node.stop()
        os.symlink(str(errno.EIO), self.path("fail-once-list_log"))
        self.assertEqual(1, self.start(node).wait_exit())
        self.assertIn("V004/log: Input/output error", node.output())
        self.assertEqual(b"v", node.start().wait_started().get("k"))

    def test_health_and_metrics_answer_while_a_write_of_the_log_hangs(self):
        node = self.start(self.node(1, single=True)).wait_started()
        os.mkfifo(self.path("frozen"))
        with ThreadPoolExecutor() as pool:
            put = pool.submit(node.put, "k", "v")
            with open(self.path("frozen"), "wb"):  # This open returns once the node's write blocks on the FIFO.
                os.unlink(self.path("frozen"))
                self.assertEqual(200, node.http("/v1/health")[0])
                self.assertEqual(200, node.http("/v1/metrics")[0])
                self.assertFalse(put.done())
            put.result()

    def test_an_import_keeps_a_linked_data_folder_on_its_volume(self):
        node = self.node(1, single=True).start().wait_started()
        node.put("k", "old")
        with open(self.path("backup"), "w", encoding="utf-8") as backup:
            backup.write(node.export())
        node.put("k", "new")
        node.stop()
        link = os.path.join(node.raft_dir, "df_meta")
        os.rename(link, self.path("elsewhere"))
        os.symlink(self.path("elsewhere"), link)
        imported = metactl("import", "--raft-dir", node.raft_dir, "--id", "1", "--db", self.path("backup"))
        self.assertEqual(0, imported.returncode, imported.stderr)
        self.assertEqual(["df_meta"], os.listdir(node.raft_dir))
        self.assertTrue(os.path.islink(link))
        self.assertEqual(b"old", node.start().wait_started().get("k"))


if __name__ == "__main__":
    unittest.main()

"""Tests the errors of a node and of databend-metactl on disks that are full, nearly full or too small, and that no data is lost.

The volumes are small, private tmpfs mounts. The test re-executes itself in a mount namespace, which needs no root on systems that allow user
namespaces."""

import glob
import os
import random
import signal
import subprocess
import unittest

from volumes import AMPLE_BYTES, ISOLATED, UNSHARE_COMMANDS, Volume, isolate

if __name__ == "__main__" and ISOLATED not in os.environ:
    isolate()

from harness import BIN, TEMPLATE, V003, V004, ClusterTest, Writer, keys_of, metactl, read, wait_for  # noqa: E402

KIB, MIB = 1 << 10, 1 << 20


@unittest.skipUnless(ISOLATED in os.environ, "this system lets nobody mount a file system here (tried: " +
                     ", ".join(" ".join(unshare) for unshare in UNSHARE_COMMANDS) + ")")
class SpaceTest(ClusterTest):
    def volume(self, name="volume", size=AMPLE_BYTES):
        volume = Volume(self.path(name), size)
        self.addCleanup(volume.unmount)  # Cleanups run in reverse order, so this lazy unmount precedes the kill of the nodes.
        return volume

    def node_on(self, volume, node_id=1, **options):
        return self.node(node_id, template=TEMPLATE.replace("./_meta", f"{volume.path}/_meta"), **options)

    def expect_space_error(self, text, path):
        """Asserts that the error `text` names the disk of `path`, the free and the needed space, and the remedy."""
        self.assertRegex(text, rf"the disk of '{path}[^']*' has \d+ (bytes|KiB|MiB) free, and at least \d+ (bytes|KiB|MiB) are needed: "
                               "remove other files from it, enlarge it")


class PausedClients(SpaceTest):
    def tool(self, node, *arguments):
        """Starts `kv` with an output that the test does not read."""
        tool = subprocess.Popen([os.path.join(BIN, "databend-metactl"), "kv", *arguments, "--endpoints", node.grpc_address],
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(tool.communicate)
        self.addCleanup(tool.kill)
        return tool

    def test_a_watch_and_a_list_that_are_not_read_give_up_deleted_records_when_the_disk_is_short(self):
        volume = self.volume()
        node = self.node_on(volume, single=True).start().wait_started()
        subprocess.run([os.path.join(BIN, "databend-metabench"), "--grpc-api-address", node.grpc_address, "--rpc", "fill", "--key-count", "40000",
                        "--value-size", "1000", "--client", "1", "--number", "400"], check=True, capture_output=True)
        listing = self.tool(node, "list")
        prefix = listing.stdout.read(1)
        watch = self.tool(node, "watch", prefix)
        self.assertIn("Watching", watch.stderr.readline())
        watch.send_signal(signal.SIGSTOP)
        self.assertEqual(0, metactl("kv", "delete", "--prefix", prefix, "--yes", "--endpoints", node.grpc_address).returncode)
        volume.set_free_bytes(450 * MIB)
        wait_for("the warning", lambda: "their clients did not read" in node.logged())

        def state_bytes():
            return sum(os.stat(path).st_size for path in glob.glob(f"{node.raft_dir}/df_meta/V004/state/*.sst") if os.path.exists(path))

        wait_for("the space to return", lambda: state_bytes() < MIB)
        self.assertIn("kept deleted records", listing.communicate()[1])
        self.assertEqual(1, listing.returncode)


class Start(SpaceTest):
    def test_a_node_that_can_not_serve_for_want_of_space_says_so_at_once_and_keeps_everything(self):
        volume = self.volume()
        node = self.node_on(volume, single=True).start().wait_started()
        node.put("k", "v")
        self.assertEqual(0, node.stop())
        # At first the node can gain space by deleting its reserve file. By the last start, that reserve is gone.
        for free in (200 * MIB, 20 * MIB, 0, 0, 4 * KIB, 64 * KIB, MIB, 9 * MIB, 0):
            with self.subTest(free=free):
                volume.set_free_bytes(free)
                node.start()
                self.assertEqual(1, node.wait_exit(), node.output())
                self.expect_space_error(node.output(), node.raft_dir)
                saved = metactl("export", "--raft-dir", node.raft_dir)
                self.assertEqual(0, saved.returncode, saved.stderr)
                self.assertEqual(b"v", keys_of(saved.stdout)["k"][1])
        volume.set_free_bytes(AMPLE_BYTES)
        node.start().wait_started()
        self.assertEqual(b"v", node.get("k"))
        node.put("k", "w")

    def test_a_volume_that_is_too_small_for_a_node_is_named_with_what_it_needs(self):
        for size in (64 * KIB, MIB, 16 * MIB, 100 * MIB, 250 * MIB):
            with self.subTest(size=size):
                volume = self.volume(f"volume{size}", size)
                node = self.node_on(volume, single=True).start()
                self.assertEqual(1, node.wait_exit(), node.output())
                self.expect_space_error(node.output(), node.raft_dir)

    def test_a_node_that_may_only_delete_says_so_when_it_starts(self):
        volume = self.volume()
        node = self.node_on(volume, single=True).start().wait_started()
        node.put("k", "v")
        node.stop()
        volume.set_free_bytes(450 * MIB)
        node.start().wait_started()
        self.assertIn("Warning: this node accepts only deletions while it leads: ", node.output())
        self.expect_space_error(node.output(), node.raft_dir)
        refused = node.ctl("upsert", "--key", "more", "--value", "v")
        self.assertEqual(1, refused.returncode)
        self.assertIn("almost full", refused.stderr)
        self.assertEqual(b"v", node.get("k"))

    def test_a_member_with_a_full_disk_starts_beside_others_that_have_free_space(self):
        first = self.node(1, single=True).start().wait_started()
        volume = self.volume()
        self.node(2, join=[f"localhost:{first.raft}"]).start().wait_started()
        full = self.node_on(volume, 3, join=[f"localhost:{first.raft}"]).start().wait_started()
        full.stop()
        volume.set_free_bytes(100 * MIB)
        full.start().wait_started()
        self.assertIn("Warning: this node can neither lead nor store entries: ", full.output())
        first.put("k", "v")


class Running(SpaceTest):
    def test_a_disk_that_fills_up_under_load_loses_no_acknowledged_write(self):
        volume = self.volume()
        node = self.node_on(volume, single=True).start().wait_started()
        for free in (200 * MIB, MIB, 0):
            with self.subTest(free=free):
                writer = Writer(node)
                writer.start()
                try:
                    wait_for("writes", lambda writer=writer: len(writer.acknowledged) > 20)
                    volume.set_free_bytes(free)
                    wait_for("a write to be refused for want of space", lambda writer=writer: any(
                        "disk of" in failure for failure in writer.failures))
                    # A snapshot flushes the state, and the disk lacks the space for that.
                    metactl("trigger-snapshot", "--admin-api-address", node.admin_address)
                finally:
                    writer.stopping.set()
                    writer.join()
                code = node.stop()
                self.assertIn(code, (0, 1), node.output())
                if code == 1:
                    self.expect_space_error(node.output(), node.raft_dir)
                volume.set_free_bytes(AMPLE_BYTES)
                node.start().wait_started()
                self.expect_keys(node, dict(writer.acknowledged))

    def test_a_node_whose_disk_fills_in_one_step_serves_again_when_space_is_freed(self):
        volume = self.volume()
        node = self.node_on(volume, single=True).start().wait_started()
        for _ in range(5):
            writer = Writer(node)
            writer.start()
            try:
                wait_for("writes", lambda writer=writer: writer.acknowledged)
                volume.set_free_bytes(100 * MIB)
                wait_for("a write to be refused", lambda writer=writer: writer.failures)
                self.assertIsNone(node.process.poll(), node.output())
                volume.set_free_bytes(AMPLE_BYTES)
                served = len(writer.acknowledged)
                wait_for("writes to go on", lambda writer=writer, served=served: len(writer.acknowledged) > served)
            finally:
                writer.stopping.set()
                writer.join()


class ControlTool(SpaceTest):
    def large_backup(self):
        """Writes a backup that is too large for an import to keep in memory and that hardly compresses. Returns its path."""
        name = self.path("large.jsonl")
        data = ",".join(map(str, random.Random(1).randbytes(100_000)))
        lines = read(V004).splitlines(keepends=True)
        with open(name, "w", encoding="utf-8") as file:
            file.writelines(line for line in lines if "GenericKV" not in line)
            for number in range(400):
                record = f'{{"seq":{number + 1},"meta":null,"data":[{data}]}}'
                file.write(f'["state_machine/0",{{"GenericKV":{{"key":"{number:04}","value":{record}}}}}]\n')
        return name

    def test_an_import_without_enough_space_names_the_disk_and_leaves_the_old_data(self):
        volume = self.volume()
        directory = os.path.join(volume.path, "data")
        self.assertEqual(0, metactl("import", "--raft-dir", directory, "--db", V003).returncode)
        large = self.large_backup()
        for free, backup in ((0, V004), (100 * KIB, V004), (10 * MIB, V004), (100 * MIB, V004), (10 * MIB, large)):
            with self.subTest(free=free, backup=os.path.basename(backup)):
                volume.set_free_bytes(free)
                refused = metactl("import", "--raft-dir", directory, "--db", backup)
                self.assertEqual(1, refused.returncode, refused.stderr)
                self.expect_space_error(refused.stderr, directory)
                self.assertNotIn("Correct the backup", refused.stderr)
                self.assertEqual(read(V004), metactl("export", "--raft-dir", directory).stdout)

    def test_an_export_to_a_full_disk_names_it(self):
        directory = self.path("data")
        self.assertEqual(0, metactl("import", "--raft-dir", directory, "--db", V003).returncode)
        volume = self.volume()
        volume.set_free_bytes(0)
        for name in ("backup", "backup.zst", "backup.gz"):
            with self.subTest(name=name):
                refused = metactl("export", "--raft-dir", directory, "--db", os.path.join(volume.path, name))
                self.assertEqual(1, refused.returncode)
                self.expect_space_error(refused.stderr, volume.path)


if __name__ == "__main__":
    unittest.main(verbosity=2)

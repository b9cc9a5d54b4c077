"""Every later version must restore each point in the archives that released versions wrote, and must be able to continue those archives."""

import glob
import os
import sys
import tarfile
import unittest

from archives import histories_of, result_of
from harness import DATA, ClusterTest, Node, keys_of, metactl, read, wait_for, write
from isolation import enter_own_network

# Log indexes in the stored archives: the last entry of the bootstrap, and the last put. Put number N is entry 4 + N, and sets app/(N mod 20) to
# "version N".
BOOTSTRAP_END, LAST_PUT = 4, 64


class ReleasedArchives(ClusterTest):
    def archives(self):
        """Unpacks each released archive, and yields its path with its key file. The key file is None for an unencrypted archive."""
        write(self.path("key"), "01" * 32)
        paths = sorted(glob.glob(os.path.join(DATA, "released", "archives", "*.tar.xz")))
        self.assertTrue(paths)
        for path in paths:
            directory = self.path(os.path.basename(path))
            with tarfile.open(path) as packed:
                packed.extractall(directory)
            yield from ((f"{directory}/plain", None), (f"{directory}/encrypted", self.path("key")))

    def records(self, url, key, *target):
        done = metactl("export", "--from", url, *key_flags(key), *target)
        self.assertEqual(0, done.returncode, done.stderr)
        return keys_of(done.stdout)

    def test_every_entry_gives_the_state_of_its_time(self):
        for url, key in self.archives():
            self.assertEqual(keys_of(read(f"{url}-30.jsonl")), self.records(url, key, "--to-index", "30"))
            self.assertEqual(keys_of(read(f"{url}-end.jsonl")), self.records(url, key))
            for index in range(BOOTSTRAP_END, LAST_PUT + 1):
                expected = {f"app/{put % 20}": (put, b"version %d" % put) for put in range(1, index - BOOTSTRAP_END + 1)}
                self.assertEqual(expected, self.records(url, key, "--to-index", str(index)), f"{url} at {index}")

    def test_a_restored_node_serves_the_last_state(self):
        for number, (url, key) in enumerate(self.archives(), 1):
            node = self.node(number)
            result_of("restore", "--from", url, *key_flags(key), "--initial-cluster", f"{number}=localhost:{node.raft}",
                      "--raft-dir", f"{number}={node.raft_dir}")
            self.assertEqual(keys_of(read(f"{url}-end.jsonl")), keys_of(node.start().wait_started().export()))

    def test_the_node_that_wrote_an_archive_continues_it(self):
        for url, key in self.archives():
            config = read(f"{os.path.dirname(url)}/1.toml").replace('"data1"', f'"{url}-data"')
            config += f'[backup]\nurl = "{url}"\nretention = "3650d"\n' + (f'key_file = "{key}"\n' if key else "")
            write(f"{url}.toml", config)
            node = Node.of_file(f"{url}.toml")
            self.nodes.append(node)
            node.start().wait_started().put("later", "1")
            wait_for("the write in the archive", lambda: "later" in self.records(url, key))
            self.assertEqual(0, node.stop())
            self.assertEqual(keys_of(read(f"{url}-end.jsonl")) | {"later": (61, b"1")}, self.records(url, key))
            self.assertEqual(keys_of(read(f"{url}-30.jsonl")), self.records(url, key, "--to-index", "30"))
            result_of("backup", "verify", url, *key_flags(key))

    def test_a_restored_node_of_release_7_serves_its_data_and_continues_its_seq_and_its_archive(self):
        with tarfile.open(os.path.join(DATA, "released", "restored", "437e334b.tar.xz")) as packed:
            packed.extractall(self.directory)
        url, expected = self.path("archive"), keys_of(read(self.path("end.jsonl")))
        self.assertEqual(expected, self.records(url, None))
        first_history = self.records(url, None, "--history", "09e6919d")
        self.assertEqual({key: record for key, record in expected.items() if not key.startswith("restored/")}, first_history)
        write(self.path("1.toml"), read(self.path("1.toml")) + f'[backup]\nurl = "{url}"\nretention = "3650d"\n')
        node = Node.of_file(self.path("1.toml"))
        self.nodes.append(node)
        self.assertEqual(expected, keys_of(node.start().wait_ready().export()))
        node.put("later", "1")
        wait_for("the write in the archive", lambda: "later" in self.records(url, None))
        self.assertEqual(0, node.stop())
        last_seq = max(seq for seq, _ in expected.values())
        self.assertEqual(expected | {"later": (last_seq + 1, b"1")}, self.records(url, None))
        self.assertEqual(2, len(histories_of(url)))
        result_of("backup", "verify", url)


def key_flags(key):
    return ["--key-file", key] if key else []


if __name__ == "__main__":
    if not enter_own_network():
        print("the stored nodes have fixed ports, so the test needs the right to make a network namespace")
        sys.exit(77)
    unittest.main(verbosity=2)

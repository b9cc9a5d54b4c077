"""A tool that is refused memory or a thread finishes, or says so and exits with 1. It leaves no temporary state."""

import errno
import glob
import os
import resource
import subprocess
import unittest

import archives
from harness import BIN, PATIENCE_SECONDS, V004, ClusterTest, metactl, wait_for

MIB = 1 << 20
STEP = 4 * MIB
LIMIT_MIN = 40 * MIB
LIMIT_MAX = 512 * MIB
NOT_LOADED = 127  # The exit status of the dynamic loader.


class ToolLimits(ClusterTest):
    def setUp(self):
        super().setUp()
        url = self.path("archive")
        node = self.node(1, single=True, template=archives.template(url=url, upload_interval="100ms")).start().wait_started()
        node.put("key", "value")
        wait_for("the first full backup", lambda: archives.status(url))
        archives.wait_archived([node], url)
        self.assertEqual(0, metactl("import", "--raft-dir", self.path("stopped"), "--db", V004).returncode)
        at_node, member = ("--endpoints", node.grpc_address), ("--initial-cluster", "1=a:1", "--raft-dir", "1=new", "--overwrite")
        self.commands = [("databend-metactl", *arguments) for arguments in (
            ("export", *at_node, "--db", "online.zst"),
            ("export", "--raft-dir", "stopped", "--db", "offline.gz"),
            ("import", "--raft-dir", "imported", "--db", V004),
            ("restore", "--from", url, *member),
            ("history", "key", "--archive", url, "--temp-dir", "."),
            ("backup", "verify", url, "--temp-dir", "."),
            ("kv", "get", "key", *at_node),
            ("member", "list", *at_node))]
        self.commands.append(("databend-metabench", "--grpc-api-address", node.grpc_address, "--number", "1"))

    def attempt(self, command, **options):
        return subprocess.run([os.path.join(BIN, command[0]), *command[1:]], cwd=self.directory, capture_output=True, text=True,
                              timeout=PATIENCE_SECONDS, **options)

    def attempt_within(self, limit, command):
        return self.attempt(command, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (limit, limit)))

    def expect_clean_end(self, done, cause):
        if done.returncode != 0:
            self.assertEqual(1, done.returncode, done.stderr)
            self.assertIn(cause, done.stderr)
        for pattern in "metactl-replay-*", "*/metactl-replay-*", "*/df_meta.importing":
            self.assertEqual([], glob.glob(pattern, root_dir=self.directory))

    def test_every_limit_of_memory_at_which_the_program_loads_ends_cleanly(self):
        for command in self.commands:
            if self.attempt_within(LIMIT_MAX, (command[0], "--version")).returncode != 0:
                self.skipTest("a sanitizer needs more address space")
            for limit in range(LIMIT_MIN, LIMIT_MAX, STEP):
                done = self.attempt_within(limit, command)
                if done.returncode == NOT_LOADED:
                    continue
                with self.subTest(command=command, mib=limit // MIB):
                    self.expect_clean_end(done, "memory")
                if done.returncode == 0:
                    break
            self.assertEqual(0, done.returncode, done.stderr)

    def test_a_refused_thread_is_named(self):
        os.symlink(str(errno.EAGAIN), self.path("fail-thread"))
        for command in self.commands:
            with self.subTest(command=command):
                done = self.attempt(command, env=os.environ | {"LD_PRELOAD": os.environ["METASRV_FAULT_SHIM"]})
                self.expect_clean_end(done, "no further thread")


if __name__ == "__main__":
    unittest.main(verbosity=2)

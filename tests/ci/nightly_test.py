"""Tests that scripts/nightly records the commit that passes a job, and that scripts/release accepts only a commit that has passed all jobs."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
ENVIRONMENT = {"PATH": os.environ["PATH"], "EMAIL": "test@example.com", "GIT_AUTHOR_NAME": "test", "GIT_COMMITTER_NAME": "test",
               "GIT_CONFIG_NOSYSTEM": "1"}


class Nightly(unittest.TestCase):
    def setUp(self):
        """Creates a repository with the jobs `first` and `second`. The job `second` runs the command in $SECOND."""
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.clone = self.home / "clone"
        (self.clone / "scripts/jobs").mkdir(parents=True)
        for name in "scripts/nightly", "scripts/release", "scripts/toolchain.sh", "RELEASE", ".gitignore":
            shutil.copy(ROOT / name, self.clone / name)
        (self.clone / "scripts/jobs/first").write_text("# One.\ntrue\n")
        (self.clone / "scripts/jobs/second").write_text('# Two.\neval "${SECOND:-}"\ntrue\n')
        (self.clone / "scripts/package").write_text('#!/bin/bash\nmkdir -p "${@: -1}" && touch "${@: -1}/package"\n')
        self.succeed("chmod +x scripts/package && git init -q && git add . && git commit -qm first")

    def shell(self, command):
        return subprocess.run(["bash", "-ec", command], cwd=self.clone, env=ENVIRONMENT, capture_output=True, text=True, check=False)

    def succeed(self, command):
        done = self.shell(command)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return done.stdout

    def refusal(self):
        done = self.shell("scripts/release ../files")
        self.assertEqual(1, done.returncode)
        self.assertFalse((self.home / "files").exists())
        return done.stderr

    def test_a_commit_is_released_only_after_it_has_passed_every_job(self):
        self.succeed("scripts/nightly first")
        self.assertIn("all jobs:\nsecond: has not passed\nRun them", self.refusal())
        self.succeed("scripts/nightly second && scripts/release ../files")
        self.assertTrue((self.home / "files/SHA256SUMS").exists())

    def test_a_pass_does_not_count_for_the_next_commit(self):
        passed = self.succeed("scripts/nightly >&2 && git rev-parse HEAD && git commit -q --allow-empty -m second")
        self.assertIn(f"first: last passed on {passed[:10]}", self.refusal())

    def test_a_failed_command_or_a_skipped_test_fails_the_job_and_withdraws_its_pass(self):
        for command in "false", "echo SKIPPED: a test":
            self.succeed("scripts/nightly second")
            done = self.shell(f"SECOND='{command}' scripts/nightly second first")
            self.assertEqual(1, done.returncode)
            self.assertRegex(done.stdout, r"FAILED: second, .*\npassed: first")
            self.assertIn("second: has not passed", self.refusal())

    def test_a_pass_with_uncommitted_changes_is_not_recorded(self):
        for command in "touch new && SECOND='rm new' scripts/nightly second", "SECOND='touch new' scripts/nightly second && rm new":
            self.assertIn("not recorded", self.succeed(command))
            self.assertIn("second: has not passed", self.refusal())

    def test_passes_and_failures_reach_another_clone_through_the_remote(self):
        self.succeed("git clone -q --bare . ../origin && git remote add origin ../origin && git clone -q ../origin ../other")
        self.succeed("scripts/nightly && scripts/nightly --push first second && cd ../other && scripts/nightly --fetch && scripts/nightly --status")
        self.succeed("! SECOND=false scripts/nightly second && scripts/nightly --push second")
        self.assertEqual("first: passed\nsecond: has not passed\n",
                         self.shell("cd ../other && scripts/nightly --fetch && scripts/nightly --status").stdout)

    def test_an_unknown_job_is_refused_with_the_names_of_the_jobs(self):
        done = self.shell("scripts/nightly first 240")
        self.assertEqual((2, "", "nightly: there is no job `240`; name one of: first second\n"), (done.returncode, done.stdout, done.stderr))


if __name__ == "__main__":
    unittest.main()

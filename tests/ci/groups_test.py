"""Tests that cmake/Tests.cmake refuses a test that neither the gate nor a nightly job runs. Usage: groups_test.py PATH_OF_CMAKE"""

import pathlib
import subprocess
import sys
import tempfile
import unittest

CMAKE = sys.argv.pop(1)
MODULE = pathlib.Path(__file__).resolve().parents[2] / "cmake/Tests.cmake"


class Groups(unittest.TestCase):
    def configure(self, declaration):
        """Configures a project with one test file, a job `slow` that runs its tests, and a job `idle` that does not. Returns the errors or None."""
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "scripts/jobs").mkdir(parents=True)
        (root / "scripts/jobs/slow").write_text("PRESET=gate scripts/test -L job-slow\n")
        (root / "scripts/jobs/idle").write_text("# scripts/test -L job-idle\n")
        (root / "one_test.py").touch()
        (root / "CMakeLists.txt").write_text(f'cmake_minimum_required(VERSION 4.4)\nproject(groups NONE)\ninclude("{MODULE}")\n'
                                             f"{declaration}\nmetasrv_require_claimed_test_files()\n")
        done = subprocess.run([CMAKE, "-G", "Ninja", "-S", root, "-B", root / "build"], capture_output=True, text=True, check=False)
        return " ".join(done.stderr.split()) if done.returncode != 0 else None

    def test_a_test_of_the_gate_or_of_a_job_is_accepted(self):
        for group in "quick", "gate", "slow":
            self.assertIsNone(self.configure(f"metasrv_add_test(one GROUP {group} COMMAND python3 one_test.py)"))

    def test_a_test_that_no_job_selects_is_refused(self):
        for group in "", "GROUP absent", "GROUP idle":
            self.assertIn("Neither the gate nor a nightly job runs the test one", self.configure(f"metasrv_add_test(one {group} COMMAND true)"))

    def test_a_test_file_that_is_not_declared_is_refused(self):
        self.assertRegex(self.configure(""), r"Neither the gate nor a nightly job runs \S+/one_test.py")


if __name__ == "__main__":
    unittest.main()

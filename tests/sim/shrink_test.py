"""Tests that `metasim --shrink` minimizes a failing run, and that the recorded file alone reproduces the same failure."""

import os
import re
import subprocess
import sys
import tempfile
import unittest

METASIM = sys.argv.pop(1)
# The clocks drift far beyond the configured bound, so some leader serves a stale read. That yields a failure without a bug in the nodes.
WRONG_CLOCKS = ("lease=1 lease_drift_ppm=10000 drift_max_ppm=400000 isolate_leader_every_ms=500 hold_answers_every_ms=400 clock_jump_every_ms=0 "
                "churn_every_ms=0 restore=0 scenario=0 nodes=3 learners=0 clients=6 think_max_ms=4 weight_get=6 watchers=0").split()
SETS = [word for option in WRONG_CLOCKS for word in ("--set", option)]


def metasim(*arguments):
    return subprocess.run([METASIM, *arguments], capture_output=True, text=True, check=False)


class ShrinkTest(unittest.TestCase):
    def failing_seed(self):
        """Returns the first seed that fails, with a stale read or with the early vote that leads to one."""
        return next(str(seed) for seed in range(1, 300) if metasim("--seed", str(seed), *SETS).returncode == 1)

    def test_the_file_of_a_shrunk_run_reproduces_its_failure(self):
        seed = self.failing_seed()
        with tempfile.TemporaryDirectory() as directory:
            file = os.path.join(directory, "smallest")
            shrunk = metasim("--seed", seed, *SETS, "--shrink", "--record", file, "--html", file + ".html")
            self.assertEqual(1, shrunk.returncode, shrunk.stdout + shrunk.stderr)
            broken = re.search(r'still "(.*)", with \d+ options changed and (\d+) chances', shrunk.stdout)
            self.assertRegex(shrunk.stdout, r"faults that remain: .*drift")
            self.assertRegex(shrunk.stdout, r"story:\n( +[\d.]+ s  .*\n)+ +[\d.]+ s  the property is broken")
            with open(file, encoding="utf-8") as written:
                lines = written.read().splitlines()
            self.assertEqual(["# " + broken[1], "only"], [lines[0], lines[2]])
            self.assertEqual(int(broken[2]), len(lines) - 3)
            self.assertLess(len(lines), 100, "of thousands of chances that came true")
            alone = metasim("--schedule", file)
            self.assertEqual(1, alone.returncode)
            self.assertIn("property: " + broken[1] + "\n", alone.stdout)
            with open(file + ".html", encoding="utf-8") as page:
                self.assertIn(f'"property":"{broken[1]}"', page.read())


if __name__ == "__main__":
    unittest.main()

"""Tests what metasim prints about one run and about a sweep of seeds: report_test.py PATH_OF_METASIM"""

import pathlib
import subprocess
import sys
import unittest

METASIM = sys.argv.pop(1)
MANUAL = pathlib.Path(__file__).resolve().parents[2] / "docs/internals/simulation.md"
# These options force a failure: no call may fail in a run of ordinary events, but calls do fail when a majority crashes.
LOST_QUORUM = ["ordinary_events=1", "nodes=3", "scenario=0", "do=crash:1:1000000:60000", "do=crash:2:1000000:60000"]


def metasim(*arguments, options=()):
    sets = [word for option in options for word in ("--set", option)]
    return subprocess.run([METASIM, *arguments, *sets], capture_output=True, text=True, check=False)


class Report(unittest.TestCase):
    def test_a_passing_run_prints_its_verdict_first_and_its_options_on_request(self):
        plain, traced = (metasim("--seed", "3", *flags).stdout for flags in ([], ["--trace"]))
        self.assertTrue(plain.startswith("PASSED") and traced.startswith(plain), plain)
        self.assertNotIn("nodes=", plain)
        self.assertIn("nodes=", traced)

    def test_a_failure_names_its_property_and_summarizes_the_events_within_a_screen(self):
        lines = metasim("--seed", "3", options=LOST_QUORUM).stdout.splitlines()
        self.assertRegex("\n".join(lines), r"(?s)\AFAILED seed 3.*property: .*node 1 leads in term 1.*node 1 loses its power.*replay: ")
        self.assertLessEqual(len(lines), 40)
        self.assertFalse([line for line in lines if "packet" in line])

    def test_a_sweep_groups_its_failures(self):
        output = metasim("--seeds", "2", options=LOST_QUORUM).stdout
        self.assertRegex(output, r'(?m)^failed: ".*"; faults: none, in ordinary events; seeds: 1 2$')

    def test_the_manual_has_the_table_of_limits_that_the_program_prints(self):
        self.assertTrue("\n\n" + metasim("--limits").stdout in MANUAL.read_text(encoding="utf-8"), "paste the output of `scripts/sim --limits`")


if __name__ == "__main__":
    unittest.main()

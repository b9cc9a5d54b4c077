"""Runs every phase of bench/databend against this server with a small state. Checks counts and output formats, but never timings."""

import json
import os
import subprocess
import sys
import tempfile
import unittest

from harness import BIN

SCRIPT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "bench", "databend")


def databend(*arguments):
    build = os.path.join(BIN, "..", "..")
    return subprocess.run([sys.executable, SCRIPT, "--only", "ours", "--build", build, *arguments], capture_output=True, text=True,
                          check=False)


class DatabendBench(unittest.TestCase):
    def test_every_phase_runs_without_a_failed_call(self):
        with tempfile.NamedTemporaryFile("r", encoding="utf-8") as file:
            done = databend("--tables", "300", "--nodes", "3", "--rate", "400", "--seconds", "0.5", "--phases", "quiet,copy,list,flush,backup",
                            "--json", file.name)
            self.assertEqual(0, done.returncode, done.stderr)
            ours = json.load(file)["sides"]["ours"]
        self.assertEqual(0, ours["paced"]["error"])
        self.assertEqual(["quiet", "copy", "list", "flush", "backup"], list(ours["phases"]))
        for phase, figures in ours["phases"].items():
            self.assertEqual(("", ""), (figures["first_error"], figures["burst_error"]), phase)
            for operation in ("lookup", "commit"):
                self.assertGreater(figures["operations"][operation]["succeeded"], 0, phase)
                self.assertRegex(done.stdout, rf"(?m)^{phase} +{operation}( +\d+\.\d){{3}}$")

    def test_the_gaps_between_arrivals_are_no_pause(self):
        with tempfile.NamedTemporaryFile("r", encoding="utf-8") as file:
            done = databend("--tables", "100", "--nodes", "1", "--rate", "20", "--seconds", "1", "--phases", "quiet", "--json", file.name)
            self.assertEqual(0, done.returncode, done.stderr)
            operations = json.load(file)["sides"]["ours"]["phases"]["quiet"]["operations"].values()
        unused = [figures["pause_ms"] for figures in operations if figures["p99_ms"] == 0]
        self.assertEqual(0, min(unused))

    def test_the_peak_rate_is_searched_on_a_cluster(self):
        done = databend("--against", "etcd", "--tables", "100", "--nodes", "2", "--rate", "8000", "--seconds", "0.2", "--phases", "peak",
                        "--json", os.devnull)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r"(?s)a cluster of 3\n.*lookup p99 under 20 ms +\d+\n")

    def test_rounds_end_with_the_median_of_each_figure(self):
        with tempfile.NamedTemporaryFile("r", encoding="utf-8") as file:
            done = databend("--tables", "100", "--nodes", "1", "--seconds", "0.2", "--phases", "quiet", "--rounds", "2", "--json", file.name)
            self.assertEqual(0, done.returncode, done.stderr)
            figures = json.load(file)
        first, second = (results["ours"]["fill_s"] for results in (*figures["earlier_rounds"], figures["sides"]))
        self.assertRegex(done.stdout, rf"(?s)medians of 2 rounds.*writing the state, s +{(first + second) / 2:.3f}\n")

    def test_an_unknown_phase_is_refused_before_a_cluster_starts(self):
        done = databend("--phases", "quiet,loud")
        self.assertEqual(2, done.returncode)
        self.assertIn("unknown phase loud", done.stderr)


if __name__ == "__main__":
    unittest.main()

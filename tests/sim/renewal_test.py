"""Tests that `metasim --renew` replaces only the seeds that no longer find their planted bug: renewal_test.py PATH_OF_METASIM_WITH_PLANTS"""

import itertools
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

METASIM = sys.argv.pop(1)
PLANT = "vote-ignores-log"


def metasim(*arguments):
    return subprocess.run([METASIM, *arguments], capture_output=True, text=True, check=False)


def fails_with_plant(seed):
    return metasim("--seed", str(seed), "--set", "nodes=3", "--mutant", PLANT).returncode != 0


def text_with(seed):
    return f"# a comment\nseed={seed} nodes=3 plant={PLANT} # what it once broke\n"


class Renewal(unittest.TestCase):
    def setUp(self):
        self.file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "regressions.txt")

    def renew(self):
        return metasim("--regressions", self.file, "--renew")

    def test_a_stale_seed_is_reported_and_then_replaced_by_one_that_fails_with_its_plant(self):
        self.file.write_text(text_with(next(itertools.filterfalse(fails_with_plant, itertools.count(1)))))
        proof = metasim("--regressions", self.file, "--mutants")
        self.assertEqual(1, proof.returncode)
        self.assertIn("scripts/renew-seeds", proof.stdout)

        self.assertEqual(0, self.renew().returncode)
        seed = re.search(r"seed=(\d+)", self.file.read_text())[1]
        self.assertEqual(text_with(seed), self.file.read_text())
        self.assertTrue(fails_with_plant(seed))
        self.assertIn("1 regressions, 0 renewed, 0 not renewed", self.renew().stdout)

    def test_a_line_with_an_unknown_plant_is_named_and_kept(self):
        text = "seed=1 plant=no-such-plant # gone\n"
        self.file.write_text(text)
        renewed = self.renew()
        self.assertEqual((1, text), (renewed.returncode, self.file.read_text()))
        self.assertIn("no-such-plant # gone\n  NOT RENEWED: it names no plant", renewed.stdout)


if __name__ == "__main__":
    unittest.main()

"""Tests that sim/mutants/plant.py applies plants (deliberate bugs) to copies of the sources, and reports a plant that does not apply."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "sim/mutants/plant.py"
CODE = "void Save() {\n  Write();\n  Sync();\n  Write();\n}\n"


def plant(name, text, replacement, file="src/save.cc"):
    return f"[{name}]\nbug = 'A bug.'\nfile = '{file}'\ntext = '{text}'\nreplacement = '{replacement}'\n"


class Plants(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "sim/mutants").mkdir(parents=True)
        (self.root / "src").mkdir()
        (self.root / "src/save.cc").write_text(CODE)
        self.copy = self.root / "out/src/save.cc"

    def apply(self, *plants):
        for number, text in enumerate(plants):
            (self.root / f"sim/mutants/{number}.toml").write_text(text)
        return subprocess.run([sys.executable, SCRIPT, self.root, self.root / "out"], capture_output=True, text=True, check=False)

    def refusal(self, *plants):
        result = self.apply(*plants)
        self.assertEqual(1, result.returncode)
        self.assertFalse(self.copy.exists())
        return result.stderr

    def test_the_copy_has_the_plant_and_the_original_is_unchanged(self):
        result = self.apply(plant("no-sync", "Sync();", "if (!PLANTED) Sync();"))
        self.assertEqual(["sim/cli/mutants.cc", "src/save.cc"], result.stdout.split())
        self.assertIn("  if (!::planted_no_sync) Sync();\n", self.copy.read_text())
        self.assertEqual(CODE, (self.root / "src/save.cc").read_text())

    def test_insertions_share_their_text_with_a_replacement(self):
        self.apply(plant("a-replaces", "Sync();", "Sync(PLANTED);"), plant("b-before", "Sync();", "F(PLANTED); Sync();"),
                   plant("c-after", "Sync();", "Sync(); G(PLANTED);"))
        self.assertIn("F(::planted_b_before); Sync(::planted_a_replaces); G(::planted_c_after);", self.copy.read_text())

    def test_a_plant_may_have_several_edits(self):
        also = "[[no-sync.also]]\nfile = 'src/save.cc'\ntext = 'Save'\nreplacement = 'Store'\n"
        self.apply(plant("no-sync", "Sync();", "Sync(PLANTED);") + also)
        self.assertIn("void Store() {\n  Write();\n  Sync(::planted_no_sync);", self.copy.read_text())

    def test_an_unchanged_copy_is_not_written_again(self):
        self.apply(plant("no-sync", "Sync();", "Sync(PLANTED);"))
        written = self.copy.stat().st_mtime_ns
        self.assertEqual(0, self.apply().returncode)
        self.assertEqual(written, self.copy.stat().st_mtime_ns)

    def test_a_text_must_occur_exactly_once(self):
        self.assertIn("no-flush: the text occurs 0 times", self.refusal(plant("no-flush", "Flush();", "PLANTED;")))
        self.assertIn("no-write: the text occurs 2 times", self.refusal(plant("no-write", "Write();", "PLANTED;")))

    def test_a_line_chooses_among_occurrences(self):
        self.apply(plant("no-write", "Write();", "Write(PLANTED);") + "line = 4\n")
        self.assertIn("  Write();\n  Sync();\n  Write(::planted_no_write);", self.copy.read_text())

    def test_overlapping_replacements_are_reported_with_both_names(self):
        refusal = self.refusal(plant("a-one", "Sync();", "F(PLANTED);"), plant("b-two", "ync(", "(PLANTED"))
        self.assertIn("a-one and b-two change the same text of src/save.cc", refusal)

    def test_malformed_plants_are_reported(self):
        good = plant("no-sync", "Sync();", "Sync(PLANTED);")
        self.assertIn("no replacement contains PLANTED", self.refusal(plant("no-sync", "Sync();", "")))
        self.assertIn("src/gone.cc is not a .cc file", self.refusal(plant("no-sync", "Sync();", "PLANTED;", "src/gone.cc")))
        self.assertIn("lower-case words", self.refusal(good.replace("no-sync", "Q04")))
        self.assertIn("an edit needs", self.refusal(good.replace("text =", "txt =")))
        self.assertIn("another plant has this name", self.refusal(good, good))


if __name__ == "__main__":
    unittest.main()

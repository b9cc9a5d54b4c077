"""Holds the table of layers against the folders, their includes, and the drawing in docs/ARCHITECTURE.md."""

import re
import unittest

import layers
import outside
from layers import LAYERS


def drawing():
    """Returns the heading of each drawn folder's column, and the number of its row from the bottom."""
    page = (layers.ROOT / "docs/ARCHITECTURE.md").read_text(encoding="utf-8")
    headings, _, *rows = [line.strip("|").split("|") for line in re.search(r"^\| production only.*?\n\n", page, re.M | re.S)[0].strip().splitlines()]
    return {folder: (heading.strip(), height) for height, row in enumerate(reversed(rows)) for heading, cell in zip(headings, row, strict=True)
            for folder in re.findall(r"`(.+?)`", cell)}


class TableTest(unittest.TestCase):
    def test_every_source_has_a_layer_and_every_layer_has_sources(self):
        self.assertEqual(set(LAYERS), {layers.layer_of(path) or path for path in layers.sources()})

    def test_production_and_the_simulator_share_only_the_middle_column(self):
        for name, layer in LAYERS.items():
            for used in layer.uses.split():
                self.assertIn(LAYERS[used].runs, (layer.runs, layers.BOTH), f"{name} uses {used}")

    def test_the_drawing_has_each_layer_in_its_column_and_above_all_that_it_uses(self):
        drawn = drawing()
        self.assertEqual({name: layer.runs.value for name, layer in LAYERS.items()}, {name: column for name, (column, _) in drawn.items()})
        for name, layer in LAYERS.items():
            for used in layer.uses.split():
                self.assertGreater(drawn[name][1], drawn[used][1], f"{name} uses {used}")

    def test_no_include_points_upwards(self):
        for path in layers.sources():
            for header in re.findall(r'^#include "(.+/.+)"', (layers.ROOT / path).read_text(encoding="utf-8"), re.M):
                self.assertIn(layers.layer_of(header), layers.visible_from(layers.layer_of(path)), f"{path} includes {header}")

    def test_only_io_real_includes_the_headers_of_system_calls(self):
        for path in layers.sources():
            if not path.startswith(("src/io/real/", "sim/cli/")):
                self.assertEqual([], outside.SYSTEM_CALL_HEADERS.findall((layers.ROOT / path).read_text(encoding="utf-8")), path)


if __name__ == "__main__":
    unittest.main()

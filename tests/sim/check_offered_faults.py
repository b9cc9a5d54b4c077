"""Checks that the simulator uses every fault that the simulated world offers, and every knob that the layers declare.

faults_test.cc shows that each fault in sim/actors/faults is drawn and injected, and knobs_test.cc that each listed knob is shrunk.
"""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]


def code_of(*patterns):
    paths = sorted(path for pattern in patterns for path in ROOT.glob(pattern))
    return re.sub(r"//(?! ---).*", "", "\n".join(path.read_text() for path in paths))


def fields_of(code, struct, default=""):
    bodies = re.findall(rf"^struct {struct} {{$(.*?)^}};", code, re.MULTILINE | re.DOTALL)
    return {name for body in bodies for name in re.findall(r"(\w+) = " + default, body)}


def unused_faults(world, simulator):
    """Returns the fault rates that default to 0 and are never assigned, and the functions under a `Faults` heading that are never called."""
    sections = re.findall(r"// --- Faults.*?(?=// ---|private:)", world, re.DOTALL)
    functions = {name for section in sections for name in re.findall(r"^  void (\w+)\(", section, re.MULTILINE)}
    fields = fields_of(world, r"\w+Faults", default="0;")
    return sorted([name for name in fields if not re.search(rf"\.{name} =\s", simulator)] +
                  [name for name in functions if not re.search(rf"[.>]{name}\(", simulator)])


class Offers(unittest.TestCase):
    def test_a_seed_can_draw_every_fault_of_the_simulated_world(self):
        # Some faults are set by the simulated world itself, for example by a machine on its file system.
        callers = code_of("sim/**/*.cc", "src/io/sim/sim_machine.cc", "src/io/sim/disk/sim_disk.cc", "src/io/sim/sim_network.cc")
        self.assertEqual([], unused_faults(code_of("src/io/sim/**/*.h"), callers))

    def test_a_fault_that_nothing_sets_is_found(self):
        world = "struct DiskFaults {\n  int torn_ppm = 0;\n  int slow_ppm = 0;\n};\n  // --- Faults ---\n  void Melt();\n  void Stall();\n private:"
        self.assertEqual(["Melt", "torn_ppm"], unused_faults(world, "disk.slow_ppm = 1; disk.Stall();"))

    def test_the_simulator_lists_every_knob(self):
        knobs = fields_of(code_of("src/**/knobs.h"), "Knobs")
        self.assertGreater(len(knobs), 80)
        self.assertEqual(set(), knobs - set(re.findall(r"\w+", code_of("sim/base/knobs.cc"))))


if __name__ == "__main__":
    unittest.main()

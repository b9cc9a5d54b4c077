"""Tests the scripts that measure the simulator's coverage: which code counts, which is exempt, and which mutations are picked."""

import pathlib
import sys
import types
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT))
from sim.coverage import named_tests, scope, unreached  # noqa: E402
from sim.mutants import sample  # noqa: E402

EXCUSES = '[rare]\nreason = "It is rare."\n{proof}\n[rare.code]\n"sm/a.cc" = {{ "Apply" = 2 }}\n'
CODE = '''int Count(int limit) {
  int count = 0;
  if (count < limit) Log("a < b");
  CHECK(count >= 0);
  return count;
}

std::string ToString(int value) {
  if (value > 0) return "more";
  return "";
}
'''


def problems(*functions):
    found = [types.SimpleNamespace(file="src/sm/a.cc", name=name, unreached=lines) for name, lines in functions]
    return unreached.problems(found, unreached.load(EXCUSES.format(proof='tests = ["a"]')))


def untested(proof, has_passed=True, **executed):
    found = [types.SimpleNamespace(file="src/sm/a.cc", name=name, symbols={f"_Z{name}"}) for name in ("Apply", "Undo")]
    outcomes = {test: named_tests.Outcome(has_passed, {symbol}) for test, symbol in executed.items()}
    return unreached.untested(found, unreached.load(EXCUSES.format(proof=proof)), outcomes)


class Unreached(unittest.TestCase):
    def test_listed_code_is_no_problem_even_if_a_seed_reaches_it(self):
        self.assertEqual([], problems(("Apply", [3, 4])))
        self.assertEqual([], problems(("Apply", [])))

    def test_a_new_function_and_a_further_line_are_reported(self):
        self.assertEqual(["src/sm/a.cc:3-5: no seed reaches 3 lines of Apply", "src/sm/a.cc:9: no seed reaches 1 lines of Undo"],
                         problems(("Apply", [3, 4, 5]), ("Undo", [9])))

    def test_an_entry_needs_its_function(self):
        self.assertRegex(problems(("Undo", []))[0], "lists Apply, which src/sm/a.cc does not define")

    def test_one_of_the_entrys_own_tests_must_pass_and_execute_the_function(self):
        self.assertEqual([], untested('tests = ["a", "b"]', a="_ZUndo", b="_ZApply"))
        self.assertEqual(["src/sm/a.cc: Apply is not executed by a"], untested('tests = ["a"]', a="_ZUndo", b="_ZApply"))
        self.assertEqual(["unreached.toml names the test a, which does not pass"], untested('tests = ["a"]', has_passed=False, a="_ZApply"))

    def test_an_entry_without_tests_must_say_why(self):
        self.assertEqual([], untested('why_untested = "Only the compiler runs it."'))
        self.assertRegex(untested("")[0], "does not say why")

    def test_every_test_of_the_real_list_is_a_file(self):
        tests = unreached.named_tests(unreached.load(unreached.LIST.read_text()))
        self.assertEqual([], [test for test in tests if not (ROOT / test).is_file()])

    def test_the_scope_includes_subfolders_only_where_it_says_so(self):
        self.assertEqual("sm", scope.folder_of("src/sm/bulk/spool.cc"))
        self.assertIsNone(scope.folder_of("src/io/real/rocks/db_cursor.cc"))


class Mutations(unittest.TestCase):
    def test_conditions_and_statements_are_mutated_but_not_literals_assertions_or_printing(self):
        self.assertEqual([("negated", 3, "PLANTED != static_cast<bool>(count < limit)"),
                          ("shifted", 3, "PLANTED ? static_cast<bool>(count <= limit) : static_cast<bool>(count < limit)"),
                          ("dropped", 3, 'if (!PLANTED) { if (count < limit) Log("a < b"); }')],
                         [(one.kind, one.line, one.replacement) for one in sample.mutations_of("src/sm/a.cc", CODE)])

    def test_a_seed_determines_the_sample(self):
        picked = sample.pick(ROOT, 1, 6)
        self.assertEqual(2 * sample.KINDS, tuple(one.kind for one in picked))
        self.assertEqual(picked, sample.pick(ROOT, 1, 6))
        self.assertNotEqual(picked, sample.pick(ROOT, 2, 6))


if __name__ == "__main__":
    unittest.main()

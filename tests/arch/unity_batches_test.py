"""Tests how cmake/unity_batches.py divides source files into unity build batches."""

import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "cmake"))
import unity_batches  # noqa: E402


def local(declaration):
    return f"namespace {{\n\n{declaration}\n\n}}  // namespace\n"


def batches(files, size=10):
    """Returns the batches of the .cc files among `files` (name -> text), as sets of names."""
    with tempfile.TemporaryDirectory() as root:
        for name, text in files.items():
            pathlib.Path(root, name).write_text(text, encoding="utf-8")
        paths = [f"{root}/{name}" for name in files if name.endswith(".cc")]
        return [{pathlib.Path(source.path).name for source in batch} for batch in unity_batches.divide(root, paths, size)]


class UnityBatchesTest(unittest.TestCase):
    def test_files_with_different_names_share_a_batch(self):
        self.assertEqual([{"a.cc", "b.cc"}], batches({"a.cc": local("int One() { return 1; }"), "b.cc": local("int Two() { return 2; }")}))

    def test_files_with_the_same_local_name_are_kept_apart(self):
        for declaration in ("int Name(long) { return 1; }", "constexpr int Name = 1;", "struct Name {};", "enum class Name {};",
                            "using Name = int;", "std::map<int, std::string> Name() {}", "constexpr char Name[] = \"\";", "#define Name 1"):
            with self.subTest(declaration):
                self.assertEqual([{"a.cc"}, {"b.cc"}], batches({"a.cc": local("void Name(int) {}"), "b.cc": local(declaration)}))

    def test_a_local_name_does_not_hide_a_name_that_another_file_includes(self):
        files = {"a.cc": local("void Name(int) {}"), "b.cc": '#include "b.h"\n', "b.h": '#include "c.h"\n', "c.h": "void Name(long);\n"}
        self.assertEqual([{"a.cc"}, {"b.cc"}], batches(files))

    def test_a_name_of_another_namespace_is_hidden_only_where_it_is_used_without_qualification(self):
        for call, expected in (("lower::Name(1)", [{"a.cc", "b.cc"}]), ("Name(lower::Argument())", [{"a.cc"}, {"b.cc"}])):
            files = {"a.cc": "namespace upper {\n" + local("void Name(int) {}"), "b.h": "namespace lower {\nvoid Name(long);\n",
                     "b.cc": f'#include "b.h"\nnamespace upper {{\nvoid Call() {{ {call}; }}\n'}
            with self.subTest(call):
                self.assertEqual(expected, batches(files))

    def test_files_share_a_batch_if_their_aliases_of_one_name_mean_the_same(self):
        for other, expected in (("int", [{"a.cc", "b.cc"}]), ("long", [{"a.cc"}, {"b.cc"}])):
            self.assertEqual(expected, batches({"a.cc": local("using Name = int;"), "b.cc": local(f"using Name = {other};")}))

    def test_a_new_file_changes_one_batch(self):
        files = {f"file{number}.cc": "" for number in range(35)}
        before, after = batches(files), batches({**files, "a.cc": ""})
        self.assertEqual(1, sum(old != new for old, new in zip(before, after, strict=True)))


if __name__ == "__main__":
    unittest.main()

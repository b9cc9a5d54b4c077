"""The three layer tests must fail when they should. selftest.py SOURCE BUILD COMPILER BAD_SYMBOLS BAD_LINK COMMON"""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import check_file_access
import check_includes
import check_library
import check_symbols

SOURCE, BUILD, COMPILER, BAD_SYMBOLS, BAD_LINK, COMMON = sys.argv[1:7]


class ArchitectureTests(unittest.TestCase):
    def test_symbol_test_finds_every_kind_of_outside_world(self):
        found = "\n".join(what for _, what in check_symbols.offences(BAD_SYMBOLS))
        for what in ("clock", "random device", "thread", "socket", "file", "environment"):
            self.assertIn(what, found)

    def test_file_test_finds_streams_and_system_calls(self):
        found = "\n".join(check_file_access.offences(BAD_SYMBOLS, []))
        for what in ("basic_ifstream", ": fsync", ": rename", ": stat", "std::filesystem::remove_all"):
            self.assertIn(what, found)
        self.assertEqual([], check_file_access.offences(COMMON, []))

    def test_file_test_reads_the_sources_of_a_layer_with_cli11(self):
        with tempfile.TemporaryDirectory() as directory:
            with open(os.path.join(directory, "tool.cc"), "w", encoding="utf-8") as source:
                source.write("#include <CLI/CLI.hpp>\nstd::ifstream file;\n")
            found = "\n".join(check_file_access.offences(BAD_SYMBOLS, [pathlib.Path(source.name)]))
        self.assertIn("tool.cc: std::ifstream", found)
        self.assertIn(": fsync", found)

    def test_symbol_test_accepts_a_pure_layer(self):
        self.assertEqual([], list(check_symbols.offences(COMMON)))

    def test_include_test_finds_third_party_and_foreign_and_impure_headers(self):
        found = "\n".join(check_includes.check(SOURCE, BUILD, "common", "arch_bad_include"))
        self.assertIn("third-party header (rocksdb)", found)
        self.assertIn("header of another layer: src/sm/store.h", found)
        self.assertIn("names the outside world: #include <thread>", found)

    def test_include_test_refuses_a_target_without_dependency_information(self):
        self.assertIn("no dependency information", check_includes.check(SOURCE, BUILD, "common", "no_such_target")[0])

    def test_link_test_fails_on_an_undeclared_library(self):
        with tempfile.TemporaryDirectory() as directory:
            main = os.path.join(SOURCE, "tests/arch/fixtures/empty_main.cc")
            link = subprocess.run(
                [COMPILER, main, "-Wl,--whole-archive", BAD_LINK, "-Wl,--no-whole-archive", COMMON,
                 "-o", os.path.join(directory, "program")], capture_output=True, text=True)
        self.assertNotEqual(0, link.returncode)
        self.assertIn("rocksdb", link.stderr)

    def test_a_layer_may_reach_only_what_its_row_names(self):
        self.assertIn("reaches for a clock", "\n".join(check_library.offences("stores", BAD_SYMBOLS)))
        self.assertIn("fsync: use io::FileSystem", "\n".join(check_library.offences("client", BAD_SYMBOLS)))
        self.assertEqual([], check_library.offences("io/real/posix", BAD_SYMBOLS))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)

#!/usr/bin/env python3
"""Reads CTest's output from standard input, for scripts/test.

  ctest_data.py targets BUILD_DIRECTORY   reads --show-only=json-v1, and prints the files to build for the selected tests
  ctest_data.py labels                    reads --show-only=json-v1, and prints the labels of the selected tests
  ctest_data.py skipped                   reads --output-junit, and prints each skipped test with its reasons
"""

import json
import os
import re
import sys
from collections.abc import Iterable, Iterator
from xml.etree import ElementTree


def property_of_each_test(name: str) -> list[list[str]]:
    tests = json.load(sys.stdin)["tests"]
    if not tests:
        sys.exit("test: no test matches these arguments; -L takes a directory of tests/ or a group, and -R a name that "
                 "`ctest --test-dir build/release -N` lists")
    return [item["value"] for test in tests for item in test["properties"] if item["name"] == name]


def skipped() -> Iterator[str]:
    for case in ElementTree.parse(sys.stdin).iterfind("testcase[skipped]"):
        output = case.findtext("system-out", "").strip()
        for reason in re.findall(r"\.\.\. skipped (.+)", output) or [output.rpartition("\n")[2]]:
            yield f"SKIPPED: {case.get('name')}: {reason}"


def output_lines() -> Iterable[str]:
    match sys.argv[1:]:
        case ["targets", build]:
            paths = (path for paths in property_of_each_test("REQUIRED_FILES") for path in paths)
            return (os.path.relpath(os.path.realpath(path), os.path.realpath(build)) for path in paths)
        case ["labels"]:
            return (label for labels in property_of_each_test("LABELS") for label in labels)
        case ["skipped"]:
            return skipped()
    sys.exit(__doc__)


if __name__ == "__main__":
    sys.stdout.writelines(f"{line}\n" for line in sorted(set(output_lines())))

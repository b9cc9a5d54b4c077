"""Runs the tests that unreached.toml names in the coverage build, one file at a time, and reports the functions that each executes."""

import dataclasses
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor

from sim.coverage import scope

BUILD = scope.ROOT / "build/coverage"


@dataclasses.dataclass(frozen=True)
class CTest:
    name: str
    command: list[str]
    directory: pathlib.Path

    def runs(self, file: pathlib.Path) -> bool:
        """A C++ file belongs to the GoogleTest program of its folder. Any other file is an argument of its test."""
        if file.suffix == ".cc":
            return self.name.rstrip("_0123456789") == f"{file.parent.name}_test"
        return any(self.directory / word == file for word in self.command)


@dataclasses.dataclass(frozen=True)
class Outcome:
    has_passed: bool
    symbols: set[str]  # of the functions that the test has executed


def declared_tests() -> list[CTest]:
    """CTest leaves out the command of a test whose program is not built."""
    listing = subprocess.run(["ctest", "--test-dir", BUILD, "--show-only=json-v1"], stdout=subprocess.PIPE, check=True).stdout
    tests = []
    for test in json.loads(listing)["tests"]:
        directory, = (item["value"] for item in test["properties"] if item["name"] == "WORKING_DIRECTORY")
        tests.append(CTest(test["name"], test.get("command", []), pathlib.Path(directory)))
    return tests


def pattern_of(tests: Iterable[CTest]) -> str:
    return f"^({'|'.join(sorted({test.name for test in tests}))})$"


def cases_in(file: pathlib.Path, program: str, scratch: pathlib.Path) -> str:
    """Returns the GoogleTest filter that selects the cases of `file`."""
    listing = scratch / "cases.json"
    subprocess.run([program, "--gtest_list_tests", f"--gtest_output=json:{listing}"], env={"LLVM_PROFILE_FILE": os.devnull},
                   stdout=subprocess.DEVNULL, check=True)
    return ":".join(f"{suite['name']}.{case['name']}" for suite in json.loads(listing.read_bytes())["testsuites"] for case in suite["testsuite"]
                    if scope.ROOT / case["file"] == file) or "-*"


def executed_symbols(scratch: pathlib.Path) -> set[str]:
    """A test that starts none of our programs leaves no profile."""
    if not (profiles := list(scratch.glob("*.profraw"))):
        return set()
    subprocess.run(["llvm-profdata-22", "merge", "-o", scratch / "all.profdata", *profiles], check=True)
    covered = subprocess.run(["llvm-profdata-22", "show", "--covered", scratch / "all.profdata"], stdout=subprocess.PIPE, text=True, check=True)
    return set(covered.stdout.splitlines())


def run(file: pathlib.Path, tests: list[CTest]) -> Outcome:
    with tempfile.TemporaryDirectory() as name:
        scratch = pathlib.Path(name)
        # Tests kill their nodes, so the counters go to the file continuously (%c). Some run them as another user.
        scratch.chmod(0o777)
        variables = {"LLVM_PROFILE_FILE": f"{scratch}/%c%m.profraw", "METASRV_SWEEP_STRIDE": "11"}
        if file.suffix == ".cc":
            variables["GTEST_FILTER"] = cases_in(file, tests[0].command[-1], scratch)
        done = subprocess.run(["ctest", "--test-dir", BUILD, "--output-on-failure", "-R", pattern_of(tests)], env=os.environ | variables,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        has_passed = done.returncode == 0
        print(f"{file.relative_to(scope.ROOT)} has passed" if has_passed else done.stdout.decode(errors="replace"), file=sys.stderr, flush=True)
        return Outcome(has_passed, executed_symbols(scratch))


def tests_of(paths: Iterable[str]) -> dict[str, list[CTest]]:
    declared = declared_tests()
    return {path: [test for test in declared if test.runs(scope.ROOT / path)] for path in paths}


def run_all(paths: list[str]) -> dict[str, Outcome]:
    """Builds and runs the test files. A file that no test of CTest runs executes nothing."""
    pattern = pattern_of(test for tests in tests_of(paths).values() for test in tests)
    subprocess.run([scope.ROOT / "scripts/test", "--build-only", "-R", pattern], env=os.environ | {"PRESET": BUILD.name}, check=True)
    tests = tests_of(paths)
    with ThreadPoolExecutor(os.process_cpu_count()) as pool:
        outcomes = pool.map(lambda path: run(scope.ROOT / path, tests[path]) if tests[path] else Outcome(False, set()), paths)
        return dict(zip(paths, outcomes, strict=True))

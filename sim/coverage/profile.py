"""Parses the `llvm-cov export` output of a sweep into functions, each with its lines, branches and number of seeds."""

import dataclasses
import re
import subprocess
from collections.abc import Iterator
from typing import Any

from sim.coverage import scope

FAILED_ASSERTION = re.compile(r"\bCheckFailed\(|\bCHECK\(false\)|std::unreachable\(\)")


@dataclasses.dataclass
class Function:
    """One function of the source. It includes its lambdas and, for a template, all instantiations."""

    file: str
    name: str
    first: int
    last: int
    seeds: int = 0  # the number of seeds that call the function
    symbols: set[str] = dataclasses.field(default_factory=set)  # its names in a profile, without those of its lambdas
    lines: dict[int, bool] = dataclasses.field(default_factory=dict)  # whether a seed executes the line
    branches: dict[tuple[int, ...], bool] = dataclasses.field(default_factory=dict)

    @property
    def unreached(self) -> list[int]:
        return sorted(line for line, is_reached in self.lines.items() if not is_reached)


def short_name(demangled: str) -> str:
    """Shortens `void metasrv::node::Sender::Send<int>(long) const` to `Sender::Send`."""
    name = re.sub(r"\(anonymous namespace\)::|\[abi:\w+\]", "", demangled)
    if operator := re.match(r"([^(]*?)(operator(?:\(\)|[^\w\s(]+| \w+))", name):
        return short_name(operator[1] + "@").replace("@", operator[2])
    while (shorter := re.sub(r"<[^<>]*>", "", name)) != name:
        name = shorter
    return re.sub(r"^(?:[a-z_0-9]+::)+", "", name.partition("(")[0].split()[-1])


def outermost_functions(exported: list[dict[str, Any]]) -> dict[str, list[Function]]:
    """Returns the functions of each file. `exported` is from the profile that counts seeds; a template gets its highest count."""
    symbols = "\n".join(record["name"].rpartition(":")[2] for record in exported)
    names = subprocess.run(["llvm-cxxfilt-22"], input=symbols, capture_output=True, text=True, check=True).stdout.splitlines()
    spans = sorted((record["filenames"][0], record["regions"][0][0], -record["regions"][0][2], -record["count"], len(name), name, record["name"])
                   for record, name in zip(exported, names, strict=True))
    files: dict[str, list[Function]] = {}
    for path, first, last, seeds, _, name, symbol in spans:
        functions = files.setdefault(relative(path), [])
        if not functions or first > functions[-1].last:
            functions.append(Function(relative(path), short_name(name), first, -last, -seeds))
        if (first, -last) == (functions[-1].first, functions[-1].last):
            functions[-1].symbols.add(symbol)
    return files


def relative(path: str) -> str:
    return path.removeprefix(f"{scope.ROOT}/")


def executed_lines(lcov: str) -> Iterator[tuple[str, int, bool]]:
    file = ""
    for record in lcov.splitlines():
        if record.startswith("SF:"):
            file = relative(record[3:])
        elif record.startswith("DA:"):
            line, count = record[3:].split(",")
            yield file, int(line), count != "0"


def read(seeds_export: dict[str, Any], executions_export: dict[str, Any], lcov: str) -> list[Function]:
    """Returns the functions in scope. Functions that only print, and lines that report a failed assertion, are left out."""
    files = {file: functions for file, functions in outermost_functions(seeds_export["data"][0]["functions"]).items() if scope.folder_of(file)}
    owners = {(file, line): function for file, functions in files.items() for function in functions
              for line in range(function.first, function.last + 1)}
    sources = {file: (scope.ROOT / file).read_text(encoding="utf-8").splitlines() for file in files}
    for file, line, is_reached in executed_lines(lcov):
        if (owner := owners.get((file, line))) and not FAILED_ASSERTION.search(sources[file][line - 1]):
            owner.lines[line] = is_reached
    for record in executions_export["data"][0]["files"]:
        for branch in record["branches"]:
            if owner := owners.get((relative(record["filename"]), branch[0])):
                for outcome in (0, 1):
                    key = (*branch[:4], outcome)
                    owner.branches[key] = owner.branches.get(key, False) or branch[4 + outcome] > 0
    return [function for functions in files.values() for function in functions if function.lines and not scope.PRINTING.search(function.name)]

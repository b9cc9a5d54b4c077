"""Compares the code that a sweep has not reached with the list in unreached.toml."""

import collections
import dataclasses
import pathlib
import tomllib

from sim.coverage import scope
from sim.coverage.profile import Function
from sim.coverage.report import ranges_of

LIST = pathlib.Path(__file__).with_name("unreached.toml")
FunctionKey = tuple[str, str]  # file and function


@dataclasses.dataclass(frozen=True)
class Exemption:
    lines: int  # how many lines of the function may be unreached
    reason: str
    test: str


def load(text: str) -> dict[FunctionKey, Exemption]:
    return {("src/" + file, name): Exemption(lines, group["reason"], group["test"])
            for group in tomllib.loads(text).values() for file, functions in group["code"].items() for name, lines in functions.items()}


def problems(functions: list[Function], exemptions: dict[FunctionKey, Exemption]) -> list[str]:
    """Returns one message for each mismatch between the sweep and the list. Overloads share an entry.

    An entry whose lines a rare seed does reach is not reported, because the runs of seeds change with every commit.
    """
    unreached: dict[FunctionKey, list[int]] = collections.defaultdict(list)
    for function in functions:
        unreached[function.file, function.name] += function.unreached
    new = [f"{file}:{ranges_of(lines)}: no seed reaches {len(lines)} lines of {name}" for (file, name), lines in unreached.items()
           if len(lines) > (exemptions[file, name].lines if (file, name) in exemptions else 0)]
    gone = [f"{LIST.name} lists {name}, which {file} does not define" for file, name in exemptions if (file, name) not in unreached]
    tests = sorted({exemption.test for exemption in exemptions.values()})
    return new + gone + [f"{LIST.name} names the test {test}, which does not exist" for test in tests if not (scope.ROOT / test).exists()]

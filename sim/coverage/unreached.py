"""Compares the code that a sweep has not reached with the list in unreached.toml."""

import collections
import dataclasses
import pathlib
import tomllib

from sim.coverage import scope
from sim.coverage.profile import Function
from sim.coverage.report import ranges_of

LIST = pathlib.Path(__file__).with_name("unreached.toml")
Place = tuple[str, str]  # file and function


@dataclasses.dataclass(frozen=True)
class Excuse:
    lines: int  # that may be unreached
    reason: str
    test: str


def load(text: str) -> dict[Place, Excuse]:
    return {("src/" + file, name): Excuse(lines, group["reason"], group["test"])
            for group in tomllib.loads(text).values() for file, functions in group["code"].items() for name, lines in functions.items()}


def problems(functions: list[Function], excuses: dict[Place, Excuse]) -> list[str]:
    """Overloads share an entry. An entry whose lines a rare seed reaches is no problem, because seeds shift with every commit."""
    unreached: dict[Place, list[int]] = collections.defaultdict(list)
    for function in functions:
        unreached[function.file, function.name] += function.unreached
    new = [f"{file}:{ranges_of(lines)}: no seed reaches {len(lines)} lines of {name}" for (file, name), lines in unreached.items()
           if len(lines) > (excuses[file, name].lines if (file, name) in excuses else 0)]
    gone = [f"{LIST.name} lists {name}, which {file} does not define" for file, name in excuses if (file, name) not in unreached]
    tests = sorted({excuse.test for excuse in excuses.values()})
    return new + gone + [f"{LIST.name} names the test {test}, which does not exist" for test in tests if not (scope.ROOT / test).exists()]

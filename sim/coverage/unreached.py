"""Compares the list in unreached.toml with the code that a sweep has not reached, and with the code that the list's tests execute."""

import collections
import dataclasses
import pathlib
import tomllib

from sim.coverage.named_tests import Outcome
from sim.coverage.profile import Function
from sim.coverage.report import ranges_of

LIST = pathlib.Path(__file__).with_name("unreached.toml")
FunctionKey = tuple[str, str]  # file and function


@dataclasses.dataclass(frozen=True)
class Exemption:
    lines: int  # how many lines of the function may be unreached
    reason: str
    tests: list[str]  # one of these files executes the function
    why_untested: str  # why no test can; empty if there are tests

    def text(self) -> str:
        return f"{self.reason} {self.why_untested or f'Tested by {", ".join(self.tests)}.'}"


def load(text: str) -> dict[FunctionKey, Exemption]:
    return {("src/" + file, name): Exemption(lines, group["reason"], group.get("tests", []), group.get("why_untested", ""))
            for group in tomllib.loads(text).values() for file, functions in group["code"].items() for name, lines in functions.items()}


def named_tests(exemptions: dict[FunctionKey, Exemption]) -> list[str]:
    return sorted({test for exemption in exemptions.values() for test in exemption.tests})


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
    return new + gone


def untested(functions: list[Function], exemptions: dict[FunctionKey, Exemption], outcomes: dict[str, Outcome]) -> list[str]:
    """Returns one message for each named test that has failed, and for each function that none of its tests executes."""
    symbols: dict[FunctionKey, set[str]] = collections.defaultdict(set)
    for function in functions:
        symbols[function.file, function.name] |= function.symbols
    failed = [f"{LIST.name} names the test {test}, which does not pass" for test, outcome in outcomes.items() if not outcome.has_passed]
    return failed + [f"{file}: {name} is not executed by {' or '.join(exemption.tests) or 'any test, and its entry does not say why'}"
                     for (file, name), exemption in exemptions.items()
                     if not exemption.why_untested and all(symbols[file, name].isdisjoint(outcomes[test].symbols) for test in exemption.tests)]

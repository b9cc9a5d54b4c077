"""Picks mutations at random from clang-formatted C++, as plants for plant.py."""

import dataclasses
import json
import pathlib
import random
import re
from collections.abc import Iterator

from sim.coverage import scope

KINDS = ("negated", "shifted", "dropped")
SHIFTS = {" < ": " <= ", " <= ": " < ", " > ": " >= ", " >= ": " > "}
LITERAL_OR_COMMENT = re.compile(r'R"(\w*)\(.*?\)\1"|"(?:[^"\\\n]|\\.)*"|(?<!\w)\'(?:[^\'\\\n]|\\.)+\'|//[^\n]*', re.DOTALL)
# Matches the definition of a function or a class at namespace scope.
DEFINITION = re.compile(r"^(?:class |struct |[A-Za-z\[][^;{}\n]*\()[^;{}]*\{$.*?^\};?$", re.MULTILINE | re.DOTALL)
CONDITION = re.compile(r"\b(?:if|while) \(")
RETURN = re.compile(r"\breturn ([^;{}]+);")
COMPARISON = re.compile(r" [<>]=? ")
# Matches a call, an assignment or a guard clause on a line of its own.
STATEMENT = re.compile(r"(?<=[;{}]\n)\s+((?:if \(.*\) )?(?:(?:\+\+|--)[\w.>\[\]()-]+|[\w.>:*\[\]()-]+(?:\(.*\)| [-+|]?= .*))|if \(.*\) .*);$",
                       re.MULTILINE)
DECLARATION = re.compile(r"^[^(]*[\w>][&*]? \w+ = |;")
NOT_DROPPED = re.compile(r"CHECK|ASSIGN_OR_RETURN|static_assert|= (delete|default)$")


@dataclasses.dataclass(frozen=True)
class Mutation:
    kind: str
    file: str
    line: int
    text: str
    replacement: str

    @property
    def name(self) -> str:
        stem = re.sub(r"[^a-z0-9]+", "-", self.file.removeprefix("src/").removesuffix(".cc"))
        return f"{self.kind}-{stem}-{self.line}"

    def to_plant(self) -> str:
        fields = {"bug": f"{self.file}:{self.line}: {' '.join(self.text.split())}", "file": self.file, "line": self.line, "text": self.text,
                  "replacement": self.replacement}
        return f"[{self.name}]\n" + "".join(f"{key} = {json.dumps(value, ensure_ascii=False)}\n" for key, value in fields.items())


Site = tuple[str, int, int, str]  # kind, begin, end, replacement


def closing_parenthesis(code: str, begin: int) -> int:
    depth = 1
    for position in range(begin, len(code)):
        depth += {"(": 1, ")": -1}.get(code[position], 0)
        if depth == 0:
            return position
    raise ValueError("unbalanced parentheses")


def shifted(source: str, code: str, begin: int, end: int) -> list[str]:
    """Returns one variant of `source[begin:end]` for each comparison in it, with that comparison off by one."""
    return [source[begin:found.start()] + SHIFTS[found[0]] + source[found.end():end] for found in COMPARISON.finditer(code, begin, end)]


def sites_between(source: str, code: str, first: int, last: int) -> Iterator[Site]:
    """Yields the possible mutations between `first` and `last`. `code` is `source` with its literals and comments blanked."""
    for found in CONDITION.finditer(code, first, last):
        begin, end = found.end(), closing_parenthesis(code, found.end())
        if DECLARATION.search(code[begin:end]):
            continue
        yield "negated", begin, end, f"PLANTED != static_cast<bool>({source[begin:end]})"
        for other in shifted(source, code, begin, end):
            yield "shifted", begin, end, f"PLANTED ? static_cast<bool>({other}) : static_cast<bool>({source[begin:end]})"
    for found in RETURN.finditer(code, first, last):
        for other in shifted(source, code, *found.span(1)):
            yield "shifted", *found.span(1), f"PLANTED ? ({other}) : ({source[found.start(1):found.end(1)]})"
    for found in STATEMENT.finditer(code, first, last):
        if not NOT_DROPPED.search(found[1]):
            yield "dropped", found.start(1), found.end(), f"if (!PLANTED) {{ {source[found.start(1):found.end()]} }}"


def mutations_of(file: str, source: str) -> list[Mutation]:
    code = LITERAL_OR_COMMENT.sub(lambda found: re.sub(r"[^\n]", " " if found[0].startswith("//") else "_", found[0]), source)
    mutations = []
    for definition in DEFINITION.finditer(code):
        signature = definition[0].partition("{")[0]
        if scope.PRINTING.search(signature) or "constexpr" in signature:
            continue
        for kind, begin, end, replacement in sites_between(source, code, *definition.span()):
            mutations.append(Mutation(kind, file, source.count("\n", 0, begin) + 1, source[begin:end], replacement))
    return mutations


def pick(root: pathlib.Path, seed: int, count: int, kinds: tuple[str, ...] = KINDS, under: tuple[str, ...] = ("src/",)) -> list[Mutation]:
    """Picks `count` mutations, cycling through `kinds`. Within a kind every site is equally likely. No two mutations share a line."""
    files = sorted(file for path in (root / "src").rglob("*.cc") if scope.folder_of(file := str(path.relative_to(root))))
    files = [file for file in files if file.startswith(under)]
    every = [mutation for file in files for mutation in mutations_of(file, (root / file).read_text(encoding="utf-8"))]
    random.Random(seed).shuffle(every)
    picked: list[Mutation] = []
    taken: set[tuple[str, int]] = set()
    for number in range(count):
        for mutation in every:
            lines = {(mutation.file, mutation.line + offset) for offset in range(mutation.text.count("\n") + 1)}
            if mutation.kind == kinds[number % len(kinds)] and taken.isdisjoint(lines):
                picked.append(mutation)
                taken |= lines
                break
    return picked

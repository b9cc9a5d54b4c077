#!/usr/bin/env python3
"""Checks that every plant applies, and writes the planted copies: plant.py SOURCE_DIR [OUTPUT_DIR [PLANTS_DIR]]

With OUTPUT_DIR it prints the path of each file that it has replaced. PLANTS_DIR is sim/mutants by default. README.md describes the format.
"""

import dataclasses
import pathlib
import re
import sys
import tomllib
from typing import Any

PLACEHOLDER = re.compile(r"\bPLANTED\b")
NAME = re.compile(r"[a-z][a-z0-9]*(-[a-z0-9]+)+")
EDIT_KEYS = {"file", "text", "replacement"}
TABLE = "sim/cli/mutants.cc"


class PlantError(Exception):
    """A plant is malformed or does not apply."""


@dataclasses.dataclass(frozen=True)
class Edit:
    """Puts `code` in place of the characters from `begin` to `end` of `file`."""

    plant: str
    file: str
    begin: int
    end: int
    code: str


@dataclasses.dataclass(frozen=True)
class Plant:
    name: str
    bug: str
    edits: list[Edit]


def switch_of(name: str) -> str:
    return "planted_" + name.replace("-", "_")


def position_of(text: str, content: str, file: str, line: int | None) -> int:
    """Returns the offset of `text`. With `line`, that is the first occurrence that begins on that line; otherwise it must be unique."""
    if line is None:
        if (count := content.count(text)) != 1:
            raise PlantError(f"the text occurs {count} times in {file} and must occur once: {text!r}")
        return content.index(text)
    for found in re.finditer(re.escape(text), content):
        if content.count("\n", 0, found.start()) + 1 == line:
            return found.start()
    raise PlantError(f"the text does not begin on line {line} of {file}: {text!r}")


def locate(source: pathlib.Path, name: str, fields: dict[str, Any]) -> Edit:
    if set(fields) - {"line"} != EDIT_KEYS or not all(isinstance(fields[key], str) for key in EDIT_KEYS):
        raise PlantError(f"an edit needs the strings file, text and replacement; it has {', '.join(fields)}")
    file, text = fields["file"], fields["text"]
    if not re.fullmatch(r"src/(\w+/)*\w+\.cc", file) or not (source / file).is_file():
        raise PlantError(f"{file} is not a .cc file under src/")
    content = (source / file).read_text(encoding="utf-8")
    begin = position_of(text, content, file, fields.get("line"))
    end = begin + len(text)
    code = PLACEHOLDER.sub("::" + switch_of(name), fields["replacement"])
    # A replacement that only adds code before or after the text leaves the text to other plants.
    if code.startswith(text):
        return Edit(name, file, end, end, code.removeprefix(text))
    if code.endswith(text):
        return Edit(name, file, begin, begin, code.removesuffix(text))
    return Edit(name, file, begin, end, code)


def parse(source: pathlib.Path, name: str, table: Any) -> Plant:
    if not NAME.fullmatch(name):
        raise PlantError("a name is lower-case words joined by hyphens")
    if not isinstance(table, dict) or not isinstance(table.get("bug"), str):
        raise PlantError("a plant needs `bug`, one sentence")
    first = {key: value for key, value in table.items() if key not in ("bug", "also")}
    edits = [locate(source, name, fields) for fields in [first, *table.get("also", [])]]
    if not any(switch_of(name) in edit.code for edit in edits):
        raise PlantError("no replacement contains PLANTED, so the bug could not be switched off")
    return Plant(name, table["bug"], edits)


def edits_by_file(plants: list[Plant]) -> dict[str, list[Edit]]:
    """Groups the edits by file, in the order of their positions."""
    files: dict[str, list[Edit]] = {}
    for edit in sorted((edit for plant in plants for edit in plant.edits), key=lambda edit: (edit.begin, edit.end)):
        files.setdefault(edit.file, []).append(edit)
    return files


def overlaps(plants: list[Plant]) -> list[str]:
    return [f"{first.plant} and {second.plant} change the same text of {file}: shorten the text of one"
            for file, edits in edits_by_file(plants).items()
            for first, second in zip(edits, edits[1:], strict=False) if second.begin < first.end]


def load(source: pathlib.Path, directory: pathlib.Path) -> tuple[list[Plant], list[str]]:
    """Returns the plants that apply, and one message for each problem."""
    plants: dict[str, Plant] = {}
    problems = []
    for path in sorted(directory.rglob("*.toml")):
        try:
            tables = tomllib.loads(path.read_text(encoding="utf-8"))
        except tomllib.TOMLDecodeError as error:
            problems.append(f"{path.relative_to(source)}: {error}")
            continue
        for name, table in tables.items():
            try:
                if name in plants:
                    raise PlantError("another plant has this name")
                plants[name] = parse(source, name, table)
            except PlantError as error:
                problems.append(f"{path.relative_to(source)}: {name}: {error}")
    return list(plants.values()), problems + overlaps(list(plants.values()))


def planted_source(content: str, edits: list[Edit]) -> str:
    for edit in reversed(edits):
        content = content[:edit.begin] + edit.code + content[edit.end:]
    # The guards let two files of one plant share a unity batch. The definitions are inline, so that programs without the table link.
    switches = sorted({switch_of(edit.plant) for edit in edits})
    return "".join(f"#ifndef {s.upper()}\n#define {s.upper()}\ninline bool {s} = false;\n#endif\n" for s in switches) + content


def table_source(plants: list[Plant]) -> str:
    switches = "".join(f"inline bool {switch_of(plant.name)} = false;\n" for plant in plants)
    rows = "".join(f'      {{"{plant.name}", R"bug({plant.bug})bug", &{switch_of(plant.name)}}},\n' for plant in plants)
    return (f'#include "sim/cli/mutants.h"\n\n{switches}\n'
            "std::span<const metasrv::sim::Mutant> metasrv::sim::KnownMutants() {\n"
            f"  static constexpr Mutant kKnown[] = {{\n{rows}  }};\n  return kKnown;\n}}\n")


def write_copies(source: pathlib.Path, output: pathlib.Path, plants: list[Plant]) -> list[str]:
    """Leaves unchanged copies untouched, so that the build does not compile them again."""
    copies = {file: planted_source((source / file).read_text(encoding="utf-8"), edits) for file, edits in edits_by_file(plants).items()}
    copies[TABLE] = table_source(plants)
    for file, content in copies.items():
        path = output / file
        if not path.exists() or path.read_text(encoding="utf-8") != content:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(content, encoding="utf-8")
    return sorted(copies)


def main(arguments: list[str]) -> int:
    if len(arguments) not in (1, 2, 3):
        print(__doc__, file=sys.stderr)
        return 2
    source = pathlib.Path(arguments[0])
    plants, problems = load(source, pathlib.Path(arguments[2]) if len(arguments) == 3 else source / "sim/mutants")
    if problems:
        print("\n".join(problems), file=sys.stderr)
        return 1
    if len(arguments) >= 2:
        print("\n".join(write_copies(source, pathlib.Path(arguments[1]), plants)))
    else:
        print(f"{len(plants)} plants apply")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

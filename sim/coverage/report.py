"""Formats the coverage of a sweep by folder, as text and as an HTML page."""

import dataclasses
import html
import itertools

from sim.coverage import scope
from sim.coverage.profile import Function

CORE_PERCENT_MIN = 97
OTHER_PERCENT_MIN = 90


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    functions: list[Function]
    percent_min: int = 0  # the required line coverage

    @property
    def lines(self) -> list[bool]:
        return [is_reached for function in self.functions for is_reached in function.lines.values()]

    @property
    def branches(self) -> list[bool]:
        return [is_taken for function in self.functions for is_taken in function.branches.values()]

    @property
    def is_too_low(self) -> bool:
        return percent(self.lines) < self.percent_min

    def cells(self) -> list[str]:
        return [self.name, str(len(self.lines)), f"{percent(self.lines):.1f} %", str(len(self.branches)), f"{percent(self.branches):.1f} %",
                f"below {self.percent_min} %" if self.is_too_low else ""]


HEADINGS = ["folder", "lines", "reached", "branches", "taken", ""]


def percent(outcomes: list[bool]) -> float:
    return 100 * sum(outcomes) / len(outcomes) if outcomes else 100


def rows_of(functions: list[Function]) -> list[Row]:
    """Each core folder has its own minimum, and the other folders share one."""
    folders: dict[str, list[Function]] = {}
    for function in functions:
        folders.setdefault(scope.folder_of(function.file) or "", []).append(function)
    core = [Row(name, members, CORE_PERCENT_MIN) for name, members in sorted(folders.items()) if scope.is_core(name)]
    other = [Row("  " + name, members) for name, members in sorted(folders.items()) if not scope.is_core(name)]
    return [*core, Row("other folders", [function for row in other for function in row.functions], OTHER_PERCENT_MIN), *other]


def text_of(rows: list[Row]) -> str:
    return "\n".join("{:<22}{:>7}{:>9}{:>10}{:>9}  {}".format(*cells).rstrip() for cells in [HEADINGS, *(row.cells() for row in rows)])


def ranges_of(lines: list[int]) -> str:
    runs = [[line for _, line in run] for _, run in itertools.groupby(enumerate(lines), lambda pair: pair[1] - pair[0])]
    return ", ".join(str(run[0]) if len(run) == 1 else f"{run[0]}-{run[-1]}" for run in runs)


def table_of(headings: list[str], rows: list[list[str]]) -> str:
    """The cells must already be escaped HTML."""
    body = "".join("<tr>" + "".join(f"<td>{cell}</td>" for cell in cells) + "</tr>\n" for cells in rows)
    return "<table><tr>" + "".join(f"<th>{heading}</th>" for heading in headings) + f"</tr>\n{body}</table>"


def function_cells(function: Function, reason: str) -> list[str]:
    link = f"sources/coverage{scope.ROOT}/{function.file}.html#L{(function.unreached or [function.first])[0]}"
    return [f'<a href="{html.escape(link)}">{html.escape(function.name)}</a>', function.file, str(function.seeds),
            f"{sum(function.branches.values())} of {len(function.branches)}", ranges_of(function.unreached), html.escape(reason)]


def page_of(rows: list[Row], seeds: int, reasons: dict[tuple[str, str], str]) -> str:
    """Returns the HTML report. `reasons` maps a file and a function to the reason why that code is unreached."""
    sections = ""
    for row in (row for row in rows if row.name != "other folders"):
        functions = sorted(row.functions, key=lambda function: (function.seeds, function.file, function.first))
        table = table_of(["function", "file", "seeds", "branches taken", "unreached lines", "reason"],
                         [function_cells(function, reasons.get((function.file, function.name), "")) for function in functions])
        sections += f"<details><summary>{row.name.strip()}</summary>{table}</details>\n"
    return f"""<!DOCTYPE html><html lang="en"><meta charset="utf-8"><title>Coverage of the simulator</title>
<style>body {{ font: 15px/1.5 system-ui, sans-serif; margin: 2em; color-scheme: light dark }}
td, th {{ padding-right: 1.5em; text-align: left; vertical-align: top; white-space: pre-wrap }}</style>
<h1>What {seeds:,} seeds reach</h1>{table_of(HEADINGS, [row.cells() for row in rows])}
<h2>Functions, the rarest first</h2>{sections}</html>
"""

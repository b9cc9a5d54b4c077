"""Reads the code blocks of the manual, and compares the output that a page shows with what a program has printed."""

import re
import textwrap
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"
# Ids, times and sizes differ from run to run, and so do their units. The number of members, voters or keys does not.
NUMBER = r"\b(?!\d+ (?:members?|voters?|keys?)\b)(?:[0-9a-f]{8,}\b|\d[\d.:TZ-]*(?<![.:-])(?: ?(?:bytes?|[KMG]iB|[µum]?s)\b)?)"
ROLE = r"\b(?:leader|follower)(?= +ok )"  # Any member can lead.


def blocks_of(page, language="sh"):
    found = re.findall(rf"^( *)```{language}\n(.*?)^\1```$", (DOCS / page).read_text(), re.MULTILINE | re.DOTALL)
    return [textwrap.dedent(block) for _, block in found]


def normalized(text):
    return "".join(" ".join(re.sub(f"{NUMBER}|{ROLE}", "#", line).split()) + "\n" for line in text.splitlines() if line.strip())


def shows(block, printed):
    """Returns whether `printed` has the lines of `block`, one after the other. A `…` stands for omitted text, or alone for omitted lines."""
    lines = ["(?:.*\n)*" if line == "…" else ".*".join(map(re.escape, line.split("…"))) + "\n" for line in normalized(block).splitlines()]
    return re.search("^" + "".join(lines), normalized(printed), re.MULTILINE) is not None


def wrong_output(page, printed):
    """Returns a message for each `text` block of `page` that is no part of `printed`."""
    return [f"{page} shows:\n{block}but its commands printed:\n{printed}" for block in blocks_of(page, "text") if not shows(block, printed)]

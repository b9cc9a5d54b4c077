#!/usr/bin/env python3
"""Rejects private words in the names and comments of files that are newer than the first release. Exits with status 1 if it finds one.

String literals are not checked, because released flags, keys, codes, metrics and messages must stay. A name that also occurs in a
file of the first release is accepted, because those files keep what they declare.
"""

import re
import sys
from collections.abc import Iterator

from new_files import ROOT, git, new_files

FOLDERS = ("src", "sim", "fuzz", "bench", "scripts", "tests")
STANDARD_TERMS = {
    "aside": "executor, background thread",
    "calm|deaf|futile|hopeless|lonely|lull": "a name that states the condition",
    "damage[ds]?|damaging|undamaged|rot|rots|rotten": "corruption",
    "drafts?": "pending batch, temporary file",
    "founder|founding": "bootstrap",
    "goodbye": "GOAWAY, close_notify",
    "judge[ds]?|judging": "checker, check",
    "kinship|standing": "peer class, member status",
    "life": "process instance, lifetime",
    "loyal|loyalty": "leader stickiness",
    "mend|mends|mended": "repair",
    "nobody|whoever": "the actor: leader, follower, client, operator",
    "patience": "timeout",
    "pieces?": "chunk",
    "pump": "driver, run",
    "rivals?|strangers?": "unknown directory, foreign cluster",
    "room": "capacity, free space",
    "sick|sicken": "degraded",
    "sightings?": "probe result",
    "speech": "TLS or plaintext",
    "surveys?|surveyed": "probe, listing, scan",
}
EXCEPTIONS = re.compile("|".join((
    r"DAMAGED|df_meta\.damaged",  # files on disk
    r"\bk_\w+",  # the simulator's faults and counters, whose names are printed
    r"(?i:enhance.?your.?calm)",  # an error code of HTTP/2
    r"[Ss]et(?:s|ting)?(?:_|(?: [\w'-]+){0,4} )?[Aa]side",  # the verb
)))

CPP = re.compile(r'(?P<comment>//[^\n]*|/\*.*?\*/)|R"(\w*)\(.*?\)\2"|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])\'|(?P<name>\w+)', re.DOTALL)
SCRIPT = re.compile(r'(?P<comment>(?<!\S)#[^\n]*|(?<![^\n]) *""".*?""")|""".*?"""|"(?:\\.|[^"\\\n])*"|\'[^\'\n]*\'|(?P<name>\w+)', re.DOTALL)
WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+")
PRIVATE = re.compile("|".join(f"({words})" for words in STANDARD_TERMS))


def lexer_of(path: str) -> re.Pattern[str] | None:
    if path.endswith((".cc", ".h", ".inc", ".js", ".proto")):
        return CPP
    is_script = path.endswith((".py", "CMakeLists.txt")) or "." not in path.rpartition("/")[2]
    return SCRIPT if is_script and not path.startswith(("tests/data/", "fuzz/corpus/")) else None


def read(path: str) -> str:
    return (ROOT / path).read_text(encoding="utf-8")


def names_and_words(path: str, text: str) -> Iterator[tuple[int, str, bool]]:
    """Yields the offset of each name and of each word of a comment, its text, and whether it can refer to a declaration elsewhere."""
    lexer = lexer_of(path)
    for token in lexer.finditer(text) if lexer else ():
        if not token["comment"] and not token["name"]:
            continue
        for name in re.finditer(r"\w+", EXCEPTIONS.sub(lambda found: " " * len(found[0]), token[0])):
            offset = token.start() + name.start()
            is_qualified = text.endswith((".", "->", "::", "`"), 0, offset)
            is_plain_word = name[0].isalpha() and (name[0].islower() or (bool(token["comment"]) and name[0].istitle()))
            yield offset, name[0], is_qualified or not is_plain_word


def find_private_words(path: str, text: str, old_names: set[str]) -> Iterator[str]:
    for offset, name, may_be_old in names_and_words(path, text):
        if may_be_old and re.sub("^(set|has|mutable)_", "", name) in old_names:
            continue
        for word in WORD.findall(name):
            if found := PRIVATE.fullmatch(word.lower()):
                line = text.count("\n", 0, offset) + 1
                yield f"{path}:{line}: {name}: use {list(STANDARD_TERMS.values())[(found.lastindex or 1) - 1]}"


def main() -> int:
    new = set(new_files())
    paths = [path for path in git("ls-files", *FOLDERS) if lexer_of(path) and (ROOT / path).is_file()]
    old_names = {name for path in paths if path not in new for name in re.findall(r"\w+", read(path))}
    findings = [finding for path in paths if path in new for finding in find_private_words(path, read(path), old_names)]
    print("\n".join(findings))
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())

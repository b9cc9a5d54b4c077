"""Divides the sources of each target into unity batches: unity_batches.py SOURCE_DIR < TARGETS

Each input line is `TARGET;BATCH_SIZE;SOURCE;...`. The output is CMake code, one call of metasrv_unity_batch for each batch.

A hash of its path chooses the batch of a file, so a new file usually changes one batch and the compiler cache serves the rest.
Two files never share a batch if a file-local name of one is also local to the other, or hides a name that the other uses from
its headers: the batch would not compile, or would choose another overload.
"""

import functools
import math
import os
import re
import sys
import zlib
from dataclasses import dataclass

ANONYMOUS_NAMESPACE = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.MULTILINE | re.DOTALL)
# clang-format starts every declaration at namespace scope in column 0.
TYPE = re.compile(r"^(?:struct|class|union|enum(?: class)?) (\w+)", re.MULTILINE)
OTHER = re.compile(r"^(?!TEST|RC_GTEST|INSTANTIATE|template |static_assert|struct |class |enum |using ::|using [\w:]+;)"
                   r"[A-Za-z\[](?:[^(={;<\n]|<[^={;\n]*?>)*?[ *&](\w+)(?:\[\w*\])?(?:\(| =|\{|;)", re.MULTILINE)
ALIAS = re.compile(r"^(?:using|namespace) (\w+) = (.+);", re.MULTILINE)
MACRO = re.compile(r"^#define (\w+)", re.MULTILINE)
NAMESPACE = re.compile(r"^namespace ([\w:]+) \{", re.MULTILINE)
# Comments, strings, members and qualified names match too, but leave the group empty.
UNQUALIFIED_NAME = re.compile(r'//.*|"(?:[^"\\\n]|\\.)*"|(?:\.|->|::)\w+|(\w+)')
INCLUDE = re.compile(r'^#include "(.+)"', re.MULTILINE)


@dataclass
class Source:
    path: str
    local: set[str]  # its macros, and what its anonymous namespaces declare
    aliases: set[tuple[str, str]]  # local names and their types; two files may declare the same one
    included: set[str]  # what the project's headers declare for it
    used: set[str]  # without qualification, by it or by a header that sees its local names

    def hides(self, other: "Source") -> bool:
        shared = {name for name, _ in self.aliases & other.aliases}
        return not (self.local - shared).isdisjoint(other.local | (other.included & other.used))


@functools.cache
def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


@functools.cache
def declared(text: str) -> set[str]:
    return {*TYPE.findall(text), *OTHER.findall(text)}


@functools.cache
def unqualified_names(path: str) -> set[str]:
    return set(UNQUALIFIED_NAME.findall(read(path)))


@functools.cache
def namespace_of(path: str) -> str:
    """The first one that the file opens, as a prefix."""
    found = NAMESPACE.search(read(path))
    return f"{found[1]}::" if found else ""


@functools.cache
def direct_includes(root: str, path: str) -> list[str]:
    places = (os.path.join(root, "src"), root, os.path.dirname(path))
    return [header for name in INCLUDE.findall(read(path)) for place in places if os.path.exists(header := os.path.join(place, name))]


def scan(root: str, path: str) -> Source:
    headers: set[str] = set()
    pending = [path]
    while pending:
        found = set(direct_includes(root, pending.pop())) - headers
        headers |= found
        pending += found
    anonymous = "".join(ANONYMOUS_NAMESPACE.findall(read(path)))
    own = namespace_of(path)
    related = [header for header in headers if namespace_of(header).startswith(own) or own.startswith(namespace_of(header))]
    return Source(path, local=declared(anonymous) | set(MACRO.findall(read(path))), aliases=set(ALIAS.findall(anonymous)),
                  included=set().union(*(declared(read(header)) for header in headers)),
                  used=unqualified_names(path).union(*map(unqualified_names, related)))


def divide(root: str, paths: list[str], size: int) -> list[list[Source]]:
    count = math.ceil(len(paths) / size)
    batches: list[list[Source]] = [[] for _ in range(count)]
    for path in sorted(paths):
        source = scan(root, path)
        first = zlib.crc32(os.path.relpath(path, root).encode()) % count
        for batch in batches[first:count] + batches[:first] + batches[count:]:
            if not any(source.hides(other) or other.hides(source) for other in batch):
                batch.append(source)
                break
        else:
            batches.append([source])
    return batches


def main() -> None:
    for line in sys.stdin:
        target, size, *sources = line.rstrip("\n").split(";")
        for number, batch in enumerate(divide(sys.argv[1], sources, int(size))):
            if len(batch) > 1:
                print(f"metasrv_unity_batch({target} {target}_{number}", *(f"[[{source.path}]]" for source in batch), ")")


if __name__ == "__main__":
    main()

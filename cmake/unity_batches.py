"""Divides the sources of each target into unity batches: unity_batches.py SOURCE_DIR < TARGETS

Each input line is `TARGET;BATCH_SIZE;SOURCE;...`. The output is CMake code, one call of metasrv_unity_batch for each batch.

A hash of its path chooses the batch of a file, so a new file usually changes one batch and the compiler cache serves the rest.
Two files never share a batch if a file-local name of one is also a name of the other or of its headers: the batch would not
compile, or would choose another overload.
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
MACRO = re.compile(r"^#define (\w+)", re.MULTILINE)
INCLUDE = re.compile(r'^#include "(.+)"', re.MULTILINE)


@dataclass
class Source:
    path: str
    local: set[str]  # its macros, and what its anonymous namespaces declare
    included: set[str]  # what the project's headers declare for it

    def hides(self, other: "Source") -> bool:
        return not self.local.isdisjoint(other.local) or not self.local.isdisjoint(other.included)


@functools.cache
def read(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


@functools.cache
def declared(text: str) -> set[str]:
    return {*TYPE.findall(text), *OTHER.findall(text)}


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
    local = declared("".join(ANONYMOUS_NAMESPACE.findall(read(path)))) | set(MACRO.findall(read(path)))
    return Source(path, local, set().union(*(declared(read(header)) for header in headers)))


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

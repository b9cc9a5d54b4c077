#!/usr/bin/env -S sh -c '. "$(dirname "$0")/toolchain.sh" && exec python3 "$0" "$@"'
"""Runs clang-tidy on .cc files, in batches: lint_cpp.py BUILD_DIRECTORY FILE...

clang-tidy spends most of its time in the system's headers, so many files are checked as one translation unit.
A file that has an error in its batch is checked again alone. Only that result counts, because the error may be a name clash between two files.
"""

import collections
import concurrent.futures
import functools
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT / "cmake"))
import unity_batches  # noqa: E402

BATCH_SIZE = 70
ENTRY_POINT = re.compile(r'^(?:extern "C" )?int (main|LLVMFuzzer\w+)\(', re.MULTILINE)
# Matches members, names in other namespaces, and macros.
QUALIFIED_NAME = re.compile(r"(?:\.|->|::|#define )(\w+)")
# Matches the includes of headers but not of tables (.inc), which are valid only at the point where they are included.
INCLUDE = re.compile(r'^#include (?!.*\.inc").+', re.MULTILINE)
ERROR = re.compile(r"^(\S+):\d+:\d+: error: (.*)", re.MULTILINE)
# The compile commands are GCC's. Clang cannot read GCC's precompiled header, and does not know all of its warning options.
PRECOMPILED_HEADER = re.compile(r"-include \S+/cmake_pch\.hxx")
# By itself, Debian's clang would take the standard library of Debian's older GCC.
GCC_DIRECTORY = os.path.dirname(subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True))
CLANG_TIDY = ["clang-tidy-22", "--quiet", f"--config-file={ROOT}/.clang-tidy", "--extra-arg=-Wno-unknown-warning-option",
              "--extra-arg=-Wno-deprecated-declarations", "--extra-arg=-Qunused-arguments", f"--extra-arg=--gcc-install-dir={GCC_DIRECTORY}"]

Flags = tuple[str, ...]
Source = unity_batches.Source


def flags_by_file(build: str) -> dict[str, Flags]:
    entries = json.loads(pathlib.Path(build, "compile_commands.json").read_text(encoding="utf-8"))
    commands = {os.path.realpath(entry["file"]): shlex.split(PRECOMPILED_HEADER.sub("", entry["command"])) for entry in entries}
    return {file: tuple(words[1:words.index("-o")]) for file, words in commands.items()}


def scan(file: str) -> Source:
    source = unity_batches.scan(str(ROOT), file)
    source.local.update(ENTRY_POINT.findall(unity_batches.read(file)))
    return source


def clashes(source: Source, batch: list[Source]) -> set[str]:
    """Returns the file-local names of `source` that other files of the batch, or their headers, also declare."""
    return {name for other in batch if other is not source for name in source.local & (other.local | other.included)}


@functools.cache
def unrenamable_names(file: str) -> set[str]:
    """Returns the names that a macro must not rename in the file, because they may also refer to something that is declared elsewhere."""
    return set(QUALIFIED_NAME.findall(unity_batches.read(file)))


def fits(source: Source, batch: list[Source]) -> bool:
    pairs = [(source, batch), *((other, [source]) for other in batch)]
    return len(batch) < BATCH_SIZE and not any(clashes(one, rest) & (unrenamable_names(one.path) | one.included) for one, rest in pairs)


def make_batches(files: list[str], flags: dict[str, Flags]) -> list[list[Source]]:
    """Puts neighboring files into one batch, because they share headers. The largest batch comes first, so that all cores finish together."""
    groups: dict[tuple[str, ...], list[list[Source]]] = collections.defaultdict(list)
    for file in sorted(files):
        parts = pathlib.Path(file).relative_to(ROOT).parts
        # Two test directories never share a batch, because their headers may declare the same name differently.
        batches = groups[parts if file not in flags else parts[:2] if parts[0] == "tests" else parts[:1]]
        source = scan(file)
        for batch in batches:
            if fits(source, batch):
                batch.append(source)
                break
        else:
            batches.append([source])
    return sorted((batch for batches in groups.values() for batch in batches), key=len, reverse=True)


def unit_text(batch: list[Source]) -> str:
    """Returns a translation unit that includes each file, with macros that rename its clashing names but do not reach its headers."""
    lines = []
    for number, source in enumerate(batch):
        names = sorted(clashes(source, batch))
        lines += INCLUDE.findall(unity_batches.read(source.path))
        lines += [f"#define {name} {name}_{number}" for name in names]
        lines += [f'#include "{source.path}"', *(f"#undef {name}" for name in names)]
    return "\n".join(lines) + "\n"


def suspects(batch: list[Source], flags: dict[str, Flags]) -> list[str]:
    """Runs clang-tidy on the batch, and returns the files that must be checked alone."""
    if len(batch) == 1:
        return [batch[0].path]
    words = [word for words in dict.fromkeys(flags[source.path] for source in batch) for word in words if word != "-fno-exceptions"]
    words += dict.fromkeys(f"-iquote{os.path.dirname(source.path)}" for source in batch)
    words.append("-w")  # the renaming macros cause compiler warnings; the builds report the real ones
    with tempfile.NamedTemporaryFile("w", suffix=".cc") as unit:
        unit.write(unit_text(batch))
        unit.flush()
        done = subprocess.run([*CLANG_TIDY, r"--header-filter=\.cc$", unit.name, "--", *words], capture_output=True, text=True, check=False)
    if done.returncode == 0:
        return []
    errors = ERROR.findall(done.stdout)
    print(f"clang-tidy: divides a batch of {len(batch)} files after: {' '.join(errors[0]) if errors else done.stderr}", flush=True)
    named = {file for file, _ in errors} & {source.path for source in batch}
    if not named:
        return suspects(batch[:len(batch) // 2], flags) + suspects(batch[len(batch) // 2:], flags)
    rest = [source for source in batch if source.path not in named]
    # A compile error may have hidden findings in the other files.
    return sorted(named) + (suspects(rest, flags) if rest and "[clang-diagnostic-" in done.stdout else [])


def findings(build: str, file: str, flags: dict[str, Flags]) -> str:
    """Runs clang-tidy on one file. Returns its output, or an empty string if the file passes."""
    arguments = ["--", *flags[file]] if file in flags else ["-p", build]
    done = subprocess.run([*CLANG_TIDY, file, *arguments], capture_output=True, text=True, check=False)
    return f"{done.stdout}{done.stderr}{file}: clang-tidy failed\n" if done.returncode != 0 else ""


def main() -> int:
    build, files = sys.argv[1], [os.path.realpath(file) for file in sys.argv[2:]]
    subprocess.run([ROOT / "scripts/install-deps", "--lint"], check=True)
    flags = flags_by_file(build)
    batches = make_batches(files, flags)
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        alone = [file for found in pool.map(lambda batch: suspects(batch, flags), batches) for file in found]
        failures = [text for text in pool.map(lambda file: findings(build, file, flags), alone) if text]
    print("".join(failures), end="")
    print(f"clang-tidy: {len(files)} files in {len(batches)} batches, {len(alone)} of them checked alone, {len(failures)} with findings")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""House rules that a compiler does not know. Prints every breach; exits 1 if there is one. Reads only."""

import fnmatch
import os
import re
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
FUNCTION_LINES_MAX = 70

# (where, what, what to do instead). `where` and `what` are regular expressions on the path and on a line of code.
PURE = r"^(src/(common|consensus|net|sm|rpc|lifecycle|node|io/sim|server)/|src/io/[^/]*$|sim/(?!cli/))"
BANNED = [
    (PURE, r"\bstd::(unordered_map|unordered_set)<[^>]*\*", "no pointer is ever a key: its order differs from run to run"),
    (PURE, r"for \(.*: \w*unordered", "no iteration over unordered containers: the order differs between libraries"),
    (r"^(src/(common|consensus|net|sm|rpc|lifecycle|node|io|stores|server/api)/|sim/)", r"\bstd::(uniform|normal|bernoulli|poisson)\w*distribution|\bstd::mt19937|\bstd::shuffle",
     "use common/prng.h: the standard distributions differ between libraries"),
    (PURE, r"\b(getenv|std::this_thread|std::thread|std::random_device|system_clock|steady_clock|sleep_for)\b",
     "time, randomness and threads are arguments here"),
    (r"^src/(common|consensus|net|sm|rpc|lifecycle|node|server/api)/", r"\b(throw|try|catch) ?[({]|\bthrow\b", "errors are values below the edge"),
    (r"^src/(common|consensus|net|sm|rpc|lifecycle|node|server/api)/", r"[Ss]imulated\(\)|is_simul|kSimulat", "production code does not ask which world it is in"),
    (r"^src/(?!consensus/)", r'#include "consensus/core\.h"', "ask Raft (consensus/raft.h); the rest is for its own layer, judges and tests"),
    (r"^src/(?!io/real/posix/thread_workers|loadgen/)", r"\bstd::(j?thread|async)\b(?!::)", "use io/real/posix/thread_workers.h"),
    (r"^src/", r"\bknobs(\.\w+)? [-+*/]?= ", "only the simulator and tests change a knob"),
    (r"", r"\bprotobuf::internal\b|\bWireFormatLite\b|/wire_format(_lite)?\.h>", "use proto/wire_format.h: protobuf's internals are not stable"),
    (r"\.h$", r"^using namespace", "no using namespace in headers"),
    (r"^(src|sim|tests)/", r"\bassert\(", "use CHECK: it is always on"),
    # The shim's sleeps are the latency that it injects.
    (r"^tests/(?!e2e/fault_shim)", r"sleep_for|sleep_until|\busleep\(|DISABLED_|GTEST_SKIP", "no sleeps and no disabled tests"),
    (r"", r"\b(TODO|FIXME|XXX)\b", "finish it, or write an issue"),
]


def tracked(*patterns):
    if os.path.exists(os.path.join(ROOT, ".git")):
        command = ["git", "-c", "safe.directory=*", "ls-files"]
    else:  # a source archive
        command = ["find", "-regex", r"\./\(build\|cluster\)\|.*/__pycache__", "-prune", "-o", "-type", "f", "-printf", "%P\n"]
    paths = subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout.splitlines()
    return [path for path in paths if any(fnmatch.fnmatch(path, pattern) for pattern in patterns) and os.path.exists(os.path.join(ROOT, path))]


def lines_of(path):
    with open(os.path.join(ROOT, path), encoding="utf-8") as text:
        return text.read().split("\n")


def without_comment(line):
    return line.split("//")[0]


def banned_tokens(path, lines):
    for where, what, instead in BANNED:
        if not re.search(where, path):
            continue
        for number, line in enumerate(lines, 1):
            if re.search(what, line if "TODO" in what else without_comment(line)):
                yield f"{path}:{number}: {line.strip()[:80]}\n    {instead}"


def long_functions(path, lines):
    """A function's body, as clang-format lays it out: opens at the end of an unindented line, closes with a lone brace."""
    start = None
    for number, line in enumerate(lines, 1):
        if start is None and re.match(r"[A-Za-z\[~].*[^=] \{$", line) and not re.match(r"(namespace|class|struct|enum|union|extern)\b", line):
            start = number
        elif start is None and re.match(r"    .*\{$", line) and number > 1 and re.match(r"[A-Za-z~].*[,(]$", lines[number - 2]):
            start = number - 1
        elif start is not None and line.startswith("}"):
            if number - start > FUNCTION_LINES_MAX:
                yield f"{path}:{start}: function of {number - start} lines, at most {FUNCTION_LINES_MAX}"
            start = None


def directories_without_readme(sources):
    for directory in sorted({os.path.dirname(path) for path in sources}):
        documented = directory
        while documented and not os.path.exists(os.path.join(ROOT, documented, "README.md")):
            documented = os.path.dirname(documented)
            if documented in ("", "src"):
                yield f"{directory}: no README.md"
                break


def dead_citations(pages):
    """Every page that a text names exists, and every section that it cites there is a heading."""
    headings = {os.path.basename(page): set(re.findall(r"^#+ (\d[\d.]*\d|\d)\.? ", "\n".join(lines_of(page)), re.MULTILINE)) for page in pages}
    for path in tracked("*.cc", "*.h", "*.cmake", "CMakeLists.txt", "*.py", "*.js", "*.proto", "*.md", "scripts/*"):
        for number, line in enumerate(lines_of(path), 1):
            for page, sections in re.findall(r"\b(\w[\w-]*\.md)((?:(?:,| to| and|)\s*§[\d.]*\d)*)", line):
                if page not in headings:
                    yield f"{path}:{number}: there is no page {page}"
                for section in re.findall(r"§([\d.]*\d)", sections):
                    if headings.get(page) and section not in headings[page]:
                        yield f"{path}:{number}: {page} has no section {section}"


def main():
    breaches = []
    sources = tracked("*.cc", "*.h")
    for path in sources:
        lines = lines_of(path)
        if path.startswith("tests/arch/fixtures/"):
            continue
        breaches += banned_tokens(path, lines)
        breaches += long_functions(path, lines)
    breaches += directories_without_readme(sources)
    breaches += dead_citations(tracked("*.md"))
    print("\n".join(breaches))
    return 1 if breaches else 0


if __name__ == "__main__":
    sys.exit(main())

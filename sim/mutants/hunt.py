#!/usr/bin/env python3
"""Finds a failing seed for every planted bug that has no regression seed: hunt.py METASIM REGRESSIONS SEEDS"""

import os
import pathlib
import re
import resource
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

JOBS = os.cpu_count() or 1
CHUNK = 20  # seeds per job in one sweep
SEED_SECONDS = 3  # CPU time limit, which ends a mutant's endless loop
MEMORY_BYTES = 8 << 30
USAGE_ERROR = 64


class Kill(NamedTuple):
    seed: int
    property: str


def first_failure(metasim: list[str], names: list[str], first: int, count: int, jobs: int = 1) -> Kill | None:
    """Returns the first seed that fails with all these mutants enabled. `metasim` is the program with its arguments."""
    seconds = SEED_SECONDS + count // 2
    command = ["prlimit", f"--cpu={seconds}", f"--as={MEMORY_BYTES}", *metasim, "--first", str(first),
               "--seeds", str(count), "--jobs", str(jobs), "--fail-fast", *(["--mutant", ",".join(names)] if names else [])]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, errors="replace") as sweep:
        try:
            output, errors = sweep.communicate(timeout=2 * seconds)
        except subprocess.TimeoutExpired:  # A deadlock. Once its workers are killed, the sweep reports their seeds.
            subprocess.run(["pkill", "-P", str(sweep.pid)], check=False)
            output, errors = sweep.communicate()
    if sweep.returncode == USAGE_ERROR:
        sys.exit(errors)
    failure = re.search(r"^seed (\d+) FAILED \(\w+\): ([^:]+)", output, re.MULTILINE)
    return Kill(int(failure[1]), failure[2]) if failure else None


def bisect_mutants(metasim: list[str], names: list[str], seed: int, pool: ThreadPoolExecutor) -> dict[str, Kill]:
    """Bisects the mutants that together fail this seed. Returns those that fail it alone."""
    kills: dict[str, Kill] = {}
    groups = [names]
    while groups:
        failures = pool.map(lambda group: first_failure(metasim, group, seed, 1), groups)
        failed = [(group, failure) for group, failure in zip(groups, failures, strict=True) if failure]
        kills |= {group[0]: failure for group, failure in failed if len(group) == 1}
        groups = [half for group, _ in failed if len(group) > 1 for half in (group[::2], group[1::2])]
    return kills


def hunt(metasim: list[str], names: list[str], seeds: range) -> Iterator[tuple[str, Kill]]:
    """Yields each mutant that a seed detects. The mutants run together, because a sweep for each would take hours.

    A seed that fails without any mutant proves nothing.
    """
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    alive, first = names, seeds.start
    with ThreadPoolExecutor(JOBS) as pool:
        while alive and first < seeds.stop:
            # The first seeds detect most mutants, so they run one by one.
            count = min(CHUNK * JOBS, first - seeds.start + 1, seeds.stop - first)
            failure = first_failure(metasim, alive, first, count, JOBS)
            if failure and not first_failure(metasim, [], failure.seed, 1):
                kills = bisect_mutants(metasim, alive, failure.seed, pool)
                alive = [name for name in alive if name not in kills]
                yield from kills.items()
            first = failure.seed + 1 if failure else first + count


def without_regression_seed(directory: pathlib.Path, regressions: pathlib.Path) -> list[str]:
    proven = re.findall(r"plant=(\S+)", regressions.read_text(encoding="utf-8"))
    return [name for file in sorted(directory.rglob("*.toml")) for name in tomllib.loads(file.read_text(encoding="utf-8")) if name not in proven]


def survivors_of(metasim: str, names: list[str], seeds: int) -> list[str]:
    killed = []
    for name, kill in hunt([metasim], names, range(1, seeds + 1)):
        print(f'killed    {name}: seed {kill.seed}, "{kill.property}"', flush=True)
        killed.append(name)
    return [name for name in names if name not in killed]


def main(metasim: str, regressions: str, seeds: str) -> int:
    names = without_regression_seed(pathlib.Path(__file__).parent, pathlib.Path(regressions))
    # Mutants can mask each other, so each survivor gets a search of its own.
    survivors = [name for name in survivors_of(metasim, names, int(seeds)) if survivors_of(metasim, [name], int(seeds))]
    for name in survivors:
        print(f"SURVIVED  {name}")
    print(f"{len(names) - len(survivors)} of {len(names)} planted bugs found by {seeds} seeds")
    return 1 if survivors else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) == 4 else __doc__)

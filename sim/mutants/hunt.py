#!/usr/bin/env python3
"""Finds a failing seed for every planted bug that has no regression seed: hunt.py METASIM REGRESSIONS SEEDS"""

import os
import pathlib
import re
import resource
import subprocess
import sys
import tomllib
from concurrent.futures import ThreadPoolExecutor

JOBS = os.cpu_count() or 1
CHUNK = 20  # seeds per job in one sweep
SEED_SECONDS = 3  # CPU time limit, which ends a mutant's endless loop
MEMORY_BYTES = 8 << 30
USAGE_ERROR = 64


def first_failure(metasim: str, names: list[str], first: int, count: int, jobs: int = 1) -> tuple[int, str] | None:
    """Returns the first seed that fails with all these mutants enabled, and the property that it breaks."""
    seconds = SEED_SECONDS + count // 2
    command = ["prlimit", f"--cpu={seconds}", f"--as={MEMORY_BYTES}", metasim, "--first", str(first),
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
    return (int(failure[1]), failure[2]) if failure else None


def bisect_mutants(metasim: str, names: list[str], seed: int, pool: ThreadPoolExecutor) -> list[str]:
    """Bisects the mutants that together fail this seed. Prints and returns those that fail it alone."""
    victims, groups = [], [names]
    while groups:
        failures = pool.map(lambda group: first_failure(metasim, group, seed, 1), groups)
        failed = [(group, failure) for group, failure in zip(groups, failures, strict=True) if failure]
        groups = []
        for group, (_, broken) in failed:
            if len(group) > 1:
                groups += [group[::2], group[1::2]]
                continue
            print(f'killed    {group[0]}: seed {seed}, "{broken}"', flush=True)
            victims += group
    return victims


def hunt(metasim: str, names: list[str], seeds: int) -> list[str]:
    """Returns the mutants that no seed detects. The mutants run together, because a sweep for each would take hours.

    A seed that fails without any mutant proves nothing.
    """
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    alive, first = names, 1
    with ThreadPoolExecutor(JOBS) as pool:
        while alive and first <= seeds:
            count = min(CHUNK * JOBS, first, seeds + 1 - first)  # Start small, because the first seeds detect most mutants.
            failure = first_failure(metasim, alive, first, count, JOBS)
            if failure and not first_failure(metasim, [], failure[0], 1):
                victims = bisect_mutants(metasim, alive, failure[0], pool)
                alive = [name for name in alive if name not in victims]
            first = failure[0] + 1 if failure else first + count
    return alive


def main(metasim: str, regressions: str, seeds: str) -> int:
    proven = re.findall(r"plant=(\S+)", pathlib.Path(regressions).read_text(encoding="utf-8"))
    files = sorted(pathlib.Path(__file__).parent.rglob("*.toml"))
    names = [name for file in files for name in tomllib.loads(file.read_text(encoding="utf-8")) if name not in proven]
    # Mutants can mask each other, so each survivor gets a search of its own.
    survivors = [name for name in hunt(metasim, names, int(seeds)) if hunt(metasim, [name], int(seeds))]
    for name in survivors:
        print(f"SURVIVED  {name}")
    print(f"{len(names) - len(survivors)} of {len(names)} planted bugs found by {seeds} seeds")
    return 1 if survivors else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) == 4 else __doc__)

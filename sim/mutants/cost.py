#!/usr/bin/env python3
"""Measures the CPU time in which a sweep finds planted bugs, for one or more builds of the simulator.

  sim/mutants/cost.py [--sample 40] [--rounds 3] 'METASIM [ARGUMENT...]' ...

Every command hunts the same random plants, in each round from another seed. A plant costs the seeds up to its first failure, times the CPU time
of a seed without plants. The plants of a regression seed are left out, because a sweep of this length need not find them.
"""

import argparse
import pathlib
import random
import resource
import shlex
import subprocess
import sys

FOLDER = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(FOLDER.parents[1]))
from sim.mutants import hunt  # noqa: E402

TIMED_SEEDS = 300
ROUND_SPACING = 1_000_000


def seconds_per_seed(metasim: list[str]) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run([*metasim, "--seeds", str(TIMED_SEEDS), "--jobs", str(hunt.JOBS)], stdout=subprocess.DEVNULL, check=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime) / TIMED_SEEDS


def seeds_needed(metasim: list[str], names: list[str], seeds: range) -> list[int]:
    """Returns, for each plant that `seeds` find, how many of them have run by then."""
    return [kill.seed - seeds.start + 1 for _, kill in hunt.hunt(metasim, names, seeds)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("commands", nargs="+", type=shlex.split)
    parser.add_argument("--sample", type=int, default=40, help="how many plants")
    parser.add_argument("--plants", type=lambda text: text.split(","), help="these plants, in place of a sample")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=300, help="the CPU time of a round, which a plant costs if the round misses it")
    options = parser.parse_args()
    names = options.plants or random.sample(hunt.without_regression_seed(FOLDER, FOLDER.parent / "seeds/regressions.txt"), options.sample)
    print("plants:", ",".join(names), flush=True)
    for metasim in options.commands:
        price = seconds_per_seed(metasim)
        firsts = [number * ROUND_SPACING + 1 for number in range(1, options.rounds + 1)]
        rounds = [seeds_needed(metasim, names, range(first, first + int(options.seconds / price))) for first in firsts]
        missed = sum(len(names) - len(found) for found in rounds)
        each = (price * sum(seeds for found in rounds for seeds in found) + options.seconds * missed) / (len(names) * options.rounds)
        last = sum(price * max(found) if len(found) == len(names) else options.seconds for found in rounds) / options.rounds
        print(f"{shlex.join(metasim)}: {1000 * price:.0f} ms a seed, {each:.1f} s a plant, {last:.0f} s for all, {missed} missed", flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Prints the files that are newer than the first release, which are the only ones that the linters check."""

import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
FIRST_RELEASE = "bacb2e8"


def git(*arguments: str) -> list[str]:
    # The checkout may belong to another user.
    command = ["git", "-c", "safe.directory=*", *arguments]
    return subprocess.run(command, cwd=ROOT, check=True, capture_output=True, text=True).stdout.splitlines()


def new_files() -> list[str]:
    """A file of the first release stays one through every move, however much it has changed in between."""
    old = set(git("ls-tree", "-r", "--name-only", FIRST_RELEASE))
    renames = ("--find-renames", "-l0")
    for line in git("log", "--reverse", "--format=", "--name-status", *renames, "--diff-filter=R", f"{FIRST_RELEASE}.."):
        _, before, after = line.split("\t")
        if before in old:
            old.remove(before)
            old.add(after)
    return [path for path in git("diff", "--name-only", *renames, "--diff-filter=A", FIRST_RELEASE) if path not in old]


if __name__ == "__main__":
    print("\n".join(new_files()))

"""Symbol test: what the object code of a simulated layer asks of the outside."""

import re
import subprocess

import outside


def undefined_symbols(archive):
    """Demangled names that the archive's objects use and no object of it defines."""
    listing = subprocess.run(["nm", "--format=posix", archive], check=True, capture_output=True, text=True).stdout
    used, defined = set(), set()
    for line in listing.splitlines():
        parts = line.split()
        if len(parts) < 2 or line.endswith(":"):
            continue
        (used if parts[1] in "Uvw" else defined).add(parts[0].split("@")[0])
    names = "\n".join(sorted(used - defined))
    return subprocess.run(["c++filt"], input=names, check=True, capture_output=True, text=True).stdout.split("\n")


def offences(archive):
    """(symbol, what it reaches for) of every forbidden symbol."""
    for name in undefined_symbols(archive):
        for what, pattern in outside.IMPURE_SYMBOLS:
            if re.search(pattern, name):
                yield name, what

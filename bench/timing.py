"""Times a program as an operator sees it: with a terminal as its standard error."""

import contextlib
import dataclasses
import os
import pty
import re
import select
import shlex
import subprocess
import time
from collections.abc import Iterator

SAMPLE_SECONDS = 0.02


@dataclasses.dataclass
class Timing:
    seconds: float
    silence_seconds: float = 0  # the longest time without output on the terminal
    peak_mib: float = 0


def peak_mib_of(pid: int) -> float:
    """The peak that wait4 reports would include this script's memory from before the exec."""
    with open(f"/proc/{pid}/status", encoding="utf-8") as status:
        found = re.search(r"VmHWM:\s*(\d+)", status.read())
    return int(found[1]) / 1024 if found else 0


def run(*command: str) -> Timing:
    """Discards the standard output. Exits if the program fails."""
    os.sync()
    reader, terminal = pty.openpty()
    began = last = time.monotonic()
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=terminal) as process:
        os.close(terminal)
        silence, errors = 0.0, b""
        peak_mib = 0.0
        with contextlib.suppress(OSError):  # Reading fails once the program has closed the terminal.
            while True:
                peak_mib = max(peak_mib, peak_mib_of(process.pid))
                if select.select([reader], [], [], SAMPLE_SECONDS)[0]:
                    errors = errors[-2000:] + os.read(reader, 65536)
                    silence, last = max(silence, time.monotonic() - last), time.monotonic()
    os.close(reader)
    if process.returncode != 0:
        raise SystemExit(f"{shlex.join(command)}\nended with {process.returncode}: {errors.decode(errors='replace')}")
    return Timing(time.monotonic() - began, max(silence, time.monotonic() - last), peak_mib)


def best_of(rounds: int, *command: str) -> Timing:
    """Returns the fastest run, which other processes have disturbed least. The command must be repeatable."""
    return min((run(*command) for _ in range(rounds)), key=lambda timing: timing.seconds)


@contextlib.contextmanager
def busy_process() -> Iterator[None]:
    with subprocess.Popen(["sh", "-c", "while :; do :; done"]) as process:
        try:
            yield
        finally:
            process.kill()

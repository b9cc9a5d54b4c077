"""Measures the CPU time that unrelated processes use while a benchmark runs."""

import os

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
KTHREADD_PID = 2  # kthreadd, the parent of all kernel threads


def _processes() -> dict[int, tuple[int, float]]:
    """Returns the parent's pid and the CPU seconds of each process, by pid."""
    found = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as file:
                fields = file.read().rpartition(") ")[2].split()
        except OSError:  # the process has just exited
            continue
        found[int(pid)] = (int(fields[1]), (int(fields[11]) + int(fields[12])) / TICKS_PER_SECOND)
    return found


class UnrelatedCpuTime:
    """Counts the CPU time of unrelated processes from its creation on. This process and its descendants belong to the benchmark."""

    def __init__(self) -> None:
        self.before = _processes()

    def seconds(self) -> float:
        """Returns the CPU seconds so far. Processes that have exited meanwhile are not counted."""
        now = _processes()

        def is_ours(pid: int) -> bool:
            while pid not in (os.getpid(), 0):
                pid = now[pid][0] if pid in now else 0
            return pid != 0

        return sum(time - self.before.get(pid, (0, 0))[1] for pid, (parent, time) in now.items()
                   if KTHREADD_PID not in (pid, parent) and not is_ours(pid))

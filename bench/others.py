"""What programs that are not part of a benchmark take of the processors meanwhile."""

import os

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
KERNEL = 2  # the parent of the kernel's own threads


def _processes() -> dict[int, tuple[int, float]]:
    """Parent and processor time of each process."""
    found = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as file:
                fields = file.read().rpartition(") ")[2].split()
        except OSError:  # it has just ended
            continue
        found[int(pid)] = (int(fields[1]), (int(fields[11]) + int(fields[12])) / TICKS_PER_SECOND)
    return found


class Others:
    """Counts from its creation on. Children of this process, and theirs, are part of the benchmark."""

    def __init__(self) -> None:
        self.before = _processes()

    def seconds(self) -> float:
        """Processor time, without that of processes which began and ended meanwhile."""
        now = _processes()

        def is_ours(pid: int) -> bool:
            while pid not in (os.getpid(), 0):
                pid = now[pid][0] if pid in now else 0
            return pid != 0

        return sum(time - self.before.get(pid, (0, 0))[1] for pid, (parent, time) in now.items()
                   if KERNEL not in (pid, parent) and not is_ours(pid))

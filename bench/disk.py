"""Measures what a durable write costs without any server, on the disk that holds build/bench."""

import mmap
import os
import tempfile
import time
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[1] / "build" / "bench"
BLOCK_BYTES = 4096
FILE_BYTES = 16 << 20
SETTLED_MS = 20  # the disk counts as idle when no write takes longer than this
SETTLE_SECONDS_MAX = 60


def paced_writes(rate: int, seconds: float) -> list[float]:
    """Overwrites blocks as the Raft log does, with O_DIRECT and O_DSYNC. One write serves all requests that are due, like a group commit.
    Returns the sorted latencies in ms, measured from the scheduled times."""
    FOLDER.mkdir(parents=True, exist_ok=True)
    latencies: list[float] = []
    with tempfile.NamedTemporaryFile(dir=FOLDER) as file, mmap.mmap(-1, BLOCK_BYTES) as block:
        file.write(bytes(FILE_BYTES))
        file.flush()
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        descriptor = os.open(file.name, os.O_WRONLY | os.O_DIRECT | os.O_DSYNC)
        begin = time.monotonic()
        while (done := len(latencies)) < rate * seconds:
            time.sleep(max(0.0, begin + done / rate - time.monotonic()))
            due = max(done + 1, int((time.monotonic() - begin) * rate) + 1)
            os.pwrite(descriptor, block, done * BLOCK_BYTES % FILE_BYTES)
            elapsed = time.monotonic() - begin
            latencies += [1000 * (elapsed - number / rate) for number in range(done, due)]
        os.close(descriptor)
    return sorted(latencies)


def settle() -> None:
    """Waits for the writeback and the discards of earlier work, which would stall the next measurement."""
    os.sync()
    end = time.monotonic() + SETTLE_SECONDS_MAX
    while paced_writes(1000, 2)[-1] > SETTLED_MS and time.monotonic() < end:
        pass

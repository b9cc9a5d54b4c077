"""File systems in a private mount namespace, for tests and benchmarks that fill or stall a disk."""

import os
import subprocess
import sys
import tempfile

PLENTY = 2048 << 20  # what is not used takes no memory
ISOLATED = "METASRV_TEST_MAY_MOUNT"
WAYS = (["unshare", "--mount"], ["unshare", "--mount", "--map-root-user"])


def isolate():
    """Goes on in a mount namespace, if there is a way; returns when there is none."""
    for way in WAYS:
        with tempfile.TemporaryDirectory() as directory:
            if subprocess.run([*way, "mount", "-t", "tmpfs", "none", directory], capture_output=True).returncode == 0:
                os.execvpe(way[0], [*way, sys.executable, *sys.argv], {**os.environ, ISOLATED: "1"})


class Volume:
    """A file system of its own. It is made full by making it smaller, which takes no memory either."""

    def __init__(self, path, size=PLENTY):
        os.makedirs(path)
        self.path = path
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "none", path], check=True)

    def leave(self, free):
        """Makes the volume as large as its files and `free` bytes."""
        volume = os.statvfs(self.path)
        used = (volume.f_blocks - volume.f_bfree) * volume.f_frsize
        size = max(used + free, volume.f_frsize)  # 0 would be no limit
        # Without the source named, `mount` repeats options that only root may give.
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"remount,size={size}", "none", self.path], check=True)

    def unmount(self):
        subprocess.run(["umount", "--lazy", self.path], check=True)


class FreezableVolume:
    """An ext4 file system on a loop device, because tmpfs cannot be frozen. The kernel releases the device when it is unmounted."""

    MISSING = "freezing a file system needs root, a mount namespace, a loop device and mkfs.ext4"

    def __init__(self, path: str) -> None:
        os.makedirs(path)
        self.path = path
        with tempfile.NamedTemporaryFile(dir=os.path.dirname(path)) as image:
            image.truncate(PLENTY)
            # mkfs initializes everything now, so that the kernel does not write in the background during a measurement.
            subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", image.name], check=True)
            subprocess.run(["mount", "-o", "loop", image.name, path], check=True)

    @classmethod
    def is_possible(cls) -> bool:
        """Call this after `isolate`."""
        if ISOLATED not in os.environ:
            return False
        with tempfile.TemporaryDirectory() as directory:
            try:
                cls(os.path.join(directory, "volume")).unmount()
            except (OSError, subprocess.CalledProcessError):
                return False
        return True

    def stall(self, seconds: float) -> None:
        """Blocks every write to the file system for that long, and returns after the thaw.

        A shell in its own session freezes and thaws, so that the thaw also happens when the caller is killed or interrupted.
        Without the thaw, not even SIGKILL could end a process that writes there."""
        script = 'fsfreeze --freeze "$0" && { sleep "$1"; fsfreeze --unfreeze "$0"; }'
        with subprocess.Popen(["sh", "-c", script, self.path, str(seconds)], start_new_session=True) as shell:
            if shell.wait() != 0:
                raise RuntimeError(f"cannot freeze or thaw {self.path}")

    def unmount(self) -> None:
        subprocess.run(["umount", "--lazy", self.path], check=True)

"""File systems in a private mount namespace, for tests and benchmarks that fill or stall a disk."""

import os
import subprocess
import sys
import tempfile

AMPLE_BYTES = 2048 << 20  # The default size of a volume. Unused space takes no memory.
ISOLATED = "METASRV_TEST_MAY_MOUNT"  # This environment variable is set in a process that has its own mount namespace.
# The commands that create a mount namespace: as root, or as an ordinary user through a user namespace.
UNSHARE_COMMANDS = (["unshare", "--mount"], ["unshare", "--mount", "--map-root-user"])


def isolate():
    """Re-executes this program in a private mount namespace. Returns only if no such namespace can be created."""
    for unshare in UNSHARE_COMMANDS:
        with tempfile.TemporaryDirectory() as directory:
            if subprocess.run([*unshare, "mount", "-t", "tmpfs", "none", directory], capture_output=True).returncode == 0:
                os.execvpe(unshare[0], [*unshare, sys.executable, *sys.argv], {**os.environ, ISOLATED: "1"})


class Volume:
    """A tmpfs mount. Tests fill it by shrinking it, which takes no memory, unlike writing filler data."""

    def __init__(self, path, size=AMPLE_BYTES):
        os.makedirs(path)
        self.path = path
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "none", path], check=True)

    def set_free_bytes(self, free):
        """Resizes the volume so that `free` bytes remain free."""
        volume = os.statvfs(self.path)
        used = (volume.f_blocks - volume.f_bfree) * volume.f_frsize
        size = max(used + free, volume.f_frsize)  # A size of 0 would mean unlimited.
        # The source `none` is passed explicitly. Without it, `mount` repeats the existing mount options, some of which only root may set.
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"remount,size={size}", "none", self.path], check=True)

    def unmount(self):
        subprocess.run(["umount", "--lazy", self.path], check=True)


class FreezableVolume:
    """An ext4 file system on a loop device, because tmpfs cannot be frozen. The kernel releases the device when it is unmounted."""

    REQUIREMENTS = "freezing a file system needs root, a mount namespace, a loop device and mkfs.ext4"

    def __init__(self, path: str) -> None:
        os.makedirs(path)
        self.path = path
        with tempfile.NamedTemporaryFile(dir=os.path.dirname(path)) as image:
            image.truncate(AMPLE_BYTES)
            # mkfs initializes everything now, so that the kernel does not write in the background during a measurement.
            subprocess.run(["mkfs.ext4", "-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", image.name], check=True)
            subprocess.run(["mount", "-o", "loop", image.name, path], check=True)

    @classmethod
    def is_possible(cls) -> bool:
        """Returns whether this process can create such a volume. Call this after `isolate`."""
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

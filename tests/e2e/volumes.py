"""File systems in memory, in a private mount namespace, for tests that fill a disk."""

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

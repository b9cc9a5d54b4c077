"""Provides the released commits that the file RELEASE lists, and extracts and builds them below build/."""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
RELEASES = re.findall(r"^released (\S+)$", (ROOT / "RELEASE").read_text(encoding="utf-8"), re.MULTILINE)


def source_of(commit: str) -> Path:
    tree = ROOT / "build" / f"released-{commit}"
    if tree.exists():
        return tree
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit], capture_output=True, check=False)
    if archive.returncode != 0:
        sys.exit(f"cannot read the released commit {commit}: {archive.stderr.decode().strip()}\n"
                 "Use a clone with the whole history: git fetch --unshallow")
    tree.parent.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=tree.parent) as partial:
        subprocess.run(["tar", "-x", "--one-top-level=source"], cwd=partial, input=archive.stdout, check=True)
        Path(partial, "source").rename(tree)
    return tree


def programs_of(commit: str, *more: str) -> str:
    """Builds the server of a released commit and `more` targets, and returns the directory that holds the programs."""
    tree = source_of(commit)
    subprocess.run([tree / "scripts/build", "release", "databend-meta", *more], check=True, stdout=sys.stderr)
    return str(tree / "build/release/src/bin")

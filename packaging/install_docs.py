#!/usr/bin/env python3
"""Installs the manual and the client's .proto files: install_docs.py DIRECTORY. A link to a file that is not installed becomes plain text."""

import os
import re
import shutil
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
# What a client needs to speak the protocol.
PROTOS = ("meta.proto", "auth.proto")
LINK = re.compile(r"\[((?:[^\[\]]|\[[^\]]*\])*)\]\((?!\w+:)([^)#\s]+)(#[^)]*)?\)")


def relinked(page: Path, places: dict[Path, Path]) -> str:
    def link(found: re.Match[str]) -> str:
        place = places.get((page.parent / found[2]).resolve())
        return f"[{found[1]}]({os.path.relpath(place, places[page].parent)}{found[3] or ''})" if place else found[1]

    return LINK.sub(link, page.read_text(encoding="utf-8"))


def main(directory: Path) -> None:
    places = {file: directory / file.relative_to(ROOT / "docs") for file in (ROOT / "docs").rglob("*") if file.is_file()}
    places |= {ROOT / "src/proto" / name: directory / "proto" / name for name in PROTOS}
    os.umask(0o022)
    for file, place in places.items():
        place.parent.mkdir(parents=True, exist_ok=True)
        if file.suffix == ".md":
            place.write_text(relinked(file, places), encoding="utf-8")
        else:
            shutil.copyfile(file, place)


if __name__ == "__main__":
    main(Path(sys.argv[1])) if len(sys.argv) == 2 else sys.exit(__doc__)

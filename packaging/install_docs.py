#!/usr/bin/env python3
"""Installs the manual: install_docs.py DIRECTORY. A link to a file that is not installed becomes plain text."""

import os
import re
import shutil
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
# They stand beside their code in the source, and in the reference of the package.
SPECIFICATIONS = ("src/backup/archive/archive-format.md", "src/backup/file/export-format.md", "src/bench/metabench.md", "src/ctl/json-output.md",
                  "src/ctl/lua/lua.md", "src/io/real/data-directory.md", "src/proto/grpc-api.md", "src/server/admin/admin-json.md",
                  "src/sm/kv-semantics.md")
LINK = re.compile(r"\[((?:[^\[\]]|\[[^\]]*\])*)\]\((?!\w+:)([^)#\s]+)(#[^)]*)?\)")


def relinked(page: Path, places: dict[Path, Path]) -> str:
    def link(found: re.Match[str]) -> str:
        place = places.get((page.parent / found[2]).resolve())
        return f"[{found[1]}]({os.path.relpath(place, places[page].parent)}{found[3] or ''})" if place else found[1]

    return LINK.sub(link, page.read_text(encoding="utf-8"))


def main(directory: Path) -> None:
    places = {file: directory / file.relative_to(ROOT / "docs") for file in (ROOT / "docs").rglob("*") if file.is_file()}
    places |= {ROOT / name: directory / "reference" / Path(name).name for name in SPECIFICATIONS}
    os.umask(0o022)
    for file, place in places.items():
        place.parent.mkdir(parents=True, exist_ok=True)
        if file.suffix == ".md":
            place.write_text(relinked(file, places), encoding="utf-8")
        else:
            shutil.copyfile(file, place)


if __name__ == "__main__":
    main(Path(sys.argv[1])) if len(sys.argv) == 2 else sys.exit(__doc__)

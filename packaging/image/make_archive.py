#!/usr/bin/env python3
"""Packs a root file system as an OCI archive of one layer, with the settings of the Containerfile. The same files give the same bytes."""

import argparse
import gzip
import hashlib
import io
import json
import os
import sys
import tarfile
from pathlib import Path
from typing import Any

CONTAINERFILE = Path(__file__).resolve().parents[2] / "Containerfile"
MEDIA_TYPE = "application/vnd.oci.image."
CREATED = "1970-01-01T00:00:00Z"


def settings() -> dict[str, Any]:
    """What the last stage of the Containerfile sets, after it has copied the root."""
    config: dict[str, Any] = {}
    for line in CONTAINERFILE.read_text(encoding="utf-8").partition("COPY --from=build /image /\n")[2].splitlines():
        match line.split(maxsplit=1):
            case ["ENV", variable]:
                config.setdefault("Env", []).append(variable)
            case ["EXPOSE", ports]:
                config["ExposedPorts"] = {port: {} for port in ports.split()}
            case ["ENTRYPOINT" | "CMD" as instruction, arguments]:
                config[instruction.capitalize()] = json.loads(arguments)
            case _:
                sys.exit(f"make_archive: {CONTAINERFILE}: cannot apply `{line}`; add the instruction to {__file__}")
    return config


def without_owner_and_time(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = entry.mtime = 0
    entry.uname = entry.gname = ""
    return entry


def layer_of(root: Path) -> bytes:
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as tar:
        tar.add(root, ".", filter=without_owner_and_time)
    return layer.getvalue()


def digest(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


def blob_path(content: bytes) -> str:
    return "blobs/" + digest(content).replace(":", "/")


def descriptor(kind: str, content: bytes) -> dict[str, Any]:
    return {"mediaType": MEDIA_TYPE + kind, "digest": digest(content), "size": len(content)}


def as_json(value: object) -> bytes:
    return json.dumps(value).encode()


def archive_files(root: Path, name: str, architecture: str, labels: dict[str, str]) -> dict[str, bytes]:
    plain = layer_of(root)
    layer = gzip.compress(plain, compresslevel=3, mtime=0)
    config = as_json({"created": CREATED, "architecture": architecture, "os": "linux", "config": settings() | {"Labels": labels},
                      "rootfs": {"type": "layers", "diff_ids": [digest(plain)]},
                      "history": [{"created": CREATED, "created_by": "scripts/package --image"}]})
    manifest = as_json({"schemaVersion": 2, "mediaType": MEDIA_TYPE + "manifest.v1+json", "config": descriptor("config.v1+json", config),
                        "layers": [descriptor("layer.v1.tar+gzip", layer)]})
    names = {"org.opencontainers.image.ref.name": name, "io.containerd.image.name": f"docker.io/library/{name}"}
    return {
        "oci-layout": as_json({"imageLayoutVersion": "1.0.0"}),
        "index.json": as_json({"schemaVersion": 2, "manifests": [{**descriptor("manifest.v1+json", manifest), "annotations": names}]}),
        # `docker load` reads this file instead of the index, unless it uses containerd's image store.
        "manifest.json": as_json([{"Config": blob_path(config), "RepoTags": [name], "Layers": [blob_path(layer)]}]),
        **{blob_path(blob): blob for blob in (manifest, config, layer)},
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("root", type=Path, help="what make_root.py has made")
    parser.add_argument("name", help="NAME:TAG")
    parser.add_argument("architecture", help="amd64 or arm64")
    parser.add_argument("archive", type=Path, help="the file to write")
    parser.add_argument("--label", nargs=2, action="append", default=[], metavar=("KEY", "VALUE"))
    options = parser.parse_args()
    files = archive_files(options.root, options.name, options.architecture, dict(options.label))
    partial = f"{options.archive}.partial"
    with tarfile.open(partial, "w") as tar:
        for path, content in files.items():
            entry = tarfile.TarInfo(path)
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    os.replace(partial, options.archive)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Assembles the root file system of the image from the built programs and from files of this machine's Debian packages."""

import argparse
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

PACKAGING = Path(__file__).resolve().parent.parent
PROGRAMS = ["databend-meta", "databend-metactl"]
# For start scripts, hooks and `kubectl exec`; `kubectl cp` needs tar. All programs of coreutils come along.
TOOLS = ["bash", "curl", "getent", "grep", "gzip", "hostname", "sed", "tar"]
# package -> the paths that the image takes of it. Scanners tell the distribution by the files of base-files.
PACKAGE_FILES = {
    "base-files": r"/etc/debian_version|/(etc|usr/lib)/os-release|/usr/share/common-licenses/.*",
    "coreutils": r"(/usr)?/bin/.*",
    "tzdata": r"/usr/share/zoneinfo/(?!right/|posix/).*",
}
# These come with GCC 16, which is no Debian package. Debian's own GCC states the same license.
COMPILER_LIBRARIES = {"libgcc_s.so.1", "libstdc++.so.6"}
GCC_LICENSE = "/usr/share/doc/libgcc-s1/copyright"
LINKS = {
    "bin": "usr/bin", "lib": "usr/lib", "lib64": "usr/lib64", "var/run": "../run", "usr/bin/sh": "bash",
    "etc/localtime": "../usr/share/zoneinfo/Etc/UTC",
    "usr/lib/ssl/cert.pem": "/etc/ssl/certs/ca-certificates.crt",  # where OpenSSL looks by default
    **{program: f"usr/bin/{program}" for program in PROGRAMS},  # the start script of upstream's chart runs /databend-meta
}
DIRECTORIES = ["dev", "etc", "proc", "root", "run", "sys", "usr/bin", "usr/lib/ssl", "usr/lib64", "var"]
WRITABLE_BY_ALL = ["data/databend-meta", "tmp", "var/tmp", "var/lib/databend", "var/log/databend"]
TEXTS = {
    "etc/passwd": "root:x:0:0:root:/root:/bin/bash\ndatabend:x:1000:1000::/var/lib/databend:/bin/false\n",  # as in upstream's image
    "etc/group": "root:x:0:\ndatabend:x:1000:\n",
    "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
}


def output(*command: str | Path, check: bool = True) -> str:
    # A clean environment, so that LD_LIBRARY_PATH and the locale do not change the result.
    done = subprocess.run(command, capture_output=True, text=True, env={"PATH": "/usr/bin:/bin"}, check=False)
    if check and done.returncode != 0:
        sys.exit(f"make_root: {command[0]} failed: {done.stderr.strip()}\n`scripts/install-deps --package` installs what the image needs")
    return done.stdout


def files_of(package: str, pattern: str) -> list[str]:
    return [path for path in output("dpkg-query", "--listfiles", package).splitlines()
            if re.fullmatch(pattern, path) and os.path.lexists(path) and not os.path.isdir(path)]


def libraries_of(programs: list[Path]) -> set[str]:
    listing = output("ldd", *programs)
    if missing := set(re.findall(r"(\S+) => not found", listing)):
        sys.exit(f"make_root: this machine lacks {', '.join(sorted(missing))}; build the programs again with scripts/build")
    return set(re.findall(r"(/\S+) \(0x", listing))


def packages_of(paths: set[str]) -> set[str]:
    """Every file must belong to a package, because the image lists its licenses and versions by package."""
    # /bin and /lib are links into /usr, and dpkg knows a file by only one of its two paths.
    wanted = {os.path.realpath(path).removeprefix("/usr") for path in paths}
    listing = output("dpkg-query", "--search", *wanted, *(f"/usr{path}" for path in wanted), check=False)
    owners = {path.removeprefix("/usr"): package for package, path in re.findall(r"^(\S+): (/.*)$", listing, re.MULTILINE)}
    if foreign := wanted - owners.keys():
        sys.exit(f"make_root: no Debian package owns {', '.join(sorted(foreign))}; build with Debian's libraries, or use the Containerfile")
    return set(owners.values())


def copy(source: str | Path, target: Path, follow_symlinks: bool = True) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, target, follow_symlinks=follow_symlinks)
    if not target.is_symlink():
        target.chmod(0o755 if os.access(source, os.X_OK) else 0o644)


def write(target: Path, text: str) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_text(text, encoding="utf-8")


def make_skeleton(root: Path) -> None:
    for name in DIRECTORIES + WRITABLE_BY_ALL:
        (root / name).mkdir(parents=True, exist_ok=True)
    for name in WRITABLE_BY_ALL:
        (root / name).chmod(0o1777)
    for name, target in LINKS.items():
        (root / name).symlink_to(target)
    for name, text in TEXTS.items():
        write(root / name, text)


def add_certificates(root: Path) -> None:
    """Only Mozilla's list: this machine's own bundle may hold private authorities, which the image must not trust."""
    certificates = files_of("ca-certificates", r"/usr/share/ca-certificates/mozilla/.*\.crt")
    write(root / "etc/ssl/certs/ca-certificates.crt", "".join(Path(path).read_text(encoding="ascii").rstrip() + "\n" for path in certificates))


def add_package_records(root: Path, packages: list[str]) -> None:
    write(root / "var/lib/dpkg/status", output("dpkg-query", "--status", *packages))
    for package in packages:
        license_file = f"usr/share/doc/{package.partition(':')[0]}/copyright"
        copy("/" + license_file, root / license_file)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, help="the directory of the built programs")
    parser.add_argument("root", type=Path, help="the directory to create")
    options = parser.parse_args()
    root = options.root
    if root.exists():
        sys.exit(f"make_root: {root} exists; name a new directory")
    for program in PROGRAMS:
        if not (options.programs / program).is_file():
            sys.exit(f"make_root: {options.programs / program} is missing; run `scripts/build release {program}`")
    os.umask(0o022)
    make_skeleton(root)
    copy(PACKAGING / "etc/databend-meta.toml", root / "etc/databend/databend-meta.toml")
    for source in [options.programs / program for program in PROGRAMS] + [Path("/usr/bin", tool) for tool in TOOLS]:
        copy(source, root / "usr/bin" / source.name)
    for package, pattern in PACKAGE_FILES.items():
        for path in files_of(package, pattern):
            copy(path, root / path[1:], follow_symlinks=False)
    libraries = libraries_of(list((root / "usr/bin").iterdir()))
    of_compiler = {path for path in libraries if Path(path).name in COMPILER_LIBRARIES}
    libraries -= of_compiler
    for path in libraries:
        copy(path, root / path[1:])
    for path in of_compiler:
        copy(path, root / f"usr/lib/{os.uname().machine}-linux-gnu" / Path(path).name)
    copy(PACKAGING / "image/entrypoint", root / "usr/bin/entrypoint")
    copy(GCC_LICENSE, root / "usr/share/doc/gcc/copyright")
    add_certificates(root)
    packages = packages_of(libraries | {f"/usr/bin/{tool}" for tool in TOOLS})
    if "-optimized-" in output(options.programs / "databend-meta", "--version"):
        packages.add("librocksdb-dev")  # scripts/packaging/build-rocksdb has put its source into the programs
    add_package_records(root, sorted({*packages, *PACKAGE_FILES, "ca-certificates"}))


if __name__ == "__main__":
    main()

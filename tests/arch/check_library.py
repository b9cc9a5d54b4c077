"""Checks what the object code of a layer asks of the machine. Usage: check_library.py LAYER ARCHIVE"""

import sys

import check_file_access
import check_symbols
import layers


def offences(layer: str, archive: str) -> list[str]:
    rule = layers.LAYERS[layer]
    allowed = set(rule.reaches.split())
    if rule.runs == layers.PRODUCTION:
        files = [] if "file" in allowed else check_file_access.offences(archive, layers.files_of(layer))
        return [f"{line}: use io::FileSystem instead" for line in files]
    # nlohmann/json asks for the locale's decimal point only to replace it.
    allowed.add("localeconv")
    return [f"{archive}: reaches for a {what}: {name}" for name, what in check_symbols.offences(archive) if not allowed & {what, name}]


if __name__ == "__main__":
    found = offences(*sys.argv[1:])
    print("\n".join(found))
    sys.exit(1 if found else 0)

"""Checks that a layer accesses files only through io/file_system.h."""

import dataclasses
import pathlib
import re

import check_symbols

# Demangled symbols that open, inspect, change or sync a file. Plain read and write are allowed, because terminals and sockets need them.
FILE_SYMBOLS = re.compile(
    r"^(__)?(open(at)?|creat|f(re)?open|opendir|scandir|n?ftw|glob|mk[od]?s?temps?|tmpfile|realpath"
    r"|[lf]?x?stat(at|x|v?fs)?|f?access(at)?|readlink(at)?|rename(at2?)?|remove|unlink(at)?|rmdir|mkdir(at)?|(sym)?link(at)?"
    r"|p(read|write)v?2?|f?truncate|(posix_)?fallocate|posix_fadvise|f(data)?sync|sync(fs|_file_range)?|flock|lockf|[fl]?ch(mod|own)(at)?"
    r"|sendfile|copy_file_range)(64)?(_2|_chk)?$"
    r"|^std::filesystem::(?!__cxx11::(path|filesystem_error)|hash_value)|^std::filesystem::__cxx11::(recursive_)?directory_"
    r"|std::basic_(filebuf|[io]?fstream)<")


@dataclasses.dataclass(frozen=True)
class Exemption:
    """Accepts `symbols` in a layer if one of its sources contains `marker`. The sources are then searched for `in_sources` instead."""

    marker: str
    symbols: str
    in_sources: str
    except_in: str = ""  # the name of a source file that is not searched


EXEMPTIONS = [
    # CLI11 is compiled into the layer, including its unused configuration file reader and path validators.
    Exemption("#include <CLI/", r"std::basic_(filebuf|ifstream)<|^std::filesystem::status\(",
              r"#include <(fstream|filesystem)>|std::(ifstream|filebuf|filesystem)\b"),
    # RocksDB opens its own files. read_limit.cc is the part of RocksDB's file system that performs non-blocking reads.
    Exemption("RWF_NOWAIT", r"^(__)?(open|fstatfs|pread|preadv(64v)?2|posix_fadvise)(64)?(_2|_chk)?$",
              r"(?<![\w.>])(open|fstatfs|pread|preadv2|posix_fadvise)\(", except_in="read_limit.cc"),
]


def offences(archive: str, files: list[pathlib.Path]) -> list[str]:
    symbols = [name for name in check_symbols.undefined_symbols(archive) if FILE_SYMBOLS.search(name)]
    sources = {path: path.read_text(encoding="utf-8") for path in files}
    found = []
    for exemption in EXEMPTIONS:
        if any(exemption.marker in text for text in sources.values()):
            symbols = [name for name in symbols if not re.search(exemption.symbols, name)]
            found += [f"{path}: {match[0]}" for path, text in sources.items() if path.name != exemption.except_in
                      for match in re.finditer(exemption.in_sources, text)]
    return found + [f"{archive}: {name}" for name in symbols]

"""Defines the production code that the simulator must cover. The coverage report and the random mutations share this definition."""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]

# The folders of `src` that metasim links. `x/**` includes the subfolders of x.
CORE = ("consensus/**", "lifecycle/**", "node/**", "sm/**")
OTHER = ("archive", "archive/writer", "backup/**", "common", "ctl/offline/backup_commands", "ctl/offline/history", "ctl/offline/sources",
         "ctl/offline/streams", "io", "json", "net", "report", "restore", "rpc", "server", "server/access", "server/admin", "server/api/**",
         "server/archive_service", "server/health", "server/metrics", "server/orchestration", "server/ports", "server/top_service",
         "server/transport", "stores", "stores/directory", "stores/log", "stores/open", "stores/state")

# Functions that only print a value or report a failed assertion.
PRINTING = re.compile(r"\b(ToString|CheckFailed|CheckText|Print|Printer)\b|operator<<")


def folder_of(path: str) -> str | None:
    """Returns the report's folder for a file such as `src/sm/bulk/spool.cc`, or None if the file is out of scope."""
    directory = str(pathlib.PurePath(path).parent).removeprefix("src/")
    for pattern in CORE + OTHER:
        folder = pattern.removesuffix("/**")
        if directory == folder or (pattern != folder and directory.startswith(folder + "/")):
            return folder
    return None


def is_core(folder: str) -> bool:
    return folder + "/**" in CORE

"""Runs Databend's SQL engine inside this process, for the SQL prompt and tests/databend. scripts/install-databend installs the engine."""

import contextlib
import json
import os
import re
import tempfile
from collections.abc import Iterator, Sequence

from databend import SessionContext, init_service  # type: ignore  # untyped, and mypy finds bench/databend first

CONFIG = """
[query]
tenant_id = "default"
cluster_id = "local"
warehouse_id = "local"
[log.file]
on = false
[log.stderr]
on = false
[meta]
{meta}
username = "root"
password = "root"
client_timeout_in_second = 60
[storage]
type = "fs"
allow_insecure = true
[storage.fs]
data_path = "tables"
"""


class EngineError(Exception):
    """An error of the engine. It has Databend's message, without the Python binding's prefix and the note on backtraces."""


@contextlib.contextmanager
def translated_errors() -> Iterator[None]:
    """Turns the binding's errors into EngineError. Some errors of the meta service arrive as a Rust panic, whose class cannot be imported."""
    try:
        yield
    except BaseException as error:
        if not isinstance(error, (RuntimeError, UnicodeError)) and type(error).__name__ != "PanicException":
            raise
        message = re.sub(r"^(DataFrame collect error|Error|called `Result::unwrap.*? value): ", "", str(error))
        raise EngineError(message.partition("<Backtrace disabled")[0].rstrip(". \n")) from None


def start(directory: str, endpoints: Sequence[str], settings: str = "") -> None:
    """Starts the engine, which a process can do only once. `directory` becomes the working directory, and holds the tables' files.

    Without `endpoints`, the engine starts upstream's meta server inside this process, on fixed ports.
    `settings` holds further TOML tables for the engine's configuration.
    """
    os.environ["RUST_BACKTRACE"] = os.environ["RUST_LIB_BACKTRACE"] = "0"  # otherwise messages end with a list of addresses
    os.makedirs(directory, exist_ok=True)
    os.chdir(directory)
    with tempfile.NamedTemporaryFile("w", suffix=".toml", dir=".") as config:
        config.write(CONFIG.format(meta=f"endpoints = {json.dumps(endpoints)}" if endpoints else 'embedded_dir = "meta"') + settings)
        config.flush()
        with translated_errors():
            init_service(config=config.name)


class Session:
    def __init__(self, tenant: str = "default") -> None:
        with translated_errors():
            self.context = SessionContext(tenant=tenant)

    def execute(self, statement: str) -> str:
        """Runs the statement. Returns its rows as a text table, or "" if there are none."""
        with translated_errors():
            frame = self.context.sql(statement)
            frame.set_max_display_rows(2**32)
            result = frame.collect()
        return repr(result) if result.num_rows() else ""


def rows_of(table: str) -> list[list[str]]:
    """Splits a text table from `Session.execute` into cells, which are SQL literals. No value may contain the column separator."""
    return [[cell.strip() for cell in line.split("│")[1:-1]] for line in table.splitlines()[4:-1]]

"""The SQL prompt of `scripts/cluster sql`. Piped statements all run; the exit status is 1 if one of them failed."""

import argparse
import contextlib
import io
import readline  # noqa: F401 (gives input() line editing and a history)
import signal
import sys
from concurrent.futures import ThreadPoolExecutor, wait
from typing import cast

import engine
from statements import split

GREETING = """Databend's SQL engine, with its metadata on {endpoints}.
End a statement with a semicolon. Ctrl-C cancels it, and Ctrl-D exits. Try:
  CREATE TABLE fruit (name STRING, stock INT);
  INSERT INTO fruit VALUES ('apple', 3), ('pear', 5);
  SELECT * FROM fruit;"""


def run_and_print(session: engine.Session, statement: str) -> bool:
    """Runs the statement, prints its result or its error, and returns whether it succeeded."""
    try:
        print(session.execute(statement) or "OK, no rows", flush=True)
    except engine.EngineError as error:
        print(f"Error: {error}", file=sys.stderr)
        return False
    return True


def run_piped(session: engine.Session) -> int:
    succeeded, unfinished = True, ""
    for line in sys.stdin:
        unfinished += line
        if ";" in line:
            statements, unfinished = split(unfinished)
            for statement in statements:
                succeeded &= run_and_print(session, statement)
    if last := split(unfinished)[1]:
        succeeded &= run_and_print(session, last)
    return 0 if succeeded else 1


class Terminal:
    """Runs statements in a background thread, because a call into the engine ignores signals."""

    def __init__(self, session: engine.Session) -> None:
        self.session = session
        self.control = engine.Session()
        self.connection_id = engine.rows_of(session.execute("SELECT connection_id()"))[0][0]
        self.worker = ThreadPoolExecutor(1)

    def run(self) -> None:
        unfinished = ""
        while True:
            try:
                signal.signal(signal.SIGINT, signal.default_int_handler)
                line = input("  -> " if unfinished else "sql> ")
                if not unfinished and line.strip("; ").lower() in ("exit", "quit", "\\q"):
                    return
                statements, unfinished = split(f"{unfinished}{line}\n")
                for statement in statements:
                    self.execute(statement)
            except KeyboardInterrupt:
                print()
                unfinished = ""
            except EOFError:
                print()
                return

    def execute(self, statement: str) -> None:
        running = self.worker.submit(run_and_print, self.session, statement)
        try:
            running.result()
        except KeyboardInterrupt:
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            print("\nCancelling; another Ctrl-C exits.")
            while wait([running], timeout=0.1).not_done:  # KILL misses a statement that has not begun to execute
                with contextlib.suppress(engine.EngineError):
                    self.control.execute(f"KILL QUERY {self.connection_id}")
            raise


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", help="where the engine keeps the tables' files")
    parser.add_argument("endpoints", nargs="+", metavar="HOST:PORT", help="the client address of each node")
    arguments = parser.parse_args()
    cast(io.TextIOWrapper, sys.stdin).reconfigure(errors="surrogateescape")  # an invalid byte fails only its statement
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    try:
        engine.start(arguments.directory, arguments.endpoints)
        session = engine.Session()
        if not sys.stdin.isatty():
            return run_piped(session)
        print(GREETING.format(endpoints=", ".join(arguments.endpoints)))
        Terminal(session).run()
        return 0
    except engine.EngineError as error:
        print(f"Error: Databend cannot use the cluster; see `scripts/cluster status`.\n{error}", file=sys.stderr)
        return 1
    except BrokenPipeError:  # the reader, such as `head`, has exited
        with contextlib.suppress(BrokenPipeError):
            sys.stdout.close()
        return 128 + signal.SIGPIPE


if __name__ == "__main__":
    sys.exit(main())

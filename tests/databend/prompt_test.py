"""`scripts/cluster start` and `scripts/cluster sql`, as a newcomer uses them, in a copy of the scripts that builds nothing."""

import os
import pty
import select
import shutil
import signal
import subprocess
import sys

from fixture import ROOT, DatabendTest, main_in_own_network
from harness import BIN, PATIENCE_SECONDS as TIMEOUT_SECONDS, Node, read, wait_for

CTRL_C, CTRL_D = "\x03", "\x04"


class Terminal:
    def __init__(self, command):
        self.keyboard, device = pty.openpty()
        self.process = subprocess.Popen(["env", "--default-signal", "TERM=dumb", "setsid", "--ctty", *command],
                                        stdin=device, stdout=device, stderr=device)
        os.close(device)

    def close(self):
        self.process.kill()
        self.process.wait()
        os.close(self.keyboard)

    def type(self, keys, until="\nsql> "):
        """Returns what the terminal shows in response."""
        os.write(self.keyboard, keys.encode())
        shown = b""
        while until.encode() not in shown:
            assert select.select([self.keyboard], [], [], TIMEOUT_SECONDS)[0], f"no {until!r} in {shown!r}"
            shown += os.read(self.keyboard, 65536)
        return shown.decode(errors="replace")

    def interrupt(self):
        """Python's readline defers a signal that arrives just before it waits for a key."""
        wait_for("the prompt to block", lambda: "\nState:\tS" in read(f"/proc/{self.process.pid}/status"))
        return self.type(CTRL_C)


class Prompt(DatabendTest):
    def setUp(self):
        super().setUp()
        links = {"build/release/src/bin": BIN, "build/databend": sys.prefix, "tests": f"{ROOT}/tests", "scripts/databend": f"{ROOT}/scripts/databend"}
        links |= {f"scripts/{name}": shutil.which("true") for name in ("build", "install-deps", "install-databend")}
        for name, target in links.items():
            os.makedirs(os.path.dirname(self.path(name)), exist_ok=True)
            os.symlink(os.path.abspath(target), self.path(name))
        self.script = shutil.copy(f"{ROOT}/scripts/cluster", self.path("scripts"))

    def cluster(self, command, stdin=""):
        return subprocess.run([self.script, command], input=stdin, capture_output=True, encoding="utf-8", timeout=3 * TIMEOUT_SECONDS)

    def start(self):
        self.addCleanup(self.cluster, "stop")
        started = self.cluster("start")
        self.assertEqual(0, started.returncode, started.stderr)
        self.assertIn("scripts/cluster sql", started.stdout)
        self.nodes = [Node.of_file(self.path(f"cluster/{node_id}/databend-meta.toml")) for node_id in (1, 2, 3)]

    def open_terminal(self):
        terminal = Terminal([self.script, "sql"])
        self.addCleanup(terminal.close)
        self.assertIn("Ctrl-D exits", terminal.type(""))
        return terminal

    def test_without_a_cluster_the_error_names_the_command_that_starts_one(self):
        done = self.cluster("sql", "SELECT 1;")
        self.assertEqual((1, ""), (done.returncode, done.stdout))
        self.assertIn("scripts/cluster start", done.stderr)

    def test_piped_statements_end_at_unquoted_semicolons_and_an_error_sets_the_exit_status(self):
        self.start()
        done = self.cluster("sql", "-- it's; a comment\nSELECT length('a;\n\\';''') AS `b;`;; SELECT /* ;\n; */ 20\n + 1 AS \"c;\";\n"
                                   "SELECT length($$;'$$); SELECT number + 100 FROM numbers(99) -- no semicolon")
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        self.assertRegex(done.stdout, r"(?s) 6 │.* 21 │.* 2 │.* 150 │")
        done = self.cluster("sql", "SELECT 1 / 0; SELECT 6 * 7; -- the end")
        self.assertEqual(1, done.returncode)
        self.assertRegex(done.stderr, r"\AError: BadArguments.*divided by zero.*\n\Z")
        self.assertIn(" 42 │", done.stdout)

    def test_an_error_and_ctrl_c_keep_the_prompt_open_and_ctrl_d_exits(self):
        self.start()
        terminal = self.open_terminal()
        self.assertIn("Error: UnknownTable", terminal.type("SELECT * FROM absent;\n"))
        terminal.type("SELECT 'discarded\n", until="  -> ")
        terminal.interrupt()
        terminal.type("CREATE TABLE endless AS SELECT max(number % 7) AS n FROM numbers(1000000000000000);\n", until=";")
        wait_for("the statement to run", lambda: "endless" in self.nodes[0].export())
        self.assertIn("Error: AbortedQuery", terminal.interrupt())
        terminal.type("SELECT 6\n", until="  -> ")
        self.assertIn(" 42 │", terminal.type("* 7;\n"))
        terminal.type(CTRL_D, until="\n")
        self.assertEqual(0, terminal.process.wait(TIMEOUT_SECONDS))

    def test_an_open_prompt_and_a_new_one_read_a_table_after_the_leader_is_killed(self):
        self.start()
        terminal = self.open_terminal()
        self.assertNotIn("Error", terminal.type("CREATE TABLE fruit (name STRING); INSERT INTO fruit VALUES ('pear');\n"))
        leader = self.wait_for_leader(self.nodes)
        os.kill(int(read(self.path(f"cluster/{leader.id}/pid"))), signal.SIGKILL)
        self.wait_for_leader([node for node in self.nodes if node is not leader], not_id=leader.id)
        self.assertIn("'pear'", terminal.type("SELECT * FROM fruit;\n"))
        done = self.cluster("sql", "SELECT * FROM fruit;")
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        self.assertIn("'pear'", done.stdout)


if __name__ == "__main__":
    main_in_own_network()

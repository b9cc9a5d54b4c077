"""Tests that scripts/install-toolchain keeps to its prefix, and that the project's scripts find the programs there."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Each program that this stand-in installs writes its name to $CALLS. Only the question for the version succeeds, which ends the calling script.
MICROMAMBA = """
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin" "$2/conda-meta"
for program in cmake ctest node npm python3 python3.15 $(uname -m)-conda-linux-gnu-g++; do
  printf '#!/bin/sh\\n[ "$1" != --version ] || exec echo cmake version 4.4.0\\necho %s >>"$CALLS"; exit 1\\n' $program >"$2/bin/$program"
  chmod +x "$2/bin/$program"
done
"""


class Toolchain(unittest.TestCase):
    def setUp(self):
        """Creates a copy of the scripts with a temporary prefix, on a machine that has all libraries and an old CMake."""
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tree, self.machine = self.home / "tree", self.home / "machine"
        for folder in "scripts", ".ci":
            shutil.copytree(ROOT / folder, self.tree / folder)
        settings = self.tree / "scripts/toolchain.sh"
        settings.write_text(settings.read_text().replace("=/opt/", f"={self.home}/"))
        self.machine.mkdir()
        packages = " ".join(f"ii  {word}" for word in re.findall(r"[\w.+-]+", (ROOT / "scripts/install-deps").read_text()))
        for name, script in {"micromamba": MICROMAMBA, "dpkg-query": f"echo '{packages}'", "getent": "", "promtool": "", "c++": "", "python3.15": "",
                             "python3": "exit 1", "cmake": "echo cmake version 3.25.1", "apt-get": "exit 1", "sudo": "exit 1", "git": ""}.items():
            (self.machine / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.machine / name).chmod(0o755)

    def shell(self, command):
        return subprocess.run(["bash", "-c", command], cwd=self.tree, capture_output=True, text=True, check=False,
                              env={"PATH": f"{self.machine}:/usr/bin:/bin", "CALLS": self.home / "calls"})

    def install(self, command="scripts/install-toolchain"):
        done = self.shell(command)
        self.assertEqual(0, done.returncode, done.stderr)

    def calls_of(self, command):
        (self.home / "calls").write_text("")
        self.shell(command)
        return (self.home / "calls").read_text().split()

    def test_the_error_of_a_build_names_a_command_after_which_the_build_has_its_tools(self):
        done = self.shell("scripts/build")
        self.assertEqual(1, done.returncode)
        self.install("cd / && " + re.search(r"CMake 4\.4.*`(.+)`", done.stderr)[1])
        self.assertEqual(["cmake"], self.calls_of("scripts/build"))

    def test_the_machines_own_toolchain_serves_if_it_is_new_enough(self):
        for version in "4.4.0", "4.10.1", "5.0.0":
            (self.machine / "cmake").write_text(f"#!/bin/sh\necho cmake version {version}\n")
            self.install("scripts/install-deps")

    def test_only_a_shell_that_asks_for_the_toolchain_gets_it(self):
        lookup = "command -v c++ cc cmake ctest g++ gcc node npm python3 python3.15"
        before = self.shell(lookup).stdout
        for _ in range(2):
            self.install()
        self.assertEqual(before, self.shell(lookup).stdout)
        self.assertEqual(["python3", "node"], self.calls_of("sh -c '. scripts/toolchain.sh; python3; node'"))
        self.assertRegex(self.calls_of(". scripts/toolchain.sh; g++")[0], r"conda-linux-gnu-g\+\+")

    def test_the_scripts_run_the_programs_of_the_toolchain(self):
        self.install()
        (self.tree / "scripts/jobs/probe").write_text("python3\n")
        for command, program in (("scripts/install-databend", "python3.15"), ("scripts/nightly probe", "python3"), ("scripts/test", "cmake"),
                                 (".ci/run", "python3"), ("scripts/sweep 1", "python3"), ("scripts/mutate", "python3"),
                                 ("scripts/sim-coverage", "python3"), ("scripts/lint_cpp.py", "python3")):
            with self.subTest(command):
                self.assertIn(program, self.calls_of(command))

    def test_every_shell_script_that_names_a_program_of_the_toolchain_reads_its_prefix(self):
        for script in filter(pathlib.Path.is_file, (ROOT / "scripts").rglob("*")):
            text = script.read_text(errors="replace")
            if text.startswith("#!/usr/bin/env bash") and re.search(r"^[^#]*\b(cmake|ctest|g\+\+|python3)\W", text, re.MULTILINE):
                self.assertTrue("toolchain.sh" in text, script)


if __name__ == "__main__":
    unittest.main()

"""tests/support/hermetic hides the user's settings from a test."""

import os
import pathlib
import subprocess
import unittest

HERMETIC = pathlib.Path(__file__).resolve().parents[1] / "support/hermetic"


def run(script, before="true", **variables):
    """Runs `script` as a test, from a shell that has run `before`."""
    return subprocess.run(["bash", "-c", f'{before}; exec "$@"', "bash", HERMETIC, "bash", "-c", script], env=os.environ | variables,
                          input="typed", capture_output=True, text=True, check=False)


class Hermetic(unittest.TestCase):
    def test_a_test_gets_its_own_variables_and_none_that_configures_a_program(self):
        foreign = {name: "foreign" for name in ("http_proxy", "AWS_PROFILE", "METACTL_CONTEXT", "METASRV_JOIN", "KVSRV_ID", "XDG_CONFIG_HOME",
                                                "HOME", "TMPDIR", "TZ", "TERM")}
        found = run("env", METASRV_SWEEP_STRIDE="7", RC_PARAMS="seed=1 max_success=2", **foreign).stdout
        self.assertNotIn("foreign", found)
        self.assertLessEqual({"METASRV_SWEEP_STRIDE=7", "RC_PARAMS=seed=1 max_success=2"}, set(found.splitlines()))

    def test_a_test_inherits_no_umask_soft_limit_or_input(self):
        script = "umask; ulimit -n; ulimit -s; cat"
        self.assertEqual(run(script).stdout, run(script, before="umask 077; ulimit -S -n 64 -s 512").stdout)
        self.assertNotIn("typed", run(script).stdout)

    def test_a_failed_test_keeps_its_exit_status_and_leaves_no_file(self):
        done = run('touch "$HOME/a" "$TMPDIR/b" && echo "$HOME" "$TMPDIR" && exit 77')
        self.assertEqual((77, [False, False]), (done.returncode, [os.path.exists(path) for path in done.stdout.split()]))


if __name__ == "__main__":
    unittest.main()

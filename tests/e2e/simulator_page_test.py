"""Tests the simulator's page in a browser: stepping through a recorded run, and the live page, where each injected fault starts a new run."""

import os
import re
import subprocess
import tempfile
import unittest

from browser import Browser
from harness import BIN, read, wait_for

METASIM = os.path.join(BIN, "..", "..", "sim", "metasim")


class SimulatorPageTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="metasrv-e2e-")
        self.addCleanup(directory.cleanup)
        self.directory = directory.name
        self.browser = Browser(self.directory)
        self.addCleanup(self.browser.close)

    def path(self, name):
        return os.path.join(self.directory, name)

    def picked(self):
        """Returns the index of the event that is selected on the page."""
        return self.browser.run("return picked")

    def text(self, selector):
        return self.browser.run("return document.querySelector(arguments[0]).textContent", selector)

    def open_seed(self, seed):
        subprocess.run([METASIM, "--seed", str(seed), "--html", self.path("run.html")], check=True, stdout=subprocess.DEVNULL)
        self.browser.open("file://" + self.path("run.html"))

    def test_a_run_is_stepped_through_and_filtered(self):
        self.open_seed(42)
        self.assertEqual("All promises were kept", self.text("#verdict"))
        self.browser.click("Event →")
        self.assertEqual(1, self.picked())
        self.browser.click("Message →")
        message = self.picked()
        self.browser.run("document.querySelector('[name=append]').click(); document.querySelector('[name=vote]').click()")
        self.browser.click("Message →")
        self.assertNotIn(self.browser.run("return story.byPacket.get(story.marks[picked][A]).kind"), ("append", "vote"))
        self.assertNotIn("append:", self.text("#events"))
        arrival = self.browser.run("pick(story.marks.findIndex((mark, i) => i > arguments[0] && mark[KIND] === 'arrived')); return picked", message)
        self.browser.click("What led to this")
        self.assertLess(self.picked(), arrival)
        self.assertIn(self.browser.run("return story.marks[picked][KIND]"), ("sent", "lost"))
        self.assertTrue(self.text("#events .picked"))

    def test_a_granted_vote_leads_back_over_its_sync_to_the_request(self):
        self.open_seed(3)
        self.browser.run("pick(story.marks.findIndex(mark => mark[KIND] === 'arrived' && sentence(mark).includes('vote: granted, term')))")
        for cause in (r"n\d+ sends n\d+ vote: granted", r"n\d+ has synced its log",
                      r"n\d+ gets from n\d+ vote: asks for one, term \d+, its log ends with T"):
            self.browser.click("What led to this")
            self.assertRegex(self.text("#events .picked"), cause)
        self.assertRegex(self.text("#events"), r"n\d+ votes for n\d+ in term \d+")

    def test_a_read_is_shown_with_its_question_and_its_answer(self):
        self.open_seed(42)
        self.browser.run("pick(story.marks.findIndex(mark => mark[TEXT].startsWith('served')))")
        self.assertRegex(self.text("#events .picked"), r"ends: served, from a state of \d+ entries, .*\. It asked n\d+ to read: ")

    def test_the_table_marks_what_an_event_has_changed(self):
        self.open_seed(42)
        self.browser.run("pick(story.marks.findIndex(mark => mark[TEXT].includes('is leader in term')))")
        self.assertEqual("leader", self.text("#states .changed"))

    def test_a_liveness_failure_opens_where_progress_stopped(self):
        faults = re.findall(r"^      (\w+_(?:every_ms|ppm))=", subprocess.check_output([METASIM, "--faults"], text=True), re.MULTILINE)
        options = [f"{name}=0" for name in faults if name != "lease_drift_ppm"]
        options += ["nodes=3", "learners=0", "restore=0", "rollback=0", "join_under_faults=0", "power_cut=0", "healing=0", "fault_ms=6000",
                    "quiet_tail_ms=0", "snapshot_logs=32", "keep_logs=0", "keep_for_peers_bytes=0", "snapshot_chunk_bytes=256",
                    "snapshot_rate_bytes=1", "snapshot_stall_ms=3600000", "snapshot_pin_ms=3600000", "peer_streams=0", "do=cut:3:3000000:60000"]
        command = [METASIM, "--seed", "42", "--html", self.path("run.html"), *(word for option in options for word in ("--set", option))]
        self.assertEqual(2, subprocess.run(command, check=False, stdout=subprocess.DEVNULL).returncode)
        self.browser.open("file://" + self.path("run.html"))
        self.assertRegex(self.text("#waits"), r"node 1 waits for .*node 2 waits for .*node 3 waits for (entry|the installation)")
        self.assertLess(self.browser.run("return story.marks[picked][TIME]"), 3_500_000)

    def test_a_node_that_is_killed_on_the_live_page_is_down_in_the_next_run(self):
        kept = self.path("kept.txt")
        server = subprocess.Popen([METASIM, "--serve", "0", "--seed", "42", "--keep", kept], stdout=subprocess.PIPE, text=True)
        self.addCleanup(server.stdout.close)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.browser.open(server.stdout.readline().strip())
        leader_is_down = "return story.lanes[0].roles.some(role => role.role === 'down' && role.from >= 600000 && role.from < 700000)"
        self.assertFalse(self.browser.run(leader_is_down))
        self.browser.run("pick(firstAfter(600000)); document.getElementById('victim').value = 1")
        self.browser.click("Cut its power")
        wait_for("another run", lambda: self.browser.run(leader_is_down))
        self.browser.click("Keep this situation")
        wait_for("the line", lambda: os.path.exists(kept) and read(kept))
        self.assertRegex(read(kept), r"^seed=42 .*do=crash:1:6\d{5}:500")
        again = subprocess.run([METASIM, "--regressions", kept], capture_output=True, text=True)
        self.assertEqual("1 regressions run, 0 fail\n", again.stdout)


if __name__ == "__main__":
    unittest.main()

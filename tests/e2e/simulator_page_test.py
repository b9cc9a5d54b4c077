"""The simulator's page in a browser: a run is stepped through, and each click on a live one makes another."""

import os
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
        return self.browser.run("return picked")

    def test_a_run_is_stepped_through_and_filtered(self):
        subprocess.run([METASIM, "--seed", "42", "--html", self.path("run.html")], check=True, stdout=subprocess.DEVNULL)
        self.browser.open("file://" + self.path("run.html"))
        self.assertEqual("All promises were kept", self.browser.run("return document.getElementById('verdict').textContent"))
        self.browser.click("Event →")
        self.assertEqual(1, self.picked())
        self.browser.click("Message →")
        message = self.picked()
        self.browser.run("document.querySelector('[name=append]').click(); document.querySelector('[name=vote]').click()")
        self.browser.click("Message →")
        self.assertNotIn(self.browser.run("return story.byPacket.get(story.marks[picked][A]).kind"), ("append", "vote"))
        arrival = self.browser.run("pick(story.marks.findIndex((mark, i) => i > arguments[0] && mark[KIND] === 'arrived')); return picked", message)
        self.browser.click("What led to this")
        self.assertLess(self.picked(), arrival)
        self.assertIn(self.browser.run("return story.marks[picked][KIND]"), ("sent", "lost"))
        self.assertTrue(self.browser.run("return document.querySelector('#events .picked').textContent"))

    def test_a_vote_is_told_in_words(self):
        subprocess.run([METASIM, "--seed", "3", "--html", self.path("run.html")], check=True, stdout=subprocess.DEVNULL)
        self.browser.open("file://" + self.path("run.html"))
        line = "return document.querySelector('#events .picked').textContent"
        self.browser.run("pick(story.marks.findIndex(mark => mark[TEXT].includes('vote-granted')))")
        self.assertRegex(self.browser.run(line), r"votes for node \d+ in term \d+$")
        self.browser.click("What led to this")
        self.assertRegex(self.browser.run(line), "<- .* vote: asks for one")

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

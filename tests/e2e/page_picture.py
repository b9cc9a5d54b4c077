"""Takes the README's picture of the cluster page: METASRV_BIN=build/release/src/bin python3 tests/e2e/page_picture.py URL FILE

HACKING.md has the steps. page_test.py uses the same functions.
"""

import sys
import tempfile
from pathlib import Path

from browser import Browser
from harness import wait_for


def states(browser):
    """Returns the state that the page shows for each member."""
    return browser.run("return [...document.querySelectorAll('.member')].map(card => card.dataset.state)")


def health(browser):
    return browser.run("return document.getElementById('health').textContent")


def picture_of(browser):
    """Waits until the open page shows a serving cluster of three, and returns its load and members as a PNG file."""
    wait_for("three members", lambda: sorted(states(browser)) == ["Follower", "Follower", "Leader"])
    wait_for("the verdict", lambda: health(browser).startswith("Serving"))
    return browser.screenshot("members")


def main(url, file):
    with tempfile.TemporaryDirectory() as directory:
        browser = Browser(directory)
        try:
            browser.open(url)
            Path(file).write_bytes(picture_of(browser))
        finally:
            browser.close()


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) == 3 else __doc__)

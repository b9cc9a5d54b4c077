"""A headless Chromium that tests control through chromedriver, using the WebDriver protocol."""

import base64
import contextlib
import http.client
import json
import os
import subprocess

from harness import free_port, wait_for

# Chromium's command line. Background networking is off, so the browser contacts only the page under test.
ARGUMENTS = ["--headless=new", "--disable-gpu", "--disable-dev-shm-usage", "--window-size=1200,900", "--no-first-run", "--disable-quic",
             "--disable-background-networking", "--disable-component-update", "--disable-sync", "--hide-scrollbars"]


class Browser:
    """A browser session with one page. The caller must call `close`."""

    def __init__(self, directory):
        self.port = free_port()
        self.log = open(os.path.join(directory, "chromedriver.log"), "wb")  # noqa: SIM115
        self.driver = subprocess.Popen(["chromedriver", f"--port={self.port}"], stdout=self.log, stderr=subprocess.STDOUT,
                                       env={**os.environ, "HOME": directory})
        wait_for("chromedriver", lambda: self.request("GET", "/status", quiet=True))
        options = {"args": ARGUMENTS + (["--no-sandbox"] if os.geteuid() == 0 else [])}
        capabilities = {"alwaysMatch": {"goog:chromeOptions": options}}
        self.session = "/session/" + self.request("POST", "/session", {"capabilities": capabilities})["sessionId"]

    def request(self, method, path, body=None, quiet=False):
        """Sends a WebDriver request and returns its value. With `quiet`, a connection error returns None instead of raising."""
        # The timeout is long, because Chromium's first start on a machine is slow.
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=180)
        with contextlib.closing(connection):
            try:
                connection.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
                answer = connection.getresponse()
                value = json.loads(answer.read())["value"]
            except OSError:
                if quiet:
                    return None
                raise
        if answer.status != 200:
            raise AssertionError(f"{path}: {value}")
        return value

    def open(self, url):
        self.request("POST", self.session + "/url", {"url": url})

    def run(self, script, *arguments):
        """Runs JavaScript in the page, and returns its result."""
        return self.request("POST", self.session + "/execute/sync", {"script": script, "args": arguments})

    def screenshot(self, end_id):
        """Returns the page as a PNG file, from its top to a little below the element with this id."""
        hidden = self.run("return Math.ceil(document.getElementById(arguments[0]).getBoundingClientRect().bottom) + 20 - innerHeight", end_id)
        window = self.request("GET", self.session + "/window/rect")
        self.request("POST", self.session + "/window/rect", {"width": window["width"], "height": window["height"] + hidden})
        return base64.b64decode(self.request("GET", self.session + "/screenshot"))

    def click(self, text, within=""):
        """Clicks the first visible, enabled button with this text below the XPath `within`. Retries if the page has just replaced the button."""
        wait_for(f"a button `{text}` that can be clicked", lambda: self.click_once(text, within))

    def click_once(self, text, within):
        buttons = self.request("POST", self.session + "/elements", {"using": "xpath", "value": f"{within}//button[text()='{text}']"})
        for button in buttons:
            element = f"{self.session}/element/{next(iter(button.values()))}"
            try:
                if self.request("GET", element + "/displayed") and self.request("GET", element + "/enabled"):
                    self.request("POST", element + "/click", {})
                    return True
            except AssertionError as refusal:
                if "stale element reference" not in str(refusal):
                    raise
                return False  # Do not try the next match, which is a different button.
        return False

    def close(self):
        with contextlib.suppress(OSError, AssertionError):
            self.request("DELETE", self.session)
        self.driver.terminate()
        self.driver.wait()
        self.log.close()

"""A headless Chromium that tests drive through chromedriver, with the requests of the WebDriver standard."""

import contextlib
import http.client
import json
import os
import subprocess

from harness import free_port, wait_for

# It asks nobody but the page that is tested.
ARGUMENTS = ["--headless=new", "--disable-gpu", "--disable-dev-shm-usage", "--window-size=1200,900", "--no-first-run", "--disable-quic",
             "--disable-background-networking", "--disable-component-update", "--disable-sync"]


class Browser:
    """One page. Use it with `with`, or through `browser()`."""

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
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=180)  # the first start on a machine is slow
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
        """What the JavaScript returns."""
        return self.request("POST", self.session + "/execute/sync", {"script": script, "args": arguments})

    def click(self, text, within=""):
        """Clicks the first button with this text that can be seen, below the XPath `within`: again when the page replaced it meanwhile."""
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
                return False  # the next button is another one
        return False

    def close(self):
        with contextlib.suppress(OSError, AssertionError):
            self.request("DELETE", self.session)
        self.driver.terminate()
        self.driver.wait()
        self.log.close()

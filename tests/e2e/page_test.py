"""Tests the cluster page, which the admin port serves at `/`, in a real browser."""

import os
import re
import unittest

from volumes import ISOLATED, Volume, isolate

if __name__ == "__main__" and ISOLATED not in os.environ:
    isolate()

from browser import Browser  # noqa: E402
from harness import TEMPLATE, ClusterTest, metactl, read, wait_for, write  # noqa: E402
from page_picture import health, picture_of, states  # noqa: E402


class PageTest(ClusterTest):
    def open_page(self, node):
        browser = Browser(self.directory)
        self.addCleanup(browser.close)
        browser.open(f"http://{node.admin_address}/")
        return browser

    def click_action(self, browser, node, text):
        """Clicks a button on the node's card until the confirmation dialog opens.

        A click can miss, because a finding that appears or disappears moves the button away from the pointer."""
        def opens_dialog():
            browser.click(text, within=f"//article[@data-node='{node.id}']")
            return browser.run("return document.getElementById('ask').open")

        wait_for(f"the question about `{text}`", opens_dialog)

    def expect_verdict(self, browser, node, verdict, exit_status):
        """Waits until the page begins with `verdict`, and `status --check` prints that line alone."""
        def agree():
            check = node.ctl("status", "--check")
            return check.stdout.startswith(verdict + ": ") and (check.stdout, check.returncode) == (health(browser) + "\n", exit_status)

        wait_for(f"the verdict `{verdict}`", agree)

    @unittest.skipUnless(ISOLATED in os.environ, "needs the right to mount a file system")
    def test_the_page_and_the_tool_agree_on_each_verdict_and_it_says_what_clients_can_do(self):
        volume = Volume(self.path("volume"))
        self.addCleanup(volume.unmount)
        node, second, third = self.form_cluster(template=TEMPLATE.replace("./_meta", f"{volume.path}/_meta"))
        browser = self.open_page(node)

        def kv(*arguments):
            return metactl("kv", *arguments, "--endpoints", node.grpc_address)

        self.expect_verdict(browser, node, "Serving", 0)
        third.kill()
        self.expect_verdict(browser, node, "At risk", 4)
        node.put("k", "v")
        volume.set_free_bytes(400 << 20)
        self.expect_verdict(browser, node, "Reads only", 4)
        self.assertEqual("v", kv("get", "k").stdout)
        self.assertIn("Reads only: ", kv("put", "k", "more").stderr)
        second.kill()
        self.expect_verdict(browser, node, "Down", 4)
        self.assertIn("Down: ", kv("get", "k").stderr)
        links = browser.run("return [...document.querySelectorAll('.finding')].map(card => card.querySelector('a').href)")
        browser.open(links[0])
        title = "return document.querySelector('h1').textContent"
        self.assertEqual("When the quorum is lost", browser.run(title))
        browser.open(browser.run("return document.querySelector('a[href*=\"restore.md\"]').href"))
        self.assertEqual("Restore", browser.run(title))

    def test_the_picture_for_the_readme_can_be_taken(self):
        leader, *_ = self.form_cluster()
        browser = self.open_page(leader)
        leader.put("__fd_table_by_id/7", "v")
        self.assertEqual(b"\x89PNG", picture_of(browser)[:4])
        wait_for("the busiest keys", lambda: browser.run("return document.getElementById('top-keys')?.textContent.includes('__fd_')"))

    def test_it_opens_with_the_login_in_its_address(self):
        node = self.node(1, single=True, template='admin_api_login = "all"\n' + TEMPLATE)
        write(node.config, read(node.config) + '[[grpc_auth.credentials]]\nusername = "me"\npassword = "mine"\n')
        node.start().wait_started()
        browser = Browser(self.directory)
        self.addCleanup(browser.close)
        browser.open(f"http://me:mine@{node.admin_address}/")
        wait_for("the cluster on the page", lambda: states(browser) == ["Leader"])

    def test_it_shows_a_killed_leader(self):
        leader, watched, third = self.form_cluster()
        browser = self.open_page(watched)
        wait_for("the cluster on the page", lambda: states(browser) == ["Leader", "Follower", "Follower"])
        wait_for("the findings of the formation to pass", lambda: health(browser).startswith("Serving"))
        facts = "return [...document.querySelectorAll('.member dl')].map(list => list.textContent)"
        wait_for("readiness", lambda: all(text.startswith("Readyyes") for text in browser.run(facts)))
        self.assertIn("ArchiveoffOpen without loginclient, raft, admin", browser.run(facts)[0])
        leader.kill()
        wait_for("the page to show it", lambda: states(browser)[0] == "No answer")
        wait_for("the next leader", lambda: "Leader" in states(browser))
        findings = browser.run("return document.getElementById('findings').textContent")
        self.assertIn("Only 2 of 3 voters answer", findings)
        self.assertIn("Node 1 at localhost:", findings)
        command = "return document.querySelector('#findings code')?.textContent"
        wait_for("a command that works with a context", lambda: browser.run(command) == "databend-metactl member remove 1")
        third.kill()
        wait_for("the silence", lambda: "Silent for" in browser.run("return document.body.innerText"))
        self.assertRegex(browser.run("return document.title"), r"cluster foo_cluster at")
        wait_for("the last node to be not ready", lambda: browser.run(facts)[0].startswith("Readyno: "))

    def test_an_action_asks_for_confirmation_and_reaches_another_node(self):
        leader, watched, third = self.form_cluster()
        browser = self.open_page(watched)
        wait_for("the cluster on the page", lambda: "Leader" in states(browser))
        self.click_action(browser, watched, "Transfer leadership here")
        browser.click("Cancel")
        self.assertEqual(leader.id, watched.leader_id())
        self.click_action(browser, watched, "Transfer leadership here")
        browser.click("Confirm")
        wait_for("node 2 to lead", lambda: third.leader_id() == watched.id)

    def test_a_focused_button_stays_while_numbers_and_roles_change(self):
        leader, watched, third = self.form_cluster()
        browser = self.open_page(watched)
        button = f"window.button = document.querySelector('[data-node=\"{third.id}\"] button:enabled')"
        wait_for("the button of a node that stays a follower", lambda: browser.run(f"return Boolean({button})"))
        browser.run("window.button.focus()")
        shown = "return document.querySelector('.member dl').textContent"
        before = browser.run(shown)
        leader.put("key", "value")
        wait_for("other numbers", lambda: browser.run(shown) != before)
        leader.http(f"/v1/ctrl/trigger_transfer_leader?to={watched.id}")
        wait_for("another role", lambda: states(browser)[0] == "Follower")
        self.assertTrue(browser.run("return window.button.isConnected && document.activeElement === window.button"))

    def test_the_page_shows_the_ages_of_the_archive_and_the_hottest_key(self):
        node = self.node(1, single=True).start("--backup-url", self.path("archive")).wait_started()
        browser = self.open_page(node)
        row = "return document.getElementById('archive').textContent"
        wait_for("both ages", lambda: re.search(r"Newest archived entry\d+ s ago.*Last full backup\d+ s ago", browser.run(row)))
        self.assertIn(self.path("archive"), browser.run(row))
        wait_for("the uploading member", lambda: "Archiveuploading" in browser.run("return document.getElementById('members').textContent"))
        node.put("<b>hot</b>", "value")
        wait_for("the restorable window", lambda: re.search(r"Restorablefrom .*\d.* to now", browser.run(row)))
        node.retried_ctl("trigger-snapshot")
        wait_for("the size", lambda: re.search(r"State on disk[1-9]", browser.run("return document.getElementById('members').textContent")))
        keys = "return document.getElementById('top-keys')?.textContent ?? ''"
        wait_for("the key and its client", lambda: re.search(r"<b>hot</b>.*root@127.0.0.1 \(100 %\)", browser.run(keys)))
        node.put("__fd_database_id_to_name/1", "\x12\x05sales")
        node.put("__fd_table_id_to_name/7", "\x08\x01\x12\x03pay")
        node.put("__fd_table_by_id/7", "v")
        wait_for("the name of a table", lambda: "__fd_table_by_id/7 (table sales.pay)" in browser.run(keys))

    def test_node_id_0_accepts_control_requests_like_any_other_id(self):
        node = self.node(0, single=True)
        node.start().wait_started()
        self.assertEqual(200, node.http("/v1/ctrl/member?id=0&order=snapshot")[0])
        self.assertEqual(400, node.http("/v1/ctrl/member?id=x&order=snapshot")[0])

    def test_a_port_that_is_open_to_the_network_refuses_control_requests(self):
        node = self.node(1, single=True, template=TEMPLATE.replace('admin_api_address = "127.0.0.1', 'admin_api_address = "0.0.0.0'))
        node.start().wait_started()
        status, reason = node.http("/v1/ctrl/member?id=1&order=snapshot")
        self.assertEqual(403, status)
        self.assertIn("admin_tls_client_ca", reason)
        browser = self.open_page(node)
        wait_for("the page", lambda: states(browser) == ["Leader"])
        self.assertEqual([True], browser.run("return [...document.querySelectorAll('.member button')].map(button => button.disabled)"))
        self.assertIn("Actions are disabled", browser.run("return document.getElementById('footer').textContent"))


if __name__ == "__main__":
    unittest.main()

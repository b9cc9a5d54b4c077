"""A node without any optional setting serves no empty store beside its data, and gives an anonymous caller no more than upstream's does."""

import http.client
import os
import shutil
import subprocess
import unittest

import archives
import isolation
from harness import BIN, TEMPLATE, ClusterTest, Node, metactl, wait_for

NEIGHBOUR = "192.0.2.1"  # An address of this machine that is not loopback, in a private network namespace.


class EmptyStores(ClusterTest):
    def test_a_first_node_without_its_volume_stops_when_its_cluster_reaches_it_and_returns_with_the_volume(self) -> None:
        first, *others = self.form_cluster(template=TEMPLATE)
        first.put("table", "kept")
        self.assertEqual([b"kept"] * 2, [node.get("table") for node in others])
        for node in self.nodes:
            node.kill()
        os.rename(first.raft_dir, self.path("unmounted"))
        first.start().wait_started().put("heartbeat", "1")
        for node in others:
            node.start()
        self.assertEqual(1, first.wait_exit())
        self.assertIn("has begun a cluster of its own", first.error())

        for node in others:
            node.kill()
        first.start()
        wait_for("the verdict", lambda: "df_meta/DIVERGED exists" in first.output())
        self.assertFalse(first.try_put("later", "1"))
        first.kill()
        self.assertIn('"heartbeat"', metactl("export", "--raft-dir", first.raft_dir).stdout)

        shutil.rmtree(first.raft_dir)
        os.rename(self.path("unmounted"), first.raft_dir)
        for node in self.nodes:
            node.start()
        self.assertEqual(b"kept", first.get("table"))

    def test_a_node_that_has_lost_its_volume_does_not_start_beside_its_archive(self) -> None:
        url = self.path("archive")
        node = self.node(1, single=True, template=archives.template(url=url, upload_interval="100ms")).start().wait_started()
        archives.archived_write([node], url, "table")
        node.kill()
        shutil.rmtree(node.raft_dir)
        self.assertEqual(1, node.start().wait_exit())
        self.assertIn("the archive holds the data of an earlier cluster", node.error())

    def test_a_node_that_starts_in_another_folder_names_the_data_beside_its_configuration(self) -> None:
        node = self.node(1, single=True).start().wait_started()
        self.assertEqual(0, node.stop())
        os.mkdir(self.path("elsewhere"))
        os.symlink(node.config, self.path("elsewhere/link.toml"))
        os.mkdir(self.path("conf"))
        for config in (node.config, "link.toml", shutil.copy(node.config, self.path("conf"))):
            done = subprocess.run([os.path.join(BIN, "databend-meta"), "-c", config], cwd=self.path("elsewhere"), capture_output=True, text=True,
                                  check=False)
            self.assertEqual(1, done.returncode)
            self.assertIn(f"`{node.raft_dir}`, which has data", done.stderr)

    def test_a_node_bootstraps_only_while_the_directory_that_a_flag_overrides_is_empty(self) -> None:
        node = self.node(1, single=True)
        self.assertEqual(0, node.start("--raft-dir", self.path("first")).wait_started().stop())
        self.assertEqual(0, node.start("--raft-dir", node.raft_dir).wait_started().stop())
        self.assertEqual(1, node.start("--raft-dir", self.path("second")).wait_exit())
        self.assertRegex(node.error(), r"flag --raft-dir\) leads to .* overrides `raft_dir` \(file .* has data")
        node.start("--raft-dir", self.path("first")).wait_started()

    def test_a_node_joins_no_cluster_with_another_name(self) -> None:
        first = self.node(1, single=True).start("--cluster-name", "prod").wait_started()
        second = self.node(2, join=[f"localhost:{first.raft}"]).start("--cluster-name", "staging")
        self.assertEqual(1, second.wait_exit())
        self.assertIn("has the `cluster_name` prod, and this one staging", second.error())
        self.assertEqual(1, len(first.members()))


class AnonymousCallers(ClusterTest):
    def open_admin_port(self, raft_host: str) -> Node:
        template = TEMPLATE.replace("127.0.0.1:{admin}", "0.0.0.0:{admin}").replace('listen_host = "127.0.0.1"', f'listen_host = "{raft_host}"')
        return self.node(len(self.nodes) + 1, single=True, template=template).start().wait_started()

    def get(self, node: Node, host: str, path: str, **headers: str) -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection(host, node.admin)
        self.addCleanup(connection.close)
        connection.request("GET", path, headers=headers)
        return connection.getresponse()

    def test_the_admin_port_changes_the_voters_only_for_callers_that_reach_the_raft_port(self) -> None:
        if isolation.OWN_NETWORK not in os.environ:
            self.skipTest("it needs a network namespace")
        subprocess.run(["ip", "address", "replace", f"{NEIGHBOUR}/32", "dev", "lo"], check=True)
        for raft_host, is_refused in (("127.0.0.1", True), ("127.1", True), ("0", False), (NEIGHBOUR, False)):
            node = self.open_admin_port(raft_host)
            for route in ("remove_member", "force_single_voter", "confirm_move"):
                self.assertEqual(is_refused, self.get(node, NEIGHBOUR, f"/v1/ctrl/{route}").status == 403, (raft_host, route))
                self.assertNotEqual(403, self.get(node, "127.0.0.1", f"/v1/ctrl/{route}").status, (raft_host, route))

    def test_another_site_can_neither_reach_the_page_under_its_name_nor_frame_it(self) -> None:
        node = self.node(1, single=True).start().wait_started()
        browser = {"User-Agent": "Mozilla/5.0"}
        self.assertEqual(403, self.get(node, "127.0.0.1", "/v1/config", Host="other.example", **browser).status)
        page = self.get(node, "127.0.0.1", "/", **browser)
        self.assertEqual((200, "frame-ancestors 'none'"), (page.status, page.getheader("Content-Security-Policy")))


if __name__ == "__main__":
    isolation.enter_own_network()
    unittest.main(verbosity=2)

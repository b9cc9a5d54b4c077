"""Databend's objects end alike on upstream's server and on three of our nodes."""

import http.server
import os
import re
import threading

import archives
from client import Client, Watch
from fixture import ROOT, UPSTREAM, DatabendTest, EngineError, main_in_own_network
from harness import STABLE_LEADER, metactl, read, wait_for

# The statements write a key with each of these first segments, after "__fd_".
KINDS = """
_result_cache catalog catalog_by_id catalog_id_to_name clusters_v6 connection database database_by_id database_id_to_name db_id_list
dictionaries dictionary_by_id file_formats id_gen network_policies object_owners password_policies procedure procedure_by_id
procedure_id_to_name roles sequence sequence_storage settings stages table table_by_id table_copied_files table_id_list table_id_to_name
table_lock udfs users warehouses
""".split()


class EmptyIcebergCatalog(http.server.BaseHTTPRequestHandler):
    """Databend lists the namespaces of a catalog before it stores the catalog."""

    def do_GET(self):
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(b'{"defaults": {}, "overrides": {}, "namespaces": []}')


def statements():
    """Pairs of a statement and the name of its expected error, or ""."""
    lines = read(os.path.join(ROOT, "tests", "databend", "objects.sql")).splitlines()
    return [line.partition("  -- ")[::2] for line in lines if line and not line.startswith("--")]


def outcome(session, statement):
    """The name of the error or "", and what the user reads."""
    try:
        return "", session.execute(statement)
    except EngineError as error:
        return str(error).partition(".")[0], str(error)


class Objects(DatabendTest):
    maxDiff = None

    def start_iceberg_catalog(self):
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 8181), EmptyIcebergCatalog))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)

    def test_statements_on_every_kind_of_object_have_the_same_results_on_both_servers(self):
        self.start_iceberg_catalog()
        self.start_upstream()
        url = self.path("archive")
        endpoints = self.start_cluster(archives.template(url=url) + STABLE_LEADER)
        wait_for("the first full backup", lambda: archives.status(url))
        watch = Watch(self.enterContext(Client(endpoints[2])), {"key": "", "key_end": "~"}, "end")
        upstream, ours = self.start_engine([UPSTREAM], "on-upstream").Session(), self.start_engine(endpoints).Session()
        for statement, error in statements():
            expected = outcome(upstream, statement)
            self.assertEqual(error, expected[0], f"on upstream's server: {statement}\n{expected[1]}")
            self.assertEqual(expected, outcome(ours, statement), statement)
        # Databend releases a table lock in the background, after its statement has ended.
        locks = "SELECT count(*) FROM system.locks"
        wait_for("the release of the table locks", lambda: outcome(ours, locks) == outcome(upstream, locks))
        written = {message["event"]["key"].split("/")[0].removeprefix("__fd_") for message in watch.finish()[:-1]}
        self.assertEqual(KINDS, sorted(written))
        archives.archived_write(self.nodes, url, "archived")
        history = metactl("history", "--prefix", "", "--archive", url).stdout
        self.assertIn("schema: (id Int32 NULL, name String NULL, price Decimal(8, 2) NULL DEFAULT 1.5", history)
        self.assertEqual([], re.findall(r".*(?:unknown-prefix|decode-error|\d bytes>).*", history))


if __name__ == "__main__":
    main_in_own_network()

"""Our node starts on the directory that upstream's server has just written (docs/deploy/migrate.md)."""

from client import Client
from fixture import UPSTREAM, UPSTREAM_RAFT_DIR, UPSTREAM_RAFT_PORT, DatabendTest, main_in_own_network, numbers
from harness import TEMPLATE

STATEMENTS = [
    "CREATE DATABASE shop",
    "CREATE SEQUENCE tickets",
    "CREATE TABLE shop.orders AS SELECT nextval(tickets) AS id FROM numbers(3)",
    "CREATE FUNCTION twice AS (n) -> 2 * n",
    "CREATE VIEW shop.doubled AS SELECT twice(id) AS id FROM shop.orders",
    "CREATE STAGE inbox",
    "COPY INTO @inbox FROM (SELECT 0 AS id)",
    "COPY INTO shop.orders FROM @inbox",
    "CREATE TABLE shop.dropped AS SELECT 7 AS id",
    "DROP TABLE shop.dropped",
]


def lasting_records(address):
    """Sequence number and data of every record, except the query nodes' heartbeats."""
    with Client(address) as client:
        return {key: (record["seq"], record.get("data")) for key, record in client.records().items() if not key.startswith("__fd_clusters")}


class Takeover(DatabendTest):
    def test_a_running_engine_keeps_its_objects_when_our_node_replaces_upstreams_server(self):
        upstream = self.start_upstream()
        session = self.start_engine([UPSTREAM]).Session()
        for statement in STATEMENTS:
            session.execute(statement)
        records = lasting_records(UPSTREAM)
        upstream.shutdown()

        template = TEMPLATE.replace("./_meta{id}", UPSTREAM_RAFT_DIR).replace("127.0.0.1:{grpc}", UPSTREAM)
        node = self.node(0, single=True, raft_port=UPSTREAM_RAFT_PORT, template=template).start().wait_ready()
        self.assertEqual(records, lasting_records(node.grpc_address))

        session.execute("COPY INTO shop.orders FROM @inbox")  # skips the file that it has copied
        self.assertEqual([0, 2, 4, 6], numbers(session, "SELECT id FROM shop.doubled ORDER BY id"))
        self.assertGreater(numbers(session, "SELECT nextval(tickets)")[0], 3)
        session.execute("UNDROP TABLE shop.dropped")
        session.execute("CREATE TABLE shop.merged AS SELECT id FROM shop.orders UNION ALL SELECT id FROM shop.dropped")
        self.assertEqual([0, 1, 2, 3, 7], numbers(self.start_engine([node.grpc_address]).Session(), "SELECT id FROM shop.merged ORDER BY id"))


if __name__ == "__main__":
    main_in_own_network()

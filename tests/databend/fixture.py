"""Processes for a test: Databend's engine, upstream's meta server, and three of our nodes."""

import multiprocessing
import os
import sys
import unittest
from multiprocessing.managers import BaseManager

from harness import TEMPLATE, ClusterTest, wait_for
from isolation import enter_own_network

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.append(os.path.join(ROOT, "scripts", "databend"))
import engine  # noqa: E402

EngineError = engine.EngineError
# The engine embeds several independent servers, on fixed ports. The tests use the third, which that engine leaves empty.
UPSTREAM_RAFT_PORT = 19006
UPSTREAM = "127.0.0.1:19007"
UPSTREAM_RAFT_DIR = "upstream/meta/MetaStoreProvider-created-19006/raft_dir"
# For [raft_config]: a stall of the machine of up to 5 s causes no election.
STABLE_LEADER = "heartbeat_interval = 2500\n"


class EngineProcess(BaseManager):
    """A process can start only one engine, so each is a child process. `Session()` returns a proxy of an engine.Session."""


EngineProcess.register("Session", engine.Session)


def rows(session, query):
    return engine.rows_of(session.execute(query))


def numbers(session, query):
    """The values of a query with one integer column."""
    return [int(cell) for cell, in rows(session, query)]


class DatabendTest(ClusterTest):
    def start_engine(self, endpoints, directory="engine"):
        process = EngineProcess(ctx=multiprocessing.get_context("spawn"))
        process.start(engine.start, (self.path(directory), endpoints))
        return self.enterContext(process)

    def start_upstream(self):
        """Call this before a node chooses its ports, and only under `main_in_own_network`."""
        return self.start_engine([], "upstream")

    def start_cluster(self, template=TEMPLATE + STABLE_LEADER):
        """Returns the client addresses of three voters."""
        first = self.node(1, single=True, template=template).start().wait_ready()
        for node_id in (2, 3):
            self.node(node_id, join=[f"localhost:{first.raft}"], template=template).start().wait_ready()
        wait_for("three voters", lambda: all(len(node.cluster_status().get("voters", [])) == 3 for node in self.nodes))
        return [node.grpc_address for node in self.nodes]


def main_in_own_network():
    if not enter_own_network():
        print("cannot run: this test's servers have fixed ports, and `unshare --net` cannot make a network namespace for them")
        sys.exit(77)
    os.environ["no_proxy"] = os.environ["NO_PROXY"] = "127.0.0.1"
    unittest.main(verbosity=2)

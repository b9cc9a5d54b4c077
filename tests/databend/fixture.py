"""Processes for a test: Databend's engine, upstream's meta server, and three of our nodes."""

import multiprocessing
import os
import sys
import unittest
from multiprocessing.managers import BaseManager

from harness import STABLE_LEADER, TEMPLATE, ClusterTest
from isolation import enter_own_network

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.append(os.path.join(ROOT, "scripts", "databend"))
import engine  # noqa: E402

EngineError = engine.EngineError
# The engine embeds several independent servers, on fixed ports. The tests use the third, which that engine leaves empty.
UPSTREAM_RAFT_PORT = 19006
UPSTREAM = "127.0.0.1:19007"
UPSTREAM_RAFT_DIR = "upstream/meta/MetaStoreProvider-created-19006/raft_dir"


class EngineProcess(BaseManager):
    """A process can start only one engine, so each is a child process. `Session()` returns a proxy of an engine.Session."""


EngineProcess.register("Session", engine.Session)


def rows(session, query):
    return engine.rows_of(session.execute(query))


def numbers(session, query):
    """The values of a query with one integer column."""
    return [int(cell) for cell, in rows(session, query)]


class DatabendTest(ClusterTest):
    def start_engine(self, endpoints, directory="engine", settings=""):
        process = EngineProcess(ctx=multiprocessing.get_context("spawn"))
        process.start(engine.start, (self.path(directory), endpoints, settings))
        return self.enterContext(process)

    def start_upstream(self):
        """Call this before a node chooses its ports, and only under `main_in_own_network`."""
        return self.start_engine([], "upstream")

    def start_cluster(self, template=TEMPLATE + STABLE_LEADER):
        """Returns the client addresses of three voters."""
        return [node.grpc_address for node in self.form_cluster(template=template)]


def main_in_own_network():
    if not enter_own_network():
        print("cannot run: this test's servers have fixed ports, and `unshare --net` cannot make a network namespace for them")
        sys.exit(77)
    os.environ["no_proxy"] = os.environ["NO_PROXY"] = "127.0.0.1"
    unittest.main(verbosity=2)

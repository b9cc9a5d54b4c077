"""Tests that Databend's SQL engine keeps working during an upgrade and during scaling."""

import multiprocessing
import os
import sys

import release
from release import Release, host

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "databend"))
from fixture import EngineProcess, engine  # noqa: E402
from workload import Inserter  # noqa: E402


class Statements(Release):
    def test_no_statement_fails_during_an_upgrade_nor_from_three_to_five_to_three_pods(self):
        self.upgrade({})
        process = EngineProcess(ctx=multiprocessing.get_context("spawn"))
        process.start(engine.start, (os.path.join(self.directory, "engine"), [f"{host(ordinal)}:9191" for ordinal in range(3)]))
        worker = Inserter(self.enterContext(process).Session(), "numbers")
        worker.start()
        try:
            for count in (3, 5, 3):
                before = len(worker.acknowledged)
                self.upgrade({"logLevel": "Warn", "replicaCount": count})
                self.make_leader(count - 1)
                self.assertGreater(len(worker.acknowledged), before)
        finally:
            worker.stopping.set()
            worker.join()
        self.assertEqual([], worker.errors)
        self.assertEqual(worker.acknowledged, worker.stored())
        print(f"{3 * len(worker.acknowledged)} statements")


if __name__ == "__main__":
    os.environ["no_proxy"] = os.environ["NO_PROXY"] = "*"
    release.main()

"""The manual's query names the table, the holder of its lock and the session that waits."""

import re
import unittest
from pathlib import Path

from fixture import ROOT, rows
from harness import metactl, wait_for
from workload import Updater, WorkloadTest

PAGE = Path(ROOT, "docs/operate/table-locks.md").read_text()


class Locks(WorkloadTest):
    def test_the_query_of_the_guide_shows_the_rows_of_the_guide(self):
        query = re.search(r"```sql\n(.*?)```", PAGE, re.DOTALL)[1]
        shown = [line.split(" | ")[:-1] for line in re.findall(r"^\| (sales .*) \|$", PAGE, re.MULTILINE)]
        self.assertEqual(2, len(shown))
        engine = self.start_engine(self.start_cluster())
        session = engine.Session()
        session.execute("CREATE DATABASE sales")
        session.execute("CREATE TABLE sales.orders AS SELECT 0::BIGINT AS n")
        with self.running([Updater(engine.Session(), "sales.orders") for _ in shown]):
            wait_for("the rows of the guide", lambda: shown == [[cell.strip("'") for cell in row[:-1]] for row in rows(session, query)])
            listing = ("kv", "list", "__fd_table_lock", "--endpoints", self.nodes[0].grpc_address)
            wait_for("the holder's record", lambda: "acquired_on: Some(" in metactl(*listing).stdout)


if __name__ == "__main__":
    unittest.main(verbosity=2)

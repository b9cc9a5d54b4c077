"""Tests how a build identifies itself: by its release number and its git revision."""

import json
import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from harness import BIN, ClusterTest, databend_meta, read

ROOT = Path(__file__).resolve().parents[2]
RELEASE = int(re.search(r"^release (\d+)$", read(ROOT / "RELEASE"), re.MULTILINE)[1])
VERSION = f"1.2.934-cpp.{RELEASE}"


class Identity(ClusterTest):
    def test_programs_status_page_and_metric_name_one_build(self):
        revision = re.match(rf"databend-meta v{VERSION}-([0-9a-f]{{10}})\(", databend_meta("--version").stdout)[1]
        build = f"{VERSION}-{revision}"
        for program in "databend-metactl", "databend-metabench":
            self.assertIn(f"{program} v{build}", subprocess.check_output([f"{BIN}/{program}", "--version"], text=True))
        node = self.node(1, single=True).start().wait_started()
        self.assertIn(f"Build: {build}\n", node.ctl("status").stderr)
        self.assertEqual(build, json.loads(node.ctl("status", "--output", "json").stdout)["build"])
        report = json.loads(node.http("/v1/cluster/overview")[1])["members"][0]["report"]
        self.assertEqual((VERSION, revision), (report["version"], report["revision"]))
        self.assertIn(f'semver="v{VERSION}",sha="{revision}"', node.http("/v1/metrics")[1])

    def test_the_number_follows_the_earlier_releases_and_the_chart_has_it(self):
        self.assertEqual(read(ROOT / "RELEASE").count("\nreleased ") + 1, RELEASE)
        self.assertIn(f"\nversion: 0.{RELEASE}.0\nappVersion: {VERSION}\n", read(ROOT / "packaging/helm/Chart.yaml"))

    def generated_for(self, tree):
        """Returns the version.cc that CMake generates for the source tree `tree`."""
        subprocess.run(["cmake", f"-DSOURCE={tree}", f"-DOUTPUT={self.path('version.cc')}", "-P", ROOT / "cmake/WriteVersion.cmake"], check=True)
        return read(self.path("version.cc"))

    def test_a_clone_and_its_source_archive_have_the_revision_of_their_commit(self):
        clone = Path(self.path("clone"))
        (clone / "src/common").mkdir(parents=True)
        for name in ".gitattributes", "src/common/version.cc.in":
            shutil.copy(ROOT / name, clone / name)
        (clone / "RELEASE").write_text("\nrelease 7\ncommit $Format:%H %ct$\n")
        script = ("git init -q; git add .; git -c user.name=a -c user.email=a@example.com commit -qm first; "
                  "git archive --prefix=archive/ HEAD | tar -x; git rev-parse HEAD")
        environment = {"PATH": os.environ["PATH"], "GIT_COMMITTER_DATE": "2026-01-02T04:04:05+01:00"}
        commit = subprocess.check_output(["sh", "-ec", script], cwd=clone, env=environment, text=True)
        for tree in clone, clone / "archive":
            version, revision, time, _ = re.findall(r'= "(.*)";', self.generated_for(tree))
            self.assertEqual(("1.2.934-cpp.7", commit[:10], "2026-01-02T03:04:05Z"), (version, revision, time))


if __name__ == "__main__":
    unittest.main(verbosity=2)

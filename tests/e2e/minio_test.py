"""Tests behaviour that only a real MinIO server shows: how it lists a folder object, and how it enforces a bucket quota."""

import json
import os
import shutil
import sys
import unittest
from unittest import mock

import archives
import s3_server
from harness import ClusterTest, wait_for


class OnMinio(ClusterTest):
    def setUp(self):
        self.server = self.enterContext(s3_server.S3Server())
        self.enterContext(mock.patch.dict(os.environ, self.server.environment(), clear=True))
        super().setUp()
        self.server.make_bucket("bucket")
        self.url = self.server.url("bucket", "meta")

    def start(self, **settings):
        node, = self.form_cluster(1, archives.template(url=self.url, upload_interval="100ms", allow_unencrypted=True, **settings))
        archives.archived_write([node], self.url, "early")
        return node

    def full_backups(self):
        return [full for history in archives.histories_of(self.url) for interval in history["intervals"] for full in interval["full_backups"]]

    def test_a_folder_object_does_not_hide_the_archive(self):
        self.server.put("bucket/meta/")
        node = self.start(if_empty="restore")
        node.kill()
        shutil.rmtree(node.raft_dir)
        self.assertEqual(b"v", node.start().wait_ready().get("early"))

    def test_a_bucket_over_its_quota_keeps_all_backups_and_catches_up_when_the_quota_is_lifted(self):
        node = self.start()
        for number in range(3):
            node.put("key", str(number))
            archives.result_of("backup", "now", "--admin-api-address", node.admin_address)
        before = self.full_backups()
        quota = "minio/admin/v3/set-bucket-quota?bucket=bucket"
        self.server.put(quota, json.dumps({"quota": 1, "size": 1, "quotatype": "hard"}))
        node.put("late", "v")
        wait_for("many refused uploads", lambda: node.cluster_status()["archive"]["failures"] > 20)
        self.assertIn("QuotaExceeded", node.ctl("status").stderr)
        self.assertEqual(before, self.full_backups())
        self.server.put(quota, "{}")
        archives.wait_archived([node], self.url)


if __name__ == "__main__":
    if not s3_server.is_available():
        print(f"left out: {s3_server.INSTALL_HINT}")
        sys.exit(77)
    unittest.main(verbosity=2)

"""Runs the contract tests of the object store against real S3 servers: object_store_test.py PATH_OF_io_test."""

import subprocess
import sys
import unittest

import s3_server


class OnMinio(unittest.TestCase):
    server_class = s3_server.S3Server
    tests = "Server/*"  # The gtest filter that selects the contract tests.

    def test_the_contract_holds_and_awscli_reads_what_survives_a_restart(self):
        # The server does not use the default region, so the tests that configure no region must discover it.
        with self.server_class(region="eu-central-1") as server:
            server.make_bucket("contract")
            suite = subprocess.run([sys.argv[1], f"--gtest_filter={self.tests}"], capture_output=True, text=True, timeout=600,
                                   env={**server.environment(), "METASRV_TEST_S3_PORT": str(server.port)})
            print(suite.stdout, suite.stderr)
            self.assertEqual(0, suite.returncode)
            self.assertRegex(suite.stdout, r"OK \] Server/ObjectStoreContract\.")
            server.stop()
            server.start()
            self.assertEqual(b"a" * 9_000_000 + b"end", server.aws("s3", "cp", "s3://contract/kept/in parts", "-"))


class OnSeaweed(OnMinio):
    server_class = s3_server.SeaweedServer
    # Two tests are excluded. SeaweedFS lists the folder "a" before the name "a-b", but no archive has such names. It also creates an absent bucket on
    # a write.
    tests = "Server/*-*InByteOrder*:*AnAbsentBucket*"


if __name__ == "__main__":
    if not s3_server.is_available():
        print(f"left out: {s3_server.INSTALL_HINT}")
        sys.exit(77)
    unittest.main(argv=sys.argv[:1], verbosity=2)

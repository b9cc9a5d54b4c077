"""The contract of the object stores against a real S3 server: object_store_test.py PATH_OF_io_object_store_test."""

import subprocess
import sys
import unittest

import s3_server


class RealServer(unittest.TestCase):
    def test_the_contract_holds_and_awscli_reads_what_survives_a_restart(self):
        # Not the default region: the tests that name none must learn it.
        with s3_server.S3Server(region="eu-central-1") as server:
            server.make_bucket("contract")
            suite = subprocess.run([sys.argv[1], "--gtest_filter=Server/*"], capture_output=True, text=True, timeout=600,
                                   env={**server.environment(), "METASRV_TEST_S3_PORT": str(server.port)})
            print(suite.stdout, suite.stderr)
            self.assertEqual(0, suite.returncode)
            self.assertRegex(suite.stdout, r"OK \] Server/ObjectStoreContract\.")
            server.stop()
            server.start()
            self.assertEqual(b"a" * 9_000_000 + b"end", server.aws("s3", "cp", "s3://contract/kept/in parts", "-"))


if __name__ == "__main__":
    if not s3_server.is_available():
        print(f"left out: {s3_server.MISSING}")
        sys.exit(77)
    unittest.main(argv=sys.argv[:1], verbosity=2)

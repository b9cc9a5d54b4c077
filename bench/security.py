"""Enables logins, secrets and TLS for all clusters and clients that a benchmark starts. Uses only settings that release 0ca4326 has."""

import argparse
import atexit
import os
import ssl
import tempfile

import sides  # isort: skip; makes the modules of tests/e2e importable
import tls_test
from certificates import Certificates

# Maps each choice of --security to its configuration lines: those for the top of the file, and those for [raft_config].
SETTINGS = {"login": ('grpc_api_user = "meta"\ngrpc_api_password = "a-password"\n', ""),
            "secret": ("", 'raft_secret = "a-secret"\nraft_accepted_secrets = ["a-secret"]\nraft_secret_strict = true\n'),
            "client-tls": (tls_test.CLIENT_PORT, ""), "admin-tls": (tls_test.ADMIN_PORT, ""), "raft-tls": ("", tls_test.RAFT_PORT)}


def add_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--security", nargs="+", choices=SETTINGS, default=[], help="protections of our nodes")


def turn_on(names: list[str]) -> None:
    if not names:
        return
    directory = tempfile.TemporaryDirectory()
    atexit.register(directory.cleanup)
    certificates = Certificates(os.path.join(directory.name, "certificates"))
    certificates.authority("ca")
    certificates.issue("node", "ca")
    ca, crt, key = map(certificates.file, ("ca.crt", "node.crt", "node.key"))
    top, raft = ("".join(SETTINGS[name][part] for name in names).format(ca=ca, crt=crt, key=key) for part in (0, 1))
    sides.harness.TEMPLATE = top + sides.harness.TEMPLATE + raft
    if "login" in names:
        os.environ.update(METACTL_USERNAME="meta", METACTL_PASSWORD="a-password")
    if "client-tls" in names:
        os.environ.update(METACTL_TLS_CA=ca, METACTL_TLS_CERT=crt, METACTL_TLS_KEY=key)
    if "admin-tls" in names:
        context = ssl.create_default_context(cafile=ca)
        context.load_cert_chain(crt, key)
        sides.harness.Node.tls = context  # type: ignore[assignment]  # the harness has no annotations

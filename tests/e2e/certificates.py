"""Authorities and certificates made with the openssl command, for one test."""

import os
import shutil
import subprocess
import time

KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes")
CA_USAGE = "keyUsage=critical,digitalSignature,keyCertSign,cRLSign"  # Python refuses an authority without this extension.


class Certificates:
    def __init__(self, directory):
        self.directory = directory
        os.makedirs(directory)

    def file(self, name):
        return os.path.join(self.directory, name)

    def run(self, *arguments):
        subprocess.run(["openssl", *arguments], cwd=self.directory, check=True, capture_output=True)

    def authority(self, name, *extensions):
        more = [word for extension in (CA_USAGE, *extensions) for word in ("-addext", extension)]
        self.run("req", "-x509", *KEY, "-days", "365", "-subj", f"/CN={name}", *more, "-keyout", f"{name}.key", "-out", f"{name}.crt")

    def intermediate(self, name, authority):
        self.run("req", "-x509", *KEY, "-days", "365", "-subj", f"/CN={name}", "-CA", f"{authority}.crt", "-CAkey", f"{authority}.key",
                 "-addext", CA_USAGE, "-keyout", f"{name}.key", "-out", f"{name}.crt")

    def issue(self, name, authority, names="DNS:localhost,IP:127.0.0.1", usage=None, days=365):
        """`usage`: what alone the certificate may be used for; negative `days`: it has expired."""
        with open(self.file(f"{name}.ext"), "w", encoding="utf-8") as extensions:
            extensions.write(f"subjectAltName={names}\n" + (f"extendedKeyUsage={usage}\n" if usage else ""))
        self.run("req", *KEY, "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.csr")
        self.run("x509", "-req", "-in", f"{name}.csr", "-CA", f"{authority}.crt", "-CAkey", f"{authority}.key", "-CAcreateserial",
                 "-days", str(days), "-extfile", f"{name}.ext", "-out", f"{name}.crt")

    def age(self, name, authority, days_left):
        """Signs an issued certificate again, as one that is a year old and has `days_left`."""
        with open(self.file("ca.cnf"), "w", encoding="utf-8") as config, open(self.file("issued"), "w", encoding="utf-8"):
            config.write("[ca]\ndefault_ca=it\n[it]\ndatabase=issued\nserial=serial\npolicy=any\n[any]\ncommonName=supplied\n")
        year_ago = time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() - 365 * 86400))
        self.run("ca", "-batch", "-notext", "-config", "ca.cnf", "-rand_serial", "-md", "sha256", "-outdir", ".", "-cert", f"{authority}.crt",
                 "-keyfile", f"{authority}.key", "-startdate", year_ago, "-days", str(days_left), "-extfile", f"{name}.ext",
                 "-in", f"{name}.csr", "-out", f"{name}.crt")

    def replace(self, name, by):
        """Puts other files in the place of a certificate and its key, each at once."""
        for kind in ("key", "crt"):
            shutil.copy(self.file(f"{by}.{kind}"), self.file(f"new.{kind}"))
            os.rename(self.file(f"new.{kind}"), self.file(f"{name}.{kind}"))

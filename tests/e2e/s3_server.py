"""Runs real S3 servers, MinIO and SeaweedFS, on the loopback interface. Both verify request signatures."""

import hashlib
import http.client
import json
import os
import secrets
import shutil
import signal
import subprocess
import tempfile

from harness import PATIENCE_SECONDS, free_port, wait_for

INSTALL_HINT = "minio or weed is not on the PATH; `scripts/install-conda build/conda minio-server seaweedfs` installs them"


def is_available():
    """Returns whether both servers are installed."""
    return bool(shutil.which("minio") and shutil.which("weed"))


class S3Server:
    """A MinIO server. `with S3Server() as server` starts it, and afterwards stops it and removes its data.

    It also accepts virtual-hosted requests for BUCKET.localhost."""

    HEALTH_PATH = "/minio/health/cluster"

    def __init__(self, region="us-east-1", host="127.0.0.1"):
        self.region = region
        self.host = host
        self.access_key = "test" + secrets.token_hex(4)
        self.secret_key = secrets.token_hex(8) + "/+"
        self.port = free_port()
        self.endpoint = f"http://{host}:{self.port}"
        self._console_port = free_port()
        self._directory = tempfile.TemporaryDirectory(prefix="metasrv-s3-")
        self.data = os.path.join(self._directory.name, "data")
        self._process = None

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_):
        self.close()

    def start(self):
        """Starts the server and waits until it is ready. After stop(), it restarts with the same port and data."""
        home = self._directory.name
        command, variables = self._command()
        with open(os.path.join(home, "log"), "ab") as log:
            self._process = subprocess.Popen(command, env={"PATH": os.environ["PATH"], "HOME": home, **variables}, cwd=home,
                                             stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for("the S3 server", self._is_ready)

    def _command(self):
        """Returns the server's command line and environment variables."""
        variables = {"MINIO_ROOT_USER": self.access_key, "MINIO_ROOT_PASSWORD": self.secret_key, "MINIO_SITE_REGION": self.region,
                     "MINIO_DOMAIN": "localhost", "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "MINIO_CALLHOME_ENABLE": "off",
                     "MINIO_PROMETHEUS_AUTH_TYPE": "public"}
        return ["minio", "server", "--quiet", "--address", f"{self.host}:{self.port}", "--console-address",
                f"127.0.0.1:{self._console_port}", self.data], variables

    def stop(self):
        """Kills the server, so that connections are refused."""
        if self._process:
            self._process.kill()
            self._process.wait()
            self._process = None

    def pause(self):
        """Suspends the server, so that requests get no answer until resume()."""
        self._process.send_signal(signal.SIGSTOP)

    def resume(self):
        self._process.send_signal(signal.SIGCONT)

    def close(self):
        self.stop()
        self._directory.cleanup()

    def make_bucket(self, bucket):
        self.put(bucket)

    def put(self, path, body=""):
        """Sends a signed PUT request."""
        # curl starts much faster than awscli.
        subprocess.run(["curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--request", "PUT", "--aws-sigv4",
                        f"aws:amz:{self.region}:s3", "--user", f"{self.access_key}:{self.secret_key}", "--header",
                        f"x-amz-content-sha256: {hashlib.sha256(body.encode()).hexdigest()}", "--header", "content-type: application/json",
                        "--data-binary", body, f"{self.endpoint}/{path}"], check=True, timeout=PATIENCE_SECONDS)

    def url(self, bucket, prefix=""):
        return f"s3://{bucket}/{prefix}?endpoint={self.endpoint}&region={self.region}"

    def environment(self):
        """Returns the environment for a client: that of this process, with the user's AWS settings replaced by the server's credentials."""
        absent = os.path.join(self._directory.name, "absent")
        return {**{name: value for name, value in os.environ.items() if not name.startswith("AWS_")},
                "AWS_ACCESS_KEY_ID": self.access_key, "AWS_SECRET_ACCESS_KEY": self.secret_key, "AWS_ENDPOINT_URL": self.endpoint,
                "AWS_CONFIG_FILE": absent, "AWS_SHARED_CREDENTIALS_FILE": absent, "AWS_EC2_METADATA_DISABLED": "true",
                "AWS_PAGER": "", "no_proxy": "*"}

    def aws(self, *arguments):
        """Runs awscli against the server, and returns its output as bytes."""
        return subprocess.run(["aws", "--endpoint-url", self.endpoint, "--region", self.region, *arguments], env=self.environment(),
                              stdout=subprocess.PIPE, check=True, timeout=PATIENCE_SECONDS).stdout

    def _is_ready(self):
        if self._process.poll() is not None:
            with open(os.path.join(self._directory.name, "log"), errors="replace") as log:
                raise AssertionError(f"the S3 server has exited with status {self._process.returncode}: {log.read()}")
        connection = http.client.HTTPConnection(self.host, self.port, timeout=5)
        try:
            connection.request("GET", self.HEALTH_PATH)
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()


class SeaweedServer(S3Server):
    """A SeaweedFS server, with its master, volume server, filer and S3 gateway in one process."""

    HEALTH_PATH = "/status"

    def __init__(self, region="us-east-1"):
        super().__init__(region)
        parts = ("master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port.grpc")
        self._port_flags = [f"-{part}={free_port()}" for part in parts]

    def _command(self):
        os.makedirs(self.data, exist_ok=True)
        config = os.path.join(self._directory.name, "s3.json")
        with open(config, "w") as file:
            json.dump({"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
                                       "credentials": [{"accessKey": self.access_key, "secretKey": self.secret_key}]}]}, file)
        return ["weed", "server", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", f"-dir={self.data}", "-master.telemetry=false",
                "-master.volumeSizeLimitMB=64", "-volume.max=100", "-s3", f"-s3.port={self.port}", "-s3.port.iceberg=0",
                f"-s3.config={config}", "-s3.domainName=localhost", *self._port_flags], {}

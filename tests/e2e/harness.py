"""Real processes on free ports: what the end-to-end tests share. Ends only what it started."""

import contextlib
import fcntl
import glob
import http.client
import itertools
import json
import os
import random
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
import tomllib
import unittest

BIN = os.environ["METASRV_BIN"]
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"  # a program without credentials would ask the instance metadata
DATA = os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(__file__))), "data")
V003 = os.path.join(DATA, "databend-export-v003.jsonl")
V004 = os.path.join(DATA, "databend-export-v004.jsonl")
# Only a hang may reach this timeout. Exports run at a low priority, so a busy machine can slow them a hundredfold.
PATIENCE_SECONDS = 300
UNKNOWN_HOST = "x" * 64  # too long a label for DNS, so that no name server is asked

_handed_out = set()
# Each test locks the bytes of its ports until it ends: those of a node that is down are not free for others.
# The file ignores TMPDIR, which differs between tests. Each user has one, because no user may open another's.
_ports = open(f"/tmp/metasrv-e2e-ports-{os.getuid()}", "w")


def free_port():
    """A port nobody listens on, below the range that the system gives to outgoing connections."""
    while True:
        port = random.SystemRandom().randrange(12000, 32000)
        if port in _handed_out:
            continue
        with contextlib.suppress(OSError), socket.socket() as probe:
            fcntl.lockf(_ports, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
            probe.bind(("127.0.0.1", port))
            _handed_out.add(port)
            return port


def wait_for(what, condition, patience=PATIENCE_SECONDS):
    """Polls until `condition()` is truthy and returns that; raises naming `what` when it takes too long."""
    deadline = time.monotonic() + patience
    while True:
        result = condition()
        if result:
            return result
        if time.monotonic() > deadline:
            raise AssertionError(f"still waiting after {patience} s: {what}")
        time.sleep(0.05)


def metactl(*arguments, stdin=None, env=None):
    """Runs databend-metactl to its end: exit code, stdout and stderr as text."""
    return subprocess.run([os.path.join(BIN, "databend-metactl"), *arguments], capture_output=True, input=stdin, text=True,
                          timeout=PATIENCE_SECONDS, env=env)


def retried(attempt):
    """Repeats `attempt`, which runs a program, until that exits with status 0; raises with its last error when that takes too long.

    The tool waits 2 s for a node, and a busy machine can stall or start an election at any time."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while (result := attempt()).returncode != 0:
        if time.monotonic() > deadline:
            raise AssertionError(f"still failing after {PATIENCE_SECONDS} s: {shlex.join(map(str, result.args))[:300]}\n{result.stderr}")
        time.sleep(0.05)
    return result


def databend_meta(*arguments):
    """Runs databend-meta as a command that ends by itself, in an empty directory."""
    with tempfile.TemporaryDirectory(prefix="metasrv-e2e-") as directory:
        return subprocess.run([os.path.join(BIN, "databend-meta"), *arguments], capture_output=True, text=True, cwd=directory,
                              timeout=PATIENCE_SECONDS, stdin=subprocess.DEVNULL)


def make_archive(directory):
    """The path of the archive that scripts/package makes of the build that is tested."""
    script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "scripts", "package")
    made = subprocess.run([script, "--no-build", directory], capture_output=True, text=True)
    if made.returncode != 0:
        raise AssertionError(made.stderr)
    return made.stdout.strip()


def keys_of(document, lasting=False):
    """key -> (seq, data bytes) of every record of a backup; `lasting`: of those that never expire."""
    result = {}
    for line in document.splitlines():
        body = json.loads(line)[1]
        if "GenericKV" in body:
            record = body["GenericKV"]
            if not lasting or not (record["value"]["meta"] or {}).get("expire_at"):
                result[record["key"]] = (record["value"]["seq"], bytes(record["value"]["data"]))
    return result


def read(path):
    with open(path, encoding="utf-8") as text:
        return text.read()


def write(path, text):
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


class Node:
    """One databend-meta process, restartable, with its configuration file and directory."""

    tls = None  # the context for its admin port; None: plain text

    def __init__(self, directory, node_id, single=False, join=(), raft_port=None, template=None):
        text = (template or TEMPLATE).format(id=node_id, admin=free_port(), grpc=free_port(), raft=raft_port or free_port(),
                                             metric=free_port())
        if single:
            text += "single = true\n"
        if join:
            text += f"join = {json.dumps(list(join))}\n"
        config = os.path.join(directory, f"metasrv-{node_id}.toml")
        write(config, text)
        self.use(config)

    @classmethod
    def of_file(cls, config):
        """The node that an operator's configuration file describes; its relative paths begin where the file is."""
        node = cls.__new__(cls)
        node.use(config)
        return node

    def use(self, config):
        """Takes everything that tests need to know from the file. No process belongs to the node yet."""
        with open(config, "rb") as file:
            settings = tomllib.load(file)
        raft = settings["raft_config"]
        self.config, self.directory = config, os.path.dirname(config)
        self.id, self.raft = raft["id"], raft["raft_api_port"]
        self.raft_dir = os.path.normpath(os.path.join(self.directory, raft["raft_dir"]))
        self.admin, self.grpc = (int(settings[f"{name}_api_address"].rpartition(":")[2]) for name in ("admin", "grpc"))
        self.log = os.path.join(self.directory, f"meta{self.id}.log")
        self.binaries = BIN
        self.process = None
        self.log_offset = 0

    def new_ports(self):
        """old port -> a free one, for each of the three."""
        return {port: free_port() for port in (self.admin, self.grpc, self.raft)}

    def move(self, ports=None):
        """Gives a node that does not run other ports; everything else stays. `ports`: old -> new, also those that `join` names."""
        ports = ports or self.new_ports()
        write(self.config, re.sub(r"\b\d+\b", lambda number: str(ports.get(int(number[0]), number[0])), read(self.config)))
        self.admin, self.grpc, self.raft = (ports[port] for port in (self.admin, self.grpc, self.raft))

    def clone(self, directory, ports=None):
        """What a machine made from this one's image starts with: the files of one moment, also while the process runs, and
        other ports, as for `move`."""
        os.makedirs(directory, exist_ok=True)
        with self.frozen():
            shutil.copytree(self.raft_dir, os.path.join(directory, os.path.relpath(self.raft_dir, self.directory)))
        clone = type(self).of_file(shutil.copy(self.config, directory))
        clone.move(ports)
        return clone

    @contextlib.contextmanager
    def frozen(self):
        running = self.process and self.process.poll() is None
        if running:
            self.process.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)
        try:
            yield
        finally:
            if running:
                self.process.send_signal(signal.SIGCONT)

    def start(self, *flags, stderr=subprocess.STDOUT):
        with open(self.log, "ab") as log:
            self.log_offset = log.tell()
            self.process = subprocess.Popen([os.path.join(self.binaries, "databend-meta"), "-c", self.config, *flags], stdout=log,
                                            stderr=stderr, stdin=subprocess.DEVNULL, cwd=self.directory)
        return self

    def wait_started(self):
        wait_for(f"node {self.id} to start", lambda: self.must_live() and "Databend Metasrv started" in self.output())
        return self

    def output(self):
        """What the process that runs now has printed."""
        with open(self.log, "rb") as log:
            log.seek(self.log_offset)
            return log.read().decode(errors="replace")

    def logged(self):
        """The content of the node's log files."""
        return "".join(read(path) for path in sorted(glob.glob(os.path.join(self.directory, f"_logs{self.id}", "*"))))

    def wait_exit(self):
        """The exit status of a process that exits by itself."""
        return self.process.wait(timeout=PATIENCE_SECONDS)

    def error(self):
        """Why the process exited, as the operator reads it."""
        error = re.search(r"^Error: .*", self.output(), re.MULTILINE | re.DOTALL)
        assert error, self.output()
        return error[0]

    def must_live(self):
        if self.process.poll() is not None:
            raise AssertionError(f"node {self.id} ended with {self.process.returncode}:\n{self.output()[-4000:]}")
        return True

    def stop(self):
        """SIGTERM, and the exit code."""
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
        return self.process.wait(timeout=PATIENCE_SECONDS)

    def kill(self):
        if self.process and self.process.poll() is None:
            self.process.kill()
            self.process.wait()

    @property
    def grpc_address(self):
        return f"127.0.0.1:{self.grpc}"

    @property
    def admin_address(self):
        return f"127.0.0.1:{self.admin}"

    def admin_connection(self):
        if self.tls is not None:
            return http.client.HTTPSConnection("127.0.0.1", self.admin, timeout=PATIENCE_SECONDS, context=self.tls)
        return http.client.HTTPConnection("127.0.0.1", self.admin, timeout=PATIENCE_SECONDS)

    def http(self, path, method="GET"):
        """(status, body), or (0, "") when nobody answers."""
        connection = self.admin_connection()
        try:
            connection.request(method, path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except OSError:
            return 0, ""
        finally:
            connection.close()

    def failed_checks(self):
        """name -> reason of every check of /v1/ready that fails; None when the port does not answer."""
        status, body = self.http("/v1/ready")
        if status == 0:
            return None
        failed = json.loads(body).get("failed", {})
        assert status == (503 if failed else 200), (status, body)
        return failed

    def wait_ready(self):
        wait_for(f"node {self.id} to be ready", lambda: self.must_live() and self.failed_checks() == {})
        return self

    def wait_for_confirmation(self):
        """Waits until the node asks the operator for `confirm-move`."""
        wait_for(f"node {self.id} to ask for a confirmation", lambda: self.must_live() and "confirm-move" in self.cluster_status().get("waiting", ""))
        return self

    def confirm_move(self):
        return metactl("confirm-move", "--admin-api-address", self.admin_address)

    def members(self):
        status, body = self.http("/v1/cluster/nodes")
        return json.loads(body) if status == 200 else []

    def cluster_status(self):
        status, body = self.http("/v1/cluster/status")
        return json.loads(body) if status == 200 else {}

    def ctl(self, command, *arguments):
        return metactl(command, "--grpc-api-address", self.grpc_address, *arguments)

    def retried_ctl(self, command, *arguments):
        return retried(lambda: (self.process is None or self.must_live()) and self.ctl(command, *arguments))

    def get(self, key):
        """The value as bytes, None when absent."""
        record = json.loads(self.retried_ctl("get", "--key", key).stdout)
        return None if record is None else bytes(record["data"])

    def put(self, key, value):
        """Returns when the write is acknowledged. After an attempt with an unknown outcome it may be applied twice."""
        self.retried_ctl("upsert", "--key", key, "--value", value)

    def try_put(self, key, value):
        """Whether a single attempt was acknowledged; for tests about failures."""
        return self.ctl("upsert", "--key", key, "--value", value).returncode == 0

    def leader_id(self):
        """The leader as this node knows it, or None."""
        found = re.search(r"^Leader: id=(\d+) ", self.ctl("status").stdout, re.MULTILINE)
        return int(found.group(1)) if found else None

    def export(self):
        return self.retried_ctl("export").stdout


class Writer(threading.Thread):
    """Writes through the nodes in turn, one write after the other, until it is told to stop."""

    def __init__(self, *nodes):
        super().__init__()
        self.nodes = nodes
        self.acknowledged = []  # (key, value)
        self.failures = []
        self.stopping = threading.Event()

    def run(self):
        for count, node in enumerate(itertools.cycle(self.nodes)):
            if self.stopping.is_set():
                return
            key = f"writer/{node.id}/{count}"
            # This client waits 30 s for an answer, metactl only 2 s. It exits with status 0 after an error, too.
            result = databend_meta("--cmd", "kvapi::upsert", "--grpc-api-address", node.grpc_address, "--key", key, "--value", str(count))
            if '"result": {' in result.stdout:
                self.acknowledged.append((key, str(count).encode()))
            else:
                self.failures.append(result.stdout + result.stderr)


TEMPLATE = """
log_dir = "./_logs{id}"
admin_api_address = "127.0.0.1:{admin}"
grpc_api_address = "127.0.0.1:{grpc}"
grpc_api_advertise_host = "127.0.0.1"
[raft_config]
id = {id}
raft_dir = "./_meta{id}"
raft_api_port = {raft}
raft_listen_host = "127.0.0.1"
raft_advertise_host = "localhost"
"""
# For [raft_config]: a stall of the machine of up to 5 s causes no election.
STABLE_LEADER = "heartbeat_interval = 2500\n"


class ClusterTest(unittest.TestCase):
    """A directory of its own and processes that end with the test."""

    def setUp(self):
        self.directory = tempfile.mkdtemp(prefix="metasrv-e2e-")
        self.nodes = []
        self.addCleanup(self.tear_down)

    def tear_down(self):
        for node in self.nodes:
            node.kill()
        failed = self._outcome.result.wasSuccessful() is False
        if failed:
            for node in self.nodes:
                print(f"--- node {node.id}\n{read(node.log)[-3000:] if os.path.exists(node.log) else 'no log'}")
        shutil.rmtree(self.directory, ignore_errors=True)

    def node(self, node_id, **options):
        node = Node(self.directory, node_id, **options)
        self.nodes.append(node)
        return node

    def form_cluster(self, size=3, template=TEMPLATE + STABLE_LEADER, flags=()):
        """Starts nodes 1 to `size`, and returns them when all are ready voters. The others join through node 1."""
        first = self.node(1, single=True, template=template).start(*flags).wait_started()
        nodes = [first] + [self.node(node_id, join=[f"localhost:{first.raft}"], template=template).start(*flags).wait_started()
                           for node_id in range(2, size + 1)]
        wait_for(f"{size} voters", lambda: all(len(node.cluster_status().get("voters", [])) == size for node in nodes))
        return [node.wait_ready() for node in nodes]

    def path(self, name):
        return os.path.join(self.directory, name)

    def wait_for_leader(self, nodes, not_id=None):
        """Every node names the same leader; returns it."""

        def agreed():
            named = {node.leader_id() for node in nodes}
            return named.pop() if len(named) == 1 and None not in named and not_id not in named else None

        leader = wait_for("one leader that all nodes name", agreed)
        return next(node for node in self.nodes if node.id == leader)

    def expect_keys(self, node, expected):
        found = {key: data for key, (_, data) in keys_of(node.export()).items()}
        self.assertEqual(expected, {key: found.get(key) for key in expected})

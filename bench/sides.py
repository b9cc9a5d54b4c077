"""Clusters on this machine: ours, etcd's and upstream's, for the benchmarks. Ends only what it started."""

import contextlib
import itertools
import json
import os
import resource
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request
from typing import Any

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
RELEASE = os.path.join(ROOT, "build", "release")
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(ROOT, "tests", "e2e"))
os.environ.setdefault("METASRV_BIN", os.path.join(RELEASE, "src", "bin"))
import disk  # noqa: E402
import etcd_package  # noqa: E402
import harness  # noqa: E402

CONNECTIONS = 16  # of the client, at most
SEEDS = itertools.count()  # with one seed, each slice of a benchmark would repeat the keys of the first


def build_ours(binaries, *more):
    """Builds what a benchmark of `binaries` runs, unless that is another build's."""
    targets = ["databend-metabench", "etcd-bench", "register-client", "list-client", *more]
    if os.path.realpath(binaries) == os.path.join(RELEASE, "src", "bin"):
        targets += ["databend-meta", "databend-metactl"]
    subprocess.run([os.path.join(ROOT, "scripts", "build"), "release", *targets], check=True, stdout=subprocess.DEVNULL,
                   env={"METASRV_OPTIMIZED_ROCKSDB": "ON", **os.environ})


class Ours:
    """databend-meta processes from `binaries`, three of them unless told otherwise, with default settings."""

    def __init__(self, directory, binaries, extra="", count=3, build=RELEASE, archive=False):
        self.client = [os.path.join(build, "src", "bin", "databend-metabench")]
        self.nodes = []
        self.count = count
        self.directory = directory
        self.binaries = binaries
        self.template = harness.TEMPLATE + extra
        if archive:
            url = json.dumps(os.path.join(directory, "archive"), ensure_ascii=False)
            self.template = self.template.replace("[raft_config]", f"[backup]\nurl = {url}\n[raft_config]")

    def start(self):
        harness.BIN = self.binaries
        first = self.add(1, single=True).start().wait_started()
        self.nodes[0].set_join([])
        for number in range(2, self.count + 1):
            self.add(number, join=[f"localhost:{first.raft}"]).start().wait_started()
        return self

    def add(self, number, **options):
        node = BenchNode(self.directory, number, template=self.template, **options)
        self.nodes.append(node)
        return node

    def leader(self):
        def named():
            return next((node for node in self.nodes if node.leader_id() == node.id), None)

        return harness.wait_for("a leader", named)

    def leader_address(self):
        return self.leader().grpc_address

    def addresses(self):
        return [node.grpc_address for node in self.nodes]

    def pids(self):
        return [node.process.pid for node in self.nodes if node.process]

    def stop(self):
        for node in self.nodes:
            node.kill()


class BenchNode(harness.Node):
    """A node that can be told not to found or join a cluster when it starts again."""

    def start_under(self, tool: list[str], binaries: str) -> "BenchNode":
        """Starts the server of `binaries` as the argument of `tool`."""
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen([*tool, os.path.join(binaries, "databend-meta"), "-c", self.config], stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL, cwd=self.directory)
        return self

    def set_join(self, join):
        text = harness.read(self.config)
        lines = [line for line in text.splitlines() if not line.startswith(("single =", "join ="))]
        if join:
            lines.append(f"join = {json.dumps(list(join))}")
        with open(self.config, "w", encoding="utf-8") as file:
            file.write("\n".join(lines) + "\n")


def start_capped(nodes: list[harness.Node], limit: int, mib: int) -> None:
    """A node inherits the resource limit, and sizes its caches from it at its start."""
    before = resource.getrlimit(limit)
    resource.setrlimit(limit, (mib << 20, before[1]))
    for node in nodes:
        node.start()
    resource.setrlimit(limit, before)
    for node in nodes:
        node.wait_started()


def whole(nodes):
    """Every node is a voter and knows the same leader."""
    states = [node.cluster_status() for node in nodes]
    return all(state.get("leader") and state["leader"] == states[0]["leader"] and len(state["voters"]) == len(nodes)
               for state in states)


def caught_up(nodes):
    """... and has applied what the leader has."""
    return whole(nodes) and len({json.dumps(node.cluster_status()["last_applied"]) for node in nodes}) == 1


class Etcd:
    """etcd processes, three of them unless told otherwise, with default settings, but for a larger quota and `flags`."""

    def __init__(self, directory, flags=(), build=RELEASE, count=3):
        self.client = [os.path.join(build, "bench", "etcd-bench")]
        self.flags = flags
        self.directory = directory
        self.processes = []
        self.client_ports = [harness.free_port() for _ in range(count)]
        self.peer_ports = [harness.free_port() for _ in range(count)]

    def identity(self, i: int) -> list[str]:
        """Returns the flags that a member's start and its restore have in common."""
        members = ",".join(f"n{j}=http://127.0.0.1:{port}" for j, port in enumerate(self.peer_ports))
        return ["--name", f"n{i}", "--data-dir", os.path.join(self.directory, f"etcd{i}"), "--initial-cluster", members,
                "--initial-advertise-peer-urls", f"http://127.0.0.1:{self.peer_ports[i]}"]

    def launch(self) -> None:
        program = etcd_package.unpacked(os.path.join(ROOT, "build", "bench"))
        for i, port in enumerate(self.client_ports):
            client, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{self.peer_ports[i]}"
            with open(os.path.join(self.directory, f"etcd{i}.log"), "wb") as log:
                self.processes.append(subprocess.Popen(
                    [program, *self.identity(i), "--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
                     "--initial-cluster-state", "new", "--logger", "zap", "--log-level", "error", "--quota-backend-bytes", str(8 << 30), *self.flags],
                    stdout=log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL))

    def start(self):
        self.launch()
        self.leader_address()
        return self

    def leads(self, port):
        with contextlib.suppress(OSError):
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=2) as answer:
                return b"\netcd_server_is_leader 1" in answer.read()
        return False

    def leader_address(self):
        port = harness.wait_for("etcd's leader", lambda: next((p for p in self.client_ports if self.leads(p)), None))
        return f"127.0.0.1:{port}"

    def addresses(self):
        return [f"127.0.0.1:{port}" for port in self.client_ports]

    def pids(self):
        return [process.pid for process in self.processes]

    def stop(self):
        for process in self.processes:
            process.kill()
            process.wait()


class Upstream:
    """One node of upstream's server with its logging off, inside an idle SQL engine. Its ports are fixed, so the caller needs a
    network namespace of its own, and scripts/install-databend."""

    ADDRESS = "127.0.0.1:19007"  # of a server that the engine leaves empty

    def __init__(self, directory: str, build: str = RELEASE) -> None:
        self.client = [os.path.join(build, "src", "bin", "databend-metabench")]
        self.directory = directory
        self.processes: list[subprocess.Popen[bytes]] = []

    def start(self) -> "Upstream":
        program = "import engine, sys; engine.start(sys.argv[1], []); print(flush=True); sys.stdin.read()"
        process = subprocess.Popen([os.path.join(ROOT, "build", "databend", "bin", "python"), "-B", "-c", program, self.directory],
                                   cwd=os.path.join(ROOT, "scripts", "databend"), stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.processes.append(process)
        if not process.stdout or not process.stdout.readline():
            raise SystemExit("upstream's server did not start")
        return self

    def leader_address(self) -> str:
        return self.ADDRESS

    def pids(self) -> list[int]:
        return [process.pid for process in self.processes]

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.communicate()


@contextlib.contextmanager
def running(kind, keep=False, nodes=3, etcd_flags=(), build=RELEASE, archive=False, settings=""):
    """A cluster of `kind`: "etcd", "upstream", or the directory of a build's programs; ours has `nodes`. Its data goes with it."""
    os.makedirs(os.path.join(ROOT, "build", "bench"), exist_ok=True)
    directory = tempfile.mkdtemp(prefix="data-", dir=os.path.join(ROOT, "build", "bench"))
    others = {"etcd": lambda: Etcd(directory, etcd_flags, build), "upstream": lambda: Upstream(directory, build)}
    side = others[kind]() if kind in others else Ours(directory, kind, settings, count=nodes, build=build, archive=archive)
    os.sync()  # the writeback of a build or of the last cluster's deletion would stall this one's fsyncs
    try:
        yield side.start()
    finally:
        side.stop()
        if not keep:
            shutil.rmtree(directory, ignore_errors=True)


def save(name: str, figures: object) -> None:
    """Writes build/bench/NAME.json."""
    (disk.FOLDER / f"{name}.json").write_text(json.dumps(figures, indent=1), encoding="utf-8")


def cpu_seconds(*pids: int) -> float:
    ticks = sum(int(field) for pid in pids for field in harness.read(f"/proc/{pid}/stat").rpartition(")")[2].split()[11:13])
    return ticks / os.sysconf("SC_CLK_TCK")


def wait_until_idle(side: Ours | Etcd | Upstream) -> None:
    """Waits for the compactions that follow a fill. Those that reclaim space begin up to 8 s after it."""

    def is_idle() -> bool:
        before = cpu_seconds(*side.pids())
        time.sleep(9)
        return cpu_seconds(*side.pids()) - before < 0.5

    harness.wait_for("idle nodes", is_idle, 600)


def check_archive(side: Ours) -> None:
    """Waits until the archive has every write. Exits after a failure or a gap: skipped work would improve the figures."""
    harness.wait_for("the archive to catch up", lambda: side.leader().cluster_status()["archive"]["lag_seconds"] == 0)
    reports = [node.cluster_status()["archive"] for node in side.nodes]
    if any(report["failures"] or report["gaps"] for report in reports):
        raise SystemExit(f"the archive had failures or gaps: {reports}")
    print(f" archived {sum(report['uploaded_bytes'] for report in reports) / 2**20:.1f} MiB ", end="", file=sys.stderr, flush=True)


def run_query_nodes(options: dict[str, object], build: str = RELEASE) -> Any:
    """Runs the program query-nodes, and returns its JSON."""
    done = subprocess.run([os.path.join(build, "bench", "query-nodes"), json.dumps(options)], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise SystemExit(f"query-nodes {json.dumps(options)}\nended with {done.returncode}: {done.stderr}")
    return json.loads(done.stdout)


def run_phase(side: Ours | Etcd | Upstream, phase: str, tables: int, rate: int = 1, seconds: float = 0, nodes: int = 50, build: str = RELEASE) -> Any:
    """Runs one phase of Databend's workload, or "fill", on the leader."""
    return run_query_nodes({"etcd": isinstance(side, Etcd), "old_reads": isinstance(side, Upstream), "address": side.leader_address(),
                            "phase": phase, "tables": tables, "nodes": nodes,
                            "rate": rate, "warm_up_s": seconds / 10, "length_s": seconds, "length_max_s": 6 * seconds, "pids": side.pids()}, build)


def load(side, rpc, clients, seconds=None, warm_up=1, keys=100_000, number=1_000_000_000, all_nodes=False, rate=0, value_size=256,
         leader=None):
    """One run of the load generator against the leader, or all nodes; its JSON as a dictionary. `leader`: its address, if known."""
    address = ",".join(side.addresses()) if all_nodes else leader or side.leader_address()
    connections = len(side.addresses()) if all_nodes else CONNECTIONS
    command = side.client + ["--json", "--rpc", rpc, "--client", str(clients), "--client-pool-size", str(connections),
                             "--grpc-api-address", address, "--key-count", str(keys), "--number", str(number), "--rate", str(rate),
                             "--value-size", str(value_size), "--seed", str(next(SEEDS))]
    if seconds:
        command += ["--run-secs", str(seconds), "--warmup-secs", str(warm_up)]
    for pid in side.pids():
        command += ["--pid", str(pid)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise SystemExit(f"{' '.join(command)}\nended with {done.returncode}: {done.stderr}{done.stdout}")
    result = json.loads(done.stdout)
    if result["error"] > 0:
        print(f"note: {result['error']} operations failed: {result['first_error']}", file=sys.stderr)
    return result

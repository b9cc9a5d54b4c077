"""Unpacks the container image with umoci and runs it as upstream's Helm chart does. Each pod has its own namespaces and address."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import unittest

import main_jobs
from certificates import Certificates
from harness import PATIENCE_SECONDS, read, wait_for, write
from manual import wrong_output

PACKAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "scripts", "package")
USER = "54321"  # A uid that is not in the image's /etc/passwd.
PODS = range(3)
# The test itself runs in these namespaces, so that none of its processes, mounts or network interfaces outlives it.
UNSHARE_COMMAND = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"]

# This script creates a network namespace for each pod, and connects all of them to one bridge.
NETWORK_SCRIPT = """
    mount -t tmpfs tmpfs /run
    ip link add pods up type bridge
    for i in 0 1 2; do
      ip netns add pod$i
      ip link add pod$i up master pods type veth peer name eth0 netns pod$i
      ip -n pod$i address add 10.0.0.1$i/24 dev eth0
      ip -n pod$i link set eth0 up
      ip -n pod$i link set lo up
    done
"""

# This script imitates a container runtime. Its arguments are the root directory, the user, SOURCE:TARGET for each mount, `--`, and then the
# environment and the command.
RUNTIME_SCRIPT = """
    root=$1 user=$2
    mount --bind "$root" "$root"
    mount -o remount,bind,ro "$root"
    mount -t proc proc "$root/proc"
    mount --rbind /dev "$root/dev"
    for mount in "${@:3}"; do
      shift
      [ "$mount" != -- ] || break
      mount --bind "${mount%:*}" "$root${mount##*:}"
    done
    exec unshare --root "$root" --setuid "$user" --setgid "$user" /usr/bin/env -i "${@:3}"
"""

# This script imitates the start script of upstream's chart. The number at the end of the pod's name is the node id. Pod 0 bootstraps the cluster, and
# the other pods join it.
START_SCRIPT = """
    [[ $POD_NAME =~ -([0-9]+)$ ]] || exit 1
    id=${BASH_REMATCH[1]} domain=meta.$POD_NAMESPACE.svc.cluster.local
    if [ "$id" = 0 ]; then role=(--single); else role=(--join "meta-0.$domain:28004"); fi
    exec /databend-meta --id "$id" "${role[@]}" --config-file /etc/databend/meta.yaml \\
      --raft-advertise-host "$POD_NAME.$domain" --grpc-api-advertise-host "$POD_NAME.$domain"
"""

CONFIG = """
admin_api_address = "0.0.0.0:28002"
grpc_api_address = "0.0.0.0:9191"
[log.stderr]
on = true
level = "WARN"
[log.file]
level = "INFO"
format = "json"
dir = "/data/databend-meta/log"
prefix_filter = ""
[raft_config]
cluster_name = "databend"
raft_dir = "/data/databend-meta/raft"
raft_listen_host = "0.0.0.0"
raft_api_port = 28004
max_applied_log_to_keep = 102400
install_snapshot_timeout = 60000
"""
# The image's own configuration listens on loopback.
PUBLISHED = ["METASRV_GRPC_API_ADDRESS=0.0.0.0:9191", "ADMIN_API_ADDRESS=0.0.0.0:28002"]


def host(pod):
    return f"meta-{pod}.meta.default.svc.cluster.local"


class Image(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = tempfile.mkdtemp(prefix="metasrv-e2e-")
        cls.addClassCleanup(shutil.rmtree, cls.directory)
        cls.archive = subprocess.check_output([PACKAGE, "--no-build", "--image", cls.directory], text=True).strip()
        cls.name = "metasrv:" + re.fullmatch(r"metasrv_(.+)_\w+\.oci\.tar", os.path.basename(cls.archive))[1]
        layout, bundle = f"{cls.directory}/layout", f"{cls.directory}/bundle"
        with tarfile.open(cls.archive) as archive:
            archive.extractall(layout)
        subprocess.run(["umoci", "unpack", "--image", f"{layout}:{cls.name}", bundle], check=True)
        cls.root = f"{bundle}/rootfs"
        cls.process = json.loads(read(f"{bundle}/config.json"))["process"]
        write(f"{cls.root}/etc/hosts", "127.0.0.1 localhost\n" + "".join(f"10.0.0.1{pod} {host(pod)}\n" for pod in PODS))
        subprocess.run(["bash", "-ec", NETWORK_SCRIPT], check=True)

    def container(self, pod, command, mounts=(), user=USER):
        """Returns the command line that runs `command` in a container of the image, in the network of `pod`."""
        return ["nsenter", f"--net=/run/netns/pod{pod}", "unshare", "--mount", "--pid", "--fork", "bash", "-ec", RUNTIME_SCRIPT, "runtime",
                self.root, user, *mounts, "--", *self.process["env"], f"POD_NAME=meta-{pod}", "POD_NAMESPACE=default", *command]

    def run_in(self, pod, *command, mounts=()):
        return subprocess.run(self.container(pod, command, mounts), capture_output=True, text=True, timeout=PATIENCE_SECONDS)

    def output_of(self, pod, *command):
        done = self.run_in(pod, *command)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def volume(self, path):
        """Creates a directory to mount at `path`, with the permissions that this mount point has in the image."""
        volume = tempfile.mkdtemp(dir=self.directory)
        shutil.copymode(self.root + path, volume)
        return volume

    def volumes(self, *paths):
        return [f"{self.volume(path)}:{path}" for path in paths]

    def start(self, pod, command, mounts, user=USER):
        process = subprocess.Popen(self.container(pod, command, mounts, user), process_group=0, stdin=subprocess.DEVNULL)
        self.addCleanup(self.stop, process)
        return process

    @staticmethod
    def stop(process):
        """Stops a container with SIGTERM, and returns the node's exit status.

        unshare ignores SIGTERM and waits for the node, so the ports are free afterwards. After SIGKILL they could still be in use."""
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGTERM)
        return process.wait(timeout=PATIENCE_SECONDS)

    def admin(self, pod, path):
        """Requests `path` from the pod's admin port, retrying while the node starts. Returns the body, or None if the request fails."""
        done = self.run_in(pod, "curl", "-sf", "--retry", "3", "--retry-all-errors", "--retry-delay", "1", f"{host(pod)}:28002{path}")
        return done.stdout if done.returncode == 0 else None

    def wait_ready(self, pod, process):
        def ready():
            self.assertIsNone(process.poll(), f"pod {pod} has exited")
            return self.admin(pod, "/v1/ready") is not None

        wait_for(f"pod {pod} to be ready", ready)

    def metactl(self, *arguments, mounts=()):
        """Runs an idempotent databend-metactl command and returns its output. Retries it, because a call may time out on a loaded machine."""
        def attempt():
            done = self.run_in(0, "databend-metactl", *arguments, mounts=mounts)
            print(done.stderr, end="", file=sys.stderr)
            return done.returncode == 0 and done

        return wait_for(f"databend-metactl {' '.join(arguments)}", attempt).stdout

    def put(self, pod, key, value):
        self.metactl("upsert", "--grpc-api-address", f"{host(pod)}:9191", "--key", key, "--value", value)

    def get(self, pod, key):
        record = json.loads(self.metactl("get", "--grpc-api-address", f"{host(pod)}:9191", "--key", key))
        return record and bytes(record["data"])

    def test_the_start_script_of_upstreams_chart_forms_a_cluster_that_survives_a_restart(self):
        config = self.volume("/etc/databend")
        write(f"{config}/meta.yaml", CONFIG)
        mounts = [[f"{config}:/etc/databend", *self.volumes("/data/databend-meta")] for _ in PODS]
        command = ["/bin/bash", "-c", START_SCRIPT]
        pods = [self.start(pod, command, mounts[pod]) for pod in PODS]
        for pod in PODS:
            self.wait_ready(pod, pods[pod])
            self.assertIsNotNone(self.admin(pod, "/v1/health"))
        wait_for("three voters", lambda: len(json.loads(self.admin(0, "/v1/cluster/status") or "{}").get("voters", [])) == 3)
        self.put(1, "greeting", "hello")
        self.assertEqual(b"hello", self.get(2, "greeting"))

        self.assertEqual(0, self.stop(pods[0]))
        self.wait_ready(0, self.start(0, command, mounts[0]))
        self.assertEqual(b"hello", self.get(0, "greeting"))

    def test_the_default_command_runs_one_node(self):
        self.wait_ready(0, self.start(0, [*PUBLISHED, *self.process["args"]], self.volumes("/var/lib/databend", "/var/log/databend")))
        self.assertEqual([], wrong_output("deploy/container.md", self.metactl("wait-ready", "--grpc-api-address", f"{host(0)}:9191")))
        self.put(0, "greeting", "alone")
        self.assertEqual(b"alone", self.get(0, "greeting"))

    def test_the_programs_do_their_main_jobs(self):
        self.start(0, self.process["args"], self.volumes("/var/lib/databend", "/var/log/databend"))
        done = self.run_in(0, "bash", "-ec", main_jobs.TOOL, mounts=self.volumes("/tmp", "/var/tmp"))
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_upstreams_user_owns_the_files_of_its_node(self):
        self.assertEqual("uid=1000(databend) gid=1000(databend) groups=1000(databend)\n", self.output_of(0, "id", "databend"))
        volume = self.volume("/var/lib/databend")
        os.chown(volume, 1000, 1000)
        os.chmod(volume, 0o700)
        mounts = [f"{volume}:/var/lib/databend", *self.volumes("/var/log/databend")]
        self.wait_ready(0, self.start(0, [*PUBLISHED, *self.process["args"]], mounts, user="1000"))
        self.assertEqual(1000, os.stat(f"{volume}/raft").st_uid)

    def test_variables_alone_make_a_container_join(self):
        for pod, role in (0, []), (1, [f"METASRV_JOIN={host(0)}:28004"]):
            variables = [*PUBLISHED, *role, f"KVSRV_ID={pod}", "KVSRV_LISTEN_HOST=0.0.0.0", f"KVSRV_ADVERTISE_HOST={host(pod)}",
                         f"METASRV_GRPC_API_ADVERTISE_HOST={host(pod)}"]
            self.wait_ready(pod, self.start(pod, [*variables, *self.process["args"]], self.volumes("/var/lib/databend", "/var/log/databend")))
        self.put(0, "greeting", "together")
        self.assertEqual(b"together", self.get(1, "greeting"))

    def test_a_join_that_is_empty_or_beside_the_operators_own_single_bootstraps_nothing(self):
        join = f"METASRV_JOIN={host(1)}:28004"
        for variables in ["METASRV_JOIN="], [join, "KVSRV_SINGLE=true"], [join, "METASRV_CONFIG_FILE=/etc/databend/databend-meta.toml"]:
            with self.subTest(variables):
                done = self.run_in(0, *variables, *self.process["args"], mounts=self.volumes("/var/lib/databend", "/var/log/databend"))
                self.assertEqual(1, done.returncode)
                self.assertRegex(done.stderr, "`single` and `join`|METASRV_JOIN")

    def test_metactl_verifies_an_admin_port_against_the_certificate_bundle_of_the_image(self):
        certificates = Certificates(f"{self.directory}/tls")
        certificates.authority("ca")
        certificates.issue("admin", "ca", names=f"DNS:{host(1)}")
        os.chmod(certificates.file("admin.key"), 0o644)
        command = [*PUBLISHED, *self.process["args"], "--admin-tls-server-cert", "/run/admin.crt", "--admin-tls-server-key", "/run/admin.key"]
        self.start(1, command, [f"{certificates.directory}:/run", *self.volumes("/var/lib/databend", "/var/log/databend")])
        bundle = f"{certificates.file('ca.crt')}:/etc/ssl/certs/ca-certificates.crt"
        self.assertIn("metasrv_server_", self.metactl("metrics", "--admin-api-address", f"https://{host(1)}:28002", mounts=[bundle]))

    def test_the_default_user_is_root_because_the_charts_volume_belongs_to_root(self):
        self.assertEqual(0, self.process["user"]["uid"])

    def test_the_tools_run_as_any_user_on_a_read_only_root(self):
        output = self.output_of(1, "/bin/sh", "-ec", f"""
            id -u
            touch /tmp/file 2>&1 | grep -o Read-only
            TZ=Asia/Shanghai date -d @0 +%H:%M
            getent hosts {host(2)} | sed 's/ .*//'
            tar -cz -C /etc debian_version | tar -tz
        """)
        self.assertEqual([USER, "Read-only", "08:00", "10.0.0.12", "debian_version"], output.split())

    def test_the_image_trusts_the_cas_of_debians_package_and_no_other(self):
        listed = subprocess.check_output(["dpkg-query", "--listfiles", "ca-certificates"], text=True)
        expected = [read(path) for path in re.findall(r"^/usr/share/ca-certificates/.*\.crt$", listed, re.MULTILINE)]
        self.assertGreater(len(expected), 100)
        self.assertEqual("".join(expected).split(), read(f"{self.root}/etc/ssl/certs/ca-certificates.crt").split())

    def test_scanners_find_the_distribution_and_each_package_with_its_license(self):
        self.assertIn("ID=debian", self.output_of(0, "cat", "/etc/os-release"))
        packages = subprocess.check_output(["dpkg-query", f"--admindir={self.root}/var/lib/dpkg", "-Wf", "${Package}\n"], text=True).split()
        self.assertLessEqual({"bash", "ca-certificates", "libc6", "libjemalloc2", "libssl3", "tzdata"}, set(packages))
        for package in packages:
            self.assertGreater(os.path.getsize(f"{self.root}/usr/share/doc/{package}/copyright"), 100, package)

    def test_dockers_manifest_names_the_image_and_files_of_the_archive(self):
        with tarfile.open(self.archive) as archive:
            [image] = json.load(archive.extractfile("manifest.json"))
            self.assertEqual([self.name], image["RepoTags"])
            self.assertLess({image["Config"], *image["Layers"]}, set(archive.getnames()))


if __name__ == "__main__":
    if os.environ.pop("METASRV_ISOLATED", None):
        os.umask(0o022)
        unittest.main()
    if missing := [tool for tool in ("ip", "umoci") if not shutil.which(tool)]:
        sys.exit(f"missing: {', '.join(missing)}; run scripts/install-deps --e2e")
    trial = subprocess.run([*UNSHARE_COMMAND, "bash", "-ec", f"{NETWORK_SCRIPT} unshare --root / --setuid {USER} true"],
                           capture_output=True, text=True)
    if trial.returncode != 0:
        print(f"left out: the test needs root, with the right to create namespaces and network interfaces ({trial.stderr.strip()})")
        sys.exit(77)
    os.execvpe("unshare", [*UNSHARE_COMMAND, sys.executable, *sys.argv], {**os.environ, "METASRV_ISOLATED": "1"})

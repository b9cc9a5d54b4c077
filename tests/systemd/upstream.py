"""Sets machines up as members of an upstream cluster: upstream's package or a manual installation, configuration files and data."""

import shutil
import subprocess
import tempfile
from pathlib import Path

from harness import wait_for
from machine import CONFIG, Machine, Operator
from upstream_test import UPSTREAM_FILES, log_id, log_line

PACKAGE = "upstream/databend-meta_1.2.800_all.deb"  # relative to the operator's home
RAFT_DIR = "/srv/meta"
HOSTS = {0: "meta-1", 1: "meta-2", 2: "meta-3"}
KEYS = {"from-upstream/first": "one", "from-upstream/second": "two"}
ENVIRONMENT = "# Added by the operator.\nRUST_BACKTRACE=1\n"

UNIT = """\
[Unit]
Description=Stand-in for upstream
Requires=network-online.target
After=network-online.target

[Service]
EnvironmentFile=-/etc/default/databend-meta
ExecStart=/usr/bin/databend-meta --config-file /etc/databend/databend-meta.toml
ExecReload=/bin/kill -HUP $MAINPID
Restart=no
User=databend
Group=databend
AmbientCapabilities=CAP_NET_BIND_SERVICE

[Install]
WantedBy=multi-user.target
"""
CREATE_USER = """\
getent passwd databend >/dev/null || useradd --system --user-group --home-dir /var/lib/databend databend
install -d -o databend -g databend /var/lib/databend /var/log/databend
"""
# The stand-in for upstream's databend-metactl keeps the node's data in this backup file. `finish_import` converts it to upstream's files.
BACKUP = f"{RAFT_DIR}/df_meta/stand-in.jsonl"
TOOL = f"""\
#!/bin/sh -e
case "$*" in
  "export --grpc-api-address "*) cat {BACKUP} ;;
  "status --grpc-api-address "*) echo "Leader: id=0" ;;
  "import --raft-dir {RAFT_DIR} --db "*) mkdir "$3/df_meta" && install -D /dev/null "$3/df_meta/V004/log/LOCK" && cp "$5" {BACKUP} ;;
  *) exit 2 ;;
esac
"""
PROGRAMS = {"/usr/bin/databend-meta": Path(__file__).with_name("upstream_stand_in.py").read_text(encoding="utf-8"),
            "/usr/bin/databend-metactl": TOOL}


def config_of(node_id: int) -> str:
    start = "single = true" if node_id == 0 else f'join = ["{HOSTS[0]}:28004"]'
    return f"""\
# The meta service on {HOSTS[node_id]}.
admin_api_address = "0.0.0.0:28002"
grpc_api_address = "0.0.0.0:9191"
# The query nodes connect to this name.
grpc_api_advertise_host = "{HOSTS[node_id]}"

[log]
[log.stderr]
on = false
[log.file]
level = "WARN"
format = "text"
dir = "/var/log/databend"

[raft_config]
id = {node_id}
# The data has its own volume.
raft_dir = "{RAFT_DIR}"
raft_api_port = 28004
raft_listen_host = "0.0.0.0"
raft_advertise_host = "{HOSTS[node_id]}"
{start}
"""


def backup_of(node_id: int) -> str:
    """Returns a backup with a committed log that node 0 wrote as leader. The log holds the membership and KEYS."""
    commands = [{"AddNode": {"node_id": member, "overriding": True, "node": {
        "name": str(member), "endpoint": {"addr": host, "port": 28004}, "grpc_api_advertise_address": f"{host}:9191"}}}
        for member, host in HOSTS.items()]
    commands += [{"UpsertKV": {"key": key, "seq": {"GE": 0}, "value": {"Update": list(value.encode())}, "value_meta": None}}
                 for key, value in KEYS.items()]
    payloads = [{"Membership": {"configs": [list(HOSTS)], "nodes": {str(member): {} for member in HOSTS}}},
                *({"Normal": {"time_ms": 1, "cmd": command}} for command in commands)]
    lines = ['["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}]', log_line("NodeId", node_id),
             log_line("Vote", {"leader_id": {"term": 1, "node_id": 0}, "committed": True}),
             log_line("Committed", log_id(1, 0, len(payloads) - 1)), log_line("Purged", None)]
    lines += [log_line("LogEntry", {"log_id": log_id(min(index, 1), 0, index), "payload": payload}) for index, payload in enumerate(payloads)]
    return "\n".join(lines) + "\n"


def build_package(package: Path) -> None:
    """Builds a stand-in for upstream's package. As in the real one, the configuration is the only conffile, and no script starts or stops a node."""
    files = {"/DEBIAN/control": "Package: databend-meta\nVersion: 1.2.800\nArchitecture: all\nMaintainer: nobody\nDescription: stand-in\n",
             "/DEBIAN/conffiles": f"{CONFIG}\n", "/DEBIAN/preinst": f"#!/bin/sh\nset -e\n{CREATE_USER}",
             "/DEBIAN/postinst": "#!/bin/sh\nsystemctl daemon-reload\n", "/lib/systemd/system/databend-meta.service": UNIT,
             CONFIG: "[raft_config]\nsingle = true\n", "/etc/default/databend-meta": "# No variables.\n", **PROGRAMS}
    with tempfile.TemporaryDirectory() as root:
        Path(root).chmod(0o755)
        for name, text in files.items():
            path = Path(root + name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
            path.chmod(0o755 if text.startswith("#!") else 0o644)
        subprocess.run(["dpkg-deb", "--root-owner-group", "--build", root, package], check=True, stdout=subprocess.DEVNULL)


def install(operator: Operator, machine: Machine, manually: bool = False) -> None:
    """Installs, enables and starts upstream on `machine`, which is one of HOSTS. Builds PACKAGE in the operator's home if it is missing."""
    package = operator.home / PACKAGE
    if not package.exists():
        operator.run("mkdir upstream")
        build_package(package)
    if manually:
        for name, text in {**PROGRAMS, "/etc/systemd/system/databend-meta.service": UNIT}.items():
            machine.write(name, text)
        machine.run(f"{CREATE_USER}chmod +x {' '.join(PROGRAMS)}")
    else:
        shutil.copy(package, machine.path("/root/upstream.deb"))
        machine.run("dpkg --install /root/upstream.deb && rm /root/upstream.deb")
    node_id = next(member for member, host in HOSTS.items() if host == machine.name)
    machine.write(CONFIG, config_of(node_id))
    machine.write("/etc/default/databend-meta", ENVIRONMENT)
    machine.write(BACKUP, backup_of(node_id))
    finish_import(machine)


def finish_import(machine: Machine) -> None:
    """Writes upstream's files for the backup that the stand-in has imported, and runs upstream on them."""
    subprocess.run([UPSTREAM_FILES, machine.path(BACKUP), machine.path(RAFT_DIR)], check=True)
    machine.run(f"chown -R databend: {RAFT_DIR} && systemctl enable --now databend-meta")
    wait_for(f"upstream on {machine.name}", lambda: is_running(machine))


def is_running(machine: Machine) -> bool:
    """Returns whether the stand-in is the service's main process and responds on the raft port."""
    return machine.attempt("readlink /proc/$(systemctl show -P MainPID databend-meta)/exe | grep -q python\n"
                           "curl -sI --http2-prior-knowledge http://localhost:28004 | grep -q 'grpc-status: 12'").returncode == 0

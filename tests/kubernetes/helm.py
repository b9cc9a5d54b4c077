"""Renders the chart in packaging/helm."""

import functools
import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Sequence

from harness import PATIENCE_SECONDS, write

CHART = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "packaging", "helm")
RELEASE, NAMESPACE = "prod", "warehouse"
NAME = "prod-databend-meta"
IMAGE = {"image": {"repository": "registry.example/metasrv", "tag": "1"}}
SECURED = {
    "auth": {"secretName": "logins", "users": [{"name": "query"}, {"name": "reader", "readOnly": True}]},
    "tls": {"secretName": "certificate"},
    "backup": {"url": "file:///archive/meta", "claimName": "shared", "keySecretName": "archive", "uploadInterval": "500ms"},
    "monitoring": {"enabled": True, "dashboard": True},
    "resources": {"requests": {"memory": "600Mi"}, "limits": {"memory": "600Mi", "cpu": "500m"}},
}

# Python's standard library has no YAML parser, so a second chart converts the manifests to JSON.
TO_JSON = """
{{- $all := list }}
{{- range .Files.Get "manifests" | splitList "\\n---\\n" }}{{ $all = append $all (fromYaml .) }}{{ end }}
{{ dict "items" $all | toJson }}
"""


def require(programs: Sequence[str] = ("helm",)) -> None:
    """Exits with status 77 if a program is missing."""
    if missing := [program for program in programs if not shutil.which(program)]:
        print(f"{', '.join(missing)}: not on the PATH; with micromamba, `scripts/test -L kubernetes` installs them")
        sys.exit(77)


def run(command: str, *arguments: str, values: dict | None = None) -> str:
    """Runs helm without the user's settings and cluster. Raises ValueError with its output if it fails."""
    with tempfile.TemporaryDirectory(prefix="metasrv-helm-") as home:
        done = subprocess.run(["helm", command, *arguments, "--namespace", NAMESPACE, "--values", "-"], input=json.dumps(IMAGE | (values or {})),
                              env={"PATH": os.environ["PATH"], "HOME": home}, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
    if done.returncode != 0:
        raise ValueError(done.stdout + done.stderr)
    return done.stdout


def render(values: dict) -> dict[tuple[str, str], dict]:
    """Renders the chart with `values`, and returns the manifests by (kind, name)."""
    items = json.loads(render_json(json.dumps(values)))["items"]
    return {(item["kind"], item["metadata"]["name"]): item for item in items if item}


@functools.cache
def render_json(values: str) -> str:
    with tempfile.TemporaryDirectory(prefix="metasrv-helm-") as converter:
        os.mkdir(os.path.join(converter, "templates"))
        write(os.path.join(converter, "Chart.yaml"), "{apiVersion: v2, name: converter, version: 1.0.0}")
        write(os.path.join(converter, "templates", "all.yaml"), TO_JSON)
        write(os.path.join(converter, "manifests"), run("template", RELEASE, CHART, values=json.loads(values)))
        converted = run("template", converter)
    return converted[converted.index("{"):]

"""Nodes that write an archive, and the commands that read it."""

import json
import re
import shlex
from collections.abc import Sequence
from typing import Any

from harness import TEMPLATE, Node, metactl, wait_for


def template(**settings: str) -> str:
    """The configuration of a node with this [backup] table."""
    table = "".join(f'{key} = "{value}"\n' for key, value in settings.items())
    return TEMPLATE.replace("[raft_config]", f"[backup]\n{table}[raft_config]")


def result_of(*arguments: str) -> Any:
    """The JSON result of a command that must succeed."""
    done = metactl(*arguments, "--output", "json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def status(url: str) -> Any:
    """Of `backup status`; None while nothing can be restored."""
    done = metactl("backup", "status", url, "--output", "json")
    return json.loads(done.stdout) if done.returncode == 0 else None


def end_of(url: str) -> Any:
    """Index, time and history of the archive's end; all are false without one."""
    return (status(url) or {}).get("end") or {"index": 0, "time_ms": 0, "history": None}


def histories_of(url: str) -> list[Any]:
    return [history for cluster in (status(url) or {"clusters": []})["clusters"] for history in cluster["histories"]]


def last_applied(nodes: Sequence[Node]) -> int:
    return int(max(node.cluster_status()["last_applied"]["index"] for node in nodes))


def wait_archived(nodes: Sequence[Node], url: str) -> Any:
    """Returns the end of the archive once it has every write. A blank or membership entry is uploaded only with the next command."""
    log = max(nodes, key=lambda node: last_applied([node])).export()
    commands = re.findall(r'"index":(\d+)},"payload":{"Normal"', log)
    index = int(commands[-1]) if commands else last_applied(nodes)
    wait_for(f"entry {index} in the archive", lambda: end_of(url)["index"] >= index)
    return end_of(url)


def archived_write(nodes: Sequence[Node], url: str, key: str) -> Any:
    nodes[0].put(key, "v")
    return wait_archived(nodes, url)


def members(nodes: Sequence[Node]) -> list[str]:
    return [argument for node in nodes for argument in ("--initial-cluster", f"{node.id}=localhost:{node.raft}")]


def printed_command(output: str, node: Node) -> list[str]:
    """The arguments that the `output` of a restore gives for `node`, which is on another machine."""
    found = re.search(rf"^  databend-metactl (restore .* --raft-dir {node.id}=)<.*>$", output, re.MULTILINE)
    assert found, output
    return shlex.split(found[1] + shlex.quote(node.raft_dir))

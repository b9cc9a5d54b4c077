"""Helpers that configure nodes to write an archive (the continuous backup), and that run the commands which read it."""

import json
import re
import shlex
from collections.abc import Sequence
from typing import Any

from harness import TEMPLATE, Node, metactl, wait_for


def template(**settings: str | bool) -> str:
    """Returns a template for a node's configuration that has `settings` in its [backup] table."""
    table = "".join(f"{key} = {json.dumps(value)}\n" for key, value in settings.items())
    return TEMPLATE.replace("[raft_config]", f"[backup]\n{table}[raft_config]")


def result_of(*arguments: str) -> Any:
    """Runs databend-metactl, asserts that it succeeds, and returns its JSON result."""
    done = metactl(*arguments, "--output", "json")
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def status(url: str) -> Any:
    """Returns the JSON result of `backup status`, or None while the archive has nothing that can be restored."""
    done = metactl("backup", "status", url, "--output", "json")
    return json.loads(done.stdout) if done.returncode == 0 else None


def end_of(url: str) -> Any:
    """Returns the index, time and history of the archive's last restorable entry. They are 0, 0 and None if there is no such entry."""
    return (status(url) or {}).get("end") or {"index": 0, "time_ms": 0, "history": None}


def histories_of(url: str) -> list[Any]:
    return [history for cluster in (status(url) or {"clusters": []})["clusters"] for history in cluster["histories"]]


def last_applied(nodes: Sequence[Node]) -> int:
    return int(max(node.cluster_status()["last_applied"]["index"] for node in nodes))


def wait_archived(nodes: Sequence[Node], url: str) -> Any:
    """Waits until the archive has every write, and returns the archive's end.

    It waits only for the last command, because a blank or membership entry is not uploaded until another command follows it."""
    log = max(nodes, key=lambda node: last_applied([node])).export()
    commands = re.findall(r'"index":(\d+)},"payload":{"Normal"', log)
    index = int(commands[-1]) if commands else last_applied(nodes)
    wait_for(f"entry {index} in the archive", lambda: end_of(url)["index"] >= index)
    return end_of(url)


def archived_write(nodes: Sequence[Node], url: str, key: str) -> Any:
    """Writes `key`, waits until the archive has it, and returns the archive's end."""
    nodes[0].put(key, "v")
    return wait_archived(nodes, url)


def members(nodes: Sequence[Node]) -> list[str]:
    """Returns the `--initial-cluster` flags that list `nodes`."""
    return [argument for node in nodes for argument in ("--initial-cluster", f"{node.id}=localhost:{node.raft}")]


def printed_command(output: str, node: Node) -> list[str]:
    """A restore prints a command for each node on another machine. Returns the arguments of the command for `node` in `output`."""
    found = re.search(rf"^  databend-metactl (restore .* --raft-dir {node.id}=)<.*>$", output, re.MULTILINE)
    assert found, output
    return shlex.split(found[1] + shlex.quote(node.raft_dir))

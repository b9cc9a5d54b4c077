"""Checks the rules for features and stored data during an upgrade from the previous release, for bench/rolling-upgrade. It measures nothing."""

import json
import os
import subprocess
import sys
from collections.abc import Iterator

import sides  # isort: skip; makes the modules of tests/e2e importable
import archives
import http2
from harness import PATIENCE_SECONDS, STABLE_LEADER, Node, keys_of, metactl, retried, wait_for, write
from http2 import field

# A Transaction that writes the key "owner", makes it an owner, and binds the key "target" to it.
OWNER = field(1, b"owner")
BINDING = b"".join(field(2, operation) for operation in (
    field(2, OWNER), field(8, field(1, OWNER)), field(7, field(1, field(1, b"target")) + field(4, OWNER))))


def switch_on(node: Node, feature: str) -> int:
    """Asks `node` to enable `feature`, and returns the HTTP status."""
    return int(node.http(f"/v1/features/set?feature={feature}&enable=true")[0])


def enabled_at(node: Node) -> list[str]:
    return list(json.loads(node.http("/v1/features/list")[1])["enabled"])


class Upgrade:
    """Three nodes with an archive and the feature `delete_first`. Each method yields the rules that it finds violated."""

    def __init__(self, directory: str, old: str, new: str) -> None:
        self.directory, self.old, self.new = directory, old, new
        self.archive = os.path.join(directory, "archive")
        template = archives.template(url=self.archive) + STABLE_LEADER
        self.nodes = [Node(directory, 1, single=True, template=template)]
        self.nodes += [Node(directory, number, join=[f"localhost:{self.nodes[0].raft}"], template=template) for number in (2, 3)]
        self.writes = 0

    def start(self, node: Node, binaries: str) -> None:
        node.binaries = binaries
        node.start().wait_started()

    def old_tool(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([os.path.join(self.old, "databend-metactl"), *arguments], stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=PATIENCE_SECONDS, check=False)

    def lead_and_back_up(self, leader: Node) -> None:
        """Makes `leader` lead, and has it upload a write and a full backup."""
        wait_for("every node to have caught up", lambda: sides.caught_up(self.nodes))
        if not leader.cluster_status()["is_leader"]:
            retried(lambda: metactl("transfer-leader", "--to", str(leader.id), "--endpoints", leader.grpc_address))
        self.writes += 1
        leader.put(f"key/{self.writes}", "value")
        retried(lambda: metactl("backup", "now", "--endpoints", leader.grpc_address))

    def replace_nodes(self) -> Iterator[str]:
        """While both releases run, a leader of each continues the archive of the other, and refuses `cascade_key`."""
        for node in self.nodes:
            self.start(node, self.old)
        self.lead_and_back_up(self.nodes[0])
        wait_for("the feature delete_first", lambda: switch_on(self.nodes[0], "delete_first") == 200)
        for node in self.nodes:
            node.stop()
            self.start(node, self.new)
            for leader in (node, self.nodes[-1]) if node is not self.nodes[-1] else ():
                self.lead_and_back_up(leader)
                status = switch_on(leader, "cascade_key")
                if status != (409 if leader is node else 400) or "cascade_key" in enabled_at(leader):
                    yield f"node {leader.id} answered {status} to cascade_key while node {self.nodes[-1].id} ran the previous release"

    def check_archive(self) -> Iterator[str]:
        """The archive is one history with all its full backups, and the tools of both releases restore its end."""
        archives.wait_archived(self.nodes, self.archive)
        if len(archives.histories_of(self.archive)) != 1:
            yield "the upgrade has begun a new history in the archive"
        verified = metactl("backup", "verify", self.archive, "--json")
        if verified.returncode != 0 or "WARN" in verified.stderr or json.loads(verified.stdout)["full_backups"] < self.writes:
            yield f"the archive is not whole: {verified.stdout} {verified.stderr}"
        self.lead_and_back_up(self.nodes[0])
        # The previous release does not see a binary full backup, so it needs the log up to the end.
        archives.archived_write(self.nodes, self.archive, "after the last full backup")
        for name, tool in ("this", metactl), ("the previous", self.old_tool):
            restored = tool("export", "--from", self.archive)
            if restored.returncode != 0 or keys_of(restored.stdout) != keys_of(self.nodes[0].export()):
                yield f"the tool of {name} release does not restore the archive's end: {restored.stderr}"

    def use_cascades(self) -> Iterator[str]:
        """Once cascades are stored, the previous release refuses the backup and each directory, and leaves the directory usable."""
        leader, stopped, killed = self.nodes
        wait_for("cascade_key to be accepted after the upgrade", lambda: switch_on(leader, "cascade_key") == 200)
        http2.answer(leader.grpc, "Transaction", BINDING, http2.log_in(leader.grpc))
        backup = leader.export()
        if "owner_cascade_id" not in backup:
            yield "the upgraded cluster has not bound a key"
        write(os.path.join(self.directory, "backup"), backup)
        if self.old_tool("verify", "--db", os.path.join(self.directory, "backup")).returncode == 0:
            yield "the previous release accepts a backup with cascades"
        wait_for("every node to have the cascade", lambda: sides.caught_up(self.nodes))
        # A killed node has the cascade only in its log, and a stopped one has it in its state.
        for node, end in (killed, killed.kill), (stopped, stopped.stop):
            end()
            yield from self.start_previous_release(node)
            self.start(node, self.new)
            if keys_of(node.export()) != keys_of(backup):
                yield f"node {node.id} has lost records after the previous release had stopped at its directory"

    def start_previous_release(self, node: Node) -> Iterator[str]:
        node.binaries = self.old
        node.start()
        wait_for(f"the previous release to stop or to serve at node {node.id}",
                 lambda: node.process.poll() is not None or node.ctl("get", "--key", "target").returncode == 0)
        if not node.process.poll():
            yield f"the previous release does not stop at the cascades of node {node.id}"
        print(f"the previous release at node {node.id}: {node.output().strip().splitlines()[-1]}", file=sys.stderr)
        node.kill()


def violated_rules(directory: str, old: str, new: str) -> list[str]:
    """Upgrades a cluster in `directory` from the programs in `old` to those in `new`."""
    upgrade = Upgrade(directory, old, new)
    try:
        return [*upgrade.replace_nodes(), *upgrade.check_archive(), *upgrade.use_cascades()]
    finally:
        for node in upgrade.nodes:
            node.kill()

"""Helpers that start a cluster with many keys, and that build transactions which touch all of those keys."""

import re
import subprocess
from collections.abc import Iterator, Mapping, Sequence

import harness
from http2 import answer, field, log_in

PREFIX = "p/"


def key_of(seq: int) -> str:
    return f"{PREFIX}{seq:09}"


def backup_lines(count: int, expire_at: int | None, owners: Mapping[int, int] = frozendict()) -> Iterator[str]:
    """Yields the lines of a backup that has `count` small records under PREFIX. `expire_at` is a Unix time in seconds.

    `owners` maps the seq of each target to that of its owner, which is also the owner's id.
    """

    def line(text: str) -> str:
        return '["state_machine/0",{' + text + "}]\n"

    yield '["header",{"DataHeader":{"key":"header","value":{"version":"V004"}}}]\n'
    yield line(f'"Sequences":{{"key":"generic-kv","value":{count + len(owners)}}}')
    yield line('"StateMachineMeta":{"key":"LastApplied","value":{"LogId":{"leader_id":{"term":1,"node_id":1},"index":5}}}')
    yield line('"StateMachineMeta":{"key":"LastMembership","value":{"Membership":{"log_id":null,'
               '"membership":{"configs":[[1]],"nodes":{"1":{}}}}}}')
    yield line('"Nodes":{"key":1,"value":{"name":"1","endpoint":{"addr":"127.0.0.1","port":1}}}')
    for seq in range(1, count + 1 if expire_at else 0):
        yield line(f'"Expire":{{"key":{{"time_ms":{expire_at}000,"seq":{seq}}},"value":{{"seq":{seq},"key":"{key_of(seq)}"}}}}')
    for seq, link in enumerate(sorted(f"__fd_cascade/{owner}/{key_of(target)}" for target, owner in owners.items()), count + 1):
        yield line(f'"GenericKV":{{"key":"{link}","value":{{"seq":{seq},"meta":null,"data":[]}}}}')
    ids = set(owners.values())
    for seq in range(1, count + 1):
        members = {"expire_at": expire_at, "cascade_id": seq if seq in ids else None, "owner_cascade_id": owners.get(seq)}
        text = ",".join(f'"{name}":{value}' for name, value in members.items() if value)
        meta = f"{{{text}}}" if text else "null"
        yield line(f'"GenericKV":{{"key":"{key_of(seq)}","value":{{"seq":{seq},"meta":{meta},"data":[1,2,3,4,5,6,7,8]}}}}')


def restore(nodes: Sequence[harness.Node], count: int, expire_at: int | None = None, owners: Mapping[int, int] = frozendict()) -> None:
    """Restores a backup of `count` records into the data directories of `nodes`, which must not be running."""
    command = [f"{harness.BIN}/databend-metactl", "restore"]
    for node in nodes:
        command += ["--raft-dir", f"{node.id}={node.raft_dir}", "--initial-cluster", f"{node.id}=localhost:{node.raft}"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, text=True) as tool:
        assert tool.stdin
        tool.stdin.writelines(backup_lines(count, expire_at, owners))
    assert tool.returncode == 0, "the restore failed"


def transact(node: harness.Node, request: bytes) -> bytes | None:
    """Sends a serialized TxnRequest. Returns the reply, or None if the call fails."""
    return answer(node.grpc, "Transaction", request, log_in(node.grpc))


def put(key: str) -> bytes:
    return field(2, field(2, field(1, key.encode()) + field(2, b"v")))


def delete(key: str) -> bytes:
    return field(2, field(3, field(1, key.encode())))


def delete_by_prefix() -> bytes:
    return field(2, field(4, field(1, PREFIX.encode())))


def unless_prefix_has(count: int) -> bytes:
    """Returns a condition that holds unless PREFIX has exactly `count` keys, so the node must count them all. Requires: `count` is below 2^28."""
    number = bytes(count >> shift & 127 | 128 for shift in (0, 7, 14)) + bytes([count >> 21])
    not_equal, keys_with_prefix = b"\x20\x05", b"\x28"
    return field(1, field(1, PREFIX.encode()) + not_equal + keys_with_prefix + number)


def peak_memory_mib(node: harness.Node) -> int:
    found = re.search(r"VmHWM:\s*(\d+)", harness.read(f"/proc/{node.process.pid}/status"))
    assert found
    return int(found[1]) >> 10

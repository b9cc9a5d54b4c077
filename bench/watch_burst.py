"""The two runs of bench/watch-fanout in which many writes meet many watches of one range.

The client speaks HTTP/2 itself and counts bytes, so that it costs less than the server.
"""

import os
import re
import select
import signal
import struct
from typing import Any

import sides  # noqa: F401  (it puts the harness on the path)
import http2
from harness import Node, read

WATCHES_PER_CONNECTION = 100
WRITES_PER_CONNECTION = 100
WINDOW = (1 << 31) - 1
PAUSED_WRITES = 150_000


class Client(http2.Connection):
    """A connection that counts the headers, the ended calls and the body bytes that it has read."""

    def __init__(self, port: int, window: int = WINDOW) -> None:
        super().__init__(port, (http2.INITIAL_WINDOW, window))
        self.socket.sendall(http2.frame(http2.WINDOW_UPDATE, 0, 0, struct.pack(">I", WINDOW - 65535)))
        self.begun = self.ended = self.body_bytes = 0
        self.rest = b""

    def fileno(self) -> int:
        return self.socket.fileno()

    def receive(self) -> None:
        more = self.socket.recv(1 << 20)
        if not more:
            raise ConnectionError("the node has closed a connection")
        data, at = self.rest + more, 0
        while len(data) - at >= 9 + (size := int.from_bytes(data[at:at + 3], "big")):
            self.body_bytes += size * (data[at + 3] == http2.DATA)
            self.begun += data[at + 3] == http2.HEADERS
            self.ended += data[at + 3] == http2.HEADERS and data[at + 4] & http2.END_STREAM
            at += 9 + size
        self.rest = data[at:]


def watch(node: Node, token: bytes, count: int, window: int) -> Client:
    client = Client(node.grpc, window)
    for _ in range(count):
        client.send_request("Watch", http2.field(1, b"queue/") + http2.field(2, b"queue0"), token)
    while client.begun < count:
        client.receive()
    return client


def write_at_once(node: Node, token: bytes, numbers: range) -> None:
    """Puts one key for each number. The node is paused meanwhile, so that the writes arrive together."""
    writers = {first: Client(node.grpc) for first in numbers[::WRITES_PER_CONNECTION]}
    node.process.send_signal(signal.SIGSTOP)
    for first, writer in writers.items():
        for number in range(first, first + WRITES_PER_CONNECTION):
            put = http2.field(1, b"queue/%08d" % number) + http2.field(2, b"v" * 50)
            writer.send_request("Transaction", http2.field(2, http2.field(2, put)), token)
    node.process.send_signal(signal.SIGCONT)
    for writer in writers.values():
        with writer:
            while writer.ended < WRITES_PER_CONNECTION:
                writer.receive()


def cpu_seconds(node: Node) -> float:
    tasks = f"/proc/{node.process.pid}/task"
    return sum(int(read(f"{tasks}/{task}/schedstat").split()[0]) for task in os.listdir(tasks)) / 1e9


def metric(node: Node, name: str) -> float:
    return float(re.findall(rf"^metasrv_{name} (\S+)$", node.http("/v1/metrics")[1], re.MULTILINE)[0])


def turns_above(node: Node) -> dict[int, int]:
    """Returns, for each bound of the loop's histogram in milliseconds, how many turns have taken longer."""
    page = node.http("/v1/metrics")[1]
    within = {float(bound): int(float(count)) for bound, count in re.findall(r'loop_turn_ms_bucket\{le="([^"]+)"\} (\S+)', page)}
    total = within.pop(float("inf"))
    return {int(bound): total - count for bound, count in within.items()}


def burst(node: Node, watches: int, writes: int) -> dict[str, Any]:
    """Measures the longest turn and the CPU time for each event, until every watch has every write."""
    token = http2.log_in(node.grpc)
    clients = [watch(node, token, WATCHES_PER_CONNECTION, WINDOW) for _ in range(watches // WATCHES_PER_CONNECTION)]
    turns, began = turns_above(node), cpu_seconds(node)
    write_at_once(node, token, range(writes))
    # All watches get the same bytes, so they are complete when the node has sent every event and all have read as much.
    while metric(node, "meta_network_watch_change_total") < watches * writes or len({client.body_bytes for client in clients}) > 1:
        while ready := select.select(clients, [], [], 0.1)[0]:
            for client in ready:
                client.receive()
        if any(client.ended for client in clients):
            raise RuntimeError("the node has ended a watch that reads")
    seconds = cpu_seconds(node) - began
    bounds = [bound for bound, count in turns_above(node).items() if count == turns[bound]]
    return {"watches": watches, "writes": writes, "longest_turn_ms_at_most": min(bounds, default=None),
            "cpu_ns_per_event": round(seconds * 1e9 / (watches * writes))}


def paused(node: Node, watches: int) -> dict[str, Any]:
    """Measures the node's peak memory while no watch reads."""
    token = http2.log_in(node.grpc)
    clients = [watch(node, token, WATCHES_PER_CONNECTION, 65535) for _ in range(watches // WATCHES_PER_CONNECTION)]
    budget, peak = metric(node, "server_memory_budget_bytes") / (1 << 20), 0
    for first in range(0, PAUSED_WRITES, 1000):
        write_at_once(node, token, range(first, first + 1000))
        peak = max(peak, int(re.findall(r"RssAnon:\s+(\d+)", read(f"/proc/{node.process.pid}/status"))[0]) >> 10)
        if peak > budget:
            break
    return {"watches": len(clients) * WATCHES_PER_CONNECTION, "writes": first + 1000, "budget_mib": int(budget), "peak_mib": peak}

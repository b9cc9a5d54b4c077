"""A client that is bound to one node, for the benchmarks that measure what clients observe."""

import os
import subprocess

import sides
from harness import Node


class Client:
    """Sends requests to one node through a `register-client` process, which runs them one at a time."""

    def __init__(self, node: Node, build: str = sides.RELEASE) -> None:
        self.process = subprocess.Popen([os.path.join(build, "bench", "register-client"), node.grpc_address],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        assert self.process.stdin and self.process.stdout
        self.requests, self.replies = self.process.stdin, self.process.stdout

    def send(self, line: str) -> None:
        self.requests.write(line + "\n")
        self.requests.flush()

    def receive(self) -> str:
        return self.replies.readline().strip()

    def ask(self, line: str) -> str:
        self.send(line)
        return self.receive()

    def close(self) -> None:
        self.requests.close()
        self.process.wait()

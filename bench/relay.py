"""A TCP relay that delays every byte. It adds distance between nodes without root and without the kernel's netem."""

import collections
import contextlib
import select
import socket
import threading
import time

Address = tuple[str, int]
IDLE_SECONDS = 0.05  # how soon the relay notices a new listener, or that it must stop


class Relay(contextlib.AbstractContextManager["Relay"]):
    """Forwards connections on one thread. Each direction is delayed by `delay` seconds, and by the thread's wake-up."""

    def __init__(self, delay: float) -> None:
        self.delay = delay
        self.targets: dict[socket.socket, Address] = {}  # by listener
        self.partners: dict[socket.socket, socket.socket] = {}  # where the bytes of each open socket go
        self.delayed: collections.deque[tuple[float, socket.socket, bytes]] = collections.deque()  # empty bytes end the connection
        self.is_running = True
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def __exit__(self, *_: object) -> None:
        self.is_running = False
        self.thread.join()
        for open_socket in (*self.targets, *self.partners):
            open_socket.close()

    def forward(self, source: Address, target: Address) -> None:
        self.targets = self.targets | {socket.create_server(source): target}

    def run(self) -> None:
        while self.is_running:
            timeout = max(self.delayed[0][0] - time.monotonic(), 0) if self.delayed else IDLE_SECONDS
            # Unlike poll and epoll, select takes its timeout in microseconds.
            for ready in select.select([*self.targets, *self.partners], [], [], timeout)[0]:
                if ready in self.targets:
                    self.accept(ready)
                else:
                    self.receive(ready)
            while self.delayed and self.delayed[0][0] <= time.monotonic():
                self.deliver(*self.delayed.popleft()[1:])

    def accept(self, listener: socket.socket) -> None:
        inbound = listener.accept()[0]
        try:
            outbound = socket.create_connection(self.targets[listener])
        except ConnectionRefusedError:
            return inbound.close()
        for end in (inbound, outbound):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.partners |= {inbound: outbound, outbound: inbound}

    def receive(self, source: socket.socket) -> None:
        data = b""
        with contextlib.suppress(ConnectionError):
            data = source.recv(1 << 18)
        self.delayed.append((time.monotonic() + self.delay, self.partners[source], data))
        if not data:
            del self.partners[source]
            source.close()

    def deliver(self, destination: socket.socket, data: bytes) -> None:
        with contextlib.suppress(OSError):  # The destination has closed its connection meanwhile.
            if data:
                destination.sendall(data)
            else:
                destination.shutdown(socket.SHUT_WR)

"""The clients of the VIP, and the application behind the proxy. They know nothing of Baton."""

import asyncio
import contextlib
import itertools
import socket
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import namespaces
from pairs import VIP

# In seconds: between two new clients, and until one gives up, which is before it would repeat its SYN.
SPACING, PATIENCE = 0.02, 0.9
QUERY: bytes = b"\0\1\1\0\0\1\0\0\0\0\0\0\3www\7example\3com\0\0\1\0\1"
UPGRADE: bytes = b"GET /socket HTTP/1.1\r\nHost: lab\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n"
UPGRADED: bytes = b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n"
PING, PONG = b"\x89\x80\0\0\0\0", b"\x8a\0"
# A websocket on an earlier visitor's port could meet that socket in TIME_WAIT, which is a stated limit of the resets.
PORTS: Iterator[int] = itertools.cycle(range(10000, 30000))


class Application(asyncio.Protocol):
    """It accepts websockets and answers pings. It never writes first, which would reveal a dead socket."""

    def connection_made(self, transport) -> None:
        self.transport = transport

    def data_received(self, data: bytes) -> None:
        self.transport.write(PONG if data == PING else UPGRADED)


def family(address: str) -> socket.AddressFamily:
    return socket.AF_INET6 if ":" in address else socket.AF_INET


async def exchange(client: socket.socket, address: tuple[str, int], request: bytes) -> bytes:
    loop = asyncio.get_running_loop()
    client.setblocking(False)
    async with asyncio.timeout(PATIENCE):
        await loop.sock_connect(client, address)
        await loop.sock_sendall(client, request)
        return await loop.sock_recv(client, 512)


class Visitors:
    """New clients of one service, which arrive at a steady rate."""

    def __init__(self, address: tuple[str, int], kind: socket.SocketKind, request: bytes, expected: bytes) -> None:
        self.address, self.kind, self.request, self.expected = address, kind, request, expected
        self.served: list[float] = [time.monotonic()]

    @staticmethod
    def of_both_services(vip: str) -> list["Visitors"]:
        return [
            Visitors((vip, 80), socket.SOCK_STREAM, b"GET / HTTP/1.0\r\n\r\n", b" 200 "),
            Visitors((vip, 53), socket.SOCK_DGRAM, QUERY, socket.inet_aton(VIP)),
        ]

    async def run(self) -> None:
        async with asyncio.TaskGroup() as clients:
            while True:
                clients.create_task(self.ask())
                await asyncio.sleep(SPACING)

    async def ask(self) -> None:
        with contextlib.suppress(OSError), socket.socket(family(self.address[0]), self.kind) as client:
            if self.expected in await exchange(client, self.address, self.request):
                self.served.append(time.monotonic())

    def outage(self, since: float) -> float:
        """The longest time without an answer, including one that still lasts."""
        times = itertools.pairwise([*self.served, time.monotonic()])
        return max(end - start for start, end in times if end > since)


class Websocket:
    """An idle client in a network namespace. It has no timeout, and reconnects after a close or a reset."""

    def __init__(self, vip: str, namespace: str) -> None:
        self.vip, self.namespace = vip, namespace
        self.connection: socket.socket | None = None
        self.breaks: int = 0
        self.has_pong: bool = False

    async def run(self) -> None:
        while True:
            with ThreadPoolExecutor(initializer=namespaces.enter, initargs=[self.namespace]) as inside:
                client = inside.submit(socket.socket, family(self.vip)).result()
            with contextlib.suppress(OSError), client:
                client.bind(("", next(PORTS)))
                if b" 101 " in await exchange(client, (self.vip, 80), UPGRADE):
                    self.connection = client
                    while await asyncio.get_running_loop().sock_recv(client, 512):
                        self.has_pong = True
            self.breaks += self.connection is not None
            self.connection = None
            await asyncio.sleep(0.2)

    async def is_alive(self) -> bool:
        """Sends a ping. A client that had hung is then reset, unless its packets are lost."""
        self.has_pong = False
        with contextlib.suppress(OSError):
            async with asyncio.timeout(5):
                while not (pinged := self.connection):
                    await asyncio.sleep(SPACING)
                pinged.send(PING)
                while self.connection is pinged and not self.has_pong:
                    await asyncio.sleep(SPACING)
        return self.has_pong

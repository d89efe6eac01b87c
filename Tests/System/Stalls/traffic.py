"""What a client sees of a pair: its lasting connections to the VIP, and which host claims that address.

Clients and servers of all pairs are sockets of one thread, which wakes once per tick. That keeps the measurement cheap.
"""

import contextlib
import dataclasses
import enum
import functools
import selectors
import socket
import struct
import time
from collections.abc import Callable

import namespaces
from pairs import ADDRESSES, MACS, VIP, Hosts

PORT: int = 7000
ETH_P_ARP: int = 0x0806
# In each tick one connection of each kind has its turn, so even a short takeover meets some.
TICK_SECONDS: float = 0.05
TURNS: int = 20
# A connection that has heard nothing for so many of its turns hangs. Unlike seconds, turns stop while this script does.
PATIENCE_TURNS: int = 30
# A client's first byte is its number, which is smaller than these. The server echoes every byte.
DATA, LAST = b"d", b"l"


class Kind(enum.IntEnum):
    WAITING = 0
    DOWNLOADING = 1
    CHATTING = 2


CONNECTIONS: int = TURNS * len(Kind)


class Phase(enum.Enum):
    CONNECTING = enum.auto()
    GREETING = enum.auto()
    OPEN = enum.auto()


@dataclasses.dataclass
class Client:
    link: socket.socket
    phase: Phase = Phase.CONNECTING
    silent_turns: int = 0


class Sockets:
    """Calls a function for each socket that is ready."""

    def __init__(self) -> None:
        self.selector = selectors.DefaultSelector()

    def watch(self, link: socket.socket, handle: Callable[[], None], event: int = selectors.EVENT_READ) -> None:
        link.setblocking(False)
        with contextlib.suppress(KeyError):
            self.selector.unregister(link)
        self.selector.register(link, event, handle)

    def abort(self, link: socket.socket) -> None:
        """Closes with a reset, so that nothing is retransmitted into a later tick."""
        self.selector.unregister(link)
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        link.close()

    def serve(self) -> None:
        # A request and its answer take a round each.
        for _ in range(2):
            for key, _ in self.selector.select(0):
                # An earlier function may have closed it.
                if self.selector.get_map().get(key.fd) is key:
                    key.data()


def receive(link: socket.socket) -> bytes:
    """Nothing if the connection has ended."""
    try:
        return link.recv(4096)
    except OSError:
        return b""


def send(link: socket.socket, data: bytes) -> None:
    """After an error the socket is readable, and its reader finds that it has ended."""
    with contextlib.suppress(OSError):
        link.send(data)


class Claims:
    """Follows the sender of ARP packets from the VIP. The kernel queues them, so a late reader misses no move."""

    def __init__(self, hosts: Hosts, sockets: Sockets, on_move: Callable[[str], None]) -> None:
        self.holder: str | None = None
        self.on_move = on_move
        namespaces.enter(hosts.name)
        self.link = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
        self.link.bind(("switch", ETH_P_ARP))
        sockets.watch(self.link, self.read)

    def read(self) -> None:
        with contextlib.suppress(BlockingIOError):
            while packet := self.link.recv(64):
                mac, address = packet[8:14].hex(":"), socket.inet_ntoa(packet[14:18])
                for host in ADDRESSES:
                    if address == VIP and mac == MACS[host] and host != self.holder:
                        self.holder = host
                        self.on_move(host)


class Server:
    """Echoes, and sends a byte to each downloading client in its turn."""

    def __init__(self, namespace: str, sockets: Sockets) -> None:
        self.sockets = sockets
        self.links: dict[int, socket.socket] = {}
        namespaces.enter(namespace)
        self.listener = socket.create_server(("", PORT), backlog=2 * CONNECTIONS)
        sockets.watch(self.listener, self.accept)

    def accept(self) -> None:
        with contextlib.suppress(BlockingIOError, ConnectionAbortedError):
            for _ in range(CONNECTIONS):
                link, _ = self.listener.accept()
                self.sockets.watch(link, functools.partial(self.greet, link))

    def greet(self, link: socket.socket) -> None:
        if not (data := receive(link)):
            self.sockets.abort(link)
            return
        number = data[0]
        if number in self.links:
            self.sockets.abort(self.links[number])
        self.links[number] = link
        self.sockets.watch(link, functools.partial(self.echo, number))
        send(link, data)

    def echo(self, number: int) -> None:
        if data := receive(self.links[number]):
            send(self.links[number], data)
        else:
            self.sockets.abort(self.links.pop(number))

    def tick(self, turn: int) -> None:
        if link := self.links.get(turn * len(Kind) + Kind.DOWNLOADING):
            send(link, DATA)


class Connections:
    """Keeps connections of each kind open. One that breaks is counted, and opened again in its next turn."""

    def __init__(self, hosts: Hosts, sockets: Sockets) -> None:
        self.namespace, self.sockets = hosts.name, sockets
        self.servers = [Server(hosts.namespace(host), sockets) for host in ADDRESSES]
        self.clients: dict[int, Client] = {}
        self.reset, self.hung, self.finished = 0, 0, 0
        namespaces.enter(self.namespace)

    @property
    def open(self) -> int:
        return sum(client.phase is Phase.OPEN for client in self.clients.values())

    def tick(self, turn: int) -> None:
        for server in self.servers:
            server.tick(turn)
        for kind in Kind:
            number = turn * len(Kind) + kind
            if not (client := self.clients.get(number)):
                self.connect(number)
            elif client.silent_turns >= PATIENCE_TURNS:
                self.hung += self.drop(number)
            elif kind is not Kind.WAITING or client.phase is not Phase.OPEN:
                client.silent_turns += 1
                if kind is Kind.CHATTING and client.phase is Phase.OPEN:
                    send(client.link, DATA)

    def connect(self, number: int) -> None:
        namespaces.enter(self.namespace)
        client = self.clients[number] = Client(socket.socket())
        self.sockets.watch(client.link, functools.partial(self.greet, number), selectors.EVENT_WRITE)
        client.link.connect_ex((VIP, PORT))

    def greet(self, number: int) -> None:
        client = self.clients[number]
        client.phase = Phase.GREETING
        self.sockets.watch(client.link, functools.partial(self.read, number))
        send(client.link, bytes([number]))

    def read(self, number: int) -> None:
        client = self.clients[number]
        if not (data := receive(client.link)):
            self.reset += self.drop(number)
        elif LAST in data:
            self.finished += self.drop(number)
        else:
            client.phase, client.silent_turns = Phase.OPEN, 0

    def drop(self, number: int) -> bool:
        """Whether it was open: an attempt that fails is no broken connection."""
        client = self.clients.pop(number)
        self.sockets.abort(client.link)
        return client.phase is Phase.OPEN


def finish(everyone: list[Connections], sockets: Sockets, seconds: float) -> None:
    """Asks once more on each connection, which alone shows that a waiting one is alive. The unanswered ones hang."""
    for connections in everyone:
        for number, client in list(connections.clients.items()):
            if client.phase is Phase.OPEN:
                send(client.link, LAST)
            else:
                connections.drop(number)
    for _ in range(round(seconds / TICK_SECONDS)):
        sockets.serve()
        if not any(connections.clients for connections in everyone):
            return
        time.sleep(TICK_SECONDS)
    for connections in everyone:
        connections.hung += connections.open

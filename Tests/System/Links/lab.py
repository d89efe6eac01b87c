"""A pair whose VIP is on a switch, with a direct cable as its second network, and the faults of that switch."""

import contextlib
import dataclasses
import ipaddress
import itertools
import json
import os
import select
import signal
import socket
import struct
import subprocess
import threading
import time

import namespaces
from namespaces import ip
from pairs import ADDRESSES, PRIORITIES, VIP, Hosts

CLIENT = "192.0.2.1"
CABLE = {"alpha": "198.51.100.11", "beta": "198.51.100.12"}
ECHO_PORT, DISCARD_PORT = 7, 9
ETH_P_ALL, ARP = 3, b"\x08\x06"
SO_TIMESTAMPNS, TIMESPEC = 35, struct.Struct("ll")
# In seconds: between two requests of the client, and until something that must happen counts as missing.
# Without an announcement, the client's ARP entry can stay wrong for 53 s.
PAUSE, PATIENCE = 0.02, 60

BATON = """
node: {host}
cluster: lab
key-file: ../{name}.key
nodes: {nodes}
{heartbeat}
groups:
  web:
    virtual-addresses: {vips}
    priority: {priorities}
"""


class Failure(Exception):
    pass


@dataclasses.dataclass(frozen=True)
class Setup:
    is_keepalived: bool = False
    # The networks that carry heartbeats.
    paths: tuple = ("switch", "cable")
    is_ipv6: bool = False
    has_own_address: bool = True
    # Whether the client is the hosts' default router.
    has_router: bool = False
    has_client: bool = True
    is_tracked: bool = True
    vips: int = 1
    # Whether the second network is the same switch, so that each host's second card answers ARP for the first.
    has_shared_switch: bool = False


class Pair(Hosts):
    """Leaves the calling thread in the switch's namespace."""

    def __init__(self, name, setup, options):
        super().__init__(name)
        self.setup, self.options = setup, options
        self.vip, self.prefix = self.in_family(VIP), 64 if setup.is_ipv6 else 24
        self.servers, self.answers, self.requests = {}, [], 0
        self.has_ended = threading.Event()
        subprocess.run([options.programs / "baton", "keygen", f"/run/{name}.key"], check=True, capture_output=True)
        self.connect_second_cards()
        family = socket.AF_INET6 if setup.is_ipv6 else socket.AF_INET
        for host in ADDRESSES:
            self.configure(host)
            namespaces.enter(self.namespace(host))
            server = socket.socket(family, socket.SOCK_DGRAM)
            server.bind(("", ECHO_PORT))
            self.servers[server] = host
            with open(self.folder(host) / "addresses", "w") as file:
                subprocess.Popen(["ip", "-oneline", "monitor", "address"], stdout=file)
        namespaces.enter(name)
        # Otherwise the client would answer ARP also on a port that has left the bridge.
        with open("/proc/sys/net/ipv4/conf/all/arp_ignore", "w") as file:
            file.write("1")
        if setup.is_ipv6:
            ip(name, f"address add {self.in_family(CLIENT)}/64 dev switch nodad")
        self.client = socket.socket(family, socket.SOCK_DGRAM)

    def connect_second_cards(self):
        if not self.setup.has_shared_switch:
            ip(self.namespace("alpha"), f"link add eth1 type veth peer name eth1 netns {self.namespace('beta')}")
            return
        for host in ADDRESSES:
            ip(self.name, f"link add {host}2 up master switch type veth peer name eth1 netns {self.namespace(host)}")

    def in_family(self, address):
        return address.replace("192.0.2.", "2001:db8::") if self.setup.is_ipv6 else address

    def configure(self, host):
        lines = [f"address add {CABLE[host]}/24 dev eth1", "link set eth1 up"]
        if self.setup.is_ipv6 or not self.setup.has_own_address:
            lines.append(f"address delete {ADDRESSES[host]}/24 dev eth0")
        if self.setup.is_ipv6 and self.setup.has_own_address:
            lines.append(f"address add {self.in_family(ADDRESSES[host])}/64 dev eth0 nodad")
        if self.setup.has_router:
            lines.append(f"route add default via {self.in_family(CLIENT)} dev eth0 onlink")
        ip(self.namespace(host), *lines)

    def boot(self, host):
        if self.setup.is_keepalived:
            self.start_keepalived(host, "")
            return
        paths = [ADDRESSES if path == "switch" else CABLE for path in self.setup.paths]
        addresses = [f"{ipaddress.ip_address(self.vip) - number}/{self.prefix}" for number in range(self.setup.vips)]
        vips = [{"address": address, "interface": "eth0", "track": self.setup.is_tracked} for address in addresses]
        text = BATON.format(
            host=host,
            name=self.name,
            nodes=json.dumps({node: {"addresses": [self.in_family(path[node]) for path in paths]} for node in CABLE}),
            # A stall of a busy machine must not count as a move.
            heartbeat="heartbeat: { timeout: 3s }" if self.options.short else "",
            vips=json.dumps(vips),
            priorities=json.dumps(PRIORITIES),
        )
        file = self.folder(host) / "baton.yaml"
        file.write_text(text)
        self.start(host, self.options.programs / "batond", "--config", file, "--runtime-directory", self.folder(host))

    def settle(self, *hosts):
        """Starts the hosts, and waits until the first is master and has finished its announcements."""
        for host in hosts:
            self.boot(host)
        self.expect(f"{hosts[0]} did not become master", lambda: self.holders() == [hosts[0]])
        self.watch(8)
        if self.setup.has_client:
            self.expect_answer(hosts[0])
        self.answers, self.requests = [], 0

    def baton(self, host, *words):
        command = [self.options.programs / "baton", *words, "--runtime-directory", self.folder(host)]
        inside = ["ip", "netns", "exec", self.namespace(host)]
        return subprocess.run([*inside, *command], check=False, capture_output=True, text=True, timeout=60)

    def end(self):
        self.has_ended.set()
        for host in ADDRESSES:
            self.switch_off(host)

    # Observations

    def changes(self, host):
        """How often the host has gained or lost the VIP. An odd number means that it has it."""
        count = 0
        for line in (self.folder(host) / "addresses").read_text().splitlines():
            if f" {self.vip}/" in line:
                count += line.startswith("Deleted") == bool(count % 2)
        return count

    def holders(self):
        return [host for host in ADDRESSES if self.changes(host) % 2]

    def watch(self, seconds):
        """Runs the client and the hosts' echo service, and notes when which host's answer arrived."""
        end = time.monotonic() + seconds
        while (now := time.monotonic()) < end:
            if self.setup.has_client:
                self.requests += 1
                send(self.client, b"?", (self.vip, ECHO_PORT))
            while (rest := now + PAUSE - time.monotonic()) > 0:
                for ready in select.select([self.client, *self.servers], [], [], rest)[0]:
                    data, sender = ready.recvfrom(16)
                    if ready is self.client:
                        self.answers.append((time.monotonic(), data.decode()))
                    else:
                        send(ready, self.servers[ready].encode(), sender)

    def expect(self, complaint, condition):
        end = time.monotonic() + PATIENCE
        while not condition():
            if time.monotonic() > end:
                raise Failure(complaint)
            self.watch(PAUSE)

    def expect_answer(self, host):
        count = len(self.answers)
        self.expect(f"no answer from {host}", lambda: len(self.answers) > count and self.answers[-1][1] == host)

    def longest_gap(self):
        times = [moment for moment, _ in self.answers] + [time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def sent_frames(self):
        links = [link for host in ADDRESSES for link in json.loads(ip(self.namespace(host), "-json -stats link"))]
        return sum(link["stats64"]["tx"]["packets"] for link in links if link["ifname"] != "lo")

    # Faults

    def block(self, host="alpha"):
        ip(self.name, f"link set {host} nomaster")

    def block_all(self):
        for host in ADDRESSES:
            self.block(host)

    def repair(self):
        ip(self.name, *(f"link set {host} master switch" for host in ADDRESSES))
        subprocess.run(["nft", "add table netdev port; delete table netdev port"], check=True)

    def drop(self, hook):
        """Drops one direction on alpha's switch port."""
        chain = f"chain lossy {{ type filter hook {hook} device alpha priority 0; policy drop; }}"
        subprocess.run(["nft", "-f", "-"], input=f"table netdev port {{\n{chain}\n}}\n", text=True, check=True)

    def misplace(self):
        """Moves alpha's port into a network in which a stranger broadcasts 20 ARP requests a second."""
        ip(self.name, "link add foreign up type bridge", "link set alpha master foreign")
        mac = bytes.fromhex("020000000099")
        hosts = mac + socket.inet_aton("203.0.113.1") + bytes(6) + socket.inet_aton("203.0.113.2")
        frame = b"\xff" * 6 + mac + ARP + bytes.fromhex("0001080006040001") + hosts
        self.keep_sending(socket.socket(socket.AF_PACKET, socket.SOCK_RAW), frame, ("foreign", 0), 0.05)

    def isolate(self):
        ip(self.name, *(f"link set {host} type bridge_slave isolated on" for host in ADDRESSES))

    def flood(self):
        """Limits alpha's port to 500 frames a second, and sends it four times as many."""
        # A queue that counts bytes would always have room for an ARP reply.
        for queue in ("root handle 1: tbf rate 1mbit burst 1600 limit 1600", "parent 1:1 pfifo limit 50"):
            subprocess.run(["tc", "qdisc", "add", "dev", "alpha", *queue.split()], check=True)
        self.keep_sending(socket.socket(type=socket.SOCK_DGRAM), bytes(208), (self.vip, DISCARD_PORT), 0.0005)

    def keep_sending(self, sender, data, destination, pause):
        def repeat():
            due = time.monotonic()
            while not self.has_ended.wait(due - time.monotonic()):
                send(sender, data, destination)
                due += pause

        threading.Thread(target=repeat, daemon=True).start()

    def switch_off(self, host="beta"):
        # A guardian that still ran would replace the agent.
        for order in (signal.SIGSTOP, signal.SIGKILL):
            for pid in namespaces.pids(self.namespace(host)):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, order)
        ip(self.namespace(host), "link set eth0 down", "link set eth1 down")

    def switch_client_off(self):
        ip(self.name, "address flush dev switch")


class Capture:
    """Counts the ARP frames that a host sends to its switch port."""

    def __init__(self, host):
        self.announcements = self.others = 0
        self.times = []
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
        self.socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        self.socket.bind((host, ETH_P_ALL))

    def read(self):
        while select.select([self.socket], [], [], 0)[0]:
            frame, extras, _, (_, _, direction, *_) = self.socket.recvmsg(64, socket.CMSG_SPACE(TIMESPEC.size))
            if frame[12:14] == ARP and direction != socket.PACKET_OUTGOING:
                is_gratuitous = frame[28:32] == frame[38:42]
                self.announcements += is_gratuitous
                self.others += not is_gratuitous
                seconds, nanoseconds = TIMESPEC.unpack(extras[0][2])
                self.times.append(seconds + nanoseconds / 1e9)
        return self

    def peak(self):
        """The most frames in any second."""
        return max((sum(start <= moment < start + 1 for moment in self.times) for start in self.times), default=0)


def send(sender, data, destination):
    # A fault can take the route away, or fill the socket's buffer.
    with contextlib.suppress(OSError):
        sender.sendto(data, socket.MSG_DONTWAIT, destination)

"""Generates a cluster from a seed, and writes it as Baton's file and as keepalived's.

Names, addresses, the groups that have an optional key, and the order of groups and keys depend on the seed. The share
of groups with each key does not, so the figures of two seeds are comparable.
"""

import ipaddress
import itertools
import random
import string
from dataclasses import dataclass, field

# A link has 255 virtual router IDs, so keepalived's further instances advertise on eth1, eth2 and so on.
ROUTERS_PER_LINK: int = 250
SERVERS_PER_SERVICE: int = 100
ACTION_TOKEN: str = "the-action-token-of-the-benchmarks-lab"
PRIORITIES: tuple[int, int] = (200, 100)


@dataclass
class Group:
    name: str
    vips: list[str]
    # Further lines of the group in Baton's file, and of the instance in keepalived's.
    keys: list[str] = field(default_factory=list)
    keywords: list[str] = field(default_factory=list)
    services: dict[str, list[str]] = field(default_factory=dict)


class Cluster:
    """The first node is preferred. The nodes, the client and the VIPs are in one /16."""

    def __init__(self, seed: str, groups: int, vips: int = 1) -> None:
        self.dice = random.Random(seed)
        self.serials = itertools.count()
        self.network = ipaddress.IPv4Network(f"10.{self.dice.randrange(1, 200)}.0.0/16")
        self.unused = self.dice.sample(range(1, 65535), 65534)
        self.cluster, self.client = self.name(), self.address()
        self.nodes = {self.name(): self.address() for _ in PRIORITIES}
        self.master, self.standby = self.nodes
        self.groups = [Group(self.name(), [self.address() for _ in range(vips)]) for _ in range(groups)]
        self.port = self.dice.randrange(8000, 9000)
        self.interval = 0.1
        # Further lines at the top level of Baton's file, and of keepalived's.
        self.keys: list[str] = ["control: { action-token-file: /etc/baton/action-token }"]
        self.blocks: list[str] = []

    def name(self) -> str:
        return "".join(self.dice.choices(string.ascii_lowercase, k=self.dice.randint(4, 12))) + str(next(self.serials))

    def address(self) -> str:
        return str(self.network[self.unused.pop()])

    def vips(self) -> list[str]:
        return [vip for group in self.groups for vip in group.vips]

    def any_group(self) -> Group:
        return self.dice.choice(self.groups)

    def some_groups(self, share: float) -> list[Group]:
        return self.dice.sample(self.groups, int(len(self.groups) * share))

    def mix_keys(self) -> None:
        for group in self.some_groups(0.1):
            route = f"{self.address().replace('10.', '11.', 1)}/32 via {self.client}"
            group.keys.append(f"routes: [{route}]")
            group.keywords.append(f"virtual_routes {{\n{route} dev eth0\n}}")
        for group in self.some_groups(0.2):
            seconds = self.dice.randint(60, 600)
            group.keys.append(f"announce: {{ refresh: {seconds}s }}")
            group.keywords.append(f"garp_master_refresh {seconds}")
        for group in self.some_groups(0.3):
            group.keys.append(f"availability-target: 99.{self.dice.randint(1, 99)}%")
        for group in self.some_groups(0.2):
            group.keys.append("reset-connections: false")

    def add_servers(self, count: int) -> None:
        """Gives the first group virtual services with so many real servers in all."""
        for _ in range(count // SERVERS_PER_SERVICE):
            self.groups[0].services[self.name()] = [self.address() for _ in range(SERVERS_PER_SERVICE)]

    def shuffled(self, lines: list[str], salt: str) -> list[str]:
        """The order is the same at each call, so that a file changes only where a case changes it."""
        return random.Random(self.cluster + salt).sample(lines, len(lines))

    def baton(self, has_aliases: bool = False) -> str:
        common = ["interface: eth0", f"priority: {{ {self.master}: {PRIORITIES[0]}, {self.standby}: {PRIORITIES[1]} }}"]
        lines = [
            f"cluster: {self.cluster}",
            "key-file: key",
            f"heartbeat: {{ interval: {self.interval * 1000:.0f}ms }}",
        ]
        lines += [
            *self.keys,
            "nodes:",
            *(f"  {node}: {{ address: {address} }}" for node, address in self.nodes.items()),
        ]
        if has_aliases:
            lines.append(f"x-common: &common {{ {', '.join(common)} }}")
            common = ["<<: *common"]
        lines.append("groups:")
        for group in self.groups:
            keys = [*common, *group.keys, "virtual-addresses:" + "".join(f"\n      - {vip}/16" for vip in group.vips)]
            if group.services:
                services = (
                    f"\n      {name}: {{ port: {port}, forwarding: dr, probe: off, servers: [{', '.join(servers)}] }}"
                    for port, (name, servers) in enumerate(group.services.items(), self.port)
                )
                keys.append("services:" + "".join(services))
            lines += [f"  {group.name}:", *(f"    {key}" for key in self.shuffled(keys, group.name))]
        return "\n".join(lines) + "\n"

    def keepalived(self, node: str) -> str:
        lines = ["global_defs {\nscript_user root\nenable_script_security\nvrrp_version 3\n}", *self.blocks]
        for number, group in enumerate(self.groups):
            link, router = divmod(number, ROUTERS_PER_LINK)
            device = "" if link == 0 else " dev eth0"
            first, *others = (f"{vip}/16{device}" for vip in group.vips)
            keywords = [f"virtual_router_id {router + 1}", f"advert_int {self.interval}", *group.keywords]
            keywords.append(f"priority {PRIORITIES[node == self.standby]}")
            lines += [f"vrrp_instance {group.name} {{", f"interface eth{link}", *self.shuffled(keywords, group.name)]
            lines += ["virtual_ipaddress {", first, "}"]
            # An advertisement has no room for thousands of addresses.
            lines += ["virtual_ipaddress_excluded {", *others, "}", "}"] if others else ["}"]
            for port, servers in enumerate(group.services.values(), self.port):
                lines.append(f"virtual_server {group.vips[0]} {port} {{\nlb_algo wlc\nlb_kind DR\nprotocol TCP")
                lines += [
                    f"real_server {server} {port} {{\nTCP_CHECK {{\nconnect_timeout 3\n}}\n}}" for server in servers
                ]
                lines.append("}")
        return "\n".join(lines) + "\n"

"""The lines of keepalived.conf that are compared.

The host has 192.0.2.11/24 and 2001:db8::11/64 on eth0, and no address on eth1. Each instance has the VIP 192.0.2.10/24.
"""

from typing import NamedTuple


class Case(NamedTuple):
    """A semicolon separates lines. `host` has commands of `ip` that prepare the host."""

    address: str = ""
    route: str = ""
    rule: str = ""
    host: str = ""


V4: str = "198.51.100.10/24 dev eth1"
V6: str = "2001:db8:1::10/64 dev eth1"
PREFERRED: str = f"{V6} preferred_lft forever"
FAR: str = "203.0.113.0/24"
ROUTE: str = f"{FAR} via 192.0.2.1"
TABLE: str = f"{ROUTE} src 192.0.2.10 table 100"
DEFAULT4: str = "route add default via 192.0.2.1"
DEFAULT6: str = "route add default via 2001:db8::1"

ADDRESSES: dict[str, Case] = {
    "in the host's subnet": Case(host=DEFAULT4),
    "without a prefix": Case("192.0.2.20; 198.51.100.10 dev eth1"),
    "with a mask": Case("198.51.100.10/255.255.255.0 dev eth1"),
    "with a longer prefix than the host's": Case("192.0.2.20/25"),
    "with a shorter prefix than the host's": Case("192.0.2.20/23"),
    "alone on its interface": Case(V4, "default via 198.51.100.1"),
    "beside a node address": Case("198.51.100.2/30", "default via 198.51.100.1"),
    "beside another subnet": Case(V4, "default via 198.51.100.1", host="address add 10.0.0.1/24 dev eth1"),
    "in a subnet of another interface": Case("192.0.2.20/24 dev eth1"),
    "twice in a subnet": Case(f"198.51.100.20/24 dev eth1; {V4}", "default via 198.51.100.1"),
    "on lo": Case("198.51.100.10/32 dev lo"),
    "on lo with a prefix": Case("198.51.100.10/24 dev lo"),
    "label": Case(f"192.0.2.20/24 label eth0:dns; {V4} label eth1:1"),
    "label of any form": Case(f"{V4} label public"),
    "label in IPv6": Case(f"{PREFERRED} label eth1:1"),
    "brd": Case(f"{V4} brd +"),
    "broadcast": Case(f"{V4} broadcast 198.51.100.127"),
    "scope global": Case(f"{V4} scope global"),
    "scope link": Case(f"{V4} scope link", "default via 198.51.100.1"),
    "scope host": Case(f"{V4} scope host"),
    "no_track": Case(f"{V4} no_track"),
    "noprefixroute": Case(f"{V4} noprefixroute", host=DEFAULT4),
    "noprefixroute in IPv6": Case(f"{PREFERRED} noprefixroute", host=DEFAULT6),
    "IPv6 in the host's subnet": Case("2001:db8::10/64", host=DEFAULT6),
    "IPv6 without a prefix": Case("2001:db8::10", host=DEFAULT6),
    "IPv6 alone on its interface": Case(V6),
    "IPv6 towards a router": Case(V6, "::/0 via 2001:db8:1::1 dev eth1"),
    "IPv6 link-local": Case("fe80::10/64 dev eth1"),
    "preferred_lft forever": Case(PREFERRED, "::/0 via 2001:db8:1::1 dev eth1"),
    "preferred_lft in the host's subnet": Case("2001:db8::10/64 preferred_lft forever", host=DEFAULT6),
    "preferred_lft without a prefix": Case("2001:db8::10 preferred_lft forever", host=DEFAULT6),
    "preferred_lft 0": Case(f"{V6} preferred_lft 0"),
    "preferred_lft 600": Case(f"{V6} preferred_lft 600"),
    "preferred_lft in IPv4": Case(f"{V4} preferred_lft 0"),
    "home": Case(f"{PREFERRED} home"),
    "-nodad": Case(f"{PREFERRED} -nodad"),
    "mngtmpaddr": Case(f"{PREFERRED} mngtmpaddr"),
    "autojoin": Case(f"{V4} autojoin"),
}

ROUTES: dict[str, Case] = {
    "via": Case(route=f"to {ROUTE}; 10.1.0.0/16 gw 192.0.2.2; 10.2.0.1 via 192.0.2.3"),
    "via on another interface": Case(route=f"{FAR} via 10.0.0.2", host="address add 10.0.0.1/24 dev eth1"),
    "dev": Case(route=f"{FAR} dev eth1; 10.1.0.0/16 oif eth0 no_track"),
    "default": Case(route="default dev eth1"),
    "inet": Case(route=f"{FAR} via inet 192.0.2.1"),
    "inet6": Case(route="default via inet6 2001:db8::1"),
    "src": Case(route=f"src 192.0.2.10 {ROUTE}"),
    "src before the host's": Case(route="src 192.0.2.10 0.0.0.0/0 via 192.0.2.1 dev eth0", host=DEFAULT4),
    "src for the host's subnet": Case(route="192.0.2.0/24 dev eth0 src 192.0.2.10 scope link"),
    "before the host's": Case(V4, "default via 198.51.100.1", host=DEFAULT4),
    "before the host's to a network": Case(route=ROUTE, host=f"route add {FAR} via 192.0.2.2"),
    "src before another router": Case(V4, "default via 198.51.100.1 src 198.51.100.10", host=DEFAULT4),
    "src of a higher VIP": Case(f"{V4}; 198.51.100.20/32 dev eth1", "198.51.100.0/24 dev eth1 src 198.51.100.20"),
    "IPv6 beside the host's": Case(route="::/0 via 2001:db8::2", host=DEFAULT6),
    "IPv6 src": Case("2001:db8::10", "src 2001:db8::10 ::/0 via 2001:db8::1"),
    "IPv6 src before the host's": Case("2001:db8::10", "src 2001:db8::10 ::/0 via 2001:db8::1", host=DEFAULT6),
    "IPv6 metric": Case("2001:db8::10", "src 2001:db8::10 ::/0 via 2001:db8::1 metric 5", host=DEFAULT6),
    "metric": Case(route=f"{ROUTE} metric 5; {ROUTE} priority 6; {ROUTE} preference 7"),
    "table": Case(route=f"{TABLE}; {ROUTE} table 1000; {ROUTE} table main"),
    "mtu": Case(route=f"{ROUTE} mtu 1400"),
    "mtu lock": Case(route=f"{ROUTE} mtu lock 1400"),
    "onlink": Case(route=f"{FAR} via 10.0.0.2 dev eth0 onlink"),
    "scope": Case(route=f"{ROUTE} scope global; 10.1.0.0/16 dev eth1 scope link"),
    "scope host": Case(route=f"{FAR} dev eth0 scope host"),
    "protocol": Case(route=f"{ROUTE} protocol static no_track"),
    "proto": Case(route=f"{ROUTE} proto static"),
}

RULES: dict[str, Case] = {
    name: Case(route=TABLE, rule=lines)
    for name, lines in {
        "from": "from 192.0.2.10 table 100 priority 50; from 2001:db8::/64 lookup 100 preference 51",
        "from all": "from all table 100 order 50",
        "to": f"to {FAR} table 100 priority 50 no_track",
        "iif": "iif eth1 table 100 priority 50; dev lo table 100 priority 51",
        "fwmark": "fwmark 7 table 100 priority 50; fwmark 0x10 table 100 priority 51",
        "inet": "inet fwmark 7 table 100 priority 50; inet6 fwmark 8 table 100 priority 50",
        "inet at the end": "fwmark 7 table 100 priority 50 inet; fwmark 8 table 100 priority 50 inet6",
        "proto": f"to {FAR} table 100 priority 50 proto 4",
        "without a priority": f"to {FAR} table 100; from 2001:db8::/64 table 100; from 192.0.2.10 table 101",
        "protocol": f"to {FAR} table 100 priority 50 protocol 4 no_track",
    }.items()
}

CASES: dict[str, Case] = {
    f"{block} {name}": case
    for block, cases in {"address": ADDRESSES, "route": ROUTES, "rule": RULES}.items()
    for name, case in cases.items()
}

"""Reads a host's addresses, routes, rules and source addresses as facts that can be compared one by one."""

import json
import subprocess
from typing import Any

import namespaces

# The properties of each object, by its kind and name.
State = dict[tuple[str, str], dict[str, Any]]

DESTINATIONS: tuple[str, ...] = (
    *("192.0.2.1", "192.0.3.1", "198.51.100.1", "203.0.113.5"),
    *("2001:db8::1", "2001:db8:1::1", "2001:db8:99::5", "fe80::1 dev eth1"),
)


def listed(namespace: str, command: str) -> Any:
    return json.loads(namespaces.ip(namespace, f"-json -details {command}"))


def addresses(namespace: str) -> State:
    state: State = {}
    for link in listed(namespace, "address"):
        for entry in link["addr_info"]:
            # These count down. The flags `dynamic` and `deprecated` say what matters.
            del entry["valid_life_time"], entry["preferred_life_time"]
            add(state, "address", f"{entry.pop('local')} on {link['ifname']}", entry)
    return state


def add(state: State, kind: str, name: str, entry: dict[str, Any]) -> None:
    """Objects of the same name are told apart by their order, in which the kernel tries them."""
    while (kind, name) in state:
        name += ", next"
    state[kind, name] = entry


def source(namespace: str, destination: str) -> dict[str, Any]:
    command = ["ip", "-n", namespace, "-json", "route", "get", *destination.split()]
    route = json.loads(subprocess.run(command, check=False, capture_output=True).stdout or "[{}]")[0]
    return {"path": " ".join(route[key] for key in ("prefsrc", "dev", "gateway") if key in route) or "unreachable"}


def read(namespace: str) -> State:
    state = addresses(namespace)
    for family in "46":
        for entry in listed(namespace, f"-{family} route show table all"):
            if "metrics" in entry:
                # The JSON omits the lock.
                text = namespaces.ip(namespace, f"-{family} route show {entry['dst']} table {entry['table']}")
                entry["locked"] = " lock " in text
            kind, table = entry.pop("type"), entry.pop("table")
            name = entry.pop("dst").replace("default", "0.0.0.0/0" if family == "4" else "::/0")
            name += f" on {entry.pop('dev', 'several')}" + ("" if table in ("main", "local") else f" table {table}")
            entry.pop("expires", None)
            add(state, "route" if kind == "unicast" else f"{kind} route", name, entry)
        for entry in listed(namespace, f"-{family} rule"):
            add(state, "rule", f"{entry.pop('priority')} of IPv{family}", entry)
    for destination in DESTINATIONS:
        state["source", f"to {destination}"] = source(namespace, destination)
    return state

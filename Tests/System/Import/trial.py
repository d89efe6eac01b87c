"""Runs one case on two equal hosts, one with keepalived and one with the imported file."""

import pathlib
import subprocess
import time
from typing import NamedTuple

import kernel
import namespaces
import pairs
from cases import Case

HOST: str = "alpha"
BLOCKS: dict[str, str] = {"address": "virtual_ipaddress_excluded", "route": "virtual_routes", "rule": "virtual_rules"}


class Failure(Exception):
    """The case could not be compared."""


class Difference(NamedTuple):
    phase: str
    kind: str
    name: str
    aspect: str
    keepalived: object
    baton: object

    def __str__(self) -> str:
        return f"{self.kind} {self.name}: {self.aspect} {self.keepalived} → {self.baton}"


def lines(text: str) -> list[str]:
    return [line.strip() for line in text.split(";") if line]


def instance(case: Case) -> str:
    blocks = [[f"{block} {{", *lines(getattr(case, key)), "}"] for key, block in BLOCKS.items() if getattr(case, key)]
    return "\n".join(line for block in blocks for line in block)


def run_import(programs: pathlib.Path, file: pathlib.Path, output: str) -> subprocess.CompletedProcess[str]:
    nodes = [word for host, address in pairs.ADDRESSES.items() for word in ("--node", f"{host}={address}")]
    command = [str(programs / "baton"), "import", "keepalived", str(file), *nodes, "--verbose", "--output", output]
    return subprocess.run(command, check=False, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def prepare(name: str, case: Case) -> pairs.Hosts:
    hosts = pairs.Hosts(name)
    own = hosts.namespace(HOST)
    namespaces.ip(name, f"link add second up type veth peer name eth1 address 02:00:00:00:01:11 netns {own}")
    namespaces.ip(own, "link set eth1 up", "address add 2001:db8::11/64 dev eth0 nodad", *lines(case.host))
    return hosts


def settled(hosts: pairs.Hosts, daemon: subprocess.Popen[bytes]) -> kernel.State:
    """Waits until the host is master, and nothing changes any more."""
    earlier = None
    for _ in range(40):
        time.sleep(1.5)
        if daemon.poll() is not None:
            break
        held = kernel.addresses(hosts.namespace(HOST))
        if ("address", f"{pairs.VIP} on eth0") in held and not any("tentative" in entry for entry in held.values()):
            state = kernel.read(hosts.namespace(HOST))
            if state == earlier:
                return state
            earlier = state
    raise Failure(
        f"{hosts.name} did not settle as master (exit status {daemon.poll()}):\n{hosts.log(HOST).read_text()}"
    )


def compare(phase: str, old: kernel.State, new: kernel.State) -> list[Difference]:
    found = []
    for key in sorted(old.keys() | new.keys()):
        if key not in old or key not in new:
            found.append(Difference(phase, *key, "exists", key in old, key in new))
            continue
        for aspect in sorted(old[key].keys() | new[key].keys()):
            if old[key].get(aspect) != new[key].get(aspect):
                found.append(Difference(phase, *key, aspect, old[key].get(aspect), new[key].get(aspect)))
    return found


def run(programs: pathlib.Path, number: int, case: Case) -> tuple[list[Difference], str]:
    """Returns the differences, and the import's report."""
    old, new = prepare(f"keepalived{number}", case), prepare(f"baton{number}", case)
    daemons = {old: old.start_keepalived(HOST, instance(case))}
    try:
        folder = new.folder(HOST)
        file = folder / "baton.yaml"
        report = run_import(programs, old.folder(HOST) / "keepalived.conf", str(file)).stdout
        if not file.exists():
            raise Failure(f"the import wrote no file:\n{report}")
        if not (folder / "key").exists():
            subprocess.run([programs / "baton", "keygen", folder / "key"], check=True, capture_output=True)
        file.write_text(f"{file.read_text()}node: {HOST}\n")
        daemons[new] = new.start(HOST, programs / "batond", "--config", file, "--runtime-directory", folder)
        found = compare("master", settled(old, daemons[old]), settled(new, daemons[new]))
    finally:
        for daemon in daemons.values():
            daemon.terminate()
        for daemon in daemons.values():
            daemon.wait(60)
    return found + compare("released", kernel.read(old.namespace(HOST)), kernel.read(new.namespace(HOST))), report

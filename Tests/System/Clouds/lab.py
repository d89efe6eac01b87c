"""Two hosts in network namespaces. The suite's own namespace is their switch, their cloud and their client."""

import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import Any

import guide
import hetzner_standin
from standin import ADDRESS, HOSTS, Cloud

sys.path.insert(0, str(guide.ROOT / ".build/python-clouds"))
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
import namespaces
import waiting

PROVIDERS: pathlib.Path = guide.ROOT / "etc/shipped/providers"
SERVICE: str = """
import socket, sys
server = socket.create_server(("", 80))
while True:
    with server.accept()[0] as client:
        client.sendall(sys.argv[1].encode())
"""


class Failed(Exception):
    pass


def expect(condition: object, problem: str) -> None:
    if not condition:
        raise Failed(problem)


wait_for = waiting.Waiter(Failed, seconds=60, pause=0.2)


def run(*command: object, text: str | None = None) -> str:
    return subprocess.run(list(map(str, command)), input=text, check=True, stdout=subprocess.PIPE, text=True).stdout


def make_cloud(kind: str, directory: pathlib.Path) -> Cloud:
    if guide.PROGRAMS[kind] == "hetzner":
        return hetzner_standin.Hetzner(kind, guide.address(kind), directory)
    # Only now, because moto takes seconds to load.
    import aws_standin

    return aws_standin.AWS(kind, guide.address(kind))


def make_network() -> None:
    namespaces.add_switch(None, ADDRESS)
    for host, address in HOSTS.items():
        namespaces.add(host)
        namespaces.plug(None, host, host, address, mac=f"02:00:00:00:00:{address[-2:]}")


@contextlib.contextmanager
def dropping(protocol: str, port: int) -> Iterator[None]:
    """Neither host hears anything from this port."""
    rules = (
        f"table inet fault {{ chain input {{ type filter hook input priority 0; {protocol} sport {port} drop; }}; }}"
    )
    for host in HOSTS:
        run("ip", "netns", "exec", host, "nft", "-f", "-", text=rules)
    try:
        yield
    finally:
        for host in HOSTS:
            run("ip", "netns", "exec", host, "nft", "delete", "table", "inet", "fault")


class Hosts:
    """Two daemons with one of the guide's groups, under the name `web`."""

    def __init__(self, programs: pathlib.Path, directory: pathlib.Path) -> None:
        self.programs, self.directory = programs, directory
        self.processes: list[subprocess.Popen[bytes]] = []

    def launch(self, kind: str, adapt: Callable[[str, dict[str, Any]], None] = lambda host, group: None) -> None:
        """Starts alpha first, so that it is master."""
        # Only here, since `make test` runs cases without daemons and does not install it.
        import yaml

        run(self.programs / "baton", "keygen", self.directory / "key")
        nodes = {name: {"address": address} for name, address in HOSTS.items()}
        for host in HOSTS:
            (group,) = yaml.safe_load(guide.group(kind)).values()
            adapt(host, group)
            # The SDKs' start can keep a small machine busy for longer than the default lease.
            top = {"cluster": "cloud", "node": host, "key-file": "key", "heartbeat": {"interval": "500ms"}}
            file = self.directory / f"{host}.yaml"
            file.write_text(yaml.safe_dump({**top, "nodes": nodes, "groups": self.groups(group)}, width=1000))
            self.spawn(host, "/usr/bin/python3", "-c", SERVICE, host)
            self.spawn(host, self.programs / "batond", "--config", file, "--runtime-directory", self.directory / host)
            state = "master" if host == "alpha" else "backup"
            wait_for(f"{host} to be {state}", lambda host=host, state=state: self.group(host).get("state") == state)

    def groups(self, group: dict[str, Any]) -> dict[str, Any]:
        return {"web": group}

    def spawn(self, host: str, *command: object) -> None:
        with (self.directory / f"{host}.log").open("ab") as log:
            line = ["ip", "netns", "exec", host, *map(str, command)]
            self.processes.append(subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=log, stderr=log))

    def power_off(self, host: str) -> None:
        """Stops all of the host's processes first, since they would restart each other or say goodbye."""

        def send(number: signal.Signals) -> list[int]:
            pids = namespaces.pids(host)
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)
            return pids

        run("ip", "link", "set", host, "nomaster")
        send(signal.SIGSTOP)
        wait_for(f"the end of {host}'s processes", lambda: not send(signal.SIGKILL))

    def close(self) -> None:
        for host in HOSTS:
            self.power_off(host)
            run("ip", "netns", "exec", host, "nft", "flush", "ruleset")
            run("ip", "-n", host, "address", "flush", "dev", "eth0", "scope", "global")
            run("ip", "-n", host, "address", "add", f"{HOSTS[host]}/24", "dev", "eth0")
            run("ip", "link", "set", host, "master", "switch")
        for process in self.processes:
            process.wait()

    def baton(self, host: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [self.programs / "baton", *arguments, "--runtime-directory", self.directory / host]
        return subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)

    def group(self, host: str) -> dict[str, Any]:
        output = self.baton(host, "status", "--json").stdout
        return json.loads(output or "{}").get("groups", [{}])[0]


class Pair(Hosts):
    """Hosts in a cloud."""

    def __init__(self, programs: pathlib.Path, directory: pathlib.Path, cloud: Cloud) -> None:
        super().__init__(programs, directory)
        self.cloud = cloud

    def start(self, **timing: str) -> None:
        """Returns when the client reaches alpha, and alpha has seen that the cloud agrees."""

        def adapt(host: str, group: dict[str, Any]) -> None:
            provider = group["provider"] if isinstance(group["provider"], dict) else {"command": group["provider"]}
            program, *arguments = provider["command"]
            provider["command"] = [str(PROVIDERS / pathlib.Path(program).name), *arguments, *self.cloud.options(host)]
            group["provider"] = provider | {key.replace("_", "-"): value for key, value in timing.items()}

        self.launch(self.cloud.kind, adapt)
        self.await_service("alpha")

    def close(self) -> None:
        super().close()
        self.cloud.deliver.set()

    def provider(self, host: str) -> dict[str, Any]:
        return self.group(host).get("provider") or {}

    def failure(self, host: str) -> str | None:
        return (self.provider(host).get("failure") or {}).get("kind")

    def answering(self) -> str | None:
        """Who answers a client, whose packets go where the cloud points and never where ARP does."""
        if not (holder := self.cloud.holder()):
            return None
        # The cloud translates an Elastic IP to the host's own address.
        target = HOSTS[holder] if self.cloud.kind == "elastic" else self.cloud.address
        run("ip", "route", "replace", self.cloud.address, "via", HOSTS[holder])
        try:
            with socket.create_connection((target, 80), timeout=1) as connection:
                return connection.recv(16).decode()
        except OSError:
            return None

    def await_service(self, host: str) -> None:
        wait_for(f"the client to reach {host}", lambda: self.answering() == host)
        wait_for(f"{host} to see the address here", lambda: self.provider(host).get("view") == "here")

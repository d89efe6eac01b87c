"""Two hosts with their own /etc, /run and host name, under Baton or keepalived. The suite itself is their client."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

import namespaces
import processes
from inputs import ACTION_TOKEN, ROUTERS_PER_LINK, Cluster
from waiting import Waiter

CONFIGURATION: str = "/etc/baton/baton.yaml"
KEEPALIVED_CONFIGURATION: str = "/etc/baton/keepalived.conf"
STATE: str = "/run/state"
# Commands find their files at the default paths, and the machine's own stay untouched.
BOOT: str = """
mount -t tmpfs -o mode=755 tmpfs /run && mkdir /run/etc /run/work /run/baton &&
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work overlay /etc &&
mkdir -p /etc/baton /etc/baton-hosts && mount -t tmpfs -o mode=755 tmpfs /etc/baton &&
hostname "$0" && echo up && exec sleep infinity
"""


class Failure(Exception):
    """A command has failed or has given a wrong answer."""


wait_for = Waiter(Failure, seconds=60, pause=0.1)


def expect(what: str, condition: object) -> None:
    if not condition:
        raise Failure(f"expected {what}")


def expect_words(words: Iterable[str], text: str) -> None:
    missing = set(words) - set(re.findall(r"\w+(?:\.\w+)*", text))
    expect(f"{min(missing, default='')} in {text[:200]!r}", not missing)


@dataclass
class Outcome:
    output: str
    cpu_seconds: float
    mebibytes: float


class Lab:
    """`programs` is the directory of Baton's programs, or None for keepalived."""

    def __init__(self, cluster: Cluster, programs: pathlib.Path | None) -> None:
        self.cluster, self.programs = cluster, programs
        self.master, self.standby = cluster.nodes
        path = [programs, pathlib.Path(__file__).resolve().parent / "bin", os.environ["PATH"]]
        self.environment = {"PATH": ":".join(map(str, filter(None, path))), "LANG": "C.UTF-8"}
        self.inits: dict[str, int] = {}
        self.daemons: dict[str, subprocess.Popen[bytes]] = {}
        self.web: subprocess.Popen[bytes] | None = None
        self.children: list[subprocess.Popen[bytes]] = []
        # The share of a core that both daemons take before any case runs.
        self.at_rest: float = 0

    def build(self) -> None:
        namespaces.add_switch(None, self.cluster.client, prefix=16)
        for node, address in self.cluster.nodes.items():
            namespaces.add(node)
            namespaces.plug(None, f"port{len(self.inits)}", node, address, prefix=16)
            command = [
                "nsenter",
                f"--net={namespaces.path(node)}",
                "unshare",
                "--mount",
                "--uts",
                "sh",
                "-c",
                BOOT,
                node,
            ]
            self.children.append(init := subprocess.Popen(command, stdout=subprocess.PIPE))
            expect(f"{node} to boot", init.stdout and init.stdout.readline())
            self.inits[node] = init.pid
        for link in range(1, (len(self.cluster.groups) - 1) // ROUTERS_PER_LINK + 1):
            namespaces.ip(self.master, f"link add eth{link} type veth peer name eth{link} netns {self.standby}")
            for number, node in enumerate(self.inits, 1):
                namespaces.ip(node, f"address add 172.16.{link}.{number}/24 dev eth{link}", f"link set eth{link} up")
        for node, address in self.cluster.nodes.items():
            self.write(f"/etc/baton-hosts/{address}", str(self.inits[node]))
        self.write("/etc/baton/key", f"1 {self.cluster.dice.randbytes(32).hex()}\n", 0o600)
        self.write("/etc/baton/action-token", ACTION_TOKEN, 0o600)
        self.configure()

    def end(self) -> None:
        for node in self.inits:
            wait_for(f"the end of {node}", lambda node=node: not self.kill_all(node), pause=0.02)
        for child in self.children:
            child.kill()
            child.communicate()
        # A namespace's interfaces are deleted in the background, and the next lab needs their names at once.
        for name in ("port0", "port1", "switch"):
            subprocess.run(["ip", "link", "delete", name], check=False, capture_output=True)
        for node in self.cluster.nodes:
            namespaces.delete(node)

    def kill_all(self, node: str) -> list[int]:
        pids = namespaces.pids(node)
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        return pids

    def file(self, path: str, node: str | None = None) -> pathlib.Path:
        """Here and below, the node is the master unless one is given."""
        return pathlib.Path(f"/proc/{self.inits[node or self.master]}/root{path}")

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        """Writes the file on both hosts."""
        for node in self.inits:
            self.file(path, node).write_text(text)
            self.file(path, node).chmod(mode)

    def configure(self) -> None:
        self.write(CONFIGURATION, self.cluster.baton())
        for node in self.inits:
            self.file(KEEPALIVED_CONFIGURATION, node).write_text(self.cluster.keepalived(node))

    def entering(self, node: str | None) -> list[str]:
        return ["nsenter", "--target", str(self.inits[node or self.master]), "--net", "--mount", "--uts"]

    @contextlib.contextmanager
    def on_master(self) -> Iterator[None]:
        """Sockets that are opened meanwhile are the master's."""
        namespaces.enter(self.master)
        try:
            yield
        finally:
            namespaces.enter("/proc/1/ns/net")

    def run(self, *command: str, node: str | None = None, status: int = 0) -> Outcome:
        """Fails unless the command exits with `status`. Its CPU time includes that of its children."""
        with tempfile.TemporaryFile("w+") as output, tempfile.NamedTemporaryFile("r", dir="/run") as peak:
            # A child of Python would inherit the peak memory of Python, so time(1) measures it.
            line = ["timeout", "300", "time", "--quiet", "--format=%M", "--output", peak.name, *self.entering(node)]
            child = subprocess.Popen(
                [*line, *command], env=self.environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
            )
            _, ending, usage = os.wait4(child.pid, 0)
            child.returncode = os.waitstatus_to_exitcode(ending)
            output.seek(0)
            text = output.read()
            if child.returncode != status:
                raise Failure(f"`{' '.join(command[:4])}` exited with {child.returncode}: {text[-600:]!r}")
            return Outcome(text, usage.ru_utime + usage.ru_stime, int(peak.read()) / 1024)

    def spawn(self, *command: str, node: str | None = None) -> subprocess.Popen[bytes]:
        with open(self.file("/run/log", node), "ab") as log:
            line = [*self.entering(node), *command]
            child = subprocess.Popen(line, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.children.append(child)
        return child

    def launch(self, node: str) -> None:
        baton = ["batond", "--config", CONFIGURATION, "--state-directory", STATE]
        keepalived = [
            "keepalived",
            "--dont-fork",
            "--vrrp",
            "--log-console",
            "--no-syslog",
            "-f",
            KEEPALIVED_CONFIGURATION,
        ]
        self.daemons[node] = self.spawn(*(baton if self.programs else keepalived), node=node)

    def held(self, node: str) -> set[str]:
        """The IPv4 addresses of the node."""
        # During a move, ip warns of each dump that a change has interrupted.
        listing = subprocess.run(["ip", "-n", node, "-4", "address"], check=True, capture_output=True, text=True)
        return set(re.findall(r"inet ([\d.]+)", listing.stdout))

    def await_holder(self, node: str, vips: Iterable[str]) -> None:
        wanted, other = set(vips), self.standby if node == self.master else self.master

        def holds_alone() -> bool:
            expect("the daemons to run", all(daemon.poll() is None for daemon in self.daemons.values()))
            return wanted <= self.held(node) and not wanted & self.held(other)

        wait_for(f"{node} alone to hold {len(wanted)} VIPs", holds_alone)

    def settle(self) -> None:
        """Starts the daemons that do not run, and waits until the master has all VIPs and the standby is ready."""
        missing = [node for node in self.inits if node not in self.daemons]
        for node in missing:
            self.launch(node)
        self.await_holder(self.master, self.cluster.vips())
        if missing:
            time.sleep(1)

    def services(self, node: str | None = None) -> list[int]:
        """The processes of the daemons and of baton-web, on one node or on both."""
        children = [daemon for name, daemon in self.daemons.items() if node in (None, name)]
        return [child.pid for child in [*children, self.web if node != self.standby else None] if child]

    def cpu_share(self, seconds: float, node: str | None = None) -> float:
        """The share of a core that the services take during the next seconds."""
        before, began = processes.cpu_seconds(self.services(node)), time.monotonic()
        time.sleep(seconds)
        return (processes.cpu_seconds(self.services(node)) - before) / (time.monotonic() - began)

    def save_logs(self, prefix: pathlib.Path) -> None:
        for role, node in zip(("master", "standby"), self.inits):
            with contextlib.suppress(FileNotFoundError):
                shutil.copyfile(self.file("/run/log", node), f"{prefix}, {role}.log")

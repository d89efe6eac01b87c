"""Two hosts of the systemd lab, whose containers and Baton are set up with the commands of the guide."""

import contextlib
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import namespaces
from pairs import ADDRESSES, KEEPALIVED, PRIORITIES, VIP

HERE: Path = Path(__file__).resolve().parent
ROOT: Path = HERE.parents[2]
GUIDE: Path = ROOT / "Docs/Guide/Containers.md"
PREFIX6: str = "2001:db8::"
APPLICATION: tuple[str, int] = ("192.0.2.1", 8080)
CHECKS: dict[str, str] = {
    "proxy": "/usr/bin/curl -fsS -m 1 -o /dev/null http://127.0.0.1/",
    "dns": "/usr/bin/dig +time=1 +tries=1 @127.0.0.1 www.example.com",
}


class Failure(Exception):
    """The lab measured nothing."""


def commands(heading: str, beginning: str) -> list[str]:
    """The commands in a section of the guide that begin with a text."""
    section = GUIDE.read_text().partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    found = re.findall(rf"^    ({beginning}.*)", re.sub(r"\\\n +", "", section), re.MULTILINE)
    if not found:
        raise Failure(f'{GUIDE} has no command "{beginning}" under "{heading}"')
    return found


@dataclass(frozen=True)
class Setup:
    engine: str
    has_ipv6: bool = False
    is_rootless: bool = False

    @property
    def title(self) -> str:
        return self.engine.title() + ", IPv6" * self.has_ipv6 + ", rootless" * self.is_rootless

    @property
    def vip(self) -> str:
        return f"{PREFIX6}10" if self.has_ipv6 else VIP

    @property
    def is_relayed(self) -> bool:
        """Whether a process on the host passes the clients on, in place of DNAT."""
        return self.is_rootless or (self.has_ipv6 and self.engine == "docker")

    def with_vip(self, text: str) -> str:
        return text.replace(f"{VIP}/24", f"{self.vip}/64") if self.has_ipv6 else text


class Pair:
    """`unit` is batond or keepalived. A file in `logs` gets each command with its output, and the hosts' journals."""

    def __init__(self, setup: Setup, unit: str, logs: Path) -> None:
        self.setup, self.unit = setup, unit
        self.log: Path = logs / f"{setup.title.replace(', ', '-')}-{unit}.txt"
        self.log.write_text("")
        self.lab: dict[str, str] = {}

    def note(self, text: str) -> None:
        with self.log.open("a") as log:
            log.write(f"{datetime.now(UTC):%T.%f} {text}\n")

    def call(self, *arguments: str, check: bool = True) -> str:
        """Runs a program, or a function of the lab."""
        command = ["bash", "-ec", '. etc/dev/lab/systemd-lab; TERM=dumb; "$@"', "lab", *arguments]
        self.note(" ".join(arguments))
        environment = os.environ | self.lab
        result = subprocess.run(
            command, check=False, cwd=ROOT, env=environment, capture_output=True, text=True, input=""
        )
        said = result.stdout + result.stderr
        self.note(f"status {result.returncode}\n{said}")
        if check and result.returncode:
            raise Failure(f"status {result.returncode} from {' '.join(arguments)}: {said}")
        return result.stdout.strip()

    def on(self, host: str, command: str, check: bool = True) -> str:
        return self.call("lab_on", host, "sh", "-ec", command, check=check)

    def podman(self, host: str, command: str) -> str:
        """Runs a command for Podman with the engine and the user of the set-up."""
        command = command.replace("podman", self.setup.engine)
        if self.setup.has_ipv6 and self.setup.engine == "podman":
            command = command.replace("podman run", "podman run --network six")
        # The user's own systemd makes the containers' control groups.
        user = "systemd-run --quiet --pipe --wait --user --machine services@ --property KillMode=process"
        return self.call("lab_on", host, *(user.split() if self.setup.is_rootless else []), "sh", "-ec", command)

    def namespace(self, name: str) -> str:
        return f"{self.lab['LAB_ID']}-{name}"

    def file(self, host: str, path: str) -> Path:
        return Path(self.lab["LAB"], host, "root", path.lstrip("/"))

    def running(self) -> list[str]:
        return [host for host in ADDRESSES if Path(self.lab["LAB"], host, "init").exists()]

    def holders(self) -> list[str]:
        shown = f"-brief address show to {self.setup.vip}"
        return [host for host in self.running() if namespaces.ip(self.namespace(host), shown)]

    def pid(self, host: str, container: str) -> str:
        return self.podman(host, f"podman inspect --format '{{{{.State.Pid}}}}' {container}")

    def process(self, host: str, container: str) -> Path:
        """The folder in /proc of the container's first process."""
        init = Path(self.lab["LAB"], host, "init").read_text().strip()
        return Path("/proc", init, "root/proc", self.pid(host, container))

    def sessions(self) -> int:
        """Counts the websockets that the proxies keep, by their connections to the application."""
        tables = "".join((self.process(host, "proxy") / "net/tcp").read_text() for host in self.running())
        return len(re.findall(rf":{APPLICATION[1]:04X} 01 ", tables))

    def start_container(self, host: str, name: str) -> None:
        command = commands("Start the containers", f"podman run .*--name {name} ")[0]
        if self.setup.is_relayed:
            # A relay on the wildcard address would not answer from the VIP.
            vip = f"[{self.setup.vip}]" if self.setup.has_ipv6 else self.setup.vip
            command = command.replace("53:53/udp", f"{vip}:53:53/udp --publish 127.0.0.1:53:53/udp")
        self.podman(host, command)

    @contextlib.contextmanager
    def opened(self, suite: str) -> Iterator[None]:
        folder, name = self.call("eval", f"lab_open {suite} containers; echo $LAB $LAB_ID").split()
        self.lab = {"LAB": folder, "LAB_ID": name}
        try:
            namespaces.ip(self.namespace("client"), f"address add {PREFIX6}1/64 dev eth0 nodad")
            yield
        finally:
            self.call("lab_close")

    def cut_power(self, host: str) -> None:
        self.on(host, f"journalctl --output short-precise --unit {self.unit}", check=False)
        # The link goes first, or a process could report the death of another.
        namespaces.ip(self.namespace("switch"), f"link set {host} down")
        self.call("lab_halt", host, "cut")

    def boot(self, host: str) -> None:
        self.call("lab_host", host, ADDRESSES[host])
        # Docker would close the forward chain for Podman's containers.
        unwanted = ["docker", "docker.socket", "containerd"] * (self.setup.engine != "docker")
        self.call("systemctl", "--root", str(self.file(host, "/")), "mask", "nginx", *unwanted)
        # The lab's hosts may lack the controller for this limit.
        self.file(host, "/etc/containers/containers.conf").write_text("[containers]\npids_limit = 0\n")
        shutil.copy(HERE / "image", self.file(host, "/usr/local/bin"))
        self.call("lab_boot", host)
        self.on(host, f"ip address add {PREFIX6}{ADDRESSES[host].split('.')[-1]}/64 dev eth0 nodad")
        if self.setup.is_relayed:
            self.on(host, "sysctl net.ipv4.ip_nonlocal_bind=1 net.ipv6.ip_nonlocal_bind=1")
        if self.setup.is_rootless:
            self.on(host, "sysctl net.ipv4.ip_unprivileged_port_start=53; useradd --create-home services")
            # nspawn reserves this device for root, and covers parts of /proc, which keeps a user from mounting another.
            self.on(host, "chmod 666 /dev/net/tun; mkdir /run/proc; mount -t proc proc /run/proc")
            self.on(host, "loginctl enable-linger services; systemctl start user@$(id -u services)")
        self.podman(host, "image | podman import - services")
        if self.setup.has_ipv6 and self.setup.engine == "podman":
            self.podman(host, commands("IPv6 and rootless Podman", "podman network ")[0])
        for name in CHECKS:
            self.start_container(host, name)

    def set_up_baton(self, installed: Path) -> None:
        for host in ADDRESSES:
            self.call("cp", "-a", f"{installed}/.", str(self.file(host, "/")))
            self.on(host, "systemd-sysusers; systemctl daemon-reload")
        self.call("lab_trust", "alpha", "root", "beta")
        for command in commands("Set up Baton", "baton "):
            self.on("alpha", self.setup.with_vip(command) + " --yes")
        written = self.on("alpha", "cat /etc/baton/baton.yaml")
        shown = self.setup.with_vip(GUIDE.read_text().split("```yaml\n")[1].partition("```")[0])
        # An IPv6 address is written in quotes.
        if set(shown.replace('"', "").splitlines()) - set(written.replace('"', "").splitlines()):
            raise Failure(f"baton init did not write the guide's group, but {written}")
        # Only warnings of a port count, since a busy machine causes others.
        diagnosis = self.on("alpha", "baton diagnose", check=False)
        if "is running" not in diagnosis or re.search(r"^(WARN|FAIL).* port ", diagnosis, re.MULTILINE):
            raise Failure(f"baton diagnose finds fault with the set-up: {diagnosis}")

    def set_up_keepalived(self) -> None:
        scripts = "".join(
            f'vrrp_script {name} {{\n script "{check}"\n interval 2\n fall 2\n}}\n' for name, check in CHECKS.items()
        )
        tracked = "\n".join(["track_script {", *CHECKS, "}"])
        for host, priority in PRIORITIES.items():
            text = KEEPALIVED.format(blocks=scripts, instance=tracked, priority=priority, vip=VIP)
            self.file(host, "/etc/keepalived/keepalived.conf").write_text(self.setup.with_vip(text))

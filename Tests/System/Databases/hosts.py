"""Hosts on one switch. Each has its own network, processes, name, /etc, /run and /var/lib, so default paths work."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from datetime import UTC, datetime

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1]))
import namespaces
import waiting

ROOT = pathlib.Path(__file__).resolve().parents[3]
ADDRESSES = {"alpha": "192.0.2.11", "beta": "192.0.2.12", "gamma": "192.0.2.13", "client": "192.0.2.100"}

BOOT = """
hostname "$1"
for folder in /run /var/lib /var/log /var/tmp /dev/shm; do mount -t tmpfs -o mode=1777 tmpfs "$folder"; done
chmod 755 /run /var/lib /var/log
mkdir /run/etc /run/etc-work
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/etc-work overlay /etc
echo up
# As process 1 the shell collects orphans. PostgreSQL would take a zombie for a running server.
sleep infinity & wait
"""


class Failure(Exception):
    """A case cannot go on."""


wait_for = waiting.Waiter(Failure, seconds=60, pause=0.1)
comes_true = waiting.comes_true


@dataclass
class Stay:
    """The time in which a host had an address."""

    host: str
    began: float
    ended: float = float("inf")


class Host:
    def __init__(self, name: str, logs: pathlib.Path) -> None:
        self.name, self.address, self.logs = name, ADDRESSES[name], logs
        self.lost_power = float("inf")
        namespaces.add(name)
        namespaces.plug(None, name, name, self.address)
        spaces = ["--mount", "--uts", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc"]
        boot = ["nsenter", f"--net={namespaces.path(name)}", "unshare", *spaces, "bash", "-ec", BOOT, "-", name]
        self._holder = subprocess.Popen(boot, stdout=subprocess.PIPE)
        if not self._holder.stdout or self._holder.stdout.readline() != b"up\n":
            raise Failure(f"cannot make the namespaces of {name}")
        self._init = children(self._holder.pid)[0]
        # The monitor stamps an event when it reads it, so it must not wait for a processor.
        realtime = ["chrt", "1"] if subprocess.run(["chrt", "1", "true"], check=False).returncode == 0 else []
        self.start("addresses", "env", "TZ=UTC", *realtime, "ip", "-4", "-oneline", "-tshort", "monitor", "address")

    def _enter(self, user: str, command: tuple[str, ...]) -> list[str]:
        become = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"] if user != "root" else []
        return ["nsenter", f"--target={self._init}", "--net", "--mount", "--uts", "--ipc", "--pid", *become, *command]

    def attempt(self, *command: str, user: str = "root", text: str = "") -> subprocess.CompletedProcess[str]:
        line = self._enter(user, command)
        return subprocess.run(line, input=text, capture_output=True, text=True, timeout=90, check=False)

    def run(self, *command: str, user: str = "root", text: str = "") -> str:
        result = self.attempt(*command, user=user, text=text)
        if result.returncode:
            raise Failure(f"{' '.join(command)} fails on {self.name}: {result.stdout}{result.stderr}")
        return result.stdout.strip()

    def start(self, log: str, *command: str, user: str = "root") -> subprocess.Popen[bytes]:
        with (self.logs / f"{self.name}-{log}.log").open("ab") as file:
            return subprocess.Popen(self._enter(user, command), stdin=subprocess.DEVNULL, stdout=file, stderr=file)

    def log(self, name: str) -> str:
        return (self.logs / f"{self.name}-{name}.log").read_text(errors="replace")

    def file(self, path: str) -> pathlib.Path:
        return pathlib.Path(f"/proc/{self._init}/root{path}")

    def write(self, path: str, text: str, mode: int = 0o644) -> None:
        self.file(path).parent.mkdir(parents=True, exist_ok=True)
        self.file(path).write_text(text)
        self.file(path).chmod(mode)

    def stays(self, address: str) -> list[Stay]:
        stays: list[Stay] = []
        for stamp, deleted in re.findall(rf"\[(\S+)\] (Deleted )?.* inet {re.escape(address)}/", self.log("addresses")):
            at = datetime.fromisoformat(stamp).replace(tzinfo=UTC).timestamp()
            has_it = bool(stays) and stays[-1].ended > at
            if deleted and has_it:
                stays[-1].ended = at
            elif not deleted and not has_it:
                stays.append(Stay(self.name, at))
        return [Stay(self.name, each.began, min(each.ended, self.lost_power)) for each in stays]

    def copy_from(self, other: "Host", folder: str) -> None:
        subprocess.run(["cp", "-aT", other.file(folder), self.file(folder)], check=True)

    def cut_off(self) -> None:
        """A partition behind the switch: the carrier stays."""
        namespaces.ip(None, f"link set {self.name} nomaster")

    def reconnect(self) -> None:
        namespaces.ip(None, f"link set {self.name} master switch")

    @property
    def is_on(self) -> bool:
        return self._holder.poll() is None

    def power_off(self) -> None:
        """The cable goes first, so that no last word of the dying processes gets out."""
        if self.is_on:
            subprocess.run(["ip", "link", "set", self.name, "down"], check=True)
            self.lost_power = time.time()
            subprocess.run(["ip", "link", "delete", self.name], check=True)
            self._holder.kill()
            self._holder.wait()
            namespaces.delete(self.name)


def children(pid: int) -> list[int]:
    listing = subprocess.run(["ps", "-o", "pid=", "--ppid", str(pid)], stdout=subprocess.PIPE, check=False)
    return [int(each) for each in listing.stdout.split()]


def send(number: signal.Signals, process: subprocess.Popen[bytes], with_descendants: bool = True) -> None:
    """Sends a signal to a program that `Host.start` started."""
    pids = children(process.pid)
    if with_descendants:
        for pid in pids:
            pids.extend(children(pid))
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)
    if number == signal.SIGCONT:
        # nsenter stops when its child does.
        process.send_signal(number)


def kill(process: subprocess.Popen[bytes], with_descendants: bool = True) -> None:
    send(signal.SIGKILL, process, with_descendants)
    process.wait()

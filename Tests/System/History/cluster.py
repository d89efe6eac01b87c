"""The hosts that Tests/System/History/run has booted. The operator works on beta, which is never switched off."""

import json
import os
import re
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import namespaces
import waiting

LAB = Path(os.environ["LAB"])
LAB_ID: str = os.environ["LAB_ID"]
TRANSCRIPT = Path(os.environ["LOGS"], "transcript.txt")
SWITCH: str = f"{LAB_ID}-switch"
VIP: str = "192.0.2.10"
HOSTS: dict[str, int] = {"alpha": 11, "beta": 12, "gamma": 13}
PRIORITIES: dict[str, int] = {"alpha": 200, "beta": 100, "gamma": 50}


class StepError(Exception):
    """A step could not be carried out, or did not have its effect."""


def note(text: str) -> None:
    with TRANSCRIPT.open("a") as transcript:
        transcript.write(f"{datetime.now(UTC):%T.%f} {text}\n")


def lab(*arguments: str, check: bool = True) -> str:
    """Runs a program, or a function of the lab."""
    command = ["bash", "-ec", '. etc/dev/lab/systemd-lab; TERM=dumb; "$@"', "lab", *arguments]
    result = subprocess.run(command, check=False, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    said = f"{' '.join(arguments)}\n{result.stdout}{result.stderr}"
    note(said)
    if check and result.returncode:
        raise StepError(f"status {result.returncode} from {said}")
    return result.stdout


def on(host: str, command: str, check: bool = True) -> str:
    return lab("lab_on", host, *command.split(), check=check)


def file(host: str, path: str) -> Path:
    return LAB / host / "root" / path.lstrip("/")


def is_on(host: str) -> bool:
    return (LAB / host / "init").exists()


def cut_power(host: str) -> None:
    # The link goes first, or a process could report the death of another.
    namespaces.ip(SWITCH, f"link set {host} down")
    lab("lab_halt", host, "cut")


def holders() -> list[str]:
    return [host for host in HOSTS if is_on(host) and namespaces.ip(f"{LAB_ID}-{host}", f"address show to {VIP}")]


def headline(host: str) -> str:
    """The JSON has no headline. It is the first line of the text."""
    lines = on(host, "env COLUMNS=500 baton status", check=False).splitlines()
    return lines[0] if lines else ""


def wait_until(what: str, holds: Callable[[], bool], seconds: float = 30) -> None:
    if not waiting.comes_true(holds, seconds, pause=0.25):
        raise StepError(f"not so within {seconds} s: {what}")


def wait_for_master(host: str) -> None:
    wait_until(f"{host} alone has the VIP", lambda: holders() == [host])


def wait_until_healthy() -> None:
    """This also shows that the headline is still where it is looked for."""
    wait_until('beta says "Healthy"', lambda: headline("beta").startswith("Healthy"))


def printed_seconds(before: str, after: str = "") -> float:
    """The time that `baton check` prints between two regular expressions."""
    found = re.search(rf"{before} ([\d.]+) (m?s){after}", " ".join(on("beta", "baton check --verbose").split()))
    if not found:
        raise StepError(f"`baton check` prints no time between /{before}/ and /{after}/")
    return float(found[1]) / (1000 if found[2] == "ms" else 1)


@dataclass
class Cluster:
    """The operator's configuration."""

    nodes: tuple[str, ...] = ("alpha", "beta")
    networks: tuple[str, ...] = ("192.0.2",)
    group: str = "web"
    preempt: bool = True

    def apply(self, options: str = "") -> None:
        nodes = {node: {"addresses": [f"{net}.{HOSTS[node]}" for net in self.networks]} for node in self.nodes}
        file("beta", "/etc/baton/baton.yaml").write_text(f"""cluster: lab
key-file: key
nodes: {json.dumps(nodes)}
groups:
  {self.group}:
    virtual-addresses: [{VIP}/24 on eth0]
    priority: {json.dumps({node: PRIORITIES[node] for node in self.nodes})}
    preempt: {json.dumps(self.preempt)}
    probes:
      nginx: {{ http: "http://127.0.0.1/", method: HEAD }}
      app: {{ http: "http://127.0.0.1/app", weight: -120, fall: 5 }}
""")
        on("beta", f"baton apply --yes {options}")

    def reports(self) -> dict[str, dict]:
        """What each running node reports from its own journal."""
        return {node: json.loads(on(node, "baton report --json"))[0] for node in self.nodes if is_on(node)}

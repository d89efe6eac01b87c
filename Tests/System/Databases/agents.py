"""Baton on the hosts of a lab, and what it says there."""

import json
import pathlib
import re
import signal
import subprocess
import time
from datetime import datetime
from typing import Any

from guide import Recipe
from hosts import ROOT, Failure, Host, send, wait_for


class Agent:
    def __init__(self, host: Host, programs: pathlib.Path) -> None:
        self.host, self.name, self.programs = host, host.name, programs

    def install(self, recipe: Recipe, key_holder: Host) -> None:
        self.host.run("systemd-sysusers", str(ROOT / "etc/shipped/systemd/baton.sysusers.conf"))
        self.host.write("/etc/baton/baton.yaml", recipe.configuration)
        if key_holder is self.host:
            self.run("keygen", "/etc/baton/key")
        else:
            self.host.write("/etc/baton/key", key_holder.file("/etc/baton/key").read_text(), 0o600)
        check = self.attempt("check")
        if check.returncode or "warning" in check.stdout + check.stderr:
            raise Failure(f"baton check objects to the guide's file on {self.name}:\n{check.stdout}{check.stderr}")

    def start(self) -> None:
        self._process = self.host.start("batond", str(self.programs / "batond"), "--config", "/etc/baton/baton.yaml")
        # No exit status shows readiness: `metrics` succeeds without an agent, and `status` fails in a degraded cluster.
        wait_for(f"batond on {self.name}", lambda: '"groups"' in self.attempt("status", "--json").stdout, 20)

    def stop(self) -> None:
        send(signal.SIGTERM, self._process, with_descendants=False)
        wait_for(f"batond to stop on {self.name}", lambda: self._process.poll() is not None, 20)

    def attempt(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        result = self.host.attempt(str(self.programs / "baton"), *arguments)
        if "--json" not in arguments and arguments != ("metrics",):
            with (self.host.logs / f"{self.name}-baton.log").open("a") as log:
                said = f"{result.stdout}{result.stderr}exit {result.returncode}"
                print(f"{time.time():.3f} baton {' '.join(arguments)}\n{said}\n", file=log)
        return result

    def run(self, *arguments: str) -> str:
        result = self.attempt(*arguments)
        if result.returncode:
            raise Failure(f"baton {' '.join(arguments)} fails on {self.name}: {result.stdout}{result.stderr}")
        return result.stdout

    def status(self) -> dict[str, Any]:
        result = self.attempt("status", "--json")
        if not result.stdout.startswith("{") or "groups" not in (status := json.loads(result.stdout)):
            raise Failure(f"no status on {self.name}: {result.stdout}{result.stderr}")
        return status

    def group(self) -> dict[str, Any]:
        """The status of the group that follows the primary."""
        return self.status()["groups"][0]

    def marks(self) -> dict[str, str]:
        """The superseded nodes, each with the node that superseded it."""
        return {each["node"]: each["supersededBy"] for each in self.group()["nodes"] if each.get("supersededBy")}

    def metric(self, name: str) -> list[float]:
        """The values of a metric for the group that follows the primary."""
        values = re.findall(rf'^{name}{{.*group="db".*}} (\S+)', self.run("metrics"), re.MULTILINE)
        return [float(each) for each in values]

    def declared_dead(self, peer: Host) -> float:
        """When it last gave a silent peer up, which it does as that one's lease ends."""
        stamps = re.findall(rf"^(\S+) \w+ {peer.name} is dead", self.host.log("batond"), re.MULTILINE)
        if not stamps:
            raise Failure(f"{self.name} has not noticed that {peer.name} is dead")
        return datetime.fromisoformat(stamps[-1]).timestamp()

    def is_hurried(self, interval: float) -> bool:
        """Whether it probes more often than configured, as it does for a while after a change of role."""
        began, before = time.monotonic(), max(self.metric("baton_probe_attempts_total"))
        time.sleep(interval)
        return max(self.metric("baton_probe_attempts_total")) - before > (time.monotonic() - began) / interval + 2

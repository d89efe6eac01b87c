"""What the replicated pairs of all databases have in common.

A fault is a method that returns once the other host is primary, with the time of the promotion as that server gives it.
"""

import subprocess
from abc import ABC, abstractmethod

from guide import Recipe
from hosts import ADDRESSES, Host, kill

ETCD = f"http://{ADDRESSES['client']}:2379"
LEADER_KEY = "/service/shop/leader"


class Pair(ABC):
    # The driver that clients use, and the sections of the guide that apply.
    driver: str
    headings: tuple[str, ...]

    def __init__(self, hosts: dict[str, Host], recipe: Recipe) -> None:
        self.hosts, self.recipe = hosts, recipe
        self.primary, self.replica, self.client = hosts["alpha"], hosts["beta"], hosts["client"]
        self.servers: dict[str, subprocess.Popen[bytes]] = {}

    @abstractmethod
    def set_up(self) -> None:
        """Starts the servers, and runs the guide's statements for Baton's account."""

    @abstractmethod
    def promote(self) -> float:
        """Makes the replica primary."""

    @abstractmethod
    def rejoin(self) -> None:
        """Returns when the former primary, running or not, replicates from the new one."""

    @abstractmethod
    def restart_as_primary(self) -> None:
        """Restarts the replica or former primary as a wrong configuration would: it claims the role, unpromoted."""

    @abstractmethod
    def orders(self, address: str) -> set[int]:
        """The writes that a client finds at an address."""

    def publish(self, leader: Host) -> None:
        """vip-manager cannot ask a database. Without Patroni, this writes the key for it, as a manager would."""
        self.client.run("curl", "-fsS", "-XPUT", f"{ETCD}/v2/keys{LEADER_KEY}", "-d", f"value={leader.name}")

    def crash(self, host: Host) -> None:
        if host.name in self.servers:
            kill(self.servers.pop(host.name))

    def fail_over(self) -> float:
        promoted = self.promote()
        self.primary, self.replica = self.replica, self.primary
        self.publish(self.primary)
        return promoted

    def killed(self) -> float:
        self.crash(self.primary)
        return self.fail_over()

    def power_failure(self) -> float:
        self.primary.power_off()
        return self.fail_over()

"""Replicated pairs of real servers, and what can happen to their primary.

A fault is a method that returns once the other host is primary, with the time of the promotion as that server gives it.
"""

import subprocess
from abc import ABC, abstractmethod

from hosts import ADDRESSES, Host, kill

ETCD = f"http://{ADDRESSES['client']}:2379"
LEADER_KEY = "/service/shop/leader"


class Pair(ABC):
    # The driver that clients use, and a word of the guide's heading.
    driver: str
    heading: str

    def __init__(self, primary: Host, replica: Host, client: Host) -> None:
        self.primary, self.replica, self.client = primary, replica, client
        self.servers: dict[str, subprocess.Popen[bytes]] = {}

    @abstractmethod
    def set_up(self, account: str) -> None:
        """Starts both servers, and runs the guide's statements for Baton's account."""

    @abstractmethod
    def promote(self) -> float:
        """Makes the replica primary."""

    @abstractmethod
    def rejoin(self) -> None:
        """Returns when the former primary replicates from the new one."""

    def publish(self, leader: Host) -> None:
        """vip-manager cannot ask a database. Without Patroni, this writes the key for it, as a manager would."""
        self.client.run("curl", "-fsS", "-XPUT", f"{ETCD}/v2/keys{LEADER_KEY}", "-d", f"value={leader.name}")

    def fail_over(self) -> float:
        promoted = self.promote()
        self.primary, self.replica = self.replica, self.primary
        self.publish(self.primary)
        return promoted

    def killed(self) -> float:
        kill(self.servers.pop(self.primary.name))
        return self.fail_over()

    def power_failure(self) -> float:
        self.primary.power_off()
        return self.fail_over()

"""Redis, alone and under Sentinel."""

import re
import shlex
from datetime import UTC, datetime

from hosts import Failure, Host, wait_for
from servers import Pair

SENTINEL = ("redis-cli", "-p", "26379", "SENTINEL")


class Redis(Pair):
    driver, headings = "redis", ("Redis",)

    def serve(self, host: Host, *options: str) -> None:
        settings = ["--save", "", "--dir", "/var/tmp", "--protected-mode", "no", "--repl-diskless-sync-delay", "0"]
        self.servers[host.name] = host.start("db", "redis-server", *settings, *options, user="redis")
        wait_for(f"Redis on {host.name}", lambda: "PONG" in host.attempt("redis-cli", "PING").stdout)

    def replicates(self) -> bool:
        return "master_link_status:up" in self.replica.run("redis-cli", "INFO", "replication")

    def set_up(self) -> None:
        self.serve(self.primary)
        self.rejoin()
        self.publish(self.primary)

    def promote(self) -> float:
        _, seconds, microseconds = self.replica.run("redis-cli", text="REPLICAOF NO ONE\nTIME\n").split()
        return int(seconds) + int(microseconds) / 1e6

    def rejoin(self) -> None:
        if self.replica.name in self.servers:
            self.replica.run("redis-cli", "REPLICAOF", self.primary.address, "6379")
        else:
            self.serve(self.replica, "--replicaof", self.primary.address, "6379")
        wait_for("Redis to replicate", self.replicates)

    def restart_as_primary(self) -> None:
        self.crash(self.replica)
        self.replica.run("rm", "-f", "/var/tmp/dump.rdb")
        self.serve(self.replica)

    def restart_from_snapshot(self) -> None:
        """The snapshot has the primary's replication id, which the server then reports just as a promoted one does."""
        self.replica.run("redis-cli", "SAVE")
        self.crash(self.replica)
        self.serve(self.replica)

    def orders(self, address: str) -> set[int]:
        return {int(each) for each in self.client.run("redis-cli", "-e", "-h", address, "SMEMBERS", "orders").split()}

    def switchover(self) -> float:
        self.primary.run("redis-cli", "REPLICAOF", self.replica.address, "6379")
        return self.fail_over()


class Sentinel(Redis):
    """A Sentinel runs on each host, the client's included."""

    headings = ("Redis", "Sentinel")

    def set_up(self) -> None:
        self.serve(self.primary)
        super().rejoin()
        for host in self.hosts.values():
            host.write("/var/lib/sentinel/sentinel.conf", self.recipe.text("text"))
            host.start("sentinel", "redis-server", "/var/lib/sentinel/sentinel.conf", "--sentinel")
        self.rejoin()

    def publish(self, leader: Host) -> None:
        """The client to compare with asks Sentinel."""

    def promotions(self) -> list[float]:
        stamps = re.findall(r"^\d+:M (.*) \* MASTER MODE enabled", self.replica.log("db"), re.MULTILINE)
        return [datetime.strptime(each, "%d %b %Y %H:%M:%S.%f").replace(tzinfo=UTC).timestamp() for each in stamps]

    def promote(self) -> float:
        wait_for("Sentinel to promote", lambda: self.promotions()[self.known :])
        return self.promotions()[self.known]

    def is_watched(self, host: Host) -> bool:
        def ask(question: str) -> dict[str, str]:
            lines = host.attempt(*SENTINEL, question, "shop").stdout.splitlines()
            return dict(zip(lines[::2], lines[1::2], strict=False))

        primary = {"ip": self.primary.address, "flags": "master", "num-other-sentinels": "2"}
        replica = {"ip": self.replica.address, "flags": "slave", "master-link-status": "ok"}
        return primary.items() <= ask("MASTER").items() and replica.items() <= ask("REPLICAS").items()

    def rejoin(self) -> None:
        """A former primary starts as it did before, and Sentinel demotes it."""
        if self.replica.name not in self.servers:
            self.serve(self.replica)
        wait_for("Sentinel to demote", self.replicates, pause=0.3)
        wait_for("the Sentinels to agree", lambda: all(map(self.is_watched, self.hosts.values())), pause=0.3)
        self.known = len(self.promotions())

    def switchover(self) -> float:
        if (answer := self.client.run(*shlex.split(self.recipe.text("sh")))) != "OK":
            raise Failure(f"Sentinel refuses the failover: {answer}")
        return self.fail_over()

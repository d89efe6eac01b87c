"""Redis."""

from hosts import Host, wait_for
from servers import Pair


class Redis(Pair):
    driver, heading = "redis", "Redis"

    def serve(self, host: Host, *options: str) -> None:
        settings = ["--save", "", "--dir", "/var/tmp", "--protected-mode", "no", "--repl-diskless-sync-delay", "0"]
        self.servers[host.name] = host.start("db", "redis-server", *settings, *options, user="redis")
        wait_for(f"Redis on {host.name}", lambda: "PONG" in host.attempt("redis-cli", "PING").stdout)

    def set_up(self, account: str) -> None:
        self.serve(self.primary)
        self.rejoin()
        self.publish(self.primary)

    def promote(self) -> float:
        _, seconds, microseconds = self.replica.run("redis-cli", text="REPLICAOF NO ONE\nTIME\n").split()
        return int(seconds) + int(microseconds) / 1e6

    def rejoin(self) -> None:
        if self.replica.name not in self.servers:
            self.serve(self.replica, "--replicaof", self.primary.address, "6379")
        wait_for("Redis to replicate", lambda: "master_link_status:up" in self.replica.run("redis-cli", "INFO"))

    def switchover(self) -> float:
        self.primary.run("redis-cli", "REPLICAOF", self.replica.address, "6379")
        return self.fail_over()

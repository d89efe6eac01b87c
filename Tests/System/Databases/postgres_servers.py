"""PostgreSQL, alone, behind PgBouncer and under Patroni."""

import json
import re
import subprocess

from guide import Recipe
from hosts import Host, kill, wait_for
from servers import ETCD, Pair

POSTGRES_DATA = "/var/lib/postgresql/data"
POSTGRES_SETTINGS = {
    "listen_addresses": "*",
    "unix_socket_directories": "/run/postgresql",
    "log_line_prefix": "%n ",
    "shared_buffers": "16MB",
    "wal_log_hints": "on",
    "wal_keep_size": "64MB",
    # A replica that has lost its primary sleeps this long before it acts on a request to promote.
    "wal_retrieve_retry_interval": "200ms",
}
POSTGRES_ACCESS = [
    "local all all peer",
    "local replication all peer",
    "host all shop 127.0.0.1/32 trust",
    "host all all 127.0.0.1/32 scram-sha-256",
    "host all shop,postgres 192.0.2.0/24 trust",
    "host replication all 192.0.2.0/24 trust",
    "host replication all 127.0.0.1/32 trust",
]
POSTGRES_SHOP = "CREATE ROLE shop LOGIN; CREATE TABLE orders (n bigint); GRANT ALL ON orders TO shop;"


class PostgreSQL(Pair):
    driver, headings = "postgres", ("PostgreSQL without Patroni",)

    def __init__(self, hosts: dict[str, Host], recipe: Recipe) -> None:
        super().__init__(hosts, recipe)
        self.programs = self.primary.run("sh", "-c", "ls -dv /usr/lib/postgresql/*/bin | tail -1")
        for host in (self.primary, self.replica):
            host.run("install", "-d", "-o", "postgres", "/var/lib/postgresql", "/run/postgresql")

    def sql(self, host: Host, statements: str) -> str:
        return host.run(f"{self.programs}/psql", "-XAtq", "-vON_ERROR_STOP=1", user="postgres", text=statements)

    def is_up(self, host: Host) -> bool:
        return not host.attempt(f"{self.programs}/pg_isready", user="postgres").returncode

    def promotions(self) -> list[float]:
        ready = re.findall(
            r"^([\d.]+) LOG: +database system is ready to accept connections", self.replica.log("db"), re.MULTILINE
        )
        return [float(each) for each in ready]

    def serve(self, host: Host) -> None:
        options = [f"--{name}={value}" for name, value in POSTGRES_SETTINGS.items()]
        command = [f"{self.programs}/postgres", "-D", POSTGRES_DATA, *options]
        self.servers[host.name] = host.start("db", *command, user="postgres")
        wait_for(f"PostgreSQL on {host.name}", lambda: self.is_up(host))

    def set_up(self) -> None:
        self.primary.run(f"{self.programs}/initdb", "--no-sync", POSTGRES_DATA, user="postgres")
        self.primary.write(f"{POSTGRES_DATA}/pg_hba.conf", "\n".join(POSTGRES_ACCESS))
        self.serve(self.primary)
        self.sql(self.primary, POSTGRES_SHOP + self.recipe.text("sql"))
        self.rejoin()
        self.publish(self.primary)

    def promote(self) -> float:
        known = len(self.promotions())
        self.replica.run(f"{self.programs}/pg_ctl", "promote", "-W", "-D", POSTGRES_DATA, user="postgres")
        wait_for("the promotion", lambda: self.promotions()[known:])
        return self.promotions()[known]

    def rejoin(self) -> None:
        self.crash(self.replica)
        self.replica.run("rm", "-rf", POSTGRES_DATA, "/run/postgresql/.s.PGSQL.5432.lock")
        copy = [f"{self.programs}/pg_basebackup", "-h", self.primary.address, "-D", POSTGRES_DATA, "-R", "-cfast"]
        self.replica.run(*copy, user="postgres")
        self.serve(self.replica)

    def restart_as_primary(self) -> None:
        self.crash(self.replica)
        self.replica.run("rm", "-f", f"{POSTGRES_DATA}/standby.signal")
        self.serve(self.replica)

    def orders(self, address: str) -> set[int]:
        server = f"host={address} user=shop dbname=postgres connect_timeout=5"
        return {int(each) for each in self.client.run("psql", "-XAt", server, "-c", "SELECT n FROM orders").split()}


class PgBouncer(PostgreSQL):
    driver, headings = "pgbouncer", ("PostgreSQL without Patroni", "PgBouncer")
    PORT, POOL_SIZE = 6432, 20

    def set_up(self) -> None:
        super().set_up()
        self.poolers: dict[str, subprocess.Popen[bytes]] = {}
        own = ["auth_type = trust", "auth_file = /etc/pgbouncer/users", "unix_socket_dir = /run/postgresql"]
        settings = "\n".join([self.recipe.text("ini"), *own, f"default_pool_size = {self.POOL_SIZE}", ""])
        for host in (self.primary, self.replica):
            host.write("/etc/pgbouncer/users", '"shop" ""\n')
            host.write("/etc/pgbouncer/lab.ini", settings)
            self.poolers[host.name] = host.start("pgbouncer", "pgbouncer", "/etc/pgbouncer/lab.ini", user="postgres")
            wait_for("PgBouncer", lambda host=host: "process up" in host.log("pgbouncer"), 10)


class Patroni(PostgreSQL):
    headings = ("Patroni",)
    LEADER = "/primary"
    # Patroni's default of 30 s only makes the suite wait longer for a promotion.
    TTL = 6

    def shared_settings(self) -> dict[str, object]:
        return {"ttl": self.TTL, "loop_wait": 1, "retry_timeout": 2, "postgresql": {"use_pg_rewind": True}}

    def configuration(self, host: Host) -> dict[str, object]:
        return {
            "scope": "shop",
            "name": host.name,
            "etcd": {"url": ETCD},
            "restapi": {"listen": "0.0.0.0:8008", "connect_address": f"{host.address}:8008"},
            "bootstrap": {"dcs": self.shared_settings(), "initdb": ["no-sync", "data-checksums"]},
            "watchdog": {"mode": "off"},
            "postgresql": {
                "listen": "0.0.0.0:5432",
                "connect_address": f"{host.address}:5432",
                "data_dir": POSTGRES_DATA,
                "bin_dir": self.programs,
                "pgpass": "/var/lib/postgresql/pgpass",
                "use_unix_socket": True,
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                "basebackup": {"checkpoint": "fast"},
                "parameters": POSTGRES_SETTINGS,
                "pg_hba": POSTGRES_ACCESS,
            },
        }

    def serve(self, host: Host) -> None:
        host.write("/etc/patroni/config.yml", json.dumps(self.configuration(host)))
        self.servers[host.name] = host.start("db", "patroni", "/etc/patroni/config.yml", user="postgres")

    def ask(self, host: Host, path: str, *options: str) -> str:
        return self.client.attempt("curl", "-fs", f"http://{host.address}:8008{path}", *options).stdout

    def set_up(self) -> None:
        self.serve(self.primary)
        wait_for("Patroni's first primary", lambda: self.ask(self.primary, "/primary"), pause=0.3)
        self.sql(self.primary, POSTGRES_SHOP + self.recipe.text("sql"))
        self.rejoin()

    def publish(self, leader: Host) -> None:
        """Patroni does."""

    def promote(self) -> float:
        wait_for("Patroni to promote", lambda: self.promotions()[self.known :], self.TTL + 30)
        return self.promotions()[self.known]

    def rejoin(self) -> None:
        if self.replica.name not in self.servers:
            self.serve(self.replica)

        def replicates() -> bool:
            members = json.loads(self.ask(self.primary, "/cluster") or "{}").get("members", [])
            is_running = [each["state"] in ("running", "streaming") for each in members] == [True, True]
            return is_running and "streaming" in self.ask(self.primary, self.LEADER)

        wait_for(f"{self.replica.name} to replicate", replicates, pause=0.3)
        self.known = len(self.promotions())

    def request_switchover(self) -> None:
        wish = json.dumps({"leader": self.primary.name, "candidate": self.replica.name})
        self.client.start("switchover", "curl", "-sS", f"http://{self.primary.address}:8008/switchover", "-d", wish)

    def switchover(self) -> float:
        self.request_switchover()
        return self.fail_over()

    def manager_killed(self) -> float:
        """PostgreSQL lives on as a second primary, until Patroni is started again."""
        kill(self.servers.pop(self.primary.name), with_descendants=False)
        return self.fail_over()

    def killed(self) -> float:
        # Patroni goes first, or it would restart the server in place. It has let go of its postmaster.
        kill(self.servers.pop(self.primary.name), with_descendants=False)
        postmaster = self.primary.file(f"{POSTGRES_DATA}/postmaster.pid").read_text().split()[0]
        self.primary.attempt("sh", "-c", f"kill -KILL {postmaster} $(ps -o pid= --ppid {postmaster})")
        return self.fail_over()


class StandbyCluster(Patroni):
    """Both servers are in recovery. The leader counts as primary, and replicates from a server on the client's host."""

    headings = ("A Patroni standby cluster",)
    LEADER = "/standby-leader"

    def shared_settings(self) -> dict[str, object]:
        return {**super().shared_settings(), "standby_cluster": {"host": self.client.address, "port": 5432}}

    def set_up(self) -> None:
        self.client.run("install", "-d", "-o", "postgres", "/var/lib/postgresql", "/run/postgresql")
        self.client.run(f"{self.programs}/initdb", "--no-sync", POSTGRES_DATA, user="postgres")
        self.client.write(f"{POSTGRES_DATA}/pg_hba.conf", "\n".join(POSTGRES_ACCESS))
        PostgreSQL.serve(self, self.client)
        self.sql(self.client, "CREATE ROLE replicator LOGIN REPLICATION")
        self.serve(self.primary)
        wait_for("the first leader", lambda: self.ask(self.primary, self.LEADER), pause=0.3)
        self.rejoin()

    def change_leader(self) -> None:
        self.request_switchover()
        self.primary, self.replica = self.replica, self.primary
        wait_for("the new leader", lambda: self.ask(self.primary, self.LEADER), pause=0.3)
        self.rejoin()

    def promote_cluster(self) -> None:
        self.ask(self.primary, "/config", "-XPATCH", "-d", json.dumps({"standby_cluster": None}))
        wait_for("the cluster's promotion", lambda: self.ask(self.primary, "/primary"), pause=0.3)

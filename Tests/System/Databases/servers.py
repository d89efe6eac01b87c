"""Replicated pairs of real servers, and what can happen to their primary.

A fault is a method that returns once the other host is primary, with the time of the promotion as that server gives it.
"""

import json
import re
import subprocess
from abc import ABC, abstractmethod

from hosts import ADDRESSES, Failure, Host, kill, wait_for

ETCD = f"http://{ADDRESSES['client']}:2379"
LEADER_KEY = "/service/shop/leader"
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
    "host all all 127.0.0.1/32 scram-sha-256",
    "host all shop,postgres 192.0.2.0/24 trust",
    "host replication all 192.0.2.0/24 trust",
    "host replication all 127.0.0.1/32 trust",
]
POSTGRES_SHOP = "CREATE ROLE shop LOGIN; CREATE TABLE orders (n int); GRANT ALL ON orders TO shop;"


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


class PostgreSQL(Pair):
    driver, heading = "postgres", "PostgreSQL"

    def __init__(self, primary: Host, replica: Host, client: Host) -> None:
        super().__init__(primary, replica, client)
        self.programs = primary.run("sh", "-c", "ls -dv /usr/lib/postgresql/*/bin | tail -1")
        for host in (primary, replica):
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

    def set_up(self, account: str) -> None:
        self.primary.run(f"{self.programs}/initdb", "--no-sync", POSTGRES_DATA, user="postgres")
        self.primary.write(f"{POSTGRES_DATA}/pg_hba.conf", "\n".join(POSTGRES_ACCESS))
        self.serve(self.primary)
        self.sql(self.primary, POSTGRES_SHOP + account)
        self.rejoin()
        self.publish(self.primary)

    def promote(self) -> float:
        known = len(self.promotions())
        self.replica.run(f"{self.programs}/pg_ctl", "promote", "-W", "-D", POSTGRES_DATA, user="postgres")
        wait_for("the promotion", lambda: self.promotions()[known:])
        return self.promotions()[known]

    def rejoin(self) -> None:
        self.replica.run("rm", "-rf", POSTGRES_DATA, "/run/postgresql/.s.PGSQL.5432.lock")
        copy = [f"{self.programs}/pg_basebackup", "-h", self.primary.address, "-D", POSTGRES_DATA, "-R", "-cfast"]
        self.replica.run(*copy, user="postgres")
        self.serve(self.replica)


class Patroni(PostgreSQL):
    heading = "Patroni"
    # Patroni's default of 30 s only makes the suite wait longer for a promotion.
    TTL = 6

    def configuration(self, host: Host) -> dict[str, object]:
        shared = {"ttl": self.TTL, "loop_wait": 1, "retry_timeout": 2, "postgresql": {"use_pg_rewind": True}}
        return {
            "scope": "shop",
            "name": host.name,
            "etcd": {"url": ETCD},
            "restapi": {"listen": "0.0.0.0:8008", "connect_address": f"{host.address}:8008"},
            "bootstrap": {"dcs": shared, "initdb": ["no-sync", "data-checksums"]},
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

    def set_up(self, account: str) -> None:
        self.serve(self.primary)
        wait_for("Patroni's first primary", lambda: self.ask(self.primary, "/primary"), pause=0.3)
        self.sql(self.primary, POSTGRES_SHOP + account)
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
            return is_running and "streaming" in self.ask(self.primary, "/primary")

        wait_for(f"{self.replica.name} to replicate", replicates, pause=0.3)
        self.known = len(self.promotions())

    def switchover(self) -> float:
        wish = json.dumps({"leader": self.primary.name, "candidate": self.replica.name})
        self.client.start("switchover", "curl", "-sS", f"http://{self.primary.address}:8008/switchover", "-d", wish)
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


class MariaDB(Pair):
    driver, heading = "mysql", "MariaDB"
    SHOP = "CREATE DATABASE shop; CREATE TABLE shop.orders (n int); CREATE USER shop; GRANT ALL ON shop.* TO shop;"
    OPTIONS = ("--no-defaults", "--user=mysql", "--datadir=/var/lib/mysql", "--innodb-log-file-size=8M")

    def sql(self, host: Host, statements: str) -> str:
        return host.run("mariadb", "--no-defaults", "-N", text=statements)

    def install(self, host: Host) -> None:
        host.run("install", "-d", "-o", "mysql", "/var/lib/mysql", "/run/mysqld")
        host.run("mariadb-install-db", *self.OPTIONS, "--skip-test-db")

    def serve(self, host: Host, *options: str) -> None:
        options = options or ("--read-only", "--log-bin=binary", "--log-slave-updates", "--skip-slave-start")
        number = host.address.split(".")[-1]
        command = ["mariadbd", *self.OPTIONS, "--skip-name-resolve", f"--server-id={number}", *options]
        self.servers[host.name] = host.start("db", *command)
        wait_for(f"MariaDB on {host.name}", lambda: not host.attempt("mariadb", "--no-defaults", "-eDO 1").returncode)

    def set_up(self, account: str) -> None:
        self.install(self.primary)
        self.install(self.replica)
        self.serve(self.primary)
        copier = "CREATE USER copier; GRANT REPLICATION SLAVE ON *.* TO copier;"
        self.sql(self.primary, f"SET GLOBAL read_only = 0; {self.SHOP} {copier} {account}")
        self.rejoin()
        self.publish(self.primary)

    def promote(self) -> float:
        promotion = "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only = 0; SELECT UNIX_TIMESTAMP(NOW(6))"
        return float(self.sql(self.replica, promotion))

    def catch_up(self) -> None:
        position = self.sql(self.primary, "SELECT @@gtid_binlog_pos")
        if self.sql(self.replica, f"SELECT MASTER_GTID_WAIT('{position}', 20)") != "0":
            raise Failure(f"{self.replica.name} does not replicate: {self.sql(self.replica, 'SHOW SLAVE STATUS')}")

    def rejoin(self) -> None:
        is_new = not self.replica.file("/var/lib/mysql/shop").exists()
        if self.replica.name not in self.servers:
            self.serve(self.replica)
        # Which rows survive a crash is not the subject here, so a former primary goes on from the present.
        position = "" if is_new else self.sql(self.primary, "SELECT @@gtid_binlog_pos")
        source = f"MASTER_HOST = '{self.primary.address}', MASTER_USER = 'copier', MASTER_USE_GTID = slave_pos"
        follow = f"RESET MASTER; SET GLOBAL gtid_slave_pos = '{position}'; CHANGE MASTER TO {source}; START SLAVE"
        self.sql(self.replica, follow)
        self.catch_up()

    def switchover(self) -> float:
        """The old primary keeps its clients' connections, and only refuses their writes."""
        self.sql(self.primary, "SET GLOBAL read_only = 1")
        self.catch_up()
        return self.fail_over()


class Galera(MariaDB):
    """Both nodes accept writes. The one with the VIP counts as primary, and its desync as the promotion."""

    def join(self, host: Host, members: str) -> None:
        provider = ["--wsrep-on", "--wsrep-provider=/usr/lib/galera/libgalera_smm.so", "--binlog-format=row"]
        place = [f"--wsrep-cluster-address=gcomm://{members}", f"--wsrep-node-address={host.address}"]
        self.serve(host, *provider, *place, "--wsrep-provider-options=gcache.size=8M")

    def set_up(self, account: str) -> None:
        self.install(self.primary)
        self.join(self.primary, "")
        self.sql(self.primary, self.SHOP + account)
        self.replica.run("install", "-d", "-o", "mysql", "/var/lib/mysql", "/run/mysqld")
        self.join(self.replica, self.primary.address)
        self.publish(self.primary)

    def promote(self) -> float:
        return float(self.sql(self.primary, "SET GLOBAL wsrep_desync = ON; SELECT UNIX_TIMESTAMP(NOW(6))"))

    def rejoin(self) -> None:
        self.sql(self.replica, "SET GLOBAL wsrep_desync = OFF")
        wait_for("Galera", lambda: "Synced" in self.sql(self.replica, "SHOW STATUS LIKE 'wsrep_local_state_comment'"))

    def desynced(self) -> float:
        return self.fail_over()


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

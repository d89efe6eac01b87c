"""MariaDB and Galera."""

import shlex

from guide import blocks
from hosts import Failure, Host, wait_for
from servers import Pair


class MariaDB(Pair):
    driver, headings = "mysql", ("MariaDB",)
    SHOP = """CREATE DATABASE shop; CREATE TABLE shop.orders (n bigint PRIMARY KEY);
        CREATE USER shop; GRANT ALL ON shop.* TO shop;"""
    OPTIONS = ("--defaults-file=/etc/lab.cnf", "--user=mysql", "--datadir=/var/lib/mysql", "--innodb-log-file-size=8M")
    CLIENT = ("mariadb", "--no-defaults", "-N")
    # This is a copy, because AppArmor may keep the installed program from the lab's files.
    SERVER = "/var/lib/mariadbd"

    def sql(self, host: Host, statements: str) -> str:
        return host.run(*self.CLIENT, text=statements)

    def prepare(self, host: Host) -> None:
        host.run("install", "-d", "-o", "mysql", "/var/lib/mysql", "/run/mysqld")
        host.run("install", "/usr/sbin/mariadbd", self.SERVER)
        host.write("/etc/lab.cnf", self.recipe.text("ini"))

    def install(self, host: Host) -> None:
        self.prepare(host)
        host.run("env", f"MYSQLD_BOOTSTRAP={self.SERVER}", "mariadb-install-db", *self.OPTIONS, "--skip-test-db")

    def command(self, host: Host) -> list[str]:
        return [self.SERVER, *self.OPTIONS, "--log-bin=binary", "--log-slave-updates", "--skip-slave-start"]

    def serve(self, host: Host, *options: str) -> None:
        number = host.address.split(".")[-1]
        command = [*self.command(host), "--skip-name-resolve", f"--server-id={number}", *options]
        self.servers[host.name] = host.start("db", *command)
        wait_for(f"the server on {host.name}", lambda: not host.attempt(*self.CLIENT, "-eDO 1").returncode, 80, 0.2)

    def set_up(self) -> None:
        self.install(self.primary)
        self.install(self.replica)
        self.serve(self.primary)
        copier = "CREATE USER copier; GRANT REPLICATION SLAVE ON *.* TO copier;"
        self.sql(self.primary, f"SET GLOBAL read_only = 0; {self.SHOP} {copier} {self.recipe.text('sql')}")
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
        self.sql(self.replica, f"SET GLOBAL read_only = 1; {follow}")
        self.catch_up()

    def restart_as_primary(self) -> None:
        self.crash(self.replica)
        self.serve(self.replica, "--read-only=OFF")

    def orders(self, address: str) -> set[int]:
        question = ["--connect-timeout=5", "-h", address, "-u", "shop", "-e", "SELECT n FROM shop.orders"]
        return {int(each) for each in self.client.run(*self.CLIENT, *question).split()}

    def switchover(self) -> float:
        """The old primary keeps its clients' connections, and only refuses their writes."""
        self.sql(self.primary, "SET GLOBAL read_only = 1")
        self.catch_up()
        return self.fail_over()


class Galera(MariaDB):
    """Both nodes accept writes. The one with the VIP counts as primary, and its fault as the promotion."""

    headings = ("Galera",)

    def command(self, host: Host) -> list[str]:
        provider = ["--wsrep-provider=/usr/lib/galera/libgalera_smm.so", "--wsrep-provider-options=gcache.size=8M"]
        cluster = ["--wsrep-on", "--wsrep-cluster-name=shop", f"--wsrep-node-address={host.address}"]
        return [self.SERVER, *self.OPTIONS, "--binlog-format=row", *provider, *cluster]

    def set_up(self) -> None:
        self.install(self.primary)
        self.serve(self.primary, "--wsrep-cluster-address=gcomm://")
        self.sql(self.primary, self.SHOP + "".join(blocks("sql", "MariaDB")))
        self.rejoin()
        self.publish(self.primary)

    def promote(self) -> float:
        return float(self.sql(self.primary, f"SET GLOBAL {self.setting}; SELECT UNIX_TIMESTAMP(NOW(6))"))

    def rejoin(self) -> None:
        if self.replica.name not in self.servers:
            self.prepare(self.replica)
            self.serve(self.replica, f"--wsrep-cluster-address=gcomm://{self.primary.address}")
        state = "SHOW STATUS LIKE 'wsrep_local_state_comment'"
        self.sql(self.replica, "SET GLOBAL wsrep_reject_queries = NONE; SET GLOBAL wsrep_desync = OFF")
        wait_for("Galera", lambda: "Synced" in self.sql(self.replica, state))

    def desynced(self) -> float:
        self.setting = "wsrep_desync = ON"
        return self.fail_over()

    def rejects_queries(self) -> float:
        self.setting = "wsrep_reject_queries = ALL"
        return self.fail_over()


class TwoNodeGalera(Galera):
    """The client's host runs the arbitrator."""

    headings = ("Galera on two nodes",)

    def set_up(self) -> None:
        super().set_up()
        self.client.start("garbd", "env", "--chdir=/var/tmp", *shlex.split(self.recipe.text("sh")))
        size = "SHOW STATUS LIKE 'wsrep_cluster_size'"
        wait_for("the arbitrator", lambda: self.sql(self.primary, size).endswith("3"), 20)

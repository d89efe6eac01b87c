"""MariaDB and Galera."""

from hosts import Failure, Host, wait_for
from servers import Pair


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

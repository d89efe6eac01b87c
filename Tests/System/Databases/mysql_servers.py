"""MySQL, with asynchronous replication and with Group Replication."""

import pathlib
import re
from datetime import datetime

from hosts import ROOT, Failure, Host, wait_for
from mariadb_servers import MariaDB

# The server's user may not be allowed into the folder in which it is installed, and loads its plugins from there.
PREFIX = "/run/mysql-prefix"
COPIER = "CREATE USER copier IDENTIFIED BY 'copier'; GRANT REPLICATION SLAVE, CONNECTION_ADMIN ON *.* TO copier;"


class MySQL(MariaDB):
    headings = ("MySQL",)
    mysqld: pathlib.Path = ROOT / ".build/mysql/bin/mysqld"
    OPTIONS = ("--user=mysql", "--datadir=/var/lib/mysql", "--innodb-redo-log-capacity=8M", "--mysqlx=OFF")
    CLIENT = (*MariaDB.CLIENT, "--user=root")

    def program(self) -> str:
        return f"{PREFIX}/{self.mysqld.parent.name}/{self.mysqld.name}"

    def install(self, host: Host) -> None:
        self.prepare(host)
        host.run("mount", "--mkdir", "--bind", str(self.mysqld.parents[1]), PREFIX)
        if host is self.primary:
            host.run(self.program(), "--no-defaults", *self.OPTIONS, "--initialize-insecure")
            host.run("rm", "/var/lib/mysql/auto.cnf")
        else:
            # A copy is faster.
            host.copy_from(self.primary, "/var/lib/mysql")

    def command(self, host: Host) -> list[str]:
        replication = ["--gtid-mode=ON", "--enforce-gtid-consistency=ON", f"--report-host={host.address}"]
        place = [f"--basedir={PREFIX}", "--socket=/run/mysqld/mysqld.sock", "--innodb-buffer-pool-size=32M"]
        return [self.program(), "--defaults-file=/etc/lab.cnf", *self.OPTIONS, *replication, *place]

    def set_up(self) -> None:
        self.install(self.primary)
        self.install(self.replica)
        self.serve(self.primary)
        self.serve(self.replica)
        self.sql(self.primary, f"SET GLOBAL read_only = 0; {self.SHOP} {COPIER} {self.recipe.text('sql')}")
        self.rejoin()
        self.publish(self.primary)

    def promote(self) -> float:
        promotion = "STOP REPLICA; RESET REPLICA ALL; SET GLOBAL read_only = 0; SELECT UNIX_TIMESTAMP(NOW(6))"
        return float(self.sql(self.replica, promotion))

    def catch_up(self) -> None:
        position = self.sql(self.primary, "SELECT replace(@@gtid_executed, '\\n', '')")
        if self.sql(self.replica, f"SELECT WAIT_FOR_EXECUTED_GTID_SET('{position}', 20)") != "0":
            raise Failure(f"{self.replica.name} does not replicate: {self.sql(self.replica, 'SHOW REPLICA STATUS')}")

    def rejoin(self) -> None:
        source = f"SOURCE_HOST = '{self.primary.address}', SOURCE_AUTO_POSITION = 1, SOURCE_SSL = 1"
        self.sql(self.replica, f"CHANGE REPLICATION SOURCE TO {source}; START REPLICA USER='copier' PASSWORD='copier'")
        self.catch_up()


class GroupReplication(MySQL):
    """Three members. gamma weighs least, so the role goes back and forth between the other two."""

    headings = ("MySQL", "Group Replication")
    PORT = 33061
    JOIN = "START GROUP_REPLICATION USER = 'copier', PASSWORD = 'copier';"

    def members(self) -> list[Host]:
        return [self.hosts[name] for name in self.recipe.file["nodes"]]

    def command(self, host: Host) -> list[str]:
        settings = {
            "group-name": "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa",
            "start-on-boot": "OFF",
            "local-address": f"{host.address}:{self.PORT}",
            "group-seeds": ",".join(f"{each.address}:{self.PORT}" for each in self.members()),
            "ip-allowlist": "192.0.2.0/24",
            "recovery-use-ssl": "ON",
            "member-weight": "10" if host.name == "gamma" else "50",
        }
        options = [f"--loose-group-replication-{name}={value}" for name, value in settings.items()]
        return [*super().command(host), "--plugin-load-add=group_replication.so", *options]

    def set_up(self) -> None:
        for host in self.members():
            self.install(host)
        for host in self.members():
            self.serve(host)
            self.sql(host, f"SET sql_log_bin = 0; {COPIER}")
        bootstrap = "SET GLOBAL group_replication_bootstrap_group"
        self.sql(self.primary, f"{bootstrap} = ON; {self.JOIN} {bootstrap} = OFF")
        wait_for("the group's first primary", lambda: self.sql(self.primary, "SELECT @@read_only") == "0")
        self.sql(self.primary, self.SHOP + self.recipe.text("sql"))
        for host in self.members()[1:]:
            self.sql(host, self.JOIN)
        self.rejoin()
        self.publish(self.primary)

    def promotions(self) -> list[float]:
        stamps = re.findall(r"^(\S+) .*Setting super_read_only=OFF", self.replica.log("db"), re.MULTILINE)
        return [datetime.fromisoformat(each).timestamp() for each in stamps]

    def promote(self) -> float:
        wait_for("the election", lambda: self.promotions()[self.known :], pause=0.02)
        return self.promotions()[self.known]

    def rejoin(self) -> None:
        if not self.replica.attempt("nft", "list table inet minority").returncode:
            self.crash(self.replica)
            self.replica.run("nft", "delete table inet minority")
            self.serve(self.replica)
            self.sql(self.replica, self.JOIN)
        online = "SELECT count(*) FROM performance_schema.replication_group_members WHERE member_state = 'ONLINE'"
        wait_for("three members", lambda: self.sql(self.primary, online) == "3", pause=0.3)
        self.known = len(self.promotions())

    def switchover(self) -> float:
        wish = f"SELECT group_replication_set_as_primary('{self.sql(self.replica, 'SELECT @@server_uuid')}')"
        self.primary.start("switchover", *self.CLIENT, "-e", wish)
        return self.fail_over()

    def minority(self) -> float:
        """The primary loses the other members, while Baton's heartbeats still pass."""
        rules = "; ".join(f"tcp {end} {self.PORT} iif eth0 drop" for end in ("sport", "dport"))
        chain = f"chain input {{ type filter hook input priority 0; {rules}; }}"
        self.primary.run("nft", "-f-", text=f"table inet minority {{\n{chain}\n}}\n")
        return self.fail_over()

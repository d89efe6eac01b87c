"""A pair of servers with two VIPs that follow its primary, one by Baton and one by vip-manager, and clients on both."""

import itertools
import pathlib
import subprocess
import time
from dataclasses import dataclass

from guide import Setup
from hosts import ROOT, Failure, Host, Stay, comes_true, kill, wait_for
from mysql_servers import Galera
from postgres_servers import Patroni
from servers import ETCD, LEADER_KEY, Pair

RIVAL_ADDRESS = "192.0.2.99"
# A client that has heard nothing this long after the promotion hangs. A lost SYN costs 1 s, and `connect` may take 2 s.
HANG_SECONDS = 4
# Baton replicates its list of connections once a second.
SETTLE_SECONDS = 1.3


@dataclass
class Result:
    """What one fault did to one VIP. Times are seconds after the promotion, and None is never."""

    address: float | None
    overlap: float
    wrote: float | None
    woke: float | None
    refused: int


class Follower:
    """A VIP and its clients."""

    def __init__(self, name: str, address: str, pair: Pair) -> None:
        self.name, self.address, self.pair = name, address, pair

    def stays(self) -> list[Stay]:
        return self.pair.primary.stays(self.address) + self.pair.replica.stays(self.address)

    def holders(self) -> list[str]:
        return [stay.host for stay in self.stays() if stay.ended > time.time()]

    def overlap(self, since: float) -> float:
        now = time.time()
        pairs = itertools.combinations(self.stays(), 2)
        return sum(
            max(0, min(one.ended, other.ended, now) - max(one.began, other.began, since)) for one, other in pairs
        )

    def events(self, event: str, since: float) -> list[float]:
        lines = (line.split() for line in self.pair.client.log(self.name).splitlines() if line.endswith(f" {event}"))
        return [float(at) for at, _ in lines if float(at) > since]

    def result(self, began: float, promoted: float) -> Result:
        def first(times: list[float]) -> float | None:
            return times[0] - promoted if times else None

        # The last stay, so that a VIP that comes and goes is late.
        arrival = [stay.began for stay in self.pair.primary.stays(self.address) if stay.ended > time.time()]
        wrote = self.events("wrote", max(promoted, *arrival)) if arrival else []
        woke, refused = self.events("woke", began), self.events("refused", began)
        return Result(first(arrival), self.overlap(began), first(wrote), first(woke), len(refused))


class Lab:
    def __init__(self, kind: type[Pair], programs: pathlib.Path, logs: pathlib.Path) -> None:
        logs.mkdir(parents=True)
        self.kind, self.programs, self.logs = kind, programs, logs
        self.setup = Setup(kind.heading, with_replicas=kind is Patroni, with_galera=kind is Galera)
        self.hosts: dict[str, Host] = {}

    def open(self) -> None:
        for name in [*self.setup.file["nodes"], "client"]:
            self.hosts[name] = Host(name, self.logs)
        client = self.hosts["client"]
        # Debian 12's vip-manager speaks only version 2 of etcd's API.
        urls = [f"--listen-client-urls={ETCD}", f"--advertise-client-urls={ETCD}"]
        client.start(
            "etcd", "etcd", "--data-dir=/var/lib/etcd", "--enable-v2", "--initial-election-tick-advance", *urls
        )
        wait_for("etcd", lambda: not client.attempt("curl", "-fs", f"{ETCD}/v2/keys").returncode)
        self.pair = self.kind(self.hosts["alpha"], self.hosts["beta"], client)
        self.pair.set_up(self.setup.account)
        self.start_baton()
        for host in (self.pair.primary, self.pair.replica):
            self.start_rival(host)
        self.baton = Follower("Baton", self.setup.primary.address, self.pair)
        self.rival = Follower("vip-manager", RIVAL_ADDRESS, self.pair)
        wait_for("Baton's VIP on the primary", lambda: self.baton.holders() == [self.pair.primary.name], 20)
        if complaints := self.check_replicas():
            raise Failure("; ".join(complaints))

    def close(self) -> None:
        for host in self.hosts.values():
            host.power_off()

    def start_baton(self) -> None:
        baton, key = str(self.programs / "baton"), ""
        for name, node in self.setup.file["nodes"].items():
            host = self.hosts[name]
            host.run("systemd-sysusers", str(ROOT / "etc/systemd/baton.sysusers.conf"))
            host.write("/etc/baton/baton.yaml", self.setup.text)
            if key:
                host.write("/etc/baton/key", key, 0o600)
            else:
                host.run(baton, "keygen", "/etc/baton/key")
                key = host.file("/etc/baton/key").read_text()
            check = host.attempt(baton, "check")
            if check.returncode or "warning" in check.stdout + check.stderr:
                raise Failure(f"baton check objects to the guide's file on {name}:\n{check.stdout}{check.stderr}")
            role = "--witness" if node.get("role") == "witness" else "--config"
            host.start("batond", str(self.programs / "batond"), role, "/etc/baton/baton.yaml")

    def start_rival(self, host: Host) -> None:
        address = [f"--ip={RIVAL_ADDRESS}", "--netmask=24", "--interface=eth0"]
        trigger = [f"--trigger-key={LEADER_KEY}", f"--trigger-value={host.name}", f"--dcs-endpoints={ETCD}"]
        host.start(
            "vip-manager", "vip-manager", *address, *trigger, f"--interval={self.setup.primary.interval * 1000:.0f}"
        )

    def connect(self, follower: Follower) -> None:
        """Gives a VIP new clients, since the last ones may hang."""
        client, began = self.pair.client, time.time()
        wait_for(f"{follower.name}'s VIP on the primary", lambda: follower.holders() == [self.pair.primary.name], 20)
        program = str(pathlib.Path(__file__).with_name("client"))
        self.clients.append(client.start(follower.name, program, self.pair.driver, follower.address))
        wait_for(f"{follower.name}'s clients", lambda: all(follower.events(e, began) for e in ("wrote", "waits")), 20)

    def suffer(self, fault: str) -> dict[str, Result]:
        followers = (self.baton, self.rival)
        self.clients: list[subprocess.Popen[bytes]] = []
        for follower in followers:
            self.connect(follower)
        time.sleep(SETTLE_SECONDS)
        began = time.time()
        promoted = getattr(self.pair, fault)()
        # Nothing is looked at meanwhile, which would take the processor from what is measured.
        time.sleep(max(0, promoted + 1.2 - time.time()))

        def is_over() -> bool:
            results = [follower.result(began, promoted) for follower in followers]
            return all(None not in (each.address, each.wrote, each.woke) for each in results)

        comes_true(is_over, promoted + HANG_SECONDS - time.time(), 0.2)
        results = {follower.name: follower.result(began, promoted) for follower in followers}
        for process in self.clients:
            kill(process)
        with (self.logs / "faults.log").open("a") as log:
            print(f"{fault}: began {began:.3f}, promoted {promoted:.3f}", file=log)
        return results

    def recover(self) -> list[str]:
        """Brings the former primary back, and says what went wrong meanwhile."""
        began, primary, replica = time.time(), self.pair.primary, self.pair.replica
        self.pair.rejoin()
        # Long enough for Baton to hear of the returned server, and to do something wrong.
        time.sleep(2 * self.setup.primary.interval)
        complaints = []
        if [stay.host for stay in self.baton.stays() if stay.ended > began] != [primary.name]:
            complaints.append(f"the VIP did not stay on {primary.name} alone while {replica.name} came back")
        return complaints + self.check_replicas()

    def check_replicas(self) -> list[str]:
        if not self.setup.replicas:
            return []
        readers, replica = Follower("readers", self.setup.replicas.address, self.pair), self.pair.replica.name
        if not comes_true(lambda: readers.holders() == [replica], 10):
            return [f"the replicas' VIP is on {readers.holders() or 'no host'}, not on {replica}"]
        question = ["psql", "-XAt", f"host={readers.address} user=shop dbname=postgres connect_timeout=5"]
        answer = self.pair.client.run(*question, "-c", "SELECT pg_is_in_recovery()")
        complaints = [] if answer == "t" else ["the replicas' VIP leads to a primary"]
        return complaints + (["two hosts had the replicas' VIP"] if readers.overlap(0) else [])

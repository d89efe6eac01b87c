"""A pair of servers with two VIPs that follow its primary, one by Baton and one by vip-manager, and clients on both."""

import pathlib
import random
import time
from collections.abc import Iterator

from agents import Agent
from followers import Follower, Result, SentinelFollower
from guide import Recipe
from hosts import Failure, Host, comes_true, wait_for
from postgres_servers import Patroni
from redis_servers import Sentinel
from servers import ETCD, LEADER_KEY, Pair

RIVAL_ADDRESS = "192.0.2.99"
# A client that has heard nothing this long after the promotion hangs. A lost SYN costs 1 s, and `connect` may take 2 s.
HANG_SECONDS = 4
# Baton replicates its list of connections once a second.
SETTLE_SECONDS = 1.3


class Lab:
    def __init__(self, kind: type[Pair], programs: pathlib.Path, logs: pathlib.Path):
        logs.mkdir(parents=True)
        self.kind, self.programs, self.logs = kind, programs, logs
        self.recipe = Recipe(kind.headings, with_replicas=kind is Patroni)
        self.hosts: dict[str, Host] = {}
        # What a check has measured besides its verdict.
        self.notes: list[str] = []

    def open(self) -> None:
        nodes = self.recipe.file["nodes"]
        for name in [*nodes, "client"]:
            self.hosts[name] = Host(name, self.logs)
        self.start_etcd(self.hosts["client"])
        self.pair = self.kind(self.hosts, self.recipe)
        self.pair.set_up()
        self.agents = {name: Agent(self.hosts[name], self.programs) for name in nodes}
        for agent in self.agents.values():
            agent.install(self.recipe, self.pair.primary)
            agent.start()
        self.baton = Follower("Baton", self.recipe.primary.address, self.pair)
        self.rival = SentinelFollower(self.pair) if self.kind is Sentinel else self.start_vip_manager()
        wait_for("Baton's VIP on the primary", self.baton.is_on_primary, 20)
        wait_for("all nodes to know the master", self.has_one_master, 5)
        if complaints := list(self.check_replicas()):
            raise Failure("; ".join(complaints))

    def has_one_master(self) -> bool:
        return all(agent.group()["master"] == self.pair.primary.name for agent in self.agents.values())

    def close(self) -> None:
        for host in self.hosts.values():
            host.power_off()

    def start_etcd(self, host: Host) -> None:
        # Debian 12's vip-manager speaks only version 2 of etcd's API.
        urls = [f"--listen-client-urls={ETCD}", f"--advertise-client-urls={ETCD}"]
        host.start("etcd", "etcd", "--data-dir=/var/lib/etcd", "--enable-v2", "--initial-election-tick-advance", *urls)
        wait_for("etcd", lambda: not host.attempt("curl", "-fs", f"{ETCD}/v2/keys").returncode)

    def start_vip_manager(self) -> Follower:
        address = [f"--ip={RIVAL_ADDRESS}", "--netmask=24", "--interface=eth0"]
        interval = f"--interval={self.recipe.primary.interval * 1000:.0f}"
        for name in self.agents:
            trigger = [f"--trigger-key={LEADER_KEY}", f"--trigger-value={name}", f"--dcs-endpoints={ETCD}"]
            self.hosts[name].start("vip-manager", "vip-manager", *address, *trigger, interval)
        return Follower("vip-manager", RIVAL_ADDRESS, self.pair)

    def settle(self) -> None:
        """Lets the next fault come out of the blue: at the usual pace of probes, and anywhere in their interval."""
        interval = self.recipe.primary.interval
        agents = self.agents.values()
        wait_for("the usual pace of probes", lambda: not any(each.is_hurried(interval) for each in agents), 90, 2)
        time.sleep(SETTLE_SECONDS + random.uniform(0, interval))

    def suffer(self, fault: str) -> dict[str, Result]:
        followers = (self.baton, self.rival)
        for follower in followers:
            follower.connect()
        self.settle()
        began = time.time()
        promoted = getattr(self.pair, fault)()
        # Nothing is looked at meanwhile, which would take the processor from what is measured.
        time.sleep(max(0, promoted + 1.2 - time.time()))

        def is_over() -> bool:
            results = [follower.result(began, promoted) for follower in followers]
            return all(None not in (each.address, each.wrote, each.woke) for each in results)

        comes_true(is_over, promoted + HANG_SECONDS - time.time(), 0.2)
        results = {follower.name: follower.result(began, promoted) for follower in followers}
        for follower in followers:
            follower.disconnect()
            lost = follower.lost(follower.connected, self.pair.primary.address)
            results[follower.name].lost = [at - promoted for at in lost]
        if not self.pair.replica.is_on:
            lease_end = self.agents[self.pair.primary.name].declared_dead(self.pair.replica)
            results[self.baton.name].released = lease_end - promoted
        with (self.logs / "faults.log").open("a") as log:
            print(f"{fault}: began {began:.3f}, promoted {promoted:.3f}", *results.items(), sep="\n  ", file=log)
        return results

    def recover(self) -> Iterator[str]:
        """Brings the former primary back, and says what went wrong meanwhile."""
        began, primary, replica = time.time(), self.pair.primary, self.pair.replica
        self.pair.rejoin()
        # Long enough for Baton to hear of the returned server, and to do something wrong.
        time.sleep(2 * self.recipe.primary.interval)
        if self.baton.holders(began) != [primary.name]:
            yield f"the VIP did not stay on {primary.name} alone while {replica.name} came back"
        yield from self.check_replicas()

    def check_replicas(self) -> Iterator[str]:
        if not self.recipe.replicas:
            return
        readers, replica = Follower("readers", self.recipe.replicas.address, self.pair), self.pair.replica.name
        if not comes_true(lambda: readers.holders() == [replica], 10):
            yield f"the replicas' VIP is on {readers.holders() or 'no host'}, not on {replica}"
            return
        question = ["psql", "-XAt", f"host={readers.address} user=shop dbname=postgres connect_timeout=5"]
        if self.pair.client.run(*question, "-c", "SELECT pg_is_in_recovery()") != "t":
            yield "the replicas' VIP leads to a primary"
        if readers.overlap(0):
            yield "two hosts had the replicas' VIP"

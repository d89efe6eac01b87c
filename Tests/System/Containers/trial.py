"""Takes one pair through the events. Each strikes alpha while it is master, and has new clients."""

import asyncio
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import namespaces
import waiting
from clients import Application, Visitors, Websocket
from hosts import APPLICATION, Failure, Pair, Setup
from pairs import ADDRESSES

WEBSOCKETS: int = 20
# In seconds. keepalived needs up to 7 s to notice a failure and move, and Baton drains for 30 s after a failback.
QUIET, LONGEST = 8, 60
wait_for = waiting.Waiter(Failure, LONGEST, 0.2)


def crash(pair: Pair) -> None:
    pair.on("alpha", f"kill -KILL {pair.pid('alpha', 'proxy')}")


def recreate(pair: Pair) -> None:
    pair.podman("alpha", "podman rm --force proxy")
    pair.start_container("alpha", "proxy")


def maintain(pair: Pair) -> None:
    pair.on("alpha", "baton maintenance on --wait" if pair.unit == "batond" else f"systemctl stop {pair.unit}")
    time.sleep(4)
    pair.on("alpha", "baton maintenance off" if pair.unit == "batond" else f"systemctl start {pair.unit}")


def hiccup(pair: Pair) -> None:
    namespaces.ip(pair.namespace("switch"), "link set alpha nomaster")
    time.sleep(1)
    namespaces.ip(pair.namespace("switch"), "link set alpha master switch")


def cut_power(pair: Pair) -> None:
    pair.cut_power("alpha")


@dataclass(frozen=True)
class Event:
    """`master` must have the VIP in the end. The container `paused` hangs until the clients are counted."""

    master: str
    strike: Callable[[Pair], None] | None = None
    paused: str | None = None
    may_break: bool = True


# alpha does not return from the last one.
EVENTS: dict[str, Event] = {
    "crash": Event("alpha", crash),
    "hang": Event("beta", paused="proxy"),
    "DNS hang": Event("beta", paused="dns"),
    "re-created": Event("alpha", recreate),
    "maintenance": Event("alpha", maintain),
    "hiccup": Event("alpha", hiccup, may_break=False),
    "power failure": Event("beta", cut_power),
}


@dataclass(frozen=True)
class Result:
    """The outage is in seconds. The others count websockets; a dead one is open in a proxy, but has no client."""

    outage: float
    broken: int
    hung: int
    dead: int


def restart(pair: Pair) -> None:
    """Agents that remember earlier events would delay the failback, and proxies may have kept dead sockets."""
    for host in ("beta", "alpha"):
        pair.on(host, f"systemctl stop {pair.unit}")
    if pair.sessions():
        for host in pair.running():
            pair.podman(host, "podman rm --force proxy")
            pair.start_container(host, "proxy")
    for host in pair.running():
        pair.on(host, f"systemctl start {pair.unit}")
    wait_for("alpha to be master", lambda: pair.holders() == ["alpha"])
    if pair.unit == "batond":
        wait_for("a healthy pair", lambda: "Healthy: " in pair.on("alpha", "baton status", check=False), pause=1)


def strike(pair: Pair, event: Event) -> None:
    """Returns when the VIP has come to rest."""
    if event.strike:
        event.strike(pair)
    else:
        pair.podman("alpha", f"podman pause {event.paused}")
    time.sleep(QUIET)
    wait_for(f"{event.master} alone to have the VIP", lambda: pair.holders() == [event.master])
    time.sleep(2)


async def measure(pair: Pair, event: Event) -> Result:
    vip = pair.setup.vip
    visitors = Visitors.of_both_services(vip)
    places = [pair.namespace("client")] * WEBSOCKETS
    # Docker gives its containers no IPv6.
    if pair.setup != Setup("docker", has_ipv6=True):
        hosts = ["beta"] if event.strike == cut_power else pair.running()
        places[: len(hosts)] = [str(pair.process(host, "dns") / "ns/net") for host in hosts]
    websockets = [Websocket(vip, place) for place in places]
    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(client.run()) for client in visitors + websockets]
        await asyncio.to_thread(wait_for, "all websockets", lambda: all(each.connection for each in websockets))
        # After a power failure only listed clients are reset, and a master on a busy machine lists them less often.
        await asyncio.sleep(10 if event.strike == cut_power else 2)
        began = time.monotonic()
        await asyncio.to_thread(strike, pair, event)
        outages = {each.address: each.outage(began) for each in visitors}
        pair.note(f"outages: {outages}")
        broken = sum(each.breaks for each in websockets)
        alive = await asyncio.gather(*(each.is_alive() for each in websockets))
        for each, is_alive in zip(websockets, alive):
            state = "alive" if is_alive else "hung" if each.connection else "not connected"
            pair.note(f"a client in {each.namespace} is {state}; reconnections: {each.breaks}")
        if event.paused:
            # A proxy closes its side of a websocket only once it runs again. No failback is to come in between.
            await asyncio.to_thread(pair.on, "alpha", f"systemctl stop {pair.unit}")
            await asyncio.to_thread(pair.podman, "alpha", f"podman unpause {event.paused}")
        await asyncio.sleep(1)
        dead = await asyncio.to_thread(pair.sessions) - sum(bool(each.connection) for each in websockets)
        for task in tasks:
            task.cancel()
    return Result(max(outages.values()), broken, alive.count(False), dead)


async def measure_all(pair: Pair, events: list[str]) -> dict[str, Result]:
    results: dict[str, Result] = {}
    async with await asyncio.get_running_loop().create_server(Application, *APPLICATION):
        for name in events:
            pair.note(f"event: {name}")
            await asyncio.to_thread(restart, pair)
            results[name] = await measure(pair, EVENTS[name])
            pair.note(str(results[name]))
    return results


def run(pair: Pair, installed: Path, events: list[str]) -> dict[str, Result]:
    """Moves the calling thread into the client's namespace, and leaves the hosts switched off."""
    try:
        for host in ADDRESSES:
            pair.boot(host)
        if pair.unit == "batond":
            pair.set_up_baton(installed)
        else:
            pair.set_up_keepalived()
        namespaces.enter(pair.namespace("client"))
        return asyncio.run(measure_all(pair, events))
    finally:
        for host in pair.running():
            pair.cut_power(host)

"""The history. Each step begins where the one before has ended."""

import json
import time
from collections.abc import Callable
from typing import NamedTuple

import namespaces
from client import fill
from cluster import (
    HOSTS,
    LAB_ID,
    SWITCH,
    Cluster,
    StepError,
    cut_power,
    file,
    holders,
    lab,
    on,
    printed_seconds,
    wait_for_master,
    wait_until_healthy,
)

# The outage of a service or link counts from the first failed attempt, so up to an interval and its jitter late.
PROBE_INTERVAL: float = 1.1


def dead_host() -> float:
    """After a stall, the status has a longer timeout than `check`."""
    status = json.loads(on("beta", "baton status --json"))
    timeouts = [node.get("timeoutMilliseconds") or 0 for node in status["nodes"]]
    return max(printed_seconds("declared dead"), max(timeouts) / 1000)


def hung_nginx() -> float:
    return printed_seconds("nginx: HEAD .*?within", " on timeouts")


def failing_app() -> float:
    return printed_seconds("app: GET .*?within", " on errors")


def silent_link() -> float:
    """`check` prints this fixed bound only once the file has a second path."""
    return 5


def stays_on(host: str, seconds: int) -> None:
    for _ in range(4 * seconds):
        time.sleep(0.25)
        if (found := holders()) != [host]:
            raise StepError(f"the VIP should stay on {host}, and is on {' and '.join(found) or 'no host'}")


def overload(_: Cluster) -> None:
    fill(7)
    # The warning outlasts the peak, and would hide a wrong "Healthy" in the next steps.
    wait_until_healthy()


def lose_frames(_: Cluster) -> None:
    nft = ["ip", "netns", "exec", SWITCH, "nft"]
    lab(*nft, "table netdev loss { chain port { type filter hook ingress device alpha priority 0; policy drop; }; }")
    time.sleep(1)
    lab(*nft, "delete table netdev loss")
    wait_for_master("alpha")


def break_app(_: Cluster) -> None:
    page = file("alpha", "/var/www/html/app")
    page.unlink()
    try:
        wait_for_master("beta")
    finally:
        page.touch()
    wait_for_master("alpha")


def kill_port(cluster: Cluster) -> None:
    namespaces.ip(f"{LAB_ID}-alpha", f"link add eth1 type veth peer name eth1 netns {LAB_ID}-beta")
    for host in cluster.nodes:
        namespaces.ip(f"{LAB_ID}-{host}", f"address add 198.51.100.{HOSTS[host]}/24 dev eth1", "link set eth1 up")
    cluster.networks += ("198.51.100",)
    cluster.apply()
    time.sleep(3)
    wait_for_master("alpha")
    namespaces.ip(SWITCH, "link set alpha nomaster")
    try:
        wait_for_master("beta")
    finally:
        namespaces.ip(SWITCH, "link set alpha master switch")
    wait_for_master("alpha")
    cluster.networks = cluster.networks[:1]
    cluster.apply()


def hang(_: Cluster) -> None:
    on("alpha", "systemctl kill --signal STOP nginx")
    try:
        for _ in range(10):
            on("alpha", "systemctl kill --signal STOP batond")
            time.sleep(0.6)
            on("alpha", "systemctl kill --signal CONT batond")
            time.sleep(1.4)
            if holders() == ["beta"]:
                break
        stays_on("beta", 2)
    finally:
        on("alpha", "systemctl kill --signal CONT nginx")
    wait_for_master("alpha")


def rename(cluster: Cluster) -> None:
    cluster.group = "shop"
    cluster.apply()
    wait_for_master("alpha")


def lose_master(_: Cluster) -> None:
    cut_power("alpha")
    wait_for_master("beta")
    stays_on("beta", 3)


def boot_outdated(cluster: Cluster) -> None:
    cluster.preempt = False
    cluster.apply("--skip alpha")
    lab("lab_boot", "alpha")
    stays_on("beta", 8)


def boot_replaced(cluster: Cluster) -> None:
    lab("lab_halt", "alpha")
    cluster.nodes = ("beta", "gamma")
    cluster.apply("--skip alpha")
    on("beta", f"baton handover {cluster.group} --to gamma")
    lab("lab_boot", "alpha")
    try:
        stays_on("gamma", 12)
    finally:
        on("alpha", "systemctl stop batond")


def lose_majority(cluster: Cluster) -> None:
    cluster.nodes = ("alpha", "beta", "gamma")
    cluster.apply()
    cut_power("alpha")
    cut_power("gamma")
    time.sleep(5)
    if holders():
        raise StepError("beta has the VIP without a majority")
    lab("lab_boot", "gamma")


class Step(NamedTuple):
    name: str
    act: Callable[[Cluster], None]
    detection: Callable[[], float] = dead_host
    late: float = 0


STEPS: list[Step] = [
    Step("nginx is full, and downloads go on", overload, hung_nginx, PROBE_INTERVAL),
    Step("the master's frames are lost for 1 s", lose_frames),
    Step("a probe with a weight fails", break_app, failing_app, PROBE_INTERVAL),
    Step("a port dies beside a second path", kill_port, silent_link, PROBE_INTERVAL),
    Step("nginx hangs, and the agent stalls", hang, hung_nginx, PROBE_INTERVAL),
    Step("the group is renamed", rename),
    Step("the master loses power", lose_master),
    Step("it returns with an outdated file", boot_outdated),
    Step("it is replaced, and boots again", boot_replaced),
    Step("two of three nodes lose power", lose_majority),
]

"""What a pair of daemons does when hosts, the network or the cloud fail. Each case returns its cell of the table."""

import http.client
import time
from collections.abc import Callable

from lab import Hosts, Pair, dropping, expect, wait_for
from standin import API_PORT, HOSTS

HEARTBEAT_PORT: int = 7112


def failover(pair: Pair) -> str:
    pair.start()
    wait_for("the standby's proof", lambda: pair.provider("beta").get("credentials") == "good")
    expect("beta" not in pair.cloud.writes, "the standby changed something")
    pair.power_off("alpha")
    pair.await_service("beta")
    writes = pair.cloud.writes.count("beta")
    # Two route tables, and two lists of aliases.
    expect(writes == (2 if pair.cloud.kind in ("route", "alias") else 1), f"{writes} writes")
    return f"moved, {writes} write{'s' * (writes > 1)}"


def start_and_settle(pair: Pair) -> int:
    """Lets the looks that follow a promotion pass, so that only the meeting can lead to a repair."""
    pair.start(interval="1h")
    time.sleep(13)
    return pair.provider("alpha")["repairs"]


def await_repair(pair: Pair, before: int) -> str:
    wait_for("the repair", lambda: pair.provider("alpha")["repairs"] > before)
    pair.await_service("alpha")
    expect(pair.group("beta")["state"] == "backup", "beta is no backup")
    return "repaired"


def partition(pair: Pair) -> str:
    repairs = start_and_settle(pair)
    with dropping("udp", HEARTBEAT_PORT):
        pair.await_service("beta")
        expect(pair.group("alpha")["state"] == "master", "alpha gave up")
    return await_repair(pair, repairs)


def late_request(pair: Pair) -> str:
    """The loser's request arrives after the winner has looked and found all well."""
    cloud = pair.cloud
    repairs = start_and_settle(pair)
    cloud.delayed = "beta"
    with dropping("udp", HEARTBEAT_PORT):
        wait_for("beta's request", cloud.is_delaying.is_set)
        looks = cloud.requests.count("alpha")
    wait_for("beta to yield", lambda: pair.group("beta")["state"] == "backup")
    wait_for("alpha to look", lambda: cloud.requests.count("alpha") > looks)
    cloud.deliver.set()
    return await_repair(pair, repairs)


def moved_by_hand(pair: Pair) -> str:
    pair.start(interval="3s")
    repairs = pair.provider("alpha")["repairs"]
    with pair.cloud.lock:
        pair.cloud.point_at("beta")
    return await_repair(pair, repairs)


def throttling(pair: Pair) -> str:
    pair.start()
    pair.cloud.is_throttling = True
    pair.power_off("alpha")
    wait_for(
        "beta to be throttled as master",
        lambda: pair.group("beta")["state"] == "master" and pair.failure("beta") == "throttled",
    )
    term, before = pair.group("beta")["term"], len(pair.cloud.requests)
    time.sleep(8)
    requests = len(pair.cloud.requests) - before
    expect(requests <= 6, f"{requests} requests in 8 s")
    pair.cloud.is_throttling = False
    pair.await_service("beta")
    expect(pair.group("beta")["term"] == term, "the master changed")
    return f"moved, {requests} tries in 8 s"


def api_away(pair: Pair) -> str:
    """Nobody is demoted. After a handover meanwhile, only the new master repeats its request."""
    pair.start(interval="3s", timeout="10s")
    term = pair.group("alpha")["term"]

    def is_noticed() -> bool:
        expect(pair.answering() == "alpha", "the client lost alpha")
        return pair.failure("alpha") == "unreachable"

    with dropping("tcp", API_PORT):
        wait_for("alpha to miss the API", is_noticed)
        group = pair.group("alpha")
        expect((group["state"], group["term"]) == ("master", term), "alpha was demoted")
        handover = pair.baton("alpha", "handover", "web", "--to", "beta")
        expect(handover.returncode == 0, f"handover: {handover.stderr}")
        wait_for("beta to miss the API", lambda: pair.failure("beta") == "unreachable")
        before = len(pair.cloud.writes)
    pair.await_service("beta")
    expect(set(pair.cloud.writes[before:]) == {"beta"}, "the old master wrote")
    return "master stays"


def wrong_credentials(pair: Pair) -> str:
    pair.cloud.set_credentials("beta", "wrong")
    pair.start(check_interval="5s")
    wait_for("the standby's warning", lambda: pair.provider("beta").get("credentials") == "refused")
    cause = pair.provider("beta")["failure"]["cause"]
    status = " ".join(pair.baton("beta", "status").stdout.split())
    expect(cause in status, f"baton status lacks the cause: {status}")
    expect("secret" not in status + (pair.directory / "beta.log").read_text(), "a secret is shown")
    expect(pair.group("beta")["state"] == "backup" and pair.answering() == "alpha", "the service was disturbed")
    pair.cloud.set_credentials("beta", "good")
    wait_for("the warning to end", lambda: pair.provider("beta").get("credentials") == "good")
    return "standby warns"


def balancer(hosts: Hosts) -> str:
    """Asks as the balancers of Azure and Google Cloud do."""
    hosts.launch("health-port")
    port = hosts.group("alpha")["healthPort"]["port"]

    def passes(host: str) -> bool:
        connection = http.client.HTTPConnection(HOSTS[host], port, timeout=1)
        try:
            connection.request("GET", "/")
            return connection.getresponse().status == 200
        except OSError:
            return False
        finally:
            connection.close()

    wait_for("alpha to pass", lambda: passes("alpha"))
    expect(not passes("beta"), "the standby passes")
    hosts.power_off("alpha")
    wait_for("beta to pass", lambda: passes("beta"))
    return "only the master passes, before and after a power failure"


CASES: dict[str, Callable[[Pair], str]] = {
    "power failure": failover,
    "partition, cloud at the loser": partition,
    "loser's request is late": late_request,
    "moved by hand": moved_by_hand,
    "throttling": throttling,
    "API away": api_away,
    "wrong credentials": wrong_credentials,
}

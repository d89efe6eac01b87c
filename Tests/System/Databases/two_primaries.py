"""Ways to two primaries. Each check has a lab of its own, and yields its complaints.

Most go there and back, so that each order of priorities has its turn.
"""

import time
from collections.abc import Callable, Iterator

from agents import Agent
from alarms import alarm, all_clear, marked
from guide import baton_arguments
from hosts import Failure, Host, comes_true, wait_for
from lab import SETTLE_SECONDS, Lab
from mariadb_servers import MariaDB
from redis_servers import Redis, Sentinel

# Many times what a takeover needs, so that one that is to come has come.
WATCH_SECONDS = 2.5


def split(lab: Lab, is_watched: bool = True) -> float:
    """Cuts the primary off, promotes the replica, and returns the time at which it got the VIP."""
    lab.baton.connect()
    time.sleep(SETTLE_SECONDS)
    lab.pair.primary.cut_off()
    time.sleep(1)
    agent = lab.agents[lab.pair.replica.name]
    if not is_watched:
        agent.stop()
    lab.pair.fail_over()
    if not is_watched:
        agent.start()
    wait_for("the VIP on the promoted server", lab.baton.arrival, 5)
    if not lab.baton.writes_within(10):
        raise Failure("no write reaches the promoted server")
    return lab.baton.arrival() or time.time()


def heal(lab: Lab, host: Host) -> float:
    healed = time.time()
    host.reconnect()
    time.sleep(WATCH_SECONDS)
    return healed


def keeps_writes(lab: Lab, since: float) -> Iterator[str]:
    """The primary has had the VIP without a break, has it alone, and shows through it what was acknowledged."""
    primary = lab.pair.primary
    if not lab.baton.is_on_primary():
        yield f"the VIP is on {lab.baton.holders() or 'no host'}, and the true primary is {primary.name}"
    elif lab.baton.holders(since).count(primary.name) > 1:
        yield f"the VIP left {primary.name} for a while"
    if not lab.baton.writes_within(5):
        yield "the writer hangs"
    elif lost := lab.baton.lost(since, lab.baton.address):
        yield f"{len(lost)} of {len(lab.baton.events('wrote', since))} acknowledged writes are not behind the VIP"


def repair(lab: Lab) -> Iterator[str]:
    lab.baton.disconnect()
    lab.pair.rejoin()
    wait_for("the VIP on the only primary", lab.baton.is_on_primary, 5)
    yield from all_clear(lab)


def healed_partition(lab: Lab, is_watched: bool = True) -> Iterator[str]:
    for _ in range(2):
        arrived, former = split(lab, is_watched), lab.pair.replica
        healed = heal(lab, former)
        yield from marked(lab, {former.name: lab.pair.primary.name})
        yield from alarm(lab)
        yield from keeps_writes(lab, arrived)
        if lab.baton.is_on_primary():
            let_go = former.stays(lab.baton.address)[-1].ended - healed
            writes = len(lab.baton.events("wrote", arrived))
            lab.notes.append(f"{former.name} let go after {let_go * 1000:.0f} ms, {writes} writes checked")
        yield from repair(lab)


def promotion_unseen(lab: Lab) -> Iterator[str]:
    """No agent runs beside the server when it is promoted, so only the database's own record tells."""
    yield from healed_partition(lab, is_watched=False)


def stays_through(lab: Lab, restart: Callable[[], None], is_cut_off: bool = False) -> Iterator[str]:
    """The other server restarts as a primary, perhaps behind a partition, in which it gets the VIP too."""
    lab.baton.connect()
    began, other = time.time(), lab.pair.replica
    if is_cut_off:
        other.cut_off()
        # A node that still counts on the serving master would mark its server, and never get the VIP.
        wait_for("the partition to be noticed", lambda: lab.agents[other.name].group()["master"] is None, 5)
    restart()
    if is_cut_off:
        wait_for("the VIP on both sides", lambda: len(lab.baton.holders()) == 2, 10)
        heal(lab, other)
    yield from alarm(lab)
    if not is_cut_off:
        yield from marked(lab, {other.name: lab.pair.primary.name})
        if other.name in lab.baton.holders(began):
            yield f"{other.name} got the VIP by a restart"
    yield from keeps_writes(lab, began)
    if lab.pair.primary.name in lab.agents[other.name].marks():
        yield f"a restart of {other.name} has superseded the primary"
    yield from repair(lab)


def former_primary_restarts(lab: Lab) -> Iterator[str]:
    for _ in range(2):
        lab.pair.killed()
        yield from stays_through(lab, lab.pair.restart_as_primary)


def replica_restarts(lab: Lab, restart: Callable[[], None] | None = None) -> Iterator[str]:
    """The first primary was never promoted, and the second one was."""
    for is_first in (True, False):
        if not is_first:
            lab.pair.killed()
            yield from repair(lab)
        for is_cut_off in (False, True):
            yield from stays_through(lab, restart or lab.pair.restart_as_primary, is_cut_off)


def replica_loads_snapshot(lab: Lab) -> Iterator[str]:
    assert isinstance(lab.pair, Redis)
    yield from replica_restarts(lab, lab.pair.restart_from_snapshot)


def deny(lab: Lab, stale: Agent, occasion: str, action: Callable[[], object]) -> None:
    """What follows would mean nothing once the superseded node has the VIP."""
    began = time.time()
    action()
    time.sleep(WATCH_SECONDS)
    if stale.name in lab.baton.holders(began):
        raise Failure(f"the superseded {stale.name} has the VIP after {occasion}")


def superseded(lab: Lab) -> Iterator[str]:
    pair = lab.pair
    split(lab)
    lab.baton.disconnect()
    heal(lab, pair.replica)
    stale, true = lab.agents[pair.replica.name], lab.agents[pair.primary.name]
    deny(lab, stale, "a handover without --force", lambda: true.attempt("handover", "db", "--to", stale.name))
    deny(lab, stale, "maintenance", lambda: true.attempt("maintenance", "on"))
    true.run("maintenance", "off")
    deny(lab, stale, "a stop", true.stop)
    # With its peer gone, only its own file can tell it.
    deny(lab, stale, "its agent's restart", lambda: (stale.stop(), stale.start()))
    if "--force" not in stale.attempt("status").stdout:
        yield "status does not name --force as a way out"
    true.start()
    wait_for("the VIP to return", lab.baton.is_on_primary, 5)

    true.run(*baton_arguments("handover"))
    stale, true = true, stale
    if not comes_true(lambda: lab.baton.holders() == [true.name], 2):
        yield "--force does not move the VIP from a serving master"
    yield from marked(lab, {stale.name: true.name})
    deny(lab, stale, "the end of the other server", lambda: pair.crash(true.host))
    deny(lab, stale, "a power failure", true.host.power_off)
    deny(lab, stale, "its agent's restart", lambda: (stale.stop(), stale.start()))
    stale.run("handover", "db", "--to", stale.name, "--force")
    if not comes_true(lambda: lab.baton.holders() == [stale.name], 2):
        yield "--force does not give the VIP to the last node"


def promotion_taken_back(lab: Lab) -> Iterator[str]:
    """An operator turns `read_only` off on the wrong server, and on again."""
    pair, began = lab.pair, time.time()
    assert isinstance(pair, MariaDB)
    lab.baton.connect()
    pair.sql(pair.replica, "SET GLOBAL read_only = 0")
    yield from marked(lab, {pair.primary.name: pair.replica.name})
    pair.sql(pair.replica, "SET GLOBAL read_only = 1")
    yield from all_clear(lab)
    yield from keeps_writes(lab, began)
    agent = lab.agents[pair.primary.name]
    agent.stop()
    agent.start()
    if not comes_true(lab.baton.is_on_primary, 5):
        yield "the primary does not get the VIP again"


def promotion_reverted(lab: Lab) -> Iterator[str]:
    """An operator promotes by hand, and Sentinel makes the server a replica again."""
    pair = lab.pair
    assert isinstance(pair, Sentinel)
    lab.baton.connect()
    promoted = Redis.promote(pair)
    if not comes_true(lambda: lab.baton.holders() == [pair.replica.name], 2):
        yield "the VIP does not follow the promotion"
    wait_for("Sentinel to revert the promotion", pair.replicates, pause=0.2)
    reverted = time.time()
    if not comes_true(lab.baton.is_on_primary, 3):
        raise Failure("the VIP does not return to the primary")
    yield from all_clear(lab)
    yield from keeps_writes(lab, max(reverted, lab.baton.arrival() or 0))
    lost = lab.baton.lost(promoted, lab.baton.address)
    lab.notes.append(f"reverted after {reverted - promoted:.0f} s, {len(lost)} writes lost")


def overlap_is_no_alarm(lab: Lab) -> Iterator[str]:
    """The two primaries of Sentinel's switchover."""
    pair, alarmed = lab.pair, set()
    assert isinstance(pair, Sentinel)
    promoted = pair.switchover()

    def is_over() -> bool:
        alarmed.update(name for name, each in lab.agents.items() if each.metric("baton_group_primary_conflict") != [0])
        return pair.replicates()

    wait_for("Sentinel to demote", is_over, pause=0.5)
    lab.notes.append(f"two primaries for {time.time() - promoted:.0f} s")
    if alarmed:
        yield f"the metric for two primaries was not 0 on {sorted(alarmed)}"
    yield from all_clear(lab)

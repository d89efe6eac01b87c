"""A host has no free processes or descriptors for a while."""

import resource
import time


def run_short(pair, host, group, seconds):
    """Baton's prober dies during the shortage. keepalived has none, but cannot start its checks."""
    group.limit(1)
    time.sleep(1)
    pair.signal(pair.processes(host, "baton-prober"))
    time.sleep(seconds - 1)
    group.limit("max")


def standby(pair):
    """Some time after the standby's shortage, the master loses power."""
    group = pair.confine("beta", "pids")
    pair.begin()
    run_short(pair, "beta", group, 2)
    time.sleep(8)
    pair.power_off("alpha")
    pair.expect("beta to take over", pair.serves_within("beta", 8))
    pair.expect("one move", pair.client.moves() == 1)
    return pair.client.figures()


def master(pair):
    """The master's service is well during a long shortage, and crashes some time after it."""
    group = pair.confine("alpha", "pids")
    pair.begin()
    run_short(pair, "alpha", group, 12)
    time.sleep(3)
    during = pair.client.figures()
    pair.expect("no move during the shortage", pair.client.moves() == 0 and pair.client.is_served_by("alpha"))
    pair.client.mark()
    pair.signal(pair.processes("alpha", "nginx"))
    pair.expect("beta to take over", pair.serves_within("beta", 8))
    return f"{during}; at a later crash, {pair.client.figures()}"


def descriptors(pair):
    """No process of the master's daemon can open a file, or have poll(2) watch more than one. An operator asks it."""
    seconds = 6
    pair.begin()
    limits = {pid: resource.prlimit(pid, resource.RLIMIT_NOFILE) for pid in pair.processes("alpha")}
    before = pair.processor_time("alpha")
    for pid, (_, hard) in limits.items():
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (1, hard))
    if pair.programs:
        pair.start("alpha", pair.programs / "baton", "status", "--runtime-directory", pair.folder("alpha"))
    time.sleep(seconds)
    share = (pair.processor_time("alpha") - before) / seconds
    for pid in set(limits) & set(pair.processes("alpha")):
        resource.prlimit(pid, resource.RLIMIT_NOFILE, limits[pid])
    time.sleep(3)
    pair.expect("no thread to spin", share < 0.25)
    pair.expect("no move", pair.client.moves() == 0 and pair.client.is_served_by("alpha"))
    return f"{pair.client.figures()}, {share:.0%} of a core"


CASES = {
    "no free processes, standby": standby,
    "no free processes, master": master,
    "no free descriptors": descriptors,
}

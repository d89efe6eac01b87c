"""A host has no free processes for a while."""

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


CASES = {"no free processes, standby": standby}

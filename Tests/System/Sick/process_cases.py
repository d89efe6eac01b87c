"""A host has no free processes or descriptors for a while."""

import pathlib
import re
import subprocess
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


def limit_files(pid, count):
    """Sets the soft limit, and returns the former one. As the process's own user, this needs no CAP_SYS_RESOURCE."""
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    user, group = map(int, re.findall(r"^[UG]id:\s+(\d+)", status, re.MULTILINE))
    former = re.search(r"Max open files +(\d+)", pathlib.Path(f"/proc/{pid}/limits").read_text())[1]
    subprocess.run(["prlimit", f"--pid={pid}", f"--nofile={count}:"], user=user, group=group, check=True)
    return former


def descriptors(pair):
    """No process of the master's daemon can open a file, or have poll(2) watch more than one. An operator asks it."""
    seconds = 6
    pair.begin()
    limits = {pid: limit_files(pid, 1) for pid in pair.processes("alpha")}
    before = pair.processor_time("alpha")
    if pair.programs:
        pair.start("alpha", pair.programs / "baton", "status", "--runtime-directory", pair.folder("alpha"))
    time.sleep(seconds)
    share = (pair.processor_time("alpha") - before) / seconds
    for pid in set(limits) & set(pair.processes("alpha")):
        limit_files(pid, limits[pid])
    time.sleep(3)
    pair.expect("no thread to spin", share < 0.25)
    pair.expect("no move", pair.client.moves() == 0 and pair.client.is_served_by("alpha"))
    return f"{pair.client.figures()}, {share:.0%} of a core"


CASES = {
    "no free processes, standby": standby,
    "no free processes, master": master,
    "no free descriptors": descriptors,
}

"""A host is short of memory, or has forgotten the daemon's code.

Only the daemon's executable is on the slow disk, and not keepalived's libraries or its check.
"""

import collections
import pathlib
import subprocess
import sys
import time

from lab import wait_for
from slow_disk import SlowDisk

LIMIT = 200 << 20
# It takes most of the limit at once and the rest slowly, and is the first choice of the OOM killer.
LEAK = f"""
import pathlib, time
pathlib.Path("/proc/self/oom_score_adj").write_text("1000")
held = [b"1" * {LIMIT // 2}]
for _ in range(500):
    held.append(b"1" * {LIMIT // 800})
    time.sleep(0.02)
"""


def slow_disk(pair, host):
    disk = SlowDisk(pair.folder(host) / "programs", pair.program())
    pair.removals.callback(disk.remove)
    pair.cures.callback(setattr, disk, "delay", 0)
    return disk


def pressure(pair):
    """Another program on the master leaks memory until it is killed. A read takes 2 ms."""
    group = pair.confine("alpha", "memory")
    group.limit(LIMIT)
    disk = slow_disk(pair, "alpha")
    pair.launch("alpha", disk.path)
    wait_for("alpha to start", lambda: pair.holds("alpha"))
    pair.begin()
    disk.delay, disk.reads = 0.002, 0
    subprocess.run([*group.joining(), sys.executable, "-c", LEAK], check=False, timeout=60)
    time.sleep(4)
    pair.expect("no move", pair.client.moves() == 0 and pair.client.is_served_by("alpha"))
    pair.expect("no read of the executable", disk.reads == 0)
    return f"{pair.client.figures()}, reads: {disk.reads}"


def cold_cache(pair):
    """A backup has emptied the standby's cache, and then the master loses power. A read takes 10 ms."""
    disk = slow_disk(pair, "beta")
    pair.launch("alpha")
    time.sleep(0.5)
    pair.launch("beta", disk.path)
    pair.begin()
    disk.delay = 0.01
    disk.evict()
    time.sleep(1)
    disk.reads = 0
    pair.client.mark()
    pair.power_off("alpha")
    pair.expect("beta to take over", pair.serves_within("beta", 8))
    time.sleep(2)
    pair.expect("one move", pair.client.moves() == 1)
    pair.expect("no read of the executable", disk.reads == 0)
    return f"{pair.client.figures()}, reads: {disk.reads}"


def at_rest(pair):
    """The master has an executable of its own, so that it shares none of its pages with the standby."""
    pair.launch("alpha", slow_disk(pair, "alpha").path)
    wait_for("alpha to start", lambda: pair.holds("alpha"))
    pair.begin()
    time.sleep(5)
    sums = collections.Counter()
    for pid in pair.processes("alpha"):
        for line in pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()[1:]:
            name, kibibytes, _ = line.split()
            sums[name] += int(kibibytes) / 1024
    pair.expect("locked memory", sums["Locked:"] > 0)
    return f"RSS {sums['Rss:']:.1f} MiB, PSS {sums['Pss:']:.1f} MiB, anonymous {sums['Anonymous:']:.1f} MiB"


CASES = {
    "memory pressure on the master": pressure,
    "cold cache on the standby": cold_cache,
    "memory at rest": at_rest,
}

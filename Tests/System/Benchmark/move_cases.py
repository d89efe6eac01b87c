"""How long a client's pings go unanswered in a planned move."""

import contextlib
import os
import socket
import statistics
import struct
import subprocess
import time
from collections.abc import Callable, Iterator

from inputs import Cluster
from lab import Lab, expect
from measuring import Case, Figures, Setup, mixed_groups

# The client pings so many of the VIPs in turn, so a gap is known to 3 ms, or to 0.25 ms with one VIP.
SAMPLE: int = 12
SPACING_SECONDS: float = 0.00025
ECHO: struct.Struct = struct.Struct("!BBHI")


def echo_request(number: int) -> bytes:
    total = 0x0800 + (number >> 16) + (number & 0xFFFF)
    return ECHO.pack(8, 0, ~(total + (total >> 16)) & 0xFFFF, number)


@contextlib.contextmanager
def precedence() -> Iterator[None]:
    """A client that waits for a busy core would sleep through a gap."""
    os.sched_setscheduler(0, os.SCHED_FIFO | os.SCHED_RESET_ON_FORK, os.sched_param(1))
    try:
        yield
    finally:
        os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))


def worst_gap(vips: list[str], begin: Callable[[], subprocess.Popen[bytes]], calm: float) -> float:
    """The longest time in ms from an unanswered ping to the next answered one of the same VIP.

    `begin` starts the move, which is over once its process has ended and all VIPs have answered for `calm` seconds.
    """
    sent: list[float] = []
    # For each VIP, the number of the ping that should be answered next.
    awaited = list(range(len(vips)))
    worst, mover = 0.0, None
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as pinger, precedence():
        pinger.setblocking(False)
        began = disturbed = time.monotonic()
        while (now := time.monotonic()) < disturbed + calm or not mover:
            expect("all VIPs to answer", now < began + 30)
            if now > disturbed + calm:
                worst, mover = 0, begin()
            with contextlib.suppress(BlockingIOError):
                pinger.sendto(echo_request(len(sent)), (vips[len(sent) % len(vips)], 0))
            sent.append(time.monotonic())
            time.sleep(SPACING_SECONDS)
            with contextlib.suppress(BlockingIOError):
                while True:
                    kind, _, _, number = ECHO.unpack_from(pinger.recv(64), 20)
                    if kind == 0 and len(sent) > number >= (first := awaited[number % len(vips)]):
                        worst = max(worst, sent[number] - sent[first])
                        awaited[number % len(vips)] = number + len(vips)
            if min(awaited) < len(sent) - len(vips) or (mover and mover.poll() is None):
                disturbed = now
    expect(f"the move to end with status 0, not {mover.returncode}", mover.returncode == 0)
    return worst * 1000


def stop(lab: Lab) -> Figures:
    """The master's daemon gets SIGTERM. The first and the last VIP are always among those that are pinged."""
    vips = lab.cluster.vips()
    sample = list(dict.fromkeys([vips[0], vips[-1], *lab.cluster.dice.sample(vips, min(len(vips), SAMPLE - 2))]))

    def begin() -> subprocess.Popen[bytes]:
        daemon = lab.daemons.pop(lab.master)
        daemon.terminate()
        return daemon

    gaps = []
    for _ in range(3):
        lab.settle()
        gaps.append(worst_gap(sample, begin, calm=0.3))
        lab.await_holder(lab.standby, vips)
    return {"worst gap, ms": statistics.median(gaps)}


def handover(lab: Lab) -> Figures:
    group = lab.cluster.any_group()
    gaps = []
    for node in (lab.standby, lab.master) * 10:
        line = ("baton", "handover", group.name, "--to", node)
        gaps.append(worst_gap(group.vips, lambda line=line: lab.spawn(*line), calm=0.02))
        lab.await_holder(node, group.vips)
    return {"gap, ms": statistics.median(gaps)}


def virtual_macs(seed: str, count: int) -> Cluster:
    cluster = Cluster(seed, count)
    for router, group in enumerate(cluster.groups, 1):
        group.keys += ["virtual-mac: true", f"virtual-router: {router}"]
        group.keywords.append("use_vmac")
    return cluster


STOP = Case("stop", stop, has_keepalived=True)
SETUPS: list[Setup] = [
    Setup("groups", 1, Cluster, [Case("handover, gap", handover)], Lab.settle),
    Setup("groups", 25, mixed_groups, [STOP]),
    Setup("groups with virtual-mac", 25, virtual_macs, [STOP]),
    Setup("VIPs", 250, lambda seed, count: Cluster(seed, 1, count), [STOP]),
]

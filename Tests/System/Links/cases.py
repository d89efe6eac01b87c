"""Each trial returns its figures as text, or raises Failure."""

import random
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial

from lab import Capture, Failure, Pair, Setup
from namespaces import ip
from pairs import ADDRESSES

BUDGET_SECONDS = 5
# The default limit of a switch's ARP inspection, in frames a second.
ARP_LIMIT = 15

TWO_PATHS = Setup()
ONE_PATH = Setup(paths=("switch",))
CABLE_ONLY = Setup(paths=("cable",))
KEEPALIVED = replace(ONE_PATH, is_keepalived=True)
NO_ADDRESS = replace(CABLE_ONLY, has_own_address=False, has_router=True)
IPV6 = Setup(is_ipv6=True)
QUIET = Setup(has_client=False)
FOUR_VIPS = Setup(vips=4)


def expect_named(pair):
    """Status and `diagnose` name alpha's link on both hosts."""
    for host in ADDRESSES:
        for command in ("status", "diagnose"):
            text = " ".join(pair.baton(host, command).stdout.split())
            if "link eth0 of alpha is silent" not in text or "Healthy" in text:
                raise Failure(f"{command} on {host} does not name the link")


def failback_gap(pair):
    pair.expect("no failback", lambda: pair.holders() == ["alpha"])
    pair.expect_answer("alpha")
    pair.watch(3)
    return pair.longest_gap()


def outage(pair, fault=Pair.block):
    pair.settle("alpha", "beta")
    # The fault falls anywhere between two checks or advertisements.
    pair.watch(1 + random.random())
    fault(pair)
    pair.expect_answer("beta")
    pair.watch(5)
    gap = pair.longest_gap()
    if "cable" in pair.setup.paths:
        if pair.holders() != ["beta"]:
            raise Failure("beta is not the only master")
        if gap > BUDGET_SECONDS and not pair.options.short:
            raise Failure(f"{gap:.2f} s, over the budget of {BUDGET_SECONDS} s")
        expect_named(pair)
    pair.watch(0.1)
    del pair.answers[:-1]
    pair.repair()
    return f"{gap:.2f} s (repair {failback_gap(pair):.2f} s)"


def slow_boot(pair):
    """alpha boots beside the master beta, and its port forwards only after spanning tree's 30 s."""
    ip(pair.name, "link set alpha down nomaster")
    pair.settle("beta")
    pair.watch(1)
    ip(pair.name, "link set alpha up")
    pair.boot("alpha")
    pair.watch(10 if pair.options.short else 30)
    if "cable" in pair.setup.paths and pair.changes("alpha"):
        raise Failure("alpha took the VIP behind its blocked port")
    pair.repair()
    return f"{failback_gap(pair):.2f} s"


def block_without_standby(pair):
    pair.baton("beta", "maintenance", "on").check_returncode()
    pair.block()


def announcement(pair, fault):
    pair.settle("alpha", "beta")
    before = pair.changes("alpha")
    fault(pair)
    pair.watch(10)
    capture, began = Capture("alpha"), time.monotonic()
    pair.repair()
    pair.expect("no announcement", lambda: capture.read().announcements)
    if pair.changes("alpha") != before:
        raise Failure("alpha released the VIP")
    return f"after {time.monotonic() - began:.2f} s"


def moves(pair, fault=None):
    pair.settle("alpha", "beta")
    before = [pair.changes(host) for host in ADDRESSES]
    if fault:
        fault(pair)
    pair.watch(pair.options.seconds)
    count = max(pair.changes(host) - former for host, former in zip(ADDRESSES, before))
    if count:
        raise Failure(f"{count} moves or releases")
    links = pair.status("alpha", pair.options.programs)["groups"][0].get("links")
    share = f", {len(pair.answers) / pair.requests:.0%} answered" if pair.requests else ""
    return f"{count} in {pair.options.seconds} s, link {links[0]['state'] if links else 'not checked'}{share}"


def packets(pair, fault=None):
    """What both hosts together send in a second."""
    for host in ADDRESSES:
        # The kernel's own ARP requests for the heartbeats would blur the count.
        ip(pair.namespace(host), "ntable change name arp_cache dev eth0 base_reachable 3600000")
    pair.settle("alpha", "beta")
    if fault:
        fault(pair)
    pair.watch(10)
    captures = [Capture(host) for host in ADDRESSES]
    before, began = pair.sent_frames(), time.monotonic()
    for _ in range(20 if pair.options.short else 120):
        pair.watch(1)
        count = sum(capture.read().others for capture in captures)
    frames, seconds = pair.sent_frames() - before, time.monotonic() - began
    text = f"{count / seconds:.1f} ARP of {frames / seconds:.1f} frames a second"
    # Every pair sends a few ARP frames a minute, but one that checks its link sends at least two a second.
    if (count > seconds) != ("cable" in pair.setup.paths and pair.setup.is_tracked):
        raise Failure(text)
    return text


def hand_over(pair):
    pair.baton("alpha", "handover", "web", "--wait").check_returncode()


def arp_rate(pair, event=None):
    """Each host's ARP frames at its switch port, with the kernel's, in the 10 s from an event on."""
    pair.settle("alpha", "beta")
    pair.watch(4)
    captures = {host: Capture(host) for host in ADDRESSES}
    # The second before the event counts for the peak.
    pair.watch(1)
    earlier = {host: len(capture.read().times) for host, capture in captures.items()}
    began = time.monotonic()
    with ThreadPoolExecutor(1) as pool:
        result = pool.submit(event or (lambda _: None), pair)
        while (seconds := time.monotonic() - began) < 10:
            # The sockets also queue all other frames.
            pair.watch(0.1)
            for capture in captures.values():
                capture.read()
    result.result()
    if ("beta" in pair.holders()) != bool(event):
        raise Failure("the wrong host is master")
    text = "; ".join(
        f"{host} peak {capture.peak()}, mean {(len(capture.times) - earlier[host]) / seconds:.1f}"
        for host, capture in captures.items()
    )
    if any(capture.peak() >= ARP_LIMIT for capture in captures.values()):
        raise Failure(text)
    return text


CASES = {
    "outage: dead port, keepalived": (KEEPALIVED, outage),
    "outage: dead port, one path": (ONE_PATH, outage),
    "outage: dead port, two paths": (TWO_PATHS, outage),
    "outage: dead port, heartbeats elsewhere": (CABLE_ONLY, outage),
    "outage: dead port, IPv6": (IPV6, outage),
    "outage: dead port, no own address": (NO_ADDRESS, outage),
    "outage: dead port, no own address, IPv6": (replace(NO_ADDRESS, is_ipv6=True, has_router=False), outage),
    "outage: dead port, second card answers": (Setup(has_shared_switch=True), outage),
    "outage: wrong VLAN with broadcasts": (TWO_PATHS, partial(outage, fault=Pair.misplace)),
    "outage: master only receives": (TWO_PATHS, partial(outage, fault=lambda pair: pair.drop("ingress"))),
    "outage: master only sends": (TWO_PATHS, partial(outage, fault=lambda pair: pair.drop("egress"))),
    "boot: slow port, keepalived": (KEEPALIVED, slow_boot),
    "boot: slow port, one path": (ONE_PATH, slow_boot),
    "boot: slow port, two paths": (TWO_PATHS, slow_boot),
    "boot: slow port, IPv6": (IPV6, slow_boot),
    "boot: slow port, no own address": (NO_ADDRESS, slow_boot),
    "announcement: the master's port returns": (CABLE_ONLY, partial(announcement, fault=block_without_standby)),
    "announcement: all ports return": (CABLE_ONLY, partial(announcement, fault=Pair.block_all)),
    "moves: quiet network": (QUIET, moves),
    "moves: quiet network, no own address": (replace(NO_ADDRESS, has_client=False), moves),
    "moves: standby off": (QUIET, partial(moves, fault=Pair.switch_off)),
    "moves: isolated ports": (QUIET, partial(moves, fault=Pair.isolate)),
    "moves: isolated ports with a router": (Setup(has_router=True), partial(moves, fault=Pair.isolate)),
    "moves: last neighbour off": (NO_ADDRESS, partial(moves, fault=Pair.switch_client_off)),
    "moves: all ports dead": (TWO_PATHS, partial(moves, fault=Pair.block_all)),
    "moves: flooded link": (TWO_PATHS, partial(moves, fault=Pair.flood)),
    "moves: dead port, track: false": (Setup(is_tracked=False), partial(moves, fault=Pair.block)),
    "packets: single network, track: false": (replace(ONE_PATH, has_client=False, is_tracked=False), packets),
    "packets: single network": (replace(ONE_PATH, has_client=False), packets),
    "packets: two paths, track: false": (replace(QUIET, is_tracked=False), packets),
    "packets: two paths": (QUIET, packets),
    "packets: nobody answers": (QUIET, partial(packets, fault=Pair.isolate)),
    "ARP: quiet, one VIP": (TWO_PATHS, arp_rate),
    "ARP: quiet, four VIPs": (FOUR_VIPS, arp_rate),
    "ARP: handover, one VIP": (TWO_PATHS, partial(arp_rate, event=hand_over)),
    "ARP: handover, four VIPs": (FOUR_VIPS, partial(arp_rate, event=hand_over)),
    "ARP: power failure, one VIP": (TWO_PATHS, partial(arp_rate, event=lambda pair: pair.switch_off("alpha"))),
    "ARP: power failure, four VIPs": (FOUR_VIPS, partial(arp_rate, event=lambda pair: pair.switch_off("alpha"))),
    "ARP: dead port, four VIPs": (FOUR_VIPS, partial(arp_rate, event=Pair.block)),
}

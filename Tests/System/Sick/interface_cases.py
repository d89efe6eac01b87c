"""A container host has thousands of interfaces that have nothing to do with the VIP, and they come and go."""

import functools
import subprocess
import threading
import time

import namespaces
from waiting import comes_true

CONTAINERS = "sick-containers"
# The interface group by which all of them are deleted at once.
GROUP = 7


def veth(number, has_address=False):
    lines = f"link add v{number} group {GROUP} up type veth peer name w{number} netns {CONTAINERS}\n"
    address = f"address add 10.{number // 250}.{number % 250}.1/24 dev v{number}\n"
    return lines + address if has_address else lines


def batch(pair, host):
    return ["ip", "-n", pair.namespace(host), "-batch", "-"]


def crowd(pair, host, count, has_addresses=False):
    namespaces.add(CONTAINERS)
    pair.removals.callback(namespaces.delete, CONTAINERS)
    # The kernel would delete them in the background otherwise, and hold up the next case.
    deletion = ["ip", "-n", pair.namespace(host), "link", "del", "group", str(GROUP)]
    pair.removals.callback(subprocess.run, deletion, check=False, capture_output=True)
    lines = "".join(veth(number, has_addresses) for number in range(count))
    subprocess.run(batch(pair, host), input=lines, text=True, check=True)


def keep_adding(pair, host, first, rate, has_addresses=False):
    """Adds `rate` interfaces a second, until the case ends or calls the returned function."""
    ending = threading.Event()

    def add():
        with subprocess.Popen(batch(pair, host), stdin=subprocess.PIPE, text=True, bufsize=1) as ip:
            for number in range(first, first + 3000):
                if ending.wait(1 / rate):
                    return
                print(veth(number, has_addresses), end="", file=ip.stdin)

    def stop():
        ending.set()
        thread.join()

    thread = threading.Thread(target=add)
    thread.start()
    pair.cures.callback(stop)
    return stop


def share_of_core(pair, seconds):
    before = pair.processor_time("alpha")
    time.sleep(seconds)
    return (pair.processor_time("alpha") - before) / seconds


def churn(pair, has_addresses):
    crowd(pair, "alpha", 1000, has_addresses)
    pair.begin()
    idle = share_of_core(pair, 8)
    keep_adding(pair, "alpha", 1000, 5, has_addresses)
    busy = share_of_core(pair, 8)
    pair.expect("less than 2 % of a core more than at rest", busy - idle < 0.02)
    pair.expect("no move", pair.client.moves() == 0)
    return f"{pair.client.figures()}, {busy:.1%} of a core, {idle:.1%} at rest"


def mass_deletion(pair):
    crowd(pair, "alpha", 1200)
    pair.begin()
    namespaces.ip(pair.namespace("alpha"), f"link del group {GROUP}")
    time.sleep(4)
    pair.expect("no move", pair.client.moves() == 0 and pair.client.is_served_by("alpha"))
    return pair.client.figures()


def start_and_failover(pair, count):
    """beta starts alone while 100 interfaces appear each second. Later it takes over from alpha, with five a second."""
    crowd(pair, "beta", count)
    stop = keep_adding(pair, "beta", count, 100)
    began = time.monotonic()
    pair.launch("beta")
    has_started = comes_true(lambda: pair.holds("beta"), 10)
    start = time.monotonic() - began
    stop()
    pair.expect("beta to start and take the VIP", has_started)
    if not has_started:
        return "no VIP after 10 s"
    # A fresh start of both keeps the failback's delay out of the case.
    pair.daemons.pop("beta").terminate()
    pair.expect("beta to stop", comes_true(lambda: not pair.processes("beta"), 10))
    pair.begin()
    keep_adding(pair, "beta", count + 3000, 5)
    time.sleep(1)
    pair.power_off("alpha")
    pair.expect("beta to take over", pair.serves_within("beta", 8))
    pair.expect("one move", pair.client.moves() == 1)
    return f"VIP {start:.1f} s after the start; {pair.client.figures()}"


CASES = {
    "1,000 interfaces, five new a second": functools.partial(churn, has_addresses=False),
    "1,000 interfaces with subnets, five new": functools.partial(churn, has_addresses=True),
    "1,200 interfaces deleted at once": mass_deletion,
    "start and failover, 200 interfaces": functools.partial(start_and_failover, count=200),
    "start and failover, 2,000 interfaces": functools.partial(start_and_failover, count=2000),
}

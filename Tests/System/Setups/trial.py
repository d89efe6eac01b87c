"""One trial: a new pair of hosts runs a set-up, one event strikes the master, and a client counts what that costs."""

import asyncio
import contextlib
import itertools
import pathlib
import shutil
import socket
import subprocess
import time

import namespaces
from pairs import ADDRESSES, VIP, Hosts
from setups import BACKEND, HAPROXY, HERE

AGENTS = ("keepalived", "imported", "--fast", "init")
EVENTS = ("kill", "restart", "reload", "power")
DISCARD_PORT = 9
# In seconds: between two new clients, until one gives up, and from the agents' start to the earliest event.
SPACING, PATIENCE, WARM_UP = 0.01, 1, 10
# In seconds: a trial ends after so long without a wait or a move, and at the latest so long after the event.
QUIET, LONGEST = 5, 30
# In seconds: the interval of the checks.
PERIOD = 2
QUERY = b"\0\1\1\0\0\1\0\0\0\0\0\0\3www\7example\0\0\1\0\1"


class Failure(Exception):
    """The trial measured nothing."""


class Pair(Hosts):
    """Hosts with their own processes and host name, since the checks look for a process by its name."""

    def __init__(self, name, setup, programs):
        super().__init__(name)
        self.setup, self.programs = setup, programs
        self.boots, self.listeners = {}, {}
        for host in ADDRESSES:
            (self.folder(host) / "service.conf").write_text(setup.service.configuration)
            (self.folder(host) / "service").write_text(setup.service.script)
            (self.folder(host) / "service").chmod(0o755)
            namespaces.enter(self.namespace(host))
            self.listeners[host] = socket.socket(type=socket.SOCK_DGRAM)
            self.listeners[host].bind(("", DISCARD_PORT))
        namespaces.enter(name)

    def boot(self, host):
        # Process 1 is a shell, which collects orphans.
        steps = f"mount --bind {self.folder(host)} {HERE} && hostname {host} && echo && sleep 600; exit"
        unshare = ["unshare", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc"]
        line = ["ip", "netns", "exec", self.namespace(host), *unshare, "sh", "-c", steps]
        self.boots[host] = subprocess.Popen(line, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.boots[host].stdout.readline()
        self.run(host, f"{HERE}/service", "start")

    def spawn(self, host, *command):
        spaces = f"/proc/{self.boots[host].pid}/ns"
        nsenter = ["nsenter", f"--pid={spaces}/pid_for_children", "-t", str(self.boots[host].pid), "-m", "-n", "-u"]
        with open(self.log(host), "ab") as log:
            return subprocess.Popen([*nsenter, *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def run(self, host, *command):
        if self.spawn(host, *command).wait(timeout=60):
            raise Failure(f"{' '.join(map(str, command))} failed:\n{self.log(host).read_text()}")

    def configure(self, agent):
        """Writes the files as a user would, on alpha, and copies them to beta."""
        alpha, beta = (self.folder(host) for host in ADDRESSES)
        for host, priority in zip(ADDRESSES, self.setup.priorities):
            for folder in (alpha, beta):
                (folder / f"{host}.conf").write_text(self.setup.keepalived(priority))
        if agent == "keepalived":
            return
        options = [f"--node={host}={address}" for host, address in ADDRESSES.items()] + ["-o", f"{HERE}/baton.yaml"]
        if agent == "init":
            self.run("alpha", self.programs / "baton", "init", "--yes", f"--address={VIP}/24", *options)
            if self.setup.restarts_on_takeover:
                hook = f"  web:\n    hooks: {{ master: [{HERE}/service, restart] }}\n"
                (alpha / "baton.yaml").write_text((alpha / "baton.yaml").read_text().replace("  web:\n", hook, 1))
        else:
            options += [f"{HERE}/{host}.conf" for host in ADDRESSES] + [agent] * (agent == "--fast")
            self.run("alpha", self.programs / "baton", "import", "keepalived", *options)
        for name in ("baton.yaml", "key"):
            shutil.copy(alpha / name, beta / name)

    def start_agent(self, host, agent):
        if agent == "keepalived":
            files = ("--use-file", f"{HERE}/{host}.conf", "--pid", f"{HERE}/pid", "--vrrp_pid", f"{HERE}/vrrp.pid")
            self.spawn(host, "keepalived", "--dont-fork", "--vrrp", "--log-console", "--no-syslog", *files)
        else:
            self.spawn(host, self.programs / "batond", "--config", f"{HERE}/baton.yaml", "--runtime-directory", HERE)

    def strike(self, event):
        if event == "power":
            namespaces.ip(self.name, "link set alpha down")
            self.boots["alpha"].kill()
        else:
            self.run("alpha", f"{HERE}/service", event)

    def remove(self):
        for boot in self.boots.values():
            boot.kill()
            boot.wait()
        for host in ADDRESSES:
            self.listeners[host].close()
            namespaces.delete(self.namespace(host))
            shutil.rmtree(self.folder(host))
        namespaces.delete(self.name)


class Clients:
    """New clients that arrive at a steady rate, and datagrams that show which host has the VIP."""

    def __init__(self, pair):
        self.port = pair.setup.service.port
        self.served, self.holders, self.changed = [], [], 0.0
        self.pinger = socket.socket(type=socket.SOCK_DGRAM)
        for host, listener in pair.listeners.items():
            asyncio.get_running_loop().add_reader(listener, self.note_holder, host, listener)

    def note_holder(self, host, listener):
        listener.recv(1)
        if self.holders[-1:] != [host]:
            self.holders.append(host)
            self.changed = time.monotonic()

    async def ask(self):
        loop, is_dns = asyncio.get_running_loop(), self.port == 53
        kind = socket.SOCK_DGRAM if is_dns else socket.SOCK_STREAM
        with contextlib.suppress(OSError), socket.socket(type=kind | socket.SOCK_NONBLOCK) as client:
            self.pinger.sendto(b"?", socket.MSG_DONTWAIT, (VIP, DISCARD_PORT))
            async with asyncio.timeout(PATIENCE):
                await loop.sock_connect(client, (VIP, self.port))
                await loop.sock_sendall(client, QUERY if is_dns else b"GET / HTTP/1.0\r\n\r\n")
                answer = await loop.sock_recv(client, 512)
            if socket.inet_aton(VIP) in answer if is_dns else answer[8:13] == b" 200 ":
                self.served.append(time.monotonic())

    async def arrive(self):
        async with asyncio.TaskGroup() as clients:
            while True:
                clients.create_task(self.ask())
                await asyncio.sleep(SPACING)

    def waits(self):
        """When each wait ended and how long it was, including one that still lasts."""
        return [(end, end - start) for start, end in itertools.pairwise([*self.served, time.monotonic()])]

    def is_quiet(self):
        disturbed = max([self.changed, *(end for end, length in self.waits() if length > 10 * SPACING)])
        return time.monotonic() - disturbed > QUIET


class Backend(asyncio.Protocol):
    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, _):
        self.transport.write(b"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n")
        self.transport.close()


async def measure(pair, agent, event, delay):
    if pair.setup.service == HAPROXY:
        await asyncio.get_running_loop().create_server(Backend, *BACKEND.split(":"))
    for host in ADDRESSES:
        await asyncio.to_thread(pair.boot, host)
    await asyncio.to_thread(pair.configure, agent)
    for host in ADDRESSES:
        pair.start_agent(host, agent)
    await asyncio.sleep(WARM_UP + delay - 0.5)
    clients = Clients(pair)
    arrivals = asyncio.create_task(clients.arrive())
    await asyncio.sleep(0.5)
    # A busy machine can take longer for the first answer. Whole periods keep the event's place between two checks.
    end = time.monotonic() + LONGEST
    while not clients.served and time.monotonic() < end:
        await asyncio.sleep(PERIOD)
    if clients.holders != ["alpha"] or not clients.served:
        seen = f"{len(clients.served)} answers, the VIP on {', then '.join(clients.holders) or 'no host'}"
        raise Failure(f"alpha did not serve the VIP before the event ({seen}):\n{pair.log('alpha').read_text()}")
    del clients.served[:-1]
    end = time.monotonic() + LONGEST
    await asyncio.gather(asyncio.to_thread(pair.strike, event), asyncio.sleep(QUIET))
    while not clients.is_quiet() and time.monotonic() < end:
        await asyncio.sleep(0.2)
    arrivals.cancel()
    return max(length for _, length in clients.waits()), len(clients.holders) - 1


def run(number, programs, setup, agent, event, delay):
    """Returns the longest wait of new clients in seconds, and the moves. Changes the caller's namespace."""
    pathlib.Path(HERE).mkdir(exist_ok=True)
    pair = Pair(f"trial{number}", setup, programs)
    try:
        return asyncio.run(measure(pair, agent, event, delay))
    except Failure as failure:
        raise Failure(f"{setup.title}, {agent}, {event}: {failure}") from None
    finally:
        pair.remove()

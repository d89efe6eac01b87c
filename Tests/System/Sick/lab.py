"""A pair with nginx and an HTTP check, under Baton or keepalived with their default settings."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time

import namespaces
from client import Client
from control_groups import ControlGroup
from pairs import ADDRESSES, BATON, KEEPALIVED, PRIORITIES, VIP, Hosts
from waiting import Waiter, comes_true

NGINX = """
daemon off; master_process off; pid {folder}/nginx.pid; events {{}}
http {{ access_log off; server {{ listen 80; return 200 {host}; }} }}
"""
HTTP_PROBE = 'probes: { app: { http: "http://127.0.0.1/" } }'
CHECK = """
vrrp_script app {
  script "/usr/bin/curl -sfo /dev/null http://127.0.0.1/"
  fall 3
  rise 2
}
"""


class Failure(Exception):
    """The case measured nothing."""


wait_for = Waiter(Failure, seconds=20, pause=0.05)


class Pair(Hosts):
    """A case prepares the hosts, calls `begin`, causes its fault, and states with `expect` what Baton must achieve.

    `programs` is the directory of Baton's programs, or None for keepalived.
    """

    def __init__(self, name, programs, is_favoured):
        super().__init__(name)
        self.programs, self.is_favoured = programs, is_favoured
        self.groups = {host: [] for host in ADDRESSES}
        self.daemons, self.children, self.misses = {}, [], []
        self.client = None
        # At the end, `cures` run before the hosts' processes are killed, and `removals` afterwards.
        self.cures, self.removals = contextlib.ExitStack(), contextlib.ExitStack()
        if programs:
            subprocess.run(
                [programs / "baton", "keygen", self.folder("alpha") / "key"], check=True, capture_output=True
            )
            shutil.copy(self.folder("alpha") / "key", self.folder("beta"))
        for host in ADDRESSES:
            folder = self.folder(host)
            (folder / "nginx.conf").write_text(NGINX.format(folder=folder, host=host))
            self.start(host, "nginx", "-e", "/dev/null", "-c", folder / "nginx.conf")
            self.disk(host).mkdir()
        self.configure()

    def configure(self, group=HTTP_PROBE, top=""):
        """Writes both hosts' files. `group` is a line of the settings of Baton's group, and `top` one of its file."""
        for host, priority in PRIORITIES.items():
            values = {"addresses": ADDRESSES, "more_addresses": "", "priorities": json.dumps(PRIORITIES)}
            text = BATON.format(host=host, vip=VIP, group=group, **values)
            (self.folder(host) / "baton.yaml").write_text(f"{text}{top}\n")
            text = KEEPALIVED.format(blocks=CHECK, instance="track_script {\napp\n}", priority=priority, vip=VIP)
            (self.folder(host) / "keepalived.conf").write_text(text)

    def disk(self, host):
        """The directory that contains Baton's state directory. A case may mount a disk there before it launches."""
        return self.folder(host) / "disk"

    def confine(self, host, controller):
        """Returns a new control group, which the host's daemon joins when it is launched."""
        group = ControlGroup(controller)
        self.removals.callback(wait_for, f"the removal of {group.folder}", group.remove)
        self.groups[host].append(group)
        return group

    def start(self, host, *command, output=None):
        """Starts a program on the host. It writes to the host's log, or to the open file `output`."""
        favour = ["chrt", "--rr", "1"] if self.is_favoured else []
        # Unlike `ip netns exec`, nsenter keeps the suite's mounts, and with them the control groups.
        line = [*favour, "nsenter", f"--net={namespaces.path(self.namespace(host))}", *command]
        with open(self.log(host), "ab") as log:
            child = subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=output or log, stderr=subprocess.STDOUT)
        self.children.append(child)
        return child

    def program(self):
        """The daemon's executable."""
        return self.programs / "batond" if self.programs else pathlib.Path(shutil.which("keepalived") or "keepalived")

    def launch(self, host, program=None, output=None):
        """Starts the host's daemon, also once more. `program` is a copy of its executable."""
        folder = self.folder(host)
        if self.programs:
            options = ["--config", folder / "baton.yaml", "--runtime-directory", folder]
            options += ["--state-directory", self.disk(host) / "state"]
        else:
            options = [
                "--dont-fork",
                "--vrrp",
                "--log-console",
                "--no-syslog",
                "--use-file",
                folder / "keepalived.conf",
            ]
            options += ["--pid", folder / "pid", "--vrrp_pid", folder / "vrrp.pid"]
        joining = [word for group in self.groups[host] for word in group.joining()]
        self.daemons[host] = self.start(host, *joining, program or self.program(), *options, output=output)

    def begin(self):
        """Launches the daemons that the case has not, waits until alpha serves, and starts counting."""
        self.client = self.client or Client(self.name, self.is_favoured)
        for host in ADDRESSES:
            if host not in self.daemons:
                self.launch(host)
                time.sleep(0.5)
        wait_for("alpha to serve", lambda: self.client.is_served_by("alpha"))
        # The standby's check has risen by then.
        time.sleep(3)
        wait_for("alpha alone to have the VIP", lambda: self.holds("alpha") and not self.holds("beta"))
        self.client.mark()

    def holds(self, host):
        return f" {VIP}/" in namespaces.ip(self.namespace(host), "-4 address show dev eth0")

    def processes(self, host, *names):
        """The IDs of the host's processes whose names begin with one of `names`, by default those of the daemon."""
        found = []
        for pid in namespaces.pids(self.namespace(host)):
            with contextlib.suppress(OSError):
                if pathlib.Path(f"/proc/{pid}/comm").read_text().startswith(names or ("baton", "keepalived")):
                    found.append(pid)
        return found

    def signal(self, pids, number=signal.SIGKILL):
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def processor_time(self, host):
        """The seconds that the present processes of the host's daemon have used."""
        ticks = 0
        for pid in self.processes(host):
            with contextlib.suppress(OSError):
                ticks += sum(map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13]))
        return ticks / os.sysconf("SC_CLK_TCK")

    def power_off(self, host):
        """For the other host and the client, this is a power failure."""
        namespaces.ip(self.name, f"link set {host} nomaster")

    def serves_within(self, host, seconds):
        return comes_true(lambda: self.client.is_served_by(host), seconds)

    def expect(self, what, condition):
        """A miss is printed for each contender, and fails the case for Baton."""
        if not condition:
            self.misses.append(what)

    def end(self):
        if self.client:
            self.client.end()
        with self.removals:
            self.cures.close()
            for host in ADDRESSES:
                wait_for(f"the end of the processes of {host}", lambda host=host: self.kill_all(host))
            for child in self.children:
                child.kill()
                child.wait()
        for host in ADDRESSES:
            namespaces.delete(self.namespace(host))
            shutil.rmtree(self.folder(host))
        namespaces.delete(self.name)

    def kill_all(self, host):
        """Returns whether none was left."""
        pids = namespaces.pids(self.namespace(host))
        self.signal(pids)
        return not pids

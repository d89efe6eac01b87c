"""The one place where Python suites make network namespaces and join them by a switch. Needs root.

A namespace is known by its name. None stands for the caller's own, which only a suite that called `isolate` may change.
"""

import ctypes
import os
import subprocess
import sys

CLONE_NEWNET: int = 0x40000000
ISOLATED: str = "BATON_SUITE_IS_ISOLATED"


def isolate() -> None:
    """Restarts the script with its own network, processes, host name, mounts and /run. All of them end with it."""
    if ISOLATED in os.environ and os.getppid() == 1:
        ip(None, "link set lo up")
        return
    unshare = ["unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc"]
    # The shell stays, as process 1, to collect orphans.
    shell = ["sh", "-c", 'mount -t tmpfs -o mode=755 tmpfs /run && "$@"; exit', "sh"]
    os.execvpe("unshare", [*unshare, *shell, sys.executable, "-B", *sys.argv], {**os.environ, ISOLATED: "1"})


def ip(namespace: str | None, *lines: str) -> str:
    """Runs `ip` with each line, and returns what it printed."""
    command = ["ip", "-n", namespace] if namespace else ["ip"]
    return "".join(subprocess.check_output([*command, *line.split()], text=True) for line in lines)


def add(namespace: str) -> None:
    """Makes a namespace whose loopback interface is up."""
    ip(None, f"netns add {namespace}")
    ip(namespace, "link set lo up")


def delete(namespace: str) -> None:
    """Removes a namespace, if it exists. The caller ends the processes in it."""
    if os.path.exists(path(namespace)):
        ip(None, f"netns delete {namespace}")


def add_switch(namespace: str | None, address: str | None = None, prefix: int = 24) -> None:
    """Makes the bridge `switch`. With an address, its namespace is a host on the subnet as well."""
    # Without a MAC address of its own, a bridge changes it as ports come and go.
    ip(namespace, "link add switch address 02:00:00:00:00:01 up type bridge")
    if address:
        ip(namespace, f"address add {address}/{prefix} dev switch")


def plug(switch: str | None, port: str, namespace: str, address: str, mac: str | None = None, prefix: int = 24) -> None:
    """Connects a port of the switch to a new eth0 in the namespace, which is up and has the address."""
    peer = f"name eth0 address {mac}" if mac else "name eth0"
    ip(switch, f"link add {port} up master switch type veth peer {peer} netns {namespace}")
    ip(namespace, f"address add {address}/{prefix} dev eth0", "link set eth0 up")


def path(namespace: str) -> str:
    """A namespace without a name is given by its absolute path."""
    return os.path.join("/run/netns", namespace)


def pids(namespace: str) -> list[int]:
    return [int(pid) for pid in ip(None, f"netns pids {namespace}").split()]


def enter(namespace: str) -> None:
    """Moves the calling thread into the namespace."""
    with open(path(namespace)) as file:
        if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), CLONE_NEWNET):
            raise OSError(ctypes.get_errno(), f"enter the namespace {namespace}")

"""Pairs of hosts that keep a VIP with Baton or keepalived, for measurements that run several side by side.

Their namespaces, files and processes end with the script, which must have called `namespaces.isolate`.
"""

import json
import pathlib
import subprocess
from typing import Any

import namespaces

VIP: str = "192.0.2.10"
ADDRESSES: dict[str, str] = {"alpha": "192.0.2.11", "beta": "192.0.2.12"}
MACS: dict[str, str] = {"alpha": "02:00:00:00:00:11", "beta": "02:00:00:00:00:12"}
PRIORITIES: dict[str, int] = {"alpha": 200, "beta": 100}
PROGRAMS: tuple[str, ...] = ("baton", "batond")

BATON: str = """
node: {host}
cluster: lab
key-file: key
nodes: {{ alpha: {{ address: {addresses[alpha]} }}, beta: {{ address: {addresses[beta]} }} }}
groups:
  web:
    virtual-addresses: [{vip}/24 on eth0{more_addresses}]
    priority: {priorities}
    {group}
"""
KEEPALIVED: str = """
global_defs {{
  script_user root
}}
{blocks}
vrrp_instance web {{
  interface eth0
  virtual_router_id 51
  priority {priority}
  virtual_ipaddress {{
    {vip}/24
  }}
  {instance}
}}
"""


def has_programs(directory: pathlib.Path) -> bool:
    return all((directory / name).is_file() for name in PROGRAMS)


class Hosts:
    """alpha and beta on a switch. The switch's namespace has the pair's name, and is the client."""

    def __init__(self, name: str) -> None:
        self.name = name
        namespaces.add(name)
        namespaces.add_switch(name, "192.0.2.1")
        for host, address in ADDRESSES.items():
            self.folder(host).mkdir()
            namespaces.add(self.namespace(host))
            namespaces.plug(name, host, self.namespace(host), address, MACS[host])

    def namespace(self, host: str) -> str:
        return f"{self.name}-{host}"

    def folder(self, host: str) -> pathlib.Path:
        return pathlib.Path("/run", self.namespace(host))

    def log(self, host: str) -> pathlib.Path:
        return self.folder(host) / "log"

    def start(self, host: str, *command: str | pathlib.Path) -> subprocess.Popen[bytes]:
        with open(self.log(host), "ab") as log:
            line = ["ip", "netns", "exec", self.namespace(host), *command]
            return subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT)

    def start_baton(
        self, host: str, programs: pathlib.Path, group: str, more_addresses: str = ""
    ) -> subprocess.Popen[bytes]:
        """`group` is one more line of the group's settings, and `more_addresses` continues the list of its VIPs."""
        key, file = pathlib.Path(f"/run/{self.name}.key"), self.folder(host) / "baton.yaml"
        if not key.exists():
            subprocess.run([programs / "baton", "keygen", key], check=True, capture_output=True)
        (self.folder(host) / "key").hardlink_to(key)
        priorities = json.dumps(PRIORITIES)
        text = BATON.format(
            host=host, addresses=ADDRESSES, vip=VIP, more_addresses=more_addresses, priorities=priorities, group=group
        )
        file.write_text(text)
        return self.start(host, programs / "batond", "--config", file, "--runtime-directory", self.folder(host))

    def start_keepalived(self, host: str, instance: str, blocks: str = "") -> subprocess.Popen[bytes]:
        """`instance` goes into the VRRP instance, and `blocks` before it."""
        folder = self.folder(host)
        text = KEEPALIVED.format(blocks=blocks, instance=instance, priority=PRIORITIES[host], vip=VIP)
        (folder / "keepalived.conf").write_text(text)
        files = ("--use-file", folder / "keepalived.conf", "--pid", folder / "pid", "--vrrp_pid", folder / "vrrp.pid")
        return self.start(host, "keepalived", "--dont-fork", "--vrrp", "--log-console", "--no-syslog", *files)

    def status(self, host: str, programs: pathlib.Path) -> Any:
        """What `baton status --json` prints. Raises ValueError or TimeoutExpired if the agent does not answer."""
        command = [str(programs / "baton"), "status", "--json", "--runtime-directory", str(self.folder(host))]
        return json.loads(subprocess.run(command, check=False, stdout=subprocess.PIPE, timeout=30).stdout)

#!/usr/bin/python
"""Brings the installed package, key and configuration into force, and keeps the addresses answering meanwhile."""

import json
import os
import time

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: baton_service
short_description: Brings what is installed into force
description:
  - Starts batond, or the witness, if it does not run.
  - Reloads it if key or configuration are not in force.
  - Restarts it if the program was replaced, or if the daemon says that the change needs a restart.
  - Fails if the daemon refuses the change for any other reason. A restart would take the risk that it has refused.
  - Before a restart, the other hosts must be able to serve each group without this one.
  - After a restart, takes back the groups that this host had by a manual handover, unless their priorities have changed.
options:
  witness:
    description: Whether this host is a witness.
    type: bool
    default: false
  restart_without_standby:
    description: Restart although no other host can take a group. Its addresses do not answer meanwhile.
    type: bool
    default: false
  patience:
    description: How many seconds to wait for a standby, and after a restart for the host to be one.
    type: int
    default: 30
author: The Baton authors
"""

EXAMPLES = """
- name: Bring package, key and configuration into force
  baton_service:
  throttle: 1
"""

RETURN = """
action:
  description: What was done, or in check mode would be done.
  returned: always
  type: str
  sample: reloaded
refused:
  description: Whether the daemon has refused the configuration.
  returned: failure
  type: bool
"""


class Service:
    def __init__(self, module):
        self.module = module
        self.is_witness: bool = module.params["witness"]
        self.unit: str = "baton-witness" if self.is_witness else "batond"
        self.socket: tuple = ("--runtime-directory", "/run/baton-witness" if self.is_witness else "/run/baton")

    def run(self, *command):
        """What a command prints, or None if it fails."""
        status, output, _ = self.module.run_command(list(command))
        return output if status == 0 else None

    def systemctl(self, order):
        status, output, errors = self.module.run_command(["systemctl", order, self.unit])
        if status != 0:
            log = self.run("journalctl", "--unit", self.unit, "--lines", "10", "--output", "cat", "--no-pager")
            self.module.fail_json(msg="systemctl %s %s failed: %s%s\n%s" % (order, self.unit, output, errors, log))

    def status(self):
        report = self.run("baton", "status", "--json", *self.socket)
        return json.loads(report) if report else None

    def is_replaced(self, status):
        """Whether one of the two processes runs a program that is no longer on the disk."""
        for process in (status["lease"]["guardian"], status["lease"]["agent"]):
            try:
                if os.readlink("/proc/%s/exe" % process).endswith(" (deleted)"):
                    return True
            except OSError:
                pass  # It has just ended, and its successor runs the new one.
        return False

    def wait(self, patience, condition):
        """Asks until the condition holds for the status; false if it did not in time."""
        end = time.time() + patience
        while True:
            status = self.status()
            if status and condition(status):
                return True
            if time.time() > end:
                return False
            time.sleep(0.2)

    def restart(self, before):
        patience = self.module.params["patience"]
        has_standby = self.wait(patience, lambda status: not alone(status))
        if not has_standby and not self.module.params["restart_without_standby"]:
            self.module.fail_json(
                msg="%s was not restarted: no other host can take %s with all its addresses, or too few would vote, so "
                "addresses would not answer meanwhile. "
                "`baton status` says why. To restart all the same, set baton_restart_without_standby: true"
                % (self.unit, ", ".join(alone(self.status() or before)))
            )
        # A witness holds no group, so only this tells that it is back.
        peers = heard(before) if self.is_witness else set()
        self.systemctl("restart")
        if not self.wait(patience, lambda status: able_here(before) <= able_here(status) and heard(status) >= peers):
            self.module.fail_json(
                msg=f"{self.unit} has restarted, but this host no longer hears all nodes or can no longer hold all groups "
                "that it could before; `baton status` says why"
            )

    def take_back(self, group: str, priorities: dict, here: str) -> None:
        """Repeats a manual handover that the daemon has not restored. A `before-` hook may fence a host, so it asks only once."""
        self.wait(self.module.params["patience"], lambda status: named(group, status).get("master", True))
        now = named(group, self.status() or {"groups": []})
        if not now or not now["preempt"] or priorities_of(now) != priorities or now["master"] == here:
            return
        failed, _, errors = self.module.run_command(["baton", "handover", *self.socket, "--to", here, "--", group])
        # The command is refused if the group has just returned by itself.
        if failed and named(group, self.status() or {"groups": []}).get("master") != here:
            self.module.warn(f"the manual handover has ended: {errors.strip()}; run `baton handover {group} --to {here}`")

    def refusals(self, *options: str) -> list:
        """The files that are not in force after `baton reload`."""
        _, output, errors = self.module.run_command(["baton", "reload", "--json", *options, *self.socket])
        if not output:
            self.module.fail_json(msg=f"baton reload failed: {errors}")
        return json.loads(output)["refusals"]

    def refuse(self, reason: str) -> None:
        self.module.fail_json(msg=f"{self.unit} refuses the change, and was not restarted: {reason}", refused=True)

    def reload(self, status: dict) -> str:
        """Reloads if need be. Returns "none", "reloaded", or "restarted" if that is still to be done."""
        refusals = self.refusals("--check")
        if not refusals:
            return "none"
        if not self.module.check_mode:
            refusals = self.refusals()
        # The new program has checked the file, which may have keys that the running one does not know.
        by_restart = ("needsRestart", "invalid") if self.is_replaced(status) else ("needsRestart",)
        for file in refusals:
            if file["cause"] not in ("notReloaded", *by_restart):
                self.refuse(f"{file['path']}: {file['reason']}")
        return "restarted" if any(file["cause"] in by_restart for file in refusals) else "reloaded"

    def bring_into_force(self):
        """Does what is to be done, and returns its name."""
        if self.run("systemctl", "is-active", self.unit) is None:
            if not self.module.check_mode:
                self.run("systemctl", "reset-failed", self.unit)
                self.systemctl("start")
            return "started"
        status = self.status()
        if status is None:
            _, _, errors = self.module.run_command(["baton", "status", *self.socket])
            self.module.fail_json(
                msg=f"{self.unit} runs, but does not answer `baton status`: see `journalctl -u {self.unit}`\n{errors}"
            )
        # Also before an upgrade's restart, which would load the files without asking.
        action = self.reload(status)
        if action != "restarted" and not self.is_replaced(status):
            return action
        if not self.module.check_mode:
            self.restart(self.status() or status)
            for group in status["groups"]:
                if group.get("manualHandover") and group["master"] == status["node"]:
                    self.take_back(group["name"], priorities_of(group), status["node"])
        return "restarted"


def heard(status: dict) -> set:
    """The nodes that are alive."""
    return {node["name"] for node in status["nodes"] if node["state"] == "alive"}


def named(name: str, status: dict) -> dict:
    """The report of a group; empty if there is no such group."""
    return next((group for group in status["groups"] if group["name"] == name), {})


def priorities_of(group: dict) -> dict:
    """The configured priorities, by node."""
    return {node["node"]: node["priority"] for node in group["nodes"]}


def able_here(status):
    """The groups that this host may hold."""
    return {
        group["name"]
        for group in status["groups"]
        for node in group["nodes"]
        if node["node"] == status["node"] and node["eligible"]
    }


def alone(status):
    """The groups that nobody would serve without this host."""
    return [group["name"] for group in status["groups"] if group["stopObstacle"]]


def main():
    module = AnsibleModule(
        argument_spec={
            "witness": {"type": "bool", "default": False},
            "restart_without_standby": {"type": "bool", "default": False},
            "patience": {"type": "int", "default": 30},
        },
        supports_check_mode=True,
    )
    action = Service(module).bring_into_force()
    module.exit_json(changed=action != "none", action=action)


if __name__ == "__main__":
    main()

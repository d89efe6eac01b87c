"""Connects Ansible with a host of etc/dev/lab/systemd-lab, without a login: LAB in the environment says which lab."""

import os
import shlex

from ansible.plugins.connection.local import Connection as LocalConnection

DOCUMENTATION = """
name: lab
short_description: Run tasks on a host of the laboratory
description: Run tasks on a host of the laboratory.
extends_documentation_fragment: [connection_pipelining]
options:
  host:
    description: The host's name. The last one counts, and is that of the host to which a task is delegated.
    vars: [{name: inventory_hostname}, {name: ansible_host}]
"""

LAB_ON = shlex.join(["bash", "-c", '. etc/dev/lab/systemd-lab; lab_on "$0" sh -c "$1"'])


class Connection(LocalConnection):
    transport = "lab"

    def exec_command(self, cmd, in_data=None, sudoable=True):
        there = shlex.join([self.get_option("host"), "cd / && " + cmd])
        return super().exec_command(LAB_ON + " " + there, in_data=in_data, sudoable=sudoable)

    def put_file(self, in_path, out_path):
        super().put_file(in_path, self.path_here(out_path))

    def fetch_file(self, in_path, out_path):
        super().fetch_file(self.path_here(in_path), out_path)

    def path_here(self, path):
        return os.path.join(os.environ["LAB"], self.get_option("host"), "root", path.lstrip("/"))

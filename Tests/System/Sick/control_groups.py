"""Control groups of version 1 or 2, which limit the processes or the memory of one simulated host."""

import os
import pathlib
import uuid

ROOT = pathlib.Path("/sys/fs/cgroup")
# The file with a controller's limit, in version 1 and in version 2.
LIMITS = {"pids": ("pids.max", "pids.max"), "memory": ("memory.limit_in_bytes", "memory.max")}


class ControlGroup:
    """A new group near the caller's own. In version 2 a process is in one group only, so a host has one limit."""

    def __init__(self, controller):
        lines = pathlib.Path("/proc/self/cgroup").read_text().splitlines()
        own = {name: path.lstrip("/") for _, name, path in (line.split(":", 2) for line in lines)}
        is_unified = controller not in own
        # In version 2, a group with processes cannot pass controllers on, so the new one becomes its sibling.
        parent = ROOT / os.path.dirname(own[""]) if is_unified else ROOT / controller / own[controller]
        self.folder = parent / f"baton-sick-{uuid.uuid4().hex[:8]}"
        self.folder.mkdir()
        self.limit_file = self.folder / LIMITS[controller][is_unified]

    def limit(self, value):
        """Takes a number of tasks or "max" for `pids`, and bytes for `memory`."""
        self.limit_file.write_text(str(value))

    def joining(self):
        """The words that run the rest of a command line in this group."""
        return ["sh", "-c", 'echo 0 >"$0" && exec "$@"', self.folder / "cgroup.procs"]

    def remove(self):
        """Returns false while a process that was killed has not left yet."""
        try:
            self.folder.rmdir()
        except OSError:
            return not self.folder.exists()
        return True

"""The CPU time and memory of running processes and their descendants."""

import contextlib
import os
import pathlib
import re
import time
from collections.abc import Iterable


def read(pid: int, name: str) -> str:
    return pathlib.Path(f"/proc/{pid}/{name}").read_text()


def stat(pid: int) -> list[str]:
    """The fields of proc_pid_stat(5), from the third on."""
    return read(pid, "stat").rpartition(")")[2].split()


def family(roots: Iterable[int]) -> list[int]:
    """Parents come before their children."""
    parents = {}
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError):
            parents[pid] = int(stat(pid)[1])
    members = list(roots)
    for member in members:
        members += [pid for pid, parent in parents.items() if parent == member]
    return members


def cpu_seconds(roots: Iterable[int]) -> float:
    """Includes threads and children that have ended, such as checks."""
    total = 0.0
    for pid in family(roots):
        with contextlib.suppress(OSError):
            # This is the clock of clock_getcpuclockid(3), which is finer than the ticks in /proc.
            total += time.clock_gettime(~pid << 3 | 2) + sum(map(int, stat(pid)[13:15])) / os.sysconf("SC_CLK_TCK")
    return total


def mebibytes(roots: Iterable[int]) -> float:
    """The proportional set size, in which pages that both hosts map count half."""
    total = 0
    for pid in family(roots):
        with contextlib.suppress(OSError):
            total += sum(map(int, re.findall(r"^Pss: +(\d+)", read(pid, "smaps_rollup"), re.MULTILINE)))
    return total / 1024

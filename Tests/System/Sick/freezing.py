"""Freezes a case's own disk. A frozen disk would outlive the suite, with processes on it that nothing can kill."""

import contextlib
import fcntl
import os
import socket

# <linux/fs.h>
FIFREEZE, FITHAW = 0xC0045877, 0xC0045878
LOOP_MAJOR = 7
THAWER = "BATON_SICK_THAWER"


def start_thawer():
    """Starts a process that thaws all disks when the suite has ended, even by SIGKILL. Call it before `isolate`."""
    if THAWER in os.environ:
        return
    ours, theirs = socket.socketpair()
    if os.fork() == 0:
        os.setsid()
        ours.close()
        disks = []
        while received := socket.recv_fds(theirs, 1, 1)[1]:
            disks += received
        for disk in disks:
            with contextlib.suppress(OSError):
                fcntl.ioctl(disk, FITHAW)
        os._exit(0)
    theirs.close()
    ours.set_inheritable(True)
    os.environ[THAWER] = str(ours.detach())


@contextlib.contextmanager
def frozen(folder):
    """Every write to the loop device that is mounted at `folder` hangs meanwhile."""
    if not folder.is_mount() or os.major(folder.stat().st_dev) != LOOP_MAJOR:
        raise ValueError(f"no loop device is mounted at {folder}")
    with contextlib.ExitStack() as stack:
        disk = os.open(folder, os.O_RDONLY)
        stack.callback(os.close, disk)
        with socket.socket(fileno=os.dup(int(os.environ[THAWER]))) as thawer:
            socket.send_fds(thawer, [b"d"], [disk])
        fcntl.ioctl(disk, FIFREEZE)
        stack.callback(fcntl.ioctl, disk, FITHAW)
        yield

"""The disk with a host's state hangs, or the reader of its log stalls. keepalived keeps no state."""

import contextlib
import ctypes
import json
import os
import signal
import subprocess
import time

from freezing import frozen
from lab import wait_for
from waiting import comes_true


def mount_disk(pair, host):
    image = pair.folder(host) / "image"
    subprocess.run(["mkfs.ext4", "-q", image, "32M"], check=True, capture_output=True)
    subprocess.run(["mount", "-o", "loop", image, pair.disk(host)], check=True)
    pair.removals.callback(subprocess.run, ["umount", "--lazy", pair.disk(host)], check=True)


@contextlib.contextmanager
def unreadable(folder):
    """Covers a folder with a FUSE file system whose server never answers."""
    with open("/dev/fuse", "r+b", buffering=0) as server:
        options = f"fd={server.fileno()},rootmode=40000,user_id=0,group_id=0".encode()
        libc = ctypes.CDLL(None, use_errno=True)
        if libc.mount(b"silent", bytes(folder), b"fuse", 0, options):
            raise OSError(ctypes.get_errno(), "FUSE cannot be mounted")
        try:
            yield
        finally:
            libc.umount2(bytes(folder), 2)  # MNT_DETACH


def baton(pair, host, *arguments):
    command = [pair.programs / "baton", *arguments, "--runtime-directory", pair.folder(host)]
    return subprocess.run(command, check=False, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout


def is_saved_in_maintenance(pair, host):
    return json.loads((pair.disk(host) / "state" / "state.json").read_text())["isInMaintenance"]


def stop(pair, host):
    """Stops the daemon as systemd does: SIGKILL follows SIGTERM after 10 s."""
    daemon = pair.daemons[host]
    daemon.terminate()
    pair.expect("a stop on SIGTERM", comes_true(lambda: daemon.poll() is not None, 10))
    pair.signal(pair.processes(host))


def replace_agent(pair, host):
    """Under keepalived, the process that runs VRRP is killed."""
    names = ("batond",) if pair.programs else ("keepalived",)
    pair.signal(set(pair.processes(host, *names)) - {pair.daemons[host].pid})
    time.sleep(1)
    pair.expect("a killed agent to be replaced", pair.serves_within(host, 8))


def hanging_disk(pair):
    """The master's agent is killed, its daemon is restarted, and then the other host loses power."""
    mount_disk(pair, "alpha")
    pair.begin()
    with frozen(pair.disk("alpha")):
        if pair.programs:
            pair.expect("a warning", "may not survive a restart" in baton(pair, "alpha", "maintenance", "off"))
            time.sleep(3)
            for command in ("status", "diagnose"):
                pair.expect(f"{command} to name the disk", "state.json: the disk" in baton(pair, "alpha", command))
        replace_agent(pair, "alpha")
        stop(pair, "alpha")
        pair.launch("alpha")
        pair.expect("the new daemon to serve", pair.serves_within("alpha", 8))
        pair.power_off("beta")
        time.sleep(1)
        pair.expect("alpha to serve alone", pair.serves_within("alpha", 5))
        figures = pair.client.figures()
        if pair.programs:
            baton(pair, "alpha", "maintenance", "on")
    if pair.programs:
        # The first agent's write completes now, and has no maintenance in it.
        time.sleep(1)
        pair.expect("the newest state on the disk", is_saved_in_maintenance(pair, "alpha"))
        pair.expect("the warning to end", "the disk" not in baton(pair, "alpha", "status"))
    return figures


def hanging_log_file(pair):
    """The master's log is a file on the disk that hangs, and its agent is killed twice."""
    mount_disk(pair, "alpha")
    with open(pair.disk("alpha") / "log", "ab") as log:
        pair.launch("alpha", output=log)
    pair.begin()
    with frozen(pair.disk("alpha")):
        for _ in range(2):
            replace_agent(pair, "alpha")
        return pair.client.figures()


def unreadable_state(pair):
    """The preferred host starts twice while its disk answers nothing. The disk recovers during the second start."""
    pair.begin()
    stop(pair, "alpha")
    wait_for("beta to serve", lambda: pair.client.is_served_by("beta"))
    with unreadable(pair.disk("alpha")):
        for is_last in (False, True):
            pair.launch("alpha")
            time.sleep(4)
            if pair.programs:
                pair.expect("alpha not to serve", not pair.holds("alpha"))
                pair.expect("status to say why", "the disk does not answer" in baton(pair, "alpha", "status"))
            if not is_last:
                stop(pair, "alpha")
    pair.expect("alpha to serve afterwards", pair.serves_within("alpha", 8))
    return pair.client.figures()


def stalled_log_reader(pair):
    """The master's log is a full pipe. It enters maintenance, is restarted, and leaves maintenance."""
    path = pair.folder("alpha") / "pipe"
    os.mkfifo(path)
    # The daemon's end must block, so it has its own file description.
    with open(path, "r+b", buffering=0) as log, open(path, "wb", buffering=0) as filler:
        pair.launch("alpha", output=log)
        pair.begin()
        os.set_blocking(filler.fileno(), False)
        for size in (4096, 1):
            while filler.write(b"\n" * size):
                pass
        pair.daemons["alpha"].send_signal(signal.SIGHUP)
        if pair.programs:
            pair.expect("no warning", "warning" not in baton(pair, "alpha", "maintenance", "on"))
            pair.expect("the maintenance on the disk", is_saved_in_maintenance(pair, "alpha"))
        stop(pair, "alpha")
        pair.launch("alpha", output=log)
        time.sleep(2)
        if pair.programs:
            pair.expect("alpha to stay in maintenance", not pair.holds("alpha"))
            baton(pair, "alpha", "maintenance", "off")
        pair.expect("the new daemon to serve", pair.serves_within("alpha", 8))
        return pair.client.figures()


CASES = {
    "hanging disk": hanging_disk,
    "log file on a disk that hangs": hanging_log_file,
    "unreadable state": unreadable_state,
    "stalled log reader": stalled_log_reader,
}

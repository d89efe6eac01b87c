"""What the guide promises besides failovers. Each check returns its complaints, and leaves the pair as it found it."""

import signal
import time

import yaml
from guide import init_arguments
from hosts import comes_true, send
from lab import Lab
from mysql_servers import MariaDB


def init_and_status(lab: Lab) -> list[str]:
    """`baton init` writes the guide's probe on either host, and a replica is no cause for alarm."""
    complaints, baton = [], str(lab.programs / "baton")
    wanted = next(iter(lab.setup.file["groups"].values()))["probes"]
    for host in (lab.pair.primary, lab.pair.replica):
        host.run("mkdir", "/etc/baton-new")
        host.run(baton, *init_arguments(), "--output", "/etc/baton-new/baton.yaml")
        written = yaml.safe_load(host.file("/etc/baton-new/baton.yaml").read_text())
        probes = next(iter(written["groups"].values()))["probes"]
        if probes != wanted:
            complaints.append(f"baton init writes {probes} on {host.name}")
        status = host.attempt(baton, "status")
        (lab.logs / f"{host.name}-status.log").write_text(status.stdout + status.stderr)
        if "replica" not in status.stdout or (status.returncode and not lab.setup.replicas):
            complaints.append(f"baton status exits with {status.returncode} on {host.name}:\n{status.stdout}")
    return complaints


def hang(lab: Lab) -> list[str]:
    server = lab.pair.servers[lab.pair.primary.name]
    send(signal.SIGSTOP, server)
    has_left = comes_true(lambda: not lab.baton.holders(), 5)
    send(signal.SIGCONT, server)
    is_back = comes_true(lambda: lab.baton.holders() == [lab.pair.primary.name], 5)
    return ([] if has_left else ["the VIP stays on a hung server"]) + ([] if is_back else ["the VIP does not return"])


def two_primaries_and_none(lab: Lab) -> list[str]:
    """Goes there and back, so that the second primary has the higher priority once."""
    pair, complaints = lab.pair, []
    assert isinstance(pair, MariaDB)
    for holder, other in ((pair.primary, pair.replica), (pair.replica, pair.primary)):
        pair.sql(other, "SET GLOBAL read_only = 0")
        if comes_true(lambda holder=holder: lab.baton.holders() != [holder.name], 3 * lab.setup.primary.interval):
            complaints.append(f"the VIP leaves {holder.name} for a second primary")
        for host in (other, holder):
            pair.sql(host, "SET GLOBAL read_only = 1")
            time.sleep(lab.setup.primary.interval)
        if not comes_true(lambda: not lab.baton.holders(), 1):
            complaints.append("the VIP stays without a primary")
        pair.sql(other, "SET GLOBAL read_only = 0")
        if not comes_true(lambda other=other: lab.baton.holders() == [other.name], 2):
            complaints.append(f"the VIP does not come to {other.name}")
    return complaints


CHECKS = {check.__name__: check for check in (init_and_status, hang, two_primaries_and_none)}

"""Many different probes, and one check that many groups share."""

import time
from collections.abc import Callable

import processes
from inputs import Cluster
from lab import Lab, expect
from measuring import Case, Figures, Setup, calm_down, command, idle, names

PROBES_PER_GROUP: int = 10
NGINX: str = "daemon off; master_process off; pid /run/nginx.pid; events {} http { server { listen PORT; } }"
CHECK: str = "/etc/baton/check"


def idle_with_rate(lab: Lab, count: Callable[[], int]) -> tuple[Figures, float]:
    """Also returns by how much the count has grown in a second."""
    before, began = count(), time.monotonic()
    figures = idle(lab)
    return figures, (count() - before) / (time.monotonic() - began)


def different_probes(seed: str, count: int) -> Cluster:
    cluster = Cluster(seed, count // PROBES_PER_GROUP)
    for group in cluster.groups:
        targets = [cluster.address().replace("10.", "127.", 1) for _ in range(PROBES_PER_GROUP)]
        probes = (
            f'p{number}: {{ tcp: "{target}:{cluster.port}", interval: 1s }}' for number, target in enumerate(targets)
        )
        group.keys.append(f"probes: {{ {', '.join(probes)} }}")
    return cluster


def start_with_service(lab: Lab) -> None:
    lab.write("/run/nginx.conf", NGINX.replace("PORT", str(lab.cluster.port)))
    for node in lab.cluster.nodes:
        lab.spawn("nginx", "-e", "/dev/null", "-c", "/run/nginx.conf", "-g", "error_log /dev/null;", node=node)
    calm_down(lab)


def probing(lab: Lab) -> Figures:
    def accepted() -> int:
        lines = processes.read(lab.inits[lab.master], "net/snmp").splitlines()
        return int(dict(zip(*(line.split() for line in lines if line.startswith("Tcp:"))))["PassiveOpens"])

    figures, rate = idle_with_rate(lab, accepted)
    expect(f"each probe to run once a second, not {rate:.0f} in all", rate > 0.9 * PROBES_PER_GROUP * len(names(lab)))
    return figures


def probe(lab: Lab) -> Figures:
    return command(lab, f"baton probe {lab.cluster.any_group().name}/p0", ["p0"])


def shared_check(seed: str, count: int) -> Cluster:
    cluster = Cluster(seed, count)
    name = cluster.name()
    cluster.blocks.append(f"vrrp_script {name} {{\nscript {CHECK}\ninterval 1\n}}")
    for group in cluster.groups:
        group.keys.append(f"probes: {{ {name}: {{ exec: [{CHECK}], user: root, interval: 1s }} }}")
        group.keywords.append(f"track_script {{\n{name}\n}}")
    return cluster


def start_with_check(lab: Lab) -> None:
    lab.write(CHECK, "#!/bin/sh\necho >>/run/checks\n", 0o755)
    calm_down(lab)


def checking(lab: Lab) -> Figures:
    figures, rate = idle_with_rate(lab, lambda: lab.file("/run/checks").stat().st_size)
    expect("the check to run", rate > 0)
    return {**figures, "runs a second": rate}


ASKING: list[Case] = [
    Case("idle", probing),
    Case("probes", lambda lab: command(lab, "baton probes", [*names(lab), "p0"])),
    Case("probe", probe),
    Case("metrics", lambda lab: command(lab, "baton metrics", [*names(lab), "p0"])),
]
SETUPS: list[Setup] = [
    Setup("probes a second", 100, different_probes, ASKING, start_with_service),
    Setup("groups with one check", 10, shared_check, [Case("idle", checking, has_keepalived=True)], start_with_check),
]

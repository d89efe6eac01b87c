"""Commands that need no daemon. Those that read a file must take time in proportion to it."""

from inputs import Cluster
from lab import CONFIGURATION, KEEPALIVED_CONFIGURATION, Lab, Outcome, expect, expect_words
from measuring import Case, Figures, Setup, command, cost, mixed_groups, names

# Ten times the input may take so many times as long. Quadratic growth would be 100.
LINEAR: float = 15


def version(lab: Lab) -> Figures:
    return command(lab, "baton --version", ["baton"]) if lab.programs else command(lab, "keepalived -v", ["Keepalived"])


def keygen(lab: Lab) -> Figures:
    def run() -> Outcome:
        path = f"/run/{lab.cluster.name()}"
        outcome = lab.run("baton", "keygen", path)
        expect("a key of 64 digits", len(lab.file(path).read_text().split()[-1]) == 64)
        return outcome

    return cost(lab, run)


def init(lab: Lab) -> Figures:
    def run() -> Outcome:
        path = f"/etc/baton/{lab.cluster.name()}.yaml"
        addresses = [f"--address={vip}/16" for vip in lab.cluster.vips()]
        outcome = lab.run("baton", "init", "--yes", "--probe=none", f"--output={path}", *nodes(lab), *addresses)
        expect_words(lab.cluster.vips(), lab.file(path).read_text())
        return outcome

    return cost(lab, run)


def nodes(lab: Lab) -> list[str]:
    return [f"--node={node}={address}" for node, address in lab.cluster.nodes.items()]


def check(lab: Lab) -> Figures:
    if lab.programs:
        return command(lab, f"baton check {CONFIGURATION}", ["valid"])
    return command(lab, f"keepalived -t -f {KEEPALIVED_CONFIGURATION}")


def check_aliases(lab: Lab) -> Figures:
    lab.write("/etc/baton/aliases.yaml", lab.cluster.baton(has_aliases=True))
    return command(lab, "baton check /etc/baton/aliases.yaml", ["valid"])


def check_wrong_file(lab: Lab) -> Figures:
    """The file has an unknown key for each VIP."""
    lab.write("/etc/baton/wrong.yaml", "".join(f"{lab.cluster.name()}: {vip}\n" for vip in lab.cluster.vips()))
    return command(lab, "baton check /etc/baton/wrong.yaml", ["unknown"], status=5)


def import_files(lab: Lab) -> Figures:
    files = [f"/run/{node}.conf" for node in lab.cluster.nodes]
    for node, path in zip(lab.cluster.nodes, files):
        lab.write(path, lab.cluster.keepalived(node))
    servers = [server for servers in lab.cluster.groups[0].services.values() for server in servers]
    line = " ".join(["baton import keepalived --output -", *files, *nodes(lab)])
    return command(lab, line, [*names(lab), *lab.cluster.vips(), *servers])


def many_vips(seed: str, count: int) -> Cluster:
    return Cluster(seed, 1, count)


def many_servers(seed: str, count: int) -> Cluster:
    cluster = Cluster(seed, 1)
    cluster.add_servers(count)
    return cluster


READING: list[Case] = [
    Case("check", check, has_keepalived=True, growth_limit=LINEAR),
    Case("import", import_files, growth_limit=LINEAR),
]
SETUPS: list[Setup] = [
    Setup("VIPs", 10, many_vips, [Case("--version", version, True), Case("keygen", keygen), Case("init", init)]),
    Setup("groups", 500, mixed_groups, [*READING, Case("check, aliases", check_aliases, growth_limit=LINEAR)]),
    Setup("VIPs", 1000, many_vips, [*READING, Case("check, wrong file", check_wrong_file, growth_limit=LINEAR)]),
    Setup("real servers", 1000, many_servers, READING),
]

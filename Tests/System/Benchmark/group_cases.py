"""A running pair with many groups: at rest, under each query, and under each change."""

import dataclasses
import json
import signal
from collections.abc import Callable, Iterable

import web_cases
from inputs import Group
from lab import Lab, Outcome, expect, expect_words
from measuring import Case, Figures, Setup, calm_down, command, cost, idle, mixed_groups, names


def query(line: str, words: Callable[[Lab], Iterable[str]] = lambda _: ()) -> Case:
    """GROUP stands for any group. The output must name it, except that of is-master, which prints nothing."""

    def measure(lab: Lab) -> Figures:
        name = lab.cluster.any_group().name
        named = [name] if "GROUP" in line and not line.startswith("is-master") else []
        return command(lab, "baton " + line.replace("GROUP", name), [*named, *words(lab)])

    return Case(line, measure)


def status_json(lab: Lab) -> Figures:
    def run() -> Outcome:
        outcome = lab.run("baton", "status", "--json")
        masters = {group["name"]: group["master"] for group in json.loads(outcome.output)["groups"]}
        expect("the master of each group", masters == dict.fromkeys(names(lab), lab.master))
        return outcome

    return cost(lab, run)


def bundle(lab: Lab) -> Figures:
    figures = command(lab, "baton diagnose --bundle /run/bundle", runs=1)
    text = lab.file("/run/bundle").read_text()
    expect_words(lab.cluster.vips(), text)
    expect("no key in the bundle", lab.file("/etc/baton/key").read_text().split()[-1] not in text)
    return figures


def record(lab: Lab) -> Figures:
    def run() -> Outcome:
        outcome = lab.run("baton", "record")
        expect("a recording", lab.file(outcome.output.split()[-1]).stat().st_size)
        return outcome

    return cost(lab, run, runs=1)


def moving(lab: Lab, line: str, node: str, vips: list[str]) -> Figures:
    """The cost of a command on the master, until the node has the VIPs."""

    def run() -> Outcome:
        outcome = lab.run(*line.split())
        lab.await_holder(node, vips)
        return outcome

    return cost(lab, run, runs=1)


def handover(lab: Lab) -> Figures:
    group = lab.cluster.any_group()
    figures = moving(lab, f"baton handover {group.name}", lab.standby, group.vips)
    lab.run("baton", "handover", group.name, "--to", lab.master)
    return figures


def maintenance(lab: Lab) -> Figures:
    figures = moving(lab, "baton maintenance on", lab.standby, lab.cluster.vips())
    lab.run("baton", "maintenance", "off")
    return figures


def reload(lab: Lab) -> Figures:
    """Both hosts reload a file in which one group has a further VIP."""
    lab.cluster.any_group().vips.append(lab.cluster.address())
    lab.configure()

    def run() -> Outcome | None:
        outcomes = []
        for node in (lab.standby, lab.master):
            if lab.programs:
                outcomes.append(lab.run("baton", "reload", node=node))
            else:
                lab.daemons[node].send_signal(signal.SIGHUP)
        lab.settle()
        if not outcomes:
            return None
        return dataclasses.replace(outcomes[-1], cpu_seconds=sum(outcome.cpu_seconds for outcome in outcomes))

    return cost(lab, run, runs=1)


def apply(lab: Lab) -> Figures:
    """The new file has a further group."""
    lab.cluster.groups.append(Group(lab.cluster.name(), [lab.cluster.address()]))
    lab.file("/etc/baton/new.yaml").write_text(lab.cluster.baton())
    return moving(lab, "baton apply --yes /etc/baton/new.yaml", lab.master, lab.cluster.vips())


def rotate_key(lab: Lab) -> Figures:
    old = lab.file("/etc/baton/key").read_text().split()[-1]
    figures = command(lab, "baton rotate-key --yes", runs=1)
    keys = {lab.file("/etc/baton/key", node).read_text() for node in lab.cluster.nodes}
    expect("one new key on both hosts", len(keys) == 1 and old not in keys.pop())
    return figures


AT_REST: list[Case] = [Case("idle", idle, has_keepalived=True), web_cases.UNVISITED]
QUERIES: list[Case] = [
    query("status", lambda lab: lab.cluster.nodes),
    Case("status --json", status_json),
    query("status GROUP", lambda lab: [lab.master]),
    query("is-master GROUP"),
    query("why GROUP", lambda lab: [lab.master]),
    query("metrics", names),
    query("events --limit 1000", lambda _: ["master"]),
    query("report", names),
    query("diagnose", lambda lab: [lab.standby]),
    Case("diagnose --bundle", bundle),
    query("reload --check"),
    query("check", lambda _: ["valid"]),
]
# Moves come last, since the announcements that follow them would count as the cost of a later case.
CHANGES: list[Case] = [
    Case("reload", reload, has_keepalived=True),
    Case("apply", apply),
    Case("handover", handover),
    Case("maintenance on", maintenance),
]
# The flight recorder is off above 200 groups. A drill's steps are units of systemd, which the hosts lack.
RARE: list[Case] = [Case("record", record), query("drill --dry-run GROUP"), Case("rotate-key", rotate_key)]
SETUPS: list[Setup] = [
    Setup("groups", 1, mixed_groups, AT_REST, calm_down),
    Setup(
        "groups", 100, mixed_groups, [*AT_REST, *QUERIES, *web_cases.QUERIES, *CHANGES, *web_cases.ACTIONS], calm_down
    ),
    Setup("groups", 10, mixed_groups, RARE, Lab.settle),
]

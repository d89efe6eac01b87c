"""What every node must say while two servers claim to be primary, and must not say otherwise."""

from collections.abc import Iterator

from hosts import comes_true
from lab import Lab

# Redis' ids can make two primaries look like a switchover, which is granted 20 s.
ALARM_SECONDS = 25


def alarm(lab: Lab) -> Iterator[str]:
    agents = lab.agents.values()
    if not comes_true(lambda: all(agent.group().get("primaryConflict") for agent in agents), ALARM_SECONDS, 0.5):
        yield "two primaries are not critical on every node"
        return
    for agent in agents:
        status, diagnosis = agent.attempt("status"), agent.attempt("diagnose")
        signs = {
            "status": "two primaries" in status.stdout.lower(),
            "diagnose": diagnosis.returncode and "two primaries" in diagnosis.stdout.lower(),
            "the JSON": sorted(agent.group()["primaries"]) == sorted(lab.agents),
            "the events": agent.run("events", "--kind", "primary", "--json").strip(),
            "the metrics": agent.metric("baton_group_primary_conflict") == [1],
        }
        yield from (f"no word of two primaries in {place} on {agent.name}" for place, has in signs.items() if not has)


def marked(lab: Lab, marks: dict[str, str], seconds: float = 3) -> Iterator[str]:
    """Exactly these nodes are superseded, each by the node given."""
    for agent in lab.agents.values():
        if not comes_true(lambda agent=agent: agent.marks() == marks, seconds, 0.2):
            yield f"{agent.name} takes {agent.marks() or 'no node'} for superseded, not {marks or 'none'}"


def all_clear(lab: Lab, seconds: float = 3) -> Iterator[str]:
    yield from marked(lab, {}, seconds)
    for agent in lab.agents.values():
        if not comes_true(lambda agent=agent: agent.metric("baton_group_primary_conflict") == [0], seconds, 0.2):
            yield f"the metric for two primaries is not 0 on {agent.name}"
        if "two primaries" in agent.attempt("status").stdout.lower():
            yield f"status speaks of two primaries on {agent.name}"

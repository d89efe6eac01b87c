"""Cases, and the figures that most of them take: the cost of an action, or that of doing nothing."""

import statistics
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass

import processes
from inputs import Cluster
from lab import Lab, Outcome, expect_words

Figures = dict[str, float]
CPU: str = "CPU, ms"
# Both products announce their VIPs for 5 s after a move.
ANNOUNCING_SECONDS: float = 5


@dataclass(frozen=True)
class Case:
    """`measure` raises Failure at a wrong answer. It leaves the lab in a state from which the master gets all VIPs."""

    name: str
    measure: Callable[[Lab], Figures]
    has_keepalived: bool = False
    # The case fails if Baton's CPU time grows by more than this factor between the two sizes.
    growth_limit: float | None = None


@dataclass(frozen=True)
class Setup:
    """Its cases share one lab for each size and contender. `generate` takes the seed and the size."""

    unit: str
    usual_size: int
    generate: Callable[[str, int], Cluster]
    cases: list[Case]
    prepare: Callable[[Lab], None] = lambda _: None


def cost(lab: Lab, action: Callable[[], Outcome | None], runs: int = 3) -> Figures:
    """The medians of up to `runs` runs. No further run begins after two seconds.

    The CPU time is that of the command which the action returns, and what both hosts' services take more than at rest.
    """
    samples: list[Figures] = []
    deadline = time.monotonic() + 2
    while not samples or (len(samples) < runs and time.monotonic() < deadline):
        before, began = processes.cpu_seconds(lab.services()), time.monotonic()
        outcome = action()
        served = max(0, processes.cpu_seconds(lab.services()) - before - lab.at_rest * (time.monotonic() - began))
        sample = {CPU: 1000 * (served + (outcome.cpu_seconds if outcome else 0))}
        if outcome and lab.daemons:
            sample["of it daemons"] = 1000 * served
        if outcome:
            sample["command, MiB"] = outcome.mebibytes
        else:
            sample["master, MiB"] = processes.mebibytes(lab.services(lab.master))
        samples.append(sample)
    return {name: statistics.median(sample[name] for sample in samples) for name in samples[0]}


def command(lab: Lab, line: str, words: Iterable[str] = (), status: int = 0, runs: int = 3) -> Figures:
    """The cost of a command on the master, whose output must contain the words."""
    wanted = list(words)

    def run() -> Outcome:
        outcome = lab.run(*line.split(), status=status)
        expect_words(wanted, outcome.output)
        return outcome

    return cost(lab, run, runs)


def calm_down(lab: Lab) -> None:
    lab.settle()
    time.sleep(ANNOUNCING_SECONDS)


def idle(lab: Lab) -> Figures:
    share = lab.cpu_share(3, lab.master)
    return {"master, % of a core": 100 * share, "master, MiB": processes.mebibytes(lab.services(lab.master))}


def names(lab: Lab) -> list[str]:
    return [group.name for group in lab.cluster.groups]


def mixed_groups(seed: str, count: int) -> Cluster:
    cluster = Cluster(seed, count)
    cluster.mix_keys()
    return cluster

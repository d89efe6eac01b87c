"""Decides whether headlines and reports agree with the client. Times are in seconds."""

from datetime import UTC, datetime
from typing import NamedTuple

# A crash counts from the last heartbeat, and the client's figure includes the pauses between its requests.
TOLERANCE: float = 0.3


class Span(NamedTuple):
    start: float
    end: float

    def __str__(self) -> str:
        return f"{self.end - self.start:.3f} s from {datetime.fromtimestamp(self.start, UTC):%T.%f}"

    def has(self, moment: float) -> bool:
        return self.start <= moment <= self.end

    def overlap(self, others: "list[Span]") -> float:
        """
        >>> Span(2, 9).overlap([Span(0, 4), Span(3, 5), Span(8, 20), Span(30, 31)])
        4
        """
        total = 0
        reached = self.start
        for other in sorted(others):
            total += max(0, min(other.end, self.end) - max(other.start, reached))
            reached = max(reached, other.end)
        return total


class Headline(NamedTuple):
    host: str
    # From the start of `baton status` to its end.
    read: Span
    text: str


def spans(report: dict, key: str) -> list[Span]:
    """One of the lists of `baton report --json`."""
    return [
        Span(*(datetime.fromisoformat(entry[end] or report["until"]).timestamp() for end in ("from", "until")))
        for entry in report.get(key) or []
    ]


def read_during(outage: Span, headlines: list[Headline]) -> list[Headline]:
    return [headline for headline in headlines if all(map(outage.has, headline.read))]


def healthy_for(outages: list[Span], headlines: list[Headline]) -> float:
    """The longest that the client had been down when a node said "Healthy".

    >>> said = [(12, "Healthy: alpha is master"), (14, "Degraded"), (20, "Healthy")]
    >>> healthy_for([Span(10, 20)], [Headline("beta", Span(at, at + 1), text) for at, text in said])
    2
    """
    ages = [
        headline.read.start - outage.start
        for outage in outages
        for headline in read_during(outage, headlines)
        if headline.text.startswith("Healthy")
    ]
    return max(ages, default=0)


def untruth(step: Span, seen: list[Span], reported: list[Span], doubted: list[Span], late: float) -> str | None:
    """A report may leave out what it says that it does not know, and may begin an outage `late`.

    >>> untruth(Span(0, 60), [Span(10, 20)], [Span(11, 20)], [], late=1)
    >>> untruth(Span(0, 60), [Span(10, 20)], [Span(19, 20)], [Span(0, 19)], late=0)
    >>> untruth(Span(0, 60), [Span(10, 20)], [Span(19, 20)], [Span(30, 60)], late=1)
    'counts 9.00 s as available in which the client was down'
    >>> untruth(Span(0, 60), [], [Span(10, 20)], [], late=1)
    'counts 10.00 s as an outage in which the client was served'
    """
    hidden = step.overlap(seen + reported + doubted) - step.overlap(reported + doubted)
    invented = step.overlap(seen + reported) - step.overlap(seen)
    if hidden > late + TOLERANCE:
        return f"counts {hidden:.2f} s as available in which the client was down"
    if invented > TOLERANCE:
        return f"counts {invented:.2f} s as an outage in which the client was served"
    return None

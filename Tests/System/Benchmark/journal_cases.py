"""Commands that read a journal of many days, in which a probe has failed and recovered fifty times a day."""

import json
import time

from inputs import Cluster
from lab import STATE, Lab, Outcome, expect
from measuring import Case, Figures, Setup, command, cost, names

DAY: int = 86_400
EVENTS_PER_DAY: int = 100
DAYS_PER_FILE: int = 30


class History(Cluster):
    def __init__(self, seed: str, days: int) -> None:
        super().__init__(seed, 5)
        self.days, self.probe = days, self.name()

    def event(self, number: int, seconds: int) -> str:
        group, verdict = self.groups[number // 2 % len(self.groups)].name, ("failing", "passing")[number % 2]
        fields = {"outcome": self.dice.choice(["timed out", "refused"]), "probe": self.probe, "verdict": verdict}
        event = {
            "kind": "probe",
            "group": group,
            "fields": fields,
            "message": f"{group}: probe {self.probe} is {verdict}",
        }
        if number == 0:
            event = {"kind": "start", "group": None, "fields": {"version": "0.5.0"}, "message": "agent started"}
        stamp = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(seconds))
        record = {**event, "level": "info", "sequence": number + 1, "time": stamp}
        # This is the form in which the daemon writes its journal.
        return json.dumps(record, separators=(",", ":"), sort_keys=True)


def history(lab: Lab) -> History:
    assert isinstance(lab.cluster, History)
    return lab.cluster


def start_with_journal(lab: Lab) -> None:
    folder, past = lab.file(f"{STATE}/journal"), history(lab)
    folder.mkdir(parents=True)
    first, count, spacing = int(time.time()) - past.days * DAY, past.days * EVENTS_PER_DAY, DAY // EVENTS_PER_DAY
    for start in range(0, count, DAYS_PER_FILE * EVENTS_PER_DAY):
        numbers = range(start, min(start + DAYS_PER_FILE * EVENTS_PER_DAY, count))
        lines = (past.event(number, first + number * spacing) + "\n" for number in numbers)
        (folder / f"{(first + start * spacing) * 1000}.jsonl").write_text("".join(lines))
    lab.settle()


def events(lab: Lab) -> Figures:
    def run() -> Outcome:
        outcome = lab.run("baton", "events", "--json", "--kind=probe", "--since=2d")
        count = len(outcome.output.splitlines())
        expect(f"the events of two days, not {count}", abs(count - 2 * EVENTS_PER_DAY) <= 1)
        return outcome

    return cost(lab, run)


CASES: list[Case] = [
    Case("report --since 2d", lambda lab: command(lab, "baton report --since 2d", names(lab))),
    Case("report, all days", lambda lab: command(lab, "baton report --since 365d", names(lab))),
    Case("events --since 2d", events),
    Case("why --at 1d", lambda lab: command(lab, f"baton why {names(lab)[0]} --at 1d", names(lab)[:1])),
]
SETUPS: list[Setup] = [Setup("days of journal", 36, History, CASES, start_with_journal)]

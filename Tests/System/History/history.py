"""Carries out the steps in the lab that Tests/System/History/run has opened, and prints a row for each."""

import sys
import time
from dataclasses import dataclass

from client import TIMEOUT, Client
from cluster import HOSTS, TRANSCRIPT, Cluster, StepError, headline, is_on, note, on, wait_until, wait_until_healthy
from judge import Headline, Span, healthy_for, read_during, spans, untruth
from runner import Runner
from steps import STEPS, Step

LEGEND: str = """Times are in seconds. CLIENT and REPORT are the outage by the client and by beta's report.
DOUBTED is the time that the report lists as unknown or uncertain.
HEALTHY is the longest that the client had been down when a node said so. It must not exceed DETECTION.
"""
ROW: str = "{:38}{:>7}{:>8}{:>9}{:>9}{:>11}  {}"


def doubts(report: dict) -> list[Span]:
    return spans(report, "gaps") + spans(report, "uncertain")


@dataclass
class Result:
    step: Step
    span: Span
    outages: list[Span]
    reports: dict[str, dict]

    def untruths(self, reports: dict[str, dict]) -> list[str]:
        return [
            f"{node}'s report {fault}"
            for node, report in reports.items()
            if (fault := untruth(self.span, self.outages, spans(report, "outages"), doubts(report), self.step.late))
        ]


def conclude(runner: Runner, row: list[str], remarks: list[str], faults: list[str]) -> None:
    runner.count(not faults)
    print(ROW.format(*row, "FAIL" if faults else "ok"))
    for line in remarks + [f"FAIL: {fault}" for fault in faults]:
        print(f"    {line}")


def last_headlines(outages: list[Span], headlines: list[Headline]) -> list[str]:
    """What each host said last in the longest outage."""
    outage = max(outages, key=lambda span: span.end - span.start, default=Span(0, 0))
    last = {said.host: said for said in read_during(outage, headlines)}
    return [f"{host}, after {read.start - outage.start:.1f} s: {text}" for host, read, text in sorted(last.values())]


def carry_out(step: Step, start: float, cluster: Cluster, client: Client, runner: Runner) -> Result:
    note(f"== {step.name}")
    faults: list[str] = []
    detection = step.detection()
    try:
        step.act(cluster)
        wait_until("the client is served", client.is_served)
    except StepError as error:
        faults.append(str(error))
    time.sleep(1)
    span = Span(start, time.time())
    time.sleep(TIMEOUT)
    result = Result(step, span, client.outages(span), cluster.reports())
    note(f"== the client was down: {', '.join(map(str, result.outages)) or 'never'}")
    healthy = healthy_for(result.outages, client.headlines)
    if healthy > detection:
        faults.append(f'a node said "Healthy" when the client had been down for {healthy:.2f} s')
    if any(gap.end - gap.start > detection + 1 and not read_during(gap, client.headlines) for gap in result.outages):
        faults.append("no node gave a headline during the outage")
    report = result.reports["beta"]
    times = [*map(span.overlap, [result.outages, spans(report, "outages"), doubts(report)]), healthy, detection]
    remarks = [*last_headlines(result.outages, client.headlines), f"beta, afterwards: {headline('beta')}"]
    row = [step.name, *(f"{seconds:.2f}" for seconds in times)]
    conclude(runner, row, remarks, faults + result.untruths(result.reports))
    return result


def look_back(results: list[Result], cluster: Cluster, runner: Runner) -> None:
    """Reports that were true must stay so. beta ran all the time, so it must not have forgotten an outage either."""
    reports = cluster.reports()
    outages = spans(reports["beta"], "outages")
    faults: list[str] = []
    for result in results:
        found = [] if result.untruths(result.reports) else result.untruths(reports)
        if untruth(result.span, spans(result.reports["beta"], "outages"), outages, [], late=0):
            found.append("beta's report has changed since")
        faults += [f"{result.step.name}: {fault}" for fault in found]
    whole = Span(results[0].span.start, results[-1].span.end)
    seen = [outage for result in results for outage in result.outages]
    times = [f"{whole.overlap(part):.2f}" for part in (seen, outages, doubts(reports["beta"]))]
    row = [f"all {whole.end - whole.start:.0f} s, as reported at the end", *times, "", ""]
    conclude(runner, row, on("beta", "env COLUMNS=200 baton report").splitlines(), faults)


def main() -> None:
    TRANSCRIPT.write_text("")
    runner = Runner({step.name: step for step in STEPS}, "")
    cluster = Cluster()
    on("beta", "baton keygen")
    cluster.apply()
    wait_until_healthy()
    client = Client()
    print(LEGEND)
    print(ROW.format("STEP", "CLIENT", "REPORT", "DOUBTED", "HEALTHY", "DETECTION", "RESULT"))
    results: list[Result] = []
    for step in runner.cases.values():
        results.append(carry_out(step, results[-1].span.end if results else time.time(), cluster, client, runner))
    look_back(results, cluster, runner)
    print(f"{runner.passed} passed, {runner.failed} failed. All commands and their outputs are in {TRANSCRIPT}.")
    runner.finish()


if __name__ == "__main__":
    try:
        main()
    except StepError as error:
        sys.exit(f"FAIL: {error}")
    finally:
        for host in filter(is_on, HOSTS):
            on(host, "baton events --since 1h", check=False)

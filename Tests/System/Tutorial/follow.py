"""Carries out a guide's steps in the lab that Tests/System/Tutorial/run has opened.

usage: follow.py PAGE VIP

A page that does not run `baton init` begins with the pair that the tutorial's first section sets up.
"""

import os
import re
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from page import Command, Edit, PageError, Power, Step, matches, steps

PATIENCE_SECONDS: int = 15
TUTORIAL = Path("Docs/Guide/Tutorial.md")
LAB_ID: str = os.environ["LAB_ID"]
# Runs a program, or a function of the lab.
IN_LAB: list[str] = ["bash", "-ec", '. etc/dev/lab/systemd-lab; TERM=dumb; "$@"', "lab"]
MASTER = re.compile(
    r"^(?:web moved from \w+ to |web: master |(?=\w+ +(?:has been|local|alive) +master))(\w+)", re.MULTILINE
)
CLIENT: str = """import http.client, sys
sys.tracebacklimit = 0
connection = http.client.HTTPConnection(sys.argv[1], timeout=2)
connection.request("GET", "/")
print(connection.getresponse().read().decode())"""


def lab(*arguments: str) -> None:
    subprocess.run([*IN_LAB, *arguments], check=True)


def eventually(check: Callable[[], None]) -> None:
    """Repeats a check that changes nothing, since a reader would have taken longer to get there."""
    deadline: float = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline:
        try:
            return check()
        except PageError:
            time.sleep(0.5)
    check()


def type_command(command: Command) -> None:
    """Runs it on a terminal, and answers its questions as the page does."""
    answers: list[str] = re.findall(r"\[y/N\]: (.*)", command.output)
    terminal: list[str] = ["timeout", "120", "script", "--quiet", "--return", "--command", command.text, "/dev/null"]
    output: bytes = b""
    with subprocess.Popen(
        [*IN_LAB, "lab_on", command.host, *terminal], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
    ) as process:
        while chunk := process.stdout.read(4096):
            output += chunk
            if output.endswith(b"]: "):
                process.stdin.write(f"{answers.pop(0) if answers else ''}\n".encode())
    real: str = output.decode().replace("\r", "")
    if process.returncode != 0 or not matches(command.output, real):
        raise PageError(f"the page shows\n{command.output}\nbut with status {process.returncode} it printed\n{real}")
    print(real, end="")


def carry_out(step: Step) -> None:
    match step:
        case Command(host, text):
            print(f"\n{host}# {text}")
            if text.startswith(("baton status", "baton why", "baton report")):
                eventually(partial(type_command, step))
            else:
                type_command(step)
        case Edit(host, path, old, new):
            print(f"\n[edit {path} on {host}]")
            file = Path(os.environ["LAB"], host, "root", path.lstrip("/"))
            if not file.is_file() or file.read_text().count(old) != 1:
                raise PageError(f"{path} on {host} does not have these lines exactly once:\n{old}")
            file.write_text(file.read_text().replace(old, new))
        case Power(host, is_on=True):
            print(f"\n[switch {host} on]")
            lab("lab_boot", host)
        case Power(host):
            print(f"\n[cut {host}'s power]")
            # The link goes first, or a process could report the death of another.
            lab("ip", "-n", f"{LAB_ID}-switch", "link", "set", host, "down")
            lab("lab_halt", host, "cut")
            # A reader looks only after the 3 s for which the takeover is provisional.
            time.sleep(5)


def check_client(vip: str, step: Step) -> None:
    """The VIP must answer, and from the master if the step's output names one. Each nginx serves its host's name."""
    printed: str = step.output if isinstance(step, Command) else ""
    masters: list[str] = MASTER.findall(printed)
    wanted: list[str] = masters or ["alpha", "beta"]
    client: list[str] = ["ip", "netns", "exec", f"{LAB_ID}-client", sys.executable, "-c", CLIENT, vip]
    result = subprocess.run(client, check=False, capture_output=True, text=True)
    answer: str = (result.stdout + result.stderr).strip()
    if answer not in wanted:
        raise PageError(f"the client expected {' or '.join(wanted)} at {vip}, and got: {answer}")
    print(f"[{answer} answers the client]")


def follow(page: Path, vip: str) -> None:
    text: str = page.read_text()
    own: list[tuple[int, Step]] = list(steps(text))
    if not own:
        raise PageError("the page has no step, so nothing was tested")
    plan: list[tuple[str, Step]] = [(f"line {line}", step) for line, step in own]
    if "# baton init" not in text:
        set_up: str = "\n## ".join(TUTORIAL.read_text().split("\n## ")[:2])
        plan[:0] = [(f"line {line} of {TUTORIAL}", step) for line, step in steps(set_up)]
    is_started: bool = False
    for place, step in plan:
        is_started |= isinstance(step, Command) and step.text.startswith("baton apply")
        try:
            carry_out(step)
            if is_started:
                eventually(partial(check_client, vip, step))
        except PageError as error:
            raise PageError(f"{place}: {error}") from error
    if not is_started:
        raise PageError("no step runs `baton apply`, so nothing was tested")


if __name__ == "__main__":
    sys.stdout.reconfigure(line_buffering=True)
    try:
        follow(Path(sys.argv[1]), sys.argv[2])
    except PageError as error:
        sys.exit(f"FAIL {sys.argv[1]}: {error}")

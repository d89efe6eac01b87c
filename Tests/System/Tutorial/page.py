"""Reads the steps of a guide, and compares outputs with the printed ones.

- A `console` block has commands behind `HOST# `, each followed by its output. A line `…` stands for any lines, or none.
  A command must succeed, so one that should fail is followed by `; echo $?`.
- A `diff` block edits a file. The sentence before it has the form "On HOST, ... `PATH`:".
- "**Cut HOST's power**" and "**Switch HOST on**" are steps too.
- An `sh` block has commands that the test hosts cannot run. It is no step, and shows no output.

Any other code block or bold text is an error, so that no step is skipped unnoticed.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass

STEP = re.compile(r"^```(?P<language>\w*)\n(?P<block>.*?)^```$|\*\*(?P<bold>.*?)\*\*|^ {4}", re.MULTILINE | re.DOTALL)
VARYING: dict[str, str] = {
    r"(\d{4}-\d\d-\d\dT)?\d\d:[\d:.]+Z": "<time>",
    r"\b(\d+ min )?\d+(\.\d+)? (µs|ms|s|min)\b": "<duration>",
    r"(?<=term )\d+|\d+(?= liveness checks)": "<count>",
    # The drill names the measurement that failed longest, and two at the same port differ only by when they sample.
    r"(?<=In all, )(tcp|http)\b": "<measurement>",
}


@dataclass
class Command:
    host: str
    text: str
    output: str


@dataclass
class Edit:
    host: str
    path: str
    old: str
    new: str


@dataclass
class Power:
    host: str
    is_on: bool


Step = Command | Edit | Power


class PageError(Exception):
    """The page cannot be followed, or is not true."""


def steps(page: str) -> Iterator[tuple[int, Step]]:
    """Each step with its line number."""
    for found in STEP.finditer(page):
        before: str = page[: found.start()]
        line: int = before.count("\n") + 1
        block: str = found["block"] or ""
        if found["language"] == "console" and re.match(r"\w+# ", block):
            for command in re.finditer(r"(\w+)# (.*)\n((?:(?!\w+# ).*\n)*)", block):
                yield line + 1 + block.count("\n", 0, command.start()), Command(*command.groups())
        elif found["language"] == "diff" and (place := re.search(r"On (\w+),[^`]*`(/[^`]+)`:\s+\Z", before)):
            old, new = ("".join(row[1:] for row in block.splitlines(True) if row[0] != sign) for sign in "+-")
            yield line, Edit(place[1], place[2], old, new)
        elif power := re.fullmatch(r"Cut (\w+)'s power|Switch (\w+) on", found["bold"] or ""):
            yield line, Power(power[1] or power[2], is_on=bool(power[2]))
        elif found["language"] != "sh":
            raise PageError(f"line {line} is no known kind of step; {__file__} lists them")


def normalized(text: str) -> list[str]:
    """The lines without times and counters, and without the padding that depends on them."""
    for pattern, name in VARYING.items():
        text = re.sub(pattern, name, text)
    return [" ".join(line.split()) + "\n" for line in text.splitlines() if line.strip()]


def matches(printed: str, real: str) -> bool:
    r"""Whether the page shows this output.

    >>> matches("…\nalpha 2 s\n…", "MASTER FOR\nalpha   13.5 ms")
    True
    >>> lies = ["", "a .10", "b 1", "b 1\na .10", "a .11\n…", "…\nb 2", "a\n…", "…\nc\n…", "…\nb 1 s"]
    >>> [lie for lie in lies if matches(lie, "a .10\nb 1")]
    []
    """
    pattern: str = "".join(r"(?:.*\n)*" if line == "…\n" else re.escape(line) for line in normalized(printed))
    return re.fullmatch(pattern, "".join(normalized(real))) is not None

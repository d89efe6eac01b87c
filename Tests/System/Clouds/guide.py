"""The examples of Docs/Guide/Clouds.md, which the cases run."""

import pathlib
import re

ROOT: pathlib.Path = pathlib.Path(__file__).resolve().parents[3]
PROGRAMS: dict[str, str] = {
    "secondary": "aws",
    "elastic": "aws",
    "route": "aws",
    "floating": "hetzner",
    "alias": "hetzner",
}


def blocks(language: str) -> list[str]:
    text = (ROOT / "Docs/Guide/Clouds.md").read_text()
    return re.findall(rf"^```{language}\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


def group(kind: str) -> str:
    """The text of the group that uses a kind of address, or else has this key."""
    mark = f"/usr/lib/baton/providers/{PROGRAMS[kind]}, {kind}]" if kind in PROGRAMS else f"{kind}:"
    groups = [each for block in blocks("yaml") for each in re.findall(r"^  \S+:\n(?:    .*\n)+", block, re.MULTILINE)]
    return next(each for each in groups if mark in each)


def address(kind: str) -> str:
    return re.findall(r"addresses: \[([\d.]+)", group(kind))[0]

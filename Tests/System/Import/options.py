"""Finds the options that the import accepts, by offering it each word that its readers' sources quote."""

import pathlib
import re

import pairs
import trial
from cases import CASES, ROUTE, V4, Case

SOURCES: pathlib.Path = pathlib.Path(__file__).resolve().parents[3] / "Sources/Tools/KeepalivedImport/Hosts"
# For each block: its reader, and the beginning of a line.
READERS: dict[str, tuple[str, str]] = {
    "address": ("AddressLine.swift", V4),
    "route": ("Routing+Reading.swift", ROUTE),
    "rule": ("Routing+Reading.swift", "from 192.0.2.10 table 100"),
}


def is_accepted(programs: pathlib.Path, block: str, word: str) -> bool:
    """A complaint about the missing value shows that the word itself is known."""
    file = pathlib.Path("/run/option.conf")
    instance = trial.instance(Case(**{block: f"{READERS[block][1]} {word}"}))
    file.write_text(pairs.KEEPALIVED.format(blocks="", instance=instance, priority=100, vip=pairs.VIP))
    report = " ".join(trial.run_import(programs, file, "-").stdout.split())
    if block == "address":
        return f"does not know `{word}`" not in report and "NEEDS YOUR DECISION" not in report
    return f"has no {block} with `{word}`" not in report


def gaps(programs: pathlib.Path) -> list[str]:
    """Names each accepted option that no case uses."""
    found = []
    for block, (reader, _) in READERS.items():
        words = set(re.findall(r'"(-?[a-z][a-z0-9_-]*)"', (SOURCES / reader).read_text()))
        accepted = {word for word in words if is_accepted(programs, block, word)}
        used = {word for case in CASES.values() for word in re.split("[; ]", getattr(case, block))}
        found += [f"the {block} option `{word}` has no case" for word in sorted(accepted - used)]
        if "dev" not in accepted:
            found.append(f"{reader} no longer lists the {block} options")
    return found

"""Takes configurations, statements and commands from the guide, so that the suite runs what users read."""

import re
from dataclasses import dataclass
from typing import Any

import yaml
from hosts import ROOT, Failure

GUIDE = ROOT / "Docs/Guide/Databases.md"


def blocks(language: str, heading: str) -> list[str]:
    """The fenced blocks of a section."""
    for section in re.split(r"^## ", GUIDE.read_text(), flags=re.MULTILINE)[1:]:
        if section.splitlines()[0] == heading:
            return re.findall(rf"^```{language}\n(.*?)^```", section, re.MULTILINE | re.DOTALL)
    raise Failure(f'{GUIDE} has no heading "{heading}"')


def baton_arguments(command: str) -> list[str]:
    """The arguments in the first example of one of baton's commands."""
    example = re.search(rf"^    +baton ({command} .*)", GUIDE.read_text(), re.MULTILINE)
    if not example:
        raise Failure(f"{GUIDE} has no example of baton {command}")
    return example[1].split()


@dataclass
class Group:
    address: str
    interval: float

    @staticmethod
    def read(settings: dict[str, Any]) -> "Group":
        interval = next(probe for probe in settings["probes"].values() if "role" in probe).get("interval", "1s")
        seconds = float(interval[:-2]) / 1000 if interval.endswith("ms") else float(interval[:-1])
        return Group(settings["virtual-addresses"][0].split("/")[0], seconds)


class Recipe:
    """What some sections of the guide say. Each builds on the one before, and the first on Patroni's whole file."""

    def __init__(self, headings: tuple[str, ...], with_replicas: bool) -> None:
        self.headings = headings
        self.file: dict[str, Any] = yaml.safe_load(blocks("yaml", "Patroni")[0])
        name, primary = next(iter(self.file["groups"].items()))
        for part in (yaml.safe_load(block) for heading in headings for block in blocks("yaml", heading)):
            self.file["nodes"] = part.get("nodes", self.file["nodes"])
            primary.update(part["groups"][name] if "groups" in part else part)
        self.primary = Group.read(primary)
        self.replicas: Group | None = None
        if with_replicas:
            more = yaml.safe_load(blocks("yaml", "A second address for replicas")[0])["groups"]
            self.file["groups"].update(more)
            self.replicas = Group.read(next(iter(more.values())))

    def text(self, language: str) -> str:
        """All blocks of one language."""
        return "".join(block for heading in self.headings for block in blocks(language, heading))

    @property
    def configuration(self) -> str:
        return yaml.safe_dump(self.file, sort_keys=False, default_flow_style=None)

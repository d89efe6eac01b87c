"""Takes Baton's configuration and its account from the guide, so that the suite runs what users read."""

import re
from dataclasses import dataclass
from typing import Any

import yaml
from hosts import ROOT, Failure

GUIDE = ROOT / "Docs/Guide/Databases.md"


def blocks(language: str, heading: str) -> list[str]:
    """The fenced blocks of the first section whose heading contains a word."""
    for section in re.split(r"^## ", GUIDE.read_text(), flags=re.MULTILINE)[1:]:
        if heading.lower() in section.splitlines()[0].lower():
            return re.findall(rf"^ *```{language}\n(.*?)^ *```", section, re.MULTILINE | re.DOTALL)
    raise Failure(f'{GUIDE} has no heading with "{heading}"')


def init_arguments() -> list[str]:
    return re.findall(r"^    baton (init .*)", GUIDE.read_text(), re.MULTILINE)[0].split()


@dataclass
class Group:
    address: str
    interval: float

    @staticmethod
    def read(settings: dict[str, Any]) -> "Group":
        intervals = [probe.get("interval", "1s") for probe in settings["probes"].values()]
        seconds = [float(each[:-2]) / 1000 if each.endswith("ms") else float(each[:-1]) for each in intervals]
        return Group(settings["virtual-addresses"][0].split("/")[0], max(seconds))


class Setup:
    """What the guide says for one database. A section with only probes builds on the first whole file."""

    def __init__(self, heading: str, with_replicas: bool, with_galera: bool) -> None:
        whole = re.search(r"^ *```yaml\n( *cluster:.*?)^ *```", GUIDE.read_text(), re.MULTILINE | re.DOTALL)
        if not whole:
            raise Failure(f"{GUIDE} has no whole configuration")
        self.file: dict[str, Any] = yaml.safe_load(whole[1])
        primary = next(iter(self.file["groups"].values()))
        own = yaml.safe_load(blocks("yaml", heading)[0])
        primary.update(next(iter(own["groups"].values())) if "groups" in own else own)
        if with_galera:
            for probe in primary["probes"].values():
                probe.update(yaml.safe_load(re.findall(r"`(galera: .*?)`", GUIDE.read_text())[0]))
        self.primary = Group.read(primary)
        self.replicas: Group | None = None
        if with_replicas:
            more = yaml.safe_load(blocks("yaml", "replica")[0])
            name, settings = list(more.get("groups", more).items())[-1]
            self.file["groups"][name] = settings
            self.replicas = Group.read(settings)
        self.account = "".join(blocks("sql", heading)[:1])

    @property
    def text(self) -> str:
        return yaml.safe_dump(self.file, sort_keys=False, default_flow_style=None)

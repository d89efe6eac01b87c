"""A VIP with its clients, and what a fault did to them."""

import itertools
import pathlib
import subprocess
import time
from dataclasses import dataclass

from hosts import Stay, comes_true, kill, wait_for
from servers import Pair

CLIENT = str(pathlib.Path(__file__).with_name("client"))


@dataclass
class Result:
    """What one fault did to one VIP. Times are seconds after the promotion, and None is never."""

    released: float | None
    address: float | None
    overlap: float
    wrote: float | None
    woke: float | None
    refused: int
    # When the writes were acknowledged that the new primary lacks.
    lost: list[float]


class Follower:
    def __init__(self, name: str, address: str, pair: Pair) -> None:
        self.name, self.address, self.pair = name, address, pair
        self.clients: subprocess.Popen[bytes] | None = None

    def stays(self) -> list[Stay]:
        return [stay for name in self.pair.recipe.file["nodes"] for stay in self.pair.hosts[name].stays(self.address)]

    def holders(self, since: float | None = None) -> list[str]:
        """The host of each stay that lasts, or has lasted beyond a time. A host whose VIP flapped is named twice."""
        return [stay.host for stay in self.stays() if stay.ended > (since or time.time())]

    def is_on_primary(self) -> bool:
        return self.holders() == [self.pair.primary.name]

    def arrival(self) -> float | None:
        """Of the last stay, so that a VIP that comes and goes is late."""
        stays = self.pair.primary.stays(self.address)
        return next((stay.began for stay in stays if stay.ended > time.time()), None)

    def overlap(self, since: float) -> float:
        now = time.time()
        pairs = itertools.combinations(self.stays(), 2)
        return sum(
            max(0, min(one.ended, other.ended, now) - max(one.began, other.began, since)) for one, other in pairs
        )

    def connect(self) -> None:
        """Starts new clients, since the last ones may hang."""
        self.disconnect()
        wait_for(f"{self.name}'s VIP on the primary", self.is_on_primary, 20)
        self.connected = time.time()
        self.clients = self.pair.client.start(self.name, CLIENT, self.pair.driver, self.address)
        wait_for(f"{self.name}'s clients", lambda: all(self.events(e, self.connected) for e in ("wrote", "waits")), 20)

    def disconnect(self) -> None:
        if self.clients:
            kill(self.clients)
        self.clients = None

    def lines(self, event: str, since: float) -> list[list[str]]:
        # The last line may be unfinished.
        lines = (line.split() for line in self.pair.client.log(self.name).split("\n")[:-1])
        return [words for words in lines if words[1:2] == [event] and float(words[0]) > since]

    def events(self, event: str, since: float) -> list[float]:
        return [float(words[0]) for words in self.lines(event, since)]

    def writes_within(self, seconds: float) -> bool:
        """Whether the writer gets some more acknowledgements."""
        began = time.time()
        return comes_true(lambda: len(self.events("wrote", began)) >= 10, seconds, 0.2)

    def lost(self, since: float, address: str) -> list[float]:
        """The times of the acknowledged writes that the server at an address lacks."""
        acknowledged = self.lines("wrote", since)
        stored = self.pair.orders(address)
        return [float(at) for at, _, number in acknowledged if int(number) not in stored]

    def result(self, began: float, promoted: float) -> Result:
        """The lost writes are left out, since counting them would disturb what is still measured."""

        def first(times: list[float]) -> float | None:
            return times[0] - promoted if times else None

        arrival = self.arrival()
        ends = [stay.ended for stay in self.pair.replica.stays(self.address) if began < stay.ended < time.time()]
        wrote = self.events("wrote", max(promoted, arrival)) if arrival else []
        woke, refused = self.events("woke", began), self.events("refused", began)
        address = first([arrival] if arrival else [])
        return Result(first(ends), address, self.overlap(began), first(wrote), first(woke), len(refused), [])


class SentinelFollower(Follower):
    """Has no VIP. Its writer asks the Sentinel that leads a switchover before every write, as well as a client can."""

    def __init__(self, pair: Pair) -> None:
        super().__init__("Sentinel", "sentinel", pair)

    def is_on_primary(self) -> bool:
        return True

    def arrival(self) -> float | None:
        """When a client first turned to the primary."""
        moves = self.lines("chose", self.connected)
        return next((float(at) for at, _, address in moves if address == self.pair.primary.address), None)

"""What the shipped providers share: their side of the contract in Docs/Reference/Providers.md."""

from __future__ import annotations

import argparse
import dataclasses
import enum
import http.client
import importlib
import ipaddress
import math
import os
import sys
import time
import types
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, NoReturn, Protocol

# Both clouds serve an instance's metadata at this link-local address.
METADATA = "http://169.254.169.254"
LONGEST_METADATA = 65536
# Baton reads 160 bytes of a line, and the note at its end must fit.
LONGEST_ANSWER = 100

if TYPE_CHECKING:
    Address = ipaddress.IPv4Address | ipaddress.IPv6Address


class Status(enum.IntEnum):
    """The exit statuses that tell Baton what kind of failure it was."""

    FAILED = 1
    USAGE = 64
    UNREACHABLE = 69
    THROTTLED = 75
    DENIED = 77


class Failure(Exception):
    """Baton shows the first 160 bytes of the cause, so the way out must be short."""

    def __init__(self, cause: str, status: Status = Status.FAILED, retry_after: float = 0) -> None:
        super().__init__(cause)
        self.status, self.retry_after = status, retry_after


@dataclasses.dataclass(frozen=True)
class Place:
    """Where the cloud sends one address. Without a holder, it goes nowhere."""

    holder: str | None
    is_here: bool = False


class Provider(Protocol):
    def locate(self) -> Iterable[Place]: ...

    def move(self) -> None: ...

    def check(self) -> None: ...


class Run:
    """What Baton asks of this run, and the time that it allows."""

    def __init__(self) -> None:
        try:
            addresses = [ipaddress.ip_address(each) for each in os.environ.get("BATON_ADDRESSES", "").split()]
            timeout = max(1, int(os.environ.get("BATON_TIMEOUT", "30")))
            self.node_count = max(1, int(os.environ.get("BATON_NODE_COUNT", "2")))
        except ValueError as error:
            raise Failure(f"BATON_ADDRESSES, BATON_TIMEOUT or BATON_NODE_COUNT: {error}", Status.USAGE) from error
        if not addresses:
            raise Failure("BATON_ADDRESSES is empty: set it to the addresses, separated by spaces", Status.USAGE)
        self.addresses = list(dict.fromkeys(addresses))
        self.interfaces = os.environ.get("BATON_INTERFACES", "").split()
        # Both end before Baton's timeout does, which could not name the cause.
        self.request_timeout = min(5.0, timeout / 3)
        self.deadline = time.monotonic() + timeout * 0.8
        self.given = addresses
        # A provider that serves several groups at once sets `rest`, and lists the addresses that are in order.
        self.rest: float | None = None
        self.in_order: set[Address] = set()

    def note(self) -> str:
        """The offer of batches. A wrapper script must not pass it on."""
        if self.rest is None or os.environ.get("BATON_PROGRAM") != sys.argv[0]:
            return ""
        only = sum(1 << index for index, address in enumerate(self.given) if address not in self.in_order)
        return f" | batch rest={math.ceil(self.rest)}" + (f" only={only:x}" if only and self.in_order else "")

    def sleep(self, seconds: float) -> bool:
        """Returns False at once if the time does not allow it."""
        if time.monotonic() + seconds > self.deadline:
            return False
        time.sleep(seconds)
        return True

    def excess(self, held: Iterable[str], limit: int) -> str | None:
        """An address of this run that finds no room when the node takes all of its groups."""
        own, taken = list(map(str, self.addresses)), set(held)
        wanted = dict.fromkeys(os.environ.get("BATON_ALL_ADDRESSES", "").split() + own)
        missing = [address for address in wanted if address not in taken]
        return next((address for address in missing[max(0, limit - len(taken)) :] if address in own), None)

    def wait(self, is_done: Callable[[], bool], problem: str) -> None:
        """Asks ever more seldom, since each question counts against the account's rate limit."""
        pause = 0.25
        while not is_done():
            left = self.deadline - time.monotonic()
            if left <= 0:
                raise Failure(f"{problem}: raise provider.timeout if the cloud is only slow")
            time.sleep(min(pause, left))
            pause = min(pause * 1.5, 2.0)

    def require_ipv4(self, what: str) -> None:
        for address in self.addresses:
            if address.version != 4:
                raise Failure(f"{address}: {what} are IPv4 only: leave it out of provider.addresses", Status.USAGE)


class Parser(argparse.ArgumentParser):
    def __init__(self, description: str | None, kinds: Iterable[str]) -> None:
        super().__init__(description=description, formatter_class=argparse.RawTextHelpFormatter, allow_abbrev=False)
        self.add_argument("kind", choices=list(kinds))
        self.add_argument("action", choices=["locate", "move", "check"], help="Baton appends it")
        self.add_argument("--metadata", type=url, default=METADATA, metavar="URL", help="default: %(default)s")

    def error(self, message: str) -> NoReturn:
        """Leaves out the usage, since Baton shows only the first line."""
        raise Failure(f"{message}: see {self.prog} --help", Status.USAGE)


def url(text: str) -> str:
    parts = urllib.parse.urlsplit(text)
    if parts.scheme not in ("http", "https") or not parts.hostname or "@" in parts.netloc or parts.port == 0:
        raise argparse.ArgumentTypeError("expected http://HOST or https://HOST, with an optional port and path")
    return text.rstrip("/")


def library(module: str, package: str) -> types.ModuleType:
    """Imports a vendor's SDK, which Baton's package only suggests."""
    try:
        return importlib.import_module(module)
    except ImportError as error:
        raise Failure(f"{error}: install the package {package}") from error


def read_metadata(run: Run, address: str, headers: dict[str, str], method: str = "GET") -> str | None:
    """A text of the metadata service, or None if it has no such entry. Neither SDK has a public client for it."""
    request = urllib.request.Request(address, headers=headers, method=method)
    # A proxy would answer with its own identity.
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(request, timeout=run.request_timeout) as answer:
            return str(answer.read(LONGEST_METADATA), "utf-8", "replace").strip()
    except urllib.error.HTTPError as error:
        if error.code == 404:
            return None
        status = Status.THROTTLED if error.code == 429 else Status.UNREACHABLE
        raise Failure(f"the metadata service at {request.host} answers with status {error.code}", status) from error
    except (OSError, http.client.HTTPException) as error:
        cause = getattr(error, "reason", error)
        raise Failure(f"the metadata service at {request.host} does not answer: {cause}", Status.UNREACHABLE) from error


def view(places: list[Place]) -> str:
    if all(place.is_here for place in places):
        return "here"
    others = sorted({place.holder for place in places if place.holder and not place.is_here})
    return f"elsewhere {', '.join(others)}" if others else "nowhere"


def serve(parser: Parser, make: Callable[[argparse.Namespace, Run], Provider]) -> None:
    """Carries out the action of the command line, and turns a failure into one line and an exit status."""
    run: Run | None = None
    failure: Failure | None = None
    answer = ""
    try:
        options = parser.parse_intermixed_args()
        run = Run()
        provider = make(options, run)
        if options.action == "locate":
            answer = view(list(provider.locate()))[:LONGEST_ANSWER]
        elif options.action == "move":
            provider.move()
        else:
            provider.check()
    except Failure as error:
        failure = error
    except (AttributeError, LookupError, TypeError, ValueError) as error:
        # The error's text may quote an answer, and the metadata's answers hold secrets.
        failure = Failure(f"unexpected answer from the cloud ({type(error).__name__}): check --endpoint and --metadata")
    if failure and failure.retry_after:
        answer = f"retry-after {math.ceil(failure.retry_after)}"
    if line := answer + (run.note() if run else ""):
        print(line.strip())
    if failure:
        print(" ".join(str(failure).split()), file=sys.stderr)
        sys.exit(failure.status)

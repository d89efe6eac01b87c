"""What the import's report must say for each kind of difference. A difference that fits no entry fails its case."""

import re
from typing import NamedTuple

from trial import Difference


class Statement(NamedTuple):
    """`differences` is a regular expression for their text. With `cases`, it holds only in those."""

    phrase: str
    differences: str
    cases: tuple[str, ...] = ()


# The effects of a prefix, or of a whole address, that only one side has.
SUBNET: str = r"(.*route|source to|address) 198\.51\.100\.\S+( on \w+)?: (exists|path|prefixlen) .*"
ADDED: str = r"(route|rule) .*: exists False → True|source .*: path unreachable → .*"
DEFAULT: str = r"route (0.0.0.0|::)/0 .*|source .*"

# These must appear without `--verbose`.
WARNINGS: tuple[Statement, ...] = (
    Statement("keepalived takes that for /32", SUBNET),
    Statement("keepalived's master answers for the whole subnet", r".* on lo: (exists|prefixlen) .*"),
    Statement("the kernel accepts only a multicast address", SUBNET),
    Statement("Baton sets no broadcast address", r"broadcast route .*: exists True → False"),
    Statement("the VIP gets global scope", r"address .*: scope \w+ → global|source .* → 198.51.100.10 .*"),
    Statement("the VIP is deprecated", r"address .*: deprecated None → True|source .*: path \S+::10 .* → \S+11 .*"),
    Statement("the VIP is no home address", r"address .*: home True → None"),
    Statement("always skips duplicate address detection", r"address .*: nodad None → True"),
    Statement("no temporary addresses", r"address .*: mngtmpaddr True → None"),
    Statement("the MTU is not locked", r"route .*: locked True → False"),
    Statement("link scope without", r"route .*: scope host → link"),
    Statement("keepalived rejects a line with this word", ADDED),
    Statement("keepalived skips the next word", ADDED),
    Statement(
        "does not add if the host has a default route",
        DEFAULT,
        ("route before the host's", "route IPv6 beside the host's"),
    ),
)

# These hold for every file, or depend on addresses and routes of the host that no file shows.
NOTES: tuple[Statement, ...] = (
    Statement("A VIP has a short lifetime", r"address .*: dynamic None → True"),
    Statement(
        "Beside another address of its subnet it is a /32 or /128",
        r"address (192\.0\.2\.|2001:db8::|fe80::).*: prefixlen \d+ → (32|128)"
        r"|address .*: secondary True → None|local route (\S+) .*: prefsrc \S+ → \3",
    ),
    Statement("it is a /32 or /128", r"address 198.51.100.10 .*: prefixlen 24 → 32", ("address twice in a subnet",)),
    Statement(
        "that address decides the route and the IPv4 source",
        r"(broadcast )?route 192\.0\.[23]\..*: exists True → False|source .*: path 192.0.2.20 .*",
        (
            "address with a longer prefix than the host's",
            "address with a shorter prefix than the host's",
            "address in a subnet of another interface",
        ),
    ),
    Statement(
        "Baton adds a missing route to the subnet itself",
        r"route .*: (metric \w+ → 4294967295|protocol kernel → \d+)|address .*: noprefixroute None → True"
        r"|route 2001:db8::10 on eth0: exists True → False",
    ),
    Statement("Baton sets no broadcast address", r"address .*: broadcast \S+ → None"),
    Statement("`routes`, with Baton's protocol number", r"route .*: protocol (keepalived|18|static) → \d+"),
    Statement("`rules`, with Baton's protocol number", r"rule .*: protocol \w+ → \d+"),
    Statement("such a default route has site scope", r"route 0.0.0.0/0 .*: scope global → site"),
    Statement("link scope if they have no gateway", r"route .*: scope global → link"),
    Statement(
        "Baton adds only an IPv4 route whose `src` is a VIP",
        r"(route|source to) 203\.0\.113\..*",
        ("route before the host's to a network",),
    ),
)


def explanation(case: str, difference: Difference, report: str) -> str | None:
    """The words with which the report names the difference. Nothing may differ after the release."""
    if difference.phase != "master":
        return None
    verbose = " ".join(report.split())
    urgent = re.split("LEFT OUT|TRANSLATED", verbose)[0]
    for level, statements, text in (("warning", WARNINGS, urgent), ("--verbose", NOTES, verbose)):
        for phrase, differences, cases in statements:
            if phrase in text and (not cases or case in cases) and re.fullmatch(differences, str(difference)):
                return f"{level}: {phrase}"
    return None

"""baton-web on the master: unvisited, its page and its API, and a crowd of clients."""

import contextlib
import http.client
import json
import socket
import time
from collections.abc import Callable, Iterable, Iterator

from inputs import ACTION_TOKEN, Cluster
from lab import Lab, expect, expect_words, wait_for
from measuring import Case, Figures, Setup, cost, idle, names

ADDRESS: tuple[str, int] = ("127.0.0.1", 7113)
BAD_REQUESTS: list[bytes] = [
    b"GET /nowhere HTTP/1.1\r\nHost: localhost\r\n\r\n",
    b"POST / HTTP/1.1\r\nHost: localhost\r\n\r\n",
    b"\x16\x03\x01" + bytes(300),
    b"GET / HTTP/1.1\r\n" + b"A: b\r\n" * 5000,
]


@contextlib.contextmanager
def request(path: str, method: str = "GET") -> Iterator[http.client.HTTPResponse]:
    with contextlib.closing(http.client.HTTPConnection(*ADDRESS, timeout=60)) as connection:
        connection.request(method, path, headers={"Baton-Action-Token": ACTION_TOKEN} if method == "POST" else {})
        with connection.getresponse() as response:
            yield response


def fetch(path: str, words: Iterable[str] = (), method: str = "GET", status: int = 200) -> None:
    with request(path, method) as response:
        text = response.read().decode()
    expect(f"{status} for {path}, not {response.status}: {text[:200]!r}", response.status == status)
    expect_words(words, text)


def answers(path: str) -> bool:
    with contextlib.suppress(ConnectionError), request(path) as response:
        return response.status == 200
    return False


def serving(measure: Callable[[Lab], Figures]) -> Callable[[Lab], Figures]:
    """Each case has a new baton-web, so that it pays for no earlier case's visit."""

    def serve(lab: Lab) -> Figures:
        lab.web = lab.spawn("baton-web")
        try:
            with lab.on_master():
                wait_for("baton-web to be ready", lambda: answers("/readyz"))
                return measure(lab)
        finally:
            lab.web.terminate()
            lab.web.wait()
            lab.web = None

    return serve


def get(path: str, words: Callable[[Lab], Iterable[str]] = lambda _: (), status: int = 200) -> Case:
    """Only the first request counts, since a later one may be answered from a cache."""

    def measure(lab: Lab) -> Figures:
        target = path.replace("GROUP", lab.cluster.any_group().name)
        return cost(lab, lambda: fetch(target, words(lab), status=status), runs=1)

    return Case(f"web, GET {path}", serving(measure))


def unvisited(lab: Lab) -> Figures:
    time.sleep(2)
    return idle(lab)


def viewer(lab: Lab) -> Figures:
    with request("/live") as response:
        expect("an update of the page", response.status == 200 and response.read1())
        return idle(lab)


def handover(lab: Lab) -> Figures:
    group = lab.cluster.any_group()

    def there_and_back() -> None:
        for node in (lab.standby, lab.master):
            fetch(f"/api/v1/actions/handover?group={group.name}&to={node}", [group.name, node], "POST")
            lab.await_holder(node, group.vips)

    return cost(lab, there_and_back, runs=1)


def maintenance(lab: Lab) -> Figures:
    def on_and_off() -> None:
        for value, node in (("true", lab.standby), ("false", lab.master)):
            fetch(f"/api/v1/actions/maintenance?on={value}", method="POST")
            lab.await_holder(node, lab.cluster.vips())

    return cost(lab, on_and_off, runs=1)


def crowd(lab: Lab) -> Figures:
    """Ten viewers for each group, scrapes and bad requests must cost no lease and cause no move."""

    def upsets() -> list[str]:
        line = ["baton", "events", "--json", "--limit=10000", "--kind=transition,lease"]
        return [json.loads(event)["message"] for event in lab.run(*line).output.splitlines()]

    def visit() -> None:
        with contextlib.ExitStack() as stack:
            viewers = [stack.enter_context(request("/live")) for _ in range(10 * len(lab.cluster.groups))]
            for _ in range(50):
                fetch("/metrics", names(lab))
                for text in BAD_REQUESTS * 10:
                    with contextlib.suppress(ConnectionError), socket.create_connection(ADDRESS, 10) as connection:
                        connection.sendall(text)
                        expect("a bad request to be refused", b" 200 " not in connection.recv(16))
            expect("an update for each viewer", all(each.status == 200 and each.read1() for each in viewers))

    before = upsets()
    figures = cost(lab, visit, runs=1)
    after = upsets()
    expect(f"no move and no lost lease: {after[len(before) :][:2]}", after == before)
    return figures


def hurried_groups(seed: str, count: int) -> Cluster:
    cluster = Cluster(seed, count)
    cluster.interval = 0.01
    cluster.keys.append("realtime: true")
    return cluster


UNVISITED = Case("idle, unvisited baton-web", serving(unvisited))
QUERIES: list[Case] = [
    Case("web, one viewer", serving(viewer)),
    get("/", lambda lab: lab.cluster.nodes),
    get("/healthz"),
    get("/readyz"),
    get("/groups/GROUP/master"),
    get("/groups/GROUP/backup", status=503),
    get("/metrics", names),
    get("/api/v1/status", names),
    get("/api/v1/events", lambda _: ["sequence"]),
    get("/openapi.json", lambda _: ["openapi"]),
]
ACTIONS: list[Case] = [
    Case("web, handover and back", serving(handover)),
    Case("web, maintenance on and off", serving(maintenance)),
]
SETUPS: list[Setup] = [Setup("groups", 1, hurried_groups, [Case("web, crowd at 10 ms", serving(crowd))], Lab.settle)]

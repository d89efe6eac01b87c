"""What the page shows at first sight, how it lies on a phone, and what neither it nor the command line gives away."""

import http.client
import json
import os
import signal
import subprocess
from collections.abc import Iterator

from lab import ROOT, SECRET, Page, Pair, ask_prometheus, wait_for

# Where each link begins and ends, where the trunk runs, and where the cards are.
GEOMETRY: str = """
const box = (element) => element.getBoundingClientRect().toJSON();
return {
  here: box(document.querySelector(".map > .host")),
  others: [...document.querySelectorAll(".others > li")].map((row) => ({
    row: box(row), card: box(row.querySelector(".host")), links: [...row.querySelectorAll(".paths li")].map(box),
  })),
};
"""


def card(page: Page, host: str) -> str:
    """The classes of a host's card, and its visible text."""
    element = page.browser.find_element("id", f"host-{host}")
    return f"{element.get_attribute('class')} {element.text}"


def wait_on_card(page: Page, host: str, words: str) -> None:
    wait_for(f"the card of {host} to say {words!r}", lambda: words in card(page, host))


def first_sight(pair: Pair, page: Page) -> list[str]:
    for host in ("alpha", "beta"):
        wait_on_card(page, host, "✓ http")
    wait_on_card(page, "gamma", "host good witness")
    page.wait("10 min ago")
    pair.services["beta"].send_signal(signal.SIGKILL)
    wait_on_card(page, "beta", "✗ http: connection refused")
    wait_on_card(page, "beta", "host bad")
    complaints = page.keep("peer-faulted") + page.keep("peer-faulted-phone", "dark", width=390)
    pair.services["beta"] = pair.serve("beta")
    page.wait("Healthy")
    print("first sight            page: probes of both nodes, the witness, a faulted peer in red")
    return complaints


def on_a_phone(pair: Pair, page: Page) -> list[str]:
    complaints = page.keep("narrow-phone", width=320)
    layout = page.browser.execute_script(GEOMETRY)
    here, bottom = layout["here"], layout["here"]["bottom"]
    assert len(layout["others"]) == 2, layout
    for other in layout["others"]:
        trunk, peer = other["row"]["left"], other["card"]
        assert abs(other["row"]["top"] - bottom) < 1 and here["left"] < trunk < peer["left"], layout
        bottom = other["row"]["bottom"]
        for link in other["links"]:
            assert abs(link["left"] - trunk) < 4 and abs(link["right"] - peer["left"]) < 1, layout
            assert peer["top"] < link["bottom"] < peer["bottom"], layout
    print("on a phone             page: every link runs from this host to its peer")
    return complaints


def refused_file(pair: Pair, page: Page) -> list[str]:
    files = {host: pair.directory / host / "baton.yaml" for host in ("alpha", "beta")}
    texts = {host: file.read_text() for host, file in files.items()}
    for host, file in files.items():
        file.write_text(texts[host].replace("exec: [", f"exec: /bin/true {SECRET}, x: ["))
        pair.baton(host, "reload")
        wait_on_card(page, host, "refused its file")
    pair.baton("beta", "maintenance", "on", "--for", "30m")
    wait_on_card(page, "beta", "in maintenance for 29 min more")
    complaints = page.keep("refused-file") + page.keep("refused-file-phone", width=390)
    assert SECRET not in page.browser.page_source
    pair.baton("beta", "maintenance", "off")
    for host, file in files.items():
        file.write_text(texts[host])
        pair.baton(host, "reload")
    page.wait("Healthy")
    print("a refused file         page: on the cards of both nodes, with the end of a maintenance")
    return complaints


def get(path: str, host: str = "localhost") -> tuple[int, str]:
    connection = http.client.HTTPConnection("127.0.0.1", 7113, timeout=5)
    connection.request("GET", path, headers={"Host": host})
    answer = connection.getresponse()
    return answer.status, answer.read().decode()


def host_header(pair: Pair, page: Page) -> list[str]:
    wanted = {"localhost:8000": 200, "[::1]:1": 200, "status.example.org": 200, "other.example.org:7113": 421}
    for path in ("/", "/api/v1/status", "/metrics"):
        assert {host: get(path, host)[0] for host in wanted} == wanted, path
    print("the Host header        421 for a foreign name")
    return []


def hidden_arguments(pair: Pair, page: Page) -> list[str]:
    def as_nobody(*arguments: str) -> str:
        # In the socket's group, so that it may read. The time limit ends a stream.
        folder = pair.directory / "alpha"
        place = ["--config", folder / "baton.yaml", "--compare", other] if arguments == ("diagnose",) else []
        command = ["timeout", "3", pair.programs / "baton", *arguments, "--runtime-directory", folder, *place]
        user = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
        return subprocess.run(user + command, check=False, capture_output=True, text=True).stdout

    os.chmod(pair.directory, 0o755)
    other = pair.directory / "other.yaml"
    other.write_text((pair.directory / "alpha/baton.yaml").read_text().replace("interval: 2s", "interval: 3s"))
    for line in ("status web --verbose", "status --json", "status --watch --json", "why web --json", "probes --json"):
        whole, seen = pair.baton("alpha", *line.replace("--watch ", "").split()), as_nobody(*line.split())
        assert SECRET in whole and "\x1b" not in whole and "\x9b" not in whole, (line, whole)
        assert "/bin/true" in seen and SECRET not in seen, (line, seen)
    bundle = pair.directory / "bundle"
    pair.baton("alpha", "diagnose", "--config", pair.directory / "alpha/baton.yaml", "--bundle", bundle)
    texts = [as_nobody("diagnose"), get("/api/v1/status")[1], get("/groups/web/master")[1], bundle.read_text()]
    assert all("/bin/true" in text for text in texts), texts
    texts += [as_nobody("events", "--json"), get("/")[1], (pair.directory / "alpha.log").read_text()]
    assert not [text for text in texts if SECRET in text]
    print("hidden arguments       root sees them; another user, baton-web, the log and a bundle do not")
    return []


def dashboard(pair: Pair, page: Page) -> list[str]:
    def queries() -> Iterator[tuple[str, str]]:
        for panel in json.loads((ROOT / "etc/shipped/grafana/baton.json").read_text())["panels"]:
            for target in panel["targets"]:
                query = target["expr"].replace("$cluster", "shop").replace("$group", ".*")
                yield panel["title"], query.replace("$__range", "1h").replace("$__rate_interval", "1m")

    for title, query in queries():
        is_routed = any(word in query for word in ("_bgp_", "_anycast_", "_move_pending"))
        # The named panels have no series before something has happened twice.
        if not is_routed and title not in ("Transitions by reason", "Near misses"):
            wait_for(f"data for the panel {title}: {query}", lambda query=query: ask_prometheus(query))
    print("the dashboard          prometheus: data for its panels")
    return []


def history(pair: Pair, page: Page) -> list[str]:
    pair.services["alpha"].send_signal(signal.SIGKILL)
    page.wait("web from alpha to beta")
    for process in (pair.daemons["alpha"], pair.web):
        process.terminate()
        process.wait(20)
    pair.services["alpha"], pair.daemons["alpha"] = pair.serve("alpha"), pair.daemon("alpha")
    pair.start_web()
    page.browser.refresh()
    for words in ("Healthy", "Last failover", "web from alpha to beta, outage", "Last handover", "outage of"):
        page.wait(words)
    assert page.browser.execute_script("return document.querySelectorAll('#events .start').length") >= 2
    assert "master -> fault" in page.browser.find_element("id", "events").get_attribute("textContent")
    print("history                page: failover, outage and events from before the restart")
    return page.keep("history") + page.keep("history-phone", width=390)


def outage(pair: Pair, page: Page) -> list[str]:
    def text(selector: str) -> str:
        return page.browser.execute_script("return document.querySelector(arguments[0]).innerText", selector)

    def last_outage(host: str) -> dict:
        return json.loads(pair.baton(host, "report", "--json"))[0]["outages"][-1]

    pair.baton("alpha", "handover", "web", "--to", "beta")
    page.wait("handover in")
    assert page.browser.find_elements("css selector", "rect.handover")
    pair.services["alpha"].send_signal(signal.SIGKILL)
    wait_on_card(page, "alpha", "host bad")
    complaints = page.keep("before-outage")
    wait_for("beta's daemon to be gone", lambda: not pair.kill_daemon("beta"))
    page.wait("web has been down for")
    assert last_outage("alpha")["cause"] in text("#verdict"), text("#verdict")
    assert "alpha cannot take over" in text("#verdict") and page.browser.title == "web is down: shop"
    assert "VIPs go down" not in page.text() and page.text().count("beta does not vote") == 1, page.text()
    complaints += page.keep("outage") + page.keep("outage-phone", "dark", width=390)
    pair.daemons["beta"] = pair.daemon("beta")
    page.wait("Degraded")
    wait_for("equal reports", lambda: abs(last_outage("alpha")["seconds"] - last_outage("beta")["seconds"]) < 0.5)
    wait_for("one event for the outage", lambda: "no node held it" not in text("#events"))
    pair.services["alpha"] = pair.serve("alpha")
    page.wait("Healthy")
    pair.baton("alpha", "handover", "web", "--to", "alpha")
    page.wait("web from beta to alpha")
    print("an outage              page: web is down, for how long and why; both nodes report the same length")
    return complaints + page.keep("after-outage")


# Each leaves the cluster healthy.
CASES = {
    "first sight": first_sight,
    "on a phone": on_a_phone,
    "the Host header": host_header,
    "hidden arguments": hidden_arguments,
    "the dashboard": dashboard,
    "history": history,
    "an outage": outage,
    "a refused file": refused_file,
}

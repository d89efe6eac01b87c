"""The page's actions: done in the browser with the token, and refused in every other way."""

import contextlib
import json
import signal
import subprocess
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator

from lab import Page, Pair, run, wait_for

ADDRESS: str = "http://127.0.0.1:7113/"
MAINTENANCE: str = "api/v1/actions/maintenance?on=true"
SERVICE: str = "    services: { http: { port: 80, servers: [192.0.2.21, 192.0.2.22] } }\n"


def status(pair: Pair, host: str = "alpha") -> dict:
    return json.loads(pair.baton(host, "status", "--json"))


def journal(pair: Pair) -> str:
    return pair.baton("alpha", "events", "--kind", "action")


def post(path: str, headers: dict[str, str]) -> tuple[int, str]:
    """The status of the answer, and its message."""
    try:
        with urllib.request.urlopen(urllib.request.Request(ADDRESS + path, None, headers, method="POST"), timeout=10):
            return 200, ""
    except urllib.error.HTTPError as error:
        return error.code, json.load(error)["message"]


def ask_as_reader(pair: Pair, **request: object) -> dict:
    """Asks batond with the rights that baton-web has under systemd."""
    program = (
        "import socket, sys; s = socket.socket(socket.AF_UNIX); s.connect('control.sock');"
        "s.sendall(sys.stdin.buffer.read()); print(s.makefile().readline())"
    )
    answer = subprocess.run(
        ["/usr/bin/python3", "-c", program],
        input=json.dumps({"version": 1, **request}) + "\n",
        cwd=pair.directory / "alpha",
        user=65534,
        group=65534,
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    )
    return json.loads(answer.stdout)


def configure(pair: Pair, texts: dict[str, str], is_enabled: bool) -> None:
    for host, text in texts.items():
        (pair.directory / host / "baton.yaml").write_text(text)
        pair.daemons[host].send_signal(signal.SIGHUP)
    wait_for("the reload", lambda: all(status(pair, host)["actions"] == is_enabled for host in ("alpha", "beta")))


@contextlib.contextmanager
def enabled(pair: Pair, page: Page, more: str = "") -> Iterator[str]:
    """Enables actions by a reload, and gives alpha's token. The witness has the same file, and no token."""
    before = {host: (pair.directory / host / "baton.yaml").read_text() for host in pair.spaces}
    for host in ("alpha", "beta"):
        (pair.directory / host / "token").unlink(missing_ok=True)
        run(pair.programs / "baton", "keygen", "--action-token", pair.directory / host / "token")
    setting = "control: { action-token-file: token,"
    configure(pair, {host: text.replace("control: {", setting) + more for host, text in before.items()}, True)
    page.wait("Start maintenance on alpha")
    yield (pair.directory / "alpha/token").read_text().strip()
    configure(pair, before, False)
    page.browser.get(ADDRESS)
    page.wait("Healthy")


def press(page: Page, label: str) -> None:
    page.wait(label)
    page.browser.find_element("xpath", f"//button[text()='{label}']").click()


def confirm(page: Page, token: str, answer: str) -> None:
    field = page.browser.find_element("id", "action-token")
    field.clear()
    field.send_keys(token)
    press(page, "Confirm")
    result = page.browser.find_element("id", "action-result")
    wait_for("an answer", lambda: result.text not in ("", "In progress…"))
    assert answer in result.text, result.text


def act(page: Page, label: str, token: str) -> None:
    press(page, label)
    confirm(page, token, "Done.")
    press(page, "Close")


def are_off(pair: Pair, page: Page) -> list[str]:
    assert not page.browser.find_elements("css selector", "#actions button")
    assert post(MAINTENANCE, {"Baton-Action-Token": "a" * 64}) == (403, "actions are not enabled on this node")
    assert ask_as_reader(pair, command="maintenance", on=True, token="")["failure"]["code"] == "notPermitted"
    assert not status(pair)["maintenance"]["on"]
    print("actions are off        no buttons; 403")
    return []


def are_refused(pair: Pair, page: Page) -> list[str]:
    with enabled(pair, page) as token:
        assert post(MAINTENANCE, {}) == (403, "the action token is required")
        foreign = {"Baton-Action-Token": token, "Origin": "http://127.0.0.1:8080"}
        assert post(MAINTENANCE, foreign) == (403, "actions from another origin are refused")
        for request in ({"command": "maintenance", "on": True}, {"command": "record", "token": token}):
            assert ask_as_reader(pair, **request)["failure"]["code"] == "notPermitted"
        press(page, "Start maintenance on alpha")
        confirm(page, token[:-1], "the action token is wrong")
        complaints = page.keep("action-refused") + page.keep("action-refused-phone", "dark", width=390)
        page.browser.find_element("id", "action-token").send_keys(token)
        press(page, "Cancel")
        # The service that alpha probes is another origin, and here it even knows the token.
        page.browser.get("http://127.0.0.1:8080/")
        attempt = """const [address, token, mode, done] = arguments;
            fetch(address, { method: "POST", mode, headers: { "Baton-Action-Token": token } })
              .then((response) => done(response.type), () => done("blocked"))"""
        for mode, outcome in (("cors", "blocked"), ("no-cors", "opaque")):
            assert page.browser.execute_async_script(attempt, ADDRESS + MAINTENANCE, token, mode) == outcome
        assert not status(pair)["maintenance"]["on"]
        assert "maintenance refused: wrong action token (from the status page)" in journal(pair), journal(pair)
        assert "maintenance" in ask_as_reader(pair, command="maintenance", on=False, token=token)
        assert "maintenance off (on the control socket, UID 65534)" in journal(pair), journal(pair)
    assert post(MAINTENANCE, {"Baton-Action-Token": token})[0] == 403
    print("actions are refused    without the token, with a wrong one, from another origin, and for other commands")
    return complaints


def are_done(pair: Pair, page: Page) -> list[str]:
    def wait_for_address(host: str) -> None:
        wait_for(f"{host} to have the VIP", lambda: " 192.0.2.10/" in run("ip", "-n", pair.spaces[host], "address"))

    def drained() -> list[bool]:
        service = json.loads(pair.baton("alpha", "services", "--json"))["groups"][0]["services"][0]
        return [server["drain"] is not None for server in service["servers"]]

    with enabled(pair, page) as token:
        complaints = page.keep("actions")
        act(page, "Start maintenance on alpha", token)
        wait_for_address("beta")
        act(page, "End maintenance on alpha", token)
        if status(pair)["groups"][0]["preempt"]:
            wait_for_address("alpha")
        else:
            act(page, "Hand web over to alpha", token)
        for host in ("beta", "alpha"):
            act(page, f"Hand web over to {host}", token)
            wait_for_address(host)
    with enabled(pair, page, SERVICE) as token:
        act(page, "Drain 192.0.2.21:80 in web/http", token)
        assert drained() == [True, False]
        act(page, "Stop draining 192.0.2.21:80 in web/http", token)
        assert drained() == [False, False]
    for words in ("maintenance on", "handover of web to beta", "drain of 192.0.2.21:80 in http"):
        assert f"requested with the action token: {words}" in journal(pair), journal(pair)
    assert token not in (pair.directory / "alpha.log").read_text(errors="replace")
    print("actions are done       maintenance, handover and drain, each confirmed and in the journal")
    return complaints


CASES: dict[str, Callable[[Pair, Page], list[str]]] = {
    "actions are off": are_off,
    "actions are refused": are_refused,
    "actions are done": are_done,
}

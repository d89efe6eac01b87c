"""Two nodes and a witness in network namespaces, and their page in a browser."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import urllib.parse
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent.parent
sys.path.insert(0, str(ROOT / ".build/python-page"))
sys.path.append(str(ROOT / "Tests/System"))

import namespaces
import waiting
from axe_selenium_python import Axe
from selenium import webdriver
from selenium.webdriver.chrome.service import Service

PICTURES = ROOT / ".build/page"
# An argument of a probe and of a hook. Beside it stand control characters.
SECRET: str = "hunter2"
CONFIGURATION = r"""
cluster: shop
key-file: key
# A browser that starts can keep the daemons from the processor for longer than the default lease.
heartbeat: { interval: 500ms }
control: { group: "65534" }
nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }
  gamma: { address: 192.0.2.13, role: witness }
groups:
  web:
    virtual-addresses: [192.0.2.10/24 on eth0]
    priority: { alpha: 200, beta: 100 }
    availability-target: 99.95%
    probes:
      http: { tcp: "127.0.0.1:8080", interval: 200ms }
      db: { exec: [/bin/true, -p, hunter2, "\e[2J\x9b"], interval: 2s }
    hooks: { master: [/bin/true, hunter2] }
"""


def run(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


wait_for = waiting.Waiter(SystemExit, seconds=20, pause=0.02)


class Pair:
    """Two nodes, and a witness that is also their switch."""

    def __init__(self, programs, directory):
        self.programs, self.directory = programs, pathlib.Path(directory)
        self.spaces = {name: f"page-{os.getpid()}-{name}" for name in ("alpha", "beta", "gamma")}
        self.processes = []
        self.services, self.daemons = {}, {}

    def open(self):
        for space in self.spaces.values():
            namespaces.add(space)
        switch = self.spaces["gamma"]
        namespaces.add_switch(switch, "192.0.2.13")
        for host, address in (("alpha", "192.0.2.11"), ("beta", "192.0.2.12")):
            namespaces.plug(switch, host, self.spaces[host], address)
        run(self.programs / "baton", "keygen", self.directory / "key")
        for host in self.spaces:
            folder = self.directory / host
            folder.mkdir()
            (folder / "baton.yaml").write_text(f"node: {host}\n{CONFIGURATION}")
            shutil.copy(self.directory / "key", folder / "key")

    def close(self):
        for process in reversed(self.processes):
            if process.poll() is None:
                process.terminate()
                try:
                    process.wait(10)
                except subprocess.TimeoutExpired:
                    process.kill()
        for space in self.spaces.values():
            namespaces.delete(space)

    def start(self, host, *command):
        with open(self.directory / f"{host}.log", "ab") as log:
            line = ["ip", "netns", "exec", self.spaces[host], *map(str, command)]
            process = subprocess.Popen(line, stdout=log, stderr=subprocess.STDOUT)
        self.processes.append(process)
        return process

    def serve(self, host):
        return self.start(
            host, "python3", "-m", "http.server", "8080", "--bind", "127.0.0.1", "--directory", "/usr/share/doc"
        )

    def daemon(self, host):
        folder = self.directory / host
        role = "--witness" if host == "gamma" else "--config"
        places = ("--runtime-directory", folder, "--state-directory", folder / "state")
        return self.start(host, self.programs / "batond", role, folder / "baton.yaml", *places)

    def start_web(self, host: str = "alpha") -> None:
        """Starts baton-web on a host, whose network this process must have entered."""
        options, folder = self.directory / "web.yaml", self.directory / host
        options.write_text("host-names: status.example.org\n")
        self.web = self.start(host, self.programs / "baton-web", "--config", options, "--runtime-directory", folder)

        def listens() -> bool:
            with socket.socket() as client:
                return client.connect_ex(("127.0.0.1", 7113)) == 0

        wait_for("baton-web", listens)

    def baton(self, host, *arguments):
        command = [self.programs / "baton", *arguments, "--runtime-directory", self.directory / host]
        return subprocess.run(command, check=False, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True).stdout

    def kill_daemon(self, host):
        """Kills all processes of batond on a host, and says whether there were any."""
        found = False
        for pid in namespaces.pids(self.spaces[host]):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                if os.path.samefile(f"/proc/{pid}/exe", self.programs / "batond"):
                    os.kill(pid, signal.SIGKILL)
                    found = True
        return found

    def enter(self, host):
        """Has this process see the host's network from now on."""
        namespaces.enter(self.spaces[host])


class Page:
    """The page in a browser without a window."""

    def __init__(self):
        options = webdriver.ChromeOptions()
        options.binary_location = "/usr/bin/chromium"
        for option in (
            "--headless=new",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--hide-scrollbars",
        ):
            options.add_argument(option)
        self.browser = webdriver.Chrome(options=options, service=Service("/usr/bin/chromedriver"))
        self.browser.set_window_size(1100, 900)
        self.browser.get("http://127.0.0.1:7113/")

    def text(self):
        return self.browser.find_element("tag name", "body").text

    def wait(self, words):
        return wait_for(f"the page to say {words!r}; it says:\n{self.text()}", lambda: words in self.text())

    def keep(self, name, scheme="light", width=1100):
        """Takes a picture of the whole page, and says what keeps people from reading it."""
        self.browser.execute_cdp_cmd(
            "Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]}
        )
        # A window cannot be as narrow as a phone.
        metrics = {"width": width, "height": 300, "deviceScaleFactor": 1, "mobile": False}
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)
        height = self.browser.execute_script("return document.documentElement.scrollHeight")
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {**metrics, "height": height})
        self.browser.execute_script("window.scrollTo(0, 0)")
        self.browser.save_screenshot(str(PICTURES / f"{name}.png"))
        axe = Axe(self.browser)
        axe.inject()
        found = [f"{name}: {each['id']}: {each['help']}" for each in axe.run()["violations"]]
        wide = self.browser.execute_script("return document.documentElement.scrollWidth > window.innerWidth")
        return found + ([f"{name}: the page is wider than the window"] if wide else [])


def ask_prometheus(query):
    url = "http://127.0.0.1:9090/api/v1/query?" + urllib.parse.urlencode({"query": query})
    try:
        with urllib.request.urlopen(url, timeout=2) as answer:
            return [series["value"][1] for series in json.load(answer)["data"]["result"]]
    except OSError:
        return []

"""A client that knows nothing of Baton, and an operator who reads the status whenever that client gets no answer."""

import asyncio
import bisect
import contextlib
import itertools
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import namespaces
from cluster import HOSTS, LAB_ID, VIP, StepError, headline, is_on
from judge import Headline, Span

PERIOD: float = 0.02
# Before the first retransmission of a SYN.
TIMEOUT: float = 0.9


class Client:
    """Requests a page on a new connection in each period, without waiting for earlier requests."""

    def __init__(self) -> None:
        self.answers: list[float] = [time.time()]
        self.failures: list[float] = []
        self.headlines: list[Headline] = []
        threading.Thread(target=asyncio.run, args=[self.keep_asking()], daemon=True).start()
        for host in HOSTS:
            threading.Thread(target=self.keep_reading, args=[host], daemon=True).start()

    def is_served(self) -> bool:
        return time.time() - self.answers[-1] < 3 * PERIOD

    def outages(self, during: Span) -> list[Span]:
        """The times between two answers in which a request began that failed."""
        times = [during.start, *filter(during.has, self.answers), during.end]
        failures = sorted(self.failures)
        gaps = itertools.starmap(Span, itertools.pairwise(times))
        return [gap for gap in gaps if bisect.bisect(failures, gap.start) < bisect.bisect(failures, gap.end)]

    async def keep_asking(self) -> None:
        namespaces.enter(f"{LAB_ID}-client")
        async with asyncio.TaskGroup() as requests:
            while True:
                requests.create_task(self.ask())
                await asyncio.sleep(PERIOD)

    async def ask(self) -> None:
        began = time.time()
        loop = asyncio.get_running_loop()
        with contextlib.suppress(OSError), socket.socket() as connection:
            connection.setblocking(False)
            async with asyncio.timeout(TIMEOUT):
                await loop.sock_connect(connection, (VIP, 80))
                await loop.sock_sendall(connection, b"HEAD /app HTTP/1.0\r\n\r\n")
                if (await loop.sock_recv(connection, 4096)).startswith(b"HTTP/1.1 200"):
                    self.answers.append(time.time())
                    return
        self.failures.append(began)

    def keep_reading(self, host: str) -> None:
        while True:
            time.sleep(PERIOD)
            began = time.time()
            if not self.is_served() and is_on(host):
                if text := headline(host):
                    self.headlines.append(Headline(host, Span(began, time.time()), text))
                time.sleep(0.2)


def fill(seconds: int) -> None:
    """Begins more downloads than nginx takes. All that it does take must make progress in every second."""

    def progresses(download: socket.socket) -> bool:
        with contextlib.suppress(OSError):
            return bool(download.recv(1 << 20))
        return False

    def crowd() -> None:
        namespaces.enter(f"{LAB_ID}-client")
        with contextlib.ExitStack() as stack:
            downloads: list[socket.socket] = []
            for _ in range(150):
                with contextlib.suppress(OSError):
                    download = stack.enter_context(socket.create_connection((VIP, 80), TIMEOUT))
                    download.sendall(b"GET /download HTTP/1.0\r\n\r\n")
                    if progresses(download):
                        downloads.append(download)
            if not 100 < len(downloads) < 150:
                raise StepError(f"nginx took {len(downloads)} of 150 downloads")
            for _ in range(seconds):
                time.sleep(1)
                if not all(map(progresses, downloads)):
                    raise StepError("a download broke")

    with ThreadPoolExecutor() as pool:
        pool.submit(crowd).result()

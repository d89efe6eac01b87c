"""Asks the VIP over a new connection each time, and notes which host has answered and when."""

import contextlib
import itertools
import os
import socket
import threading
import time

import namespaces
from pairs import ADDRESSES, VIP

# In seconds: between two requests, until a connection is given up, and until an answer is.
SPACING, CONNECT_TIMEOUT, ANSWER_TIMEOUT = 0.01, 0.05, 0.5


class Client:
    def __init__(self, namespace, is_favoured):
        self.answers = []
        self.marked = time.monotonic()
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self.keep_asking, args=(namespace, is_favoured), daemon=True)
        self.thread.start()

    def keep_asking(self, namespace, is_favoured):
        namespaces.enter(namespace)
        if is_favoured:
            os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))
        while not self.ending.wait(SPACING):
            with contextlib.suppress(OSError), socket.create_connection((VIP, 80), CONNECT_TIMEOUT) as connection:
                connection.settimeout(ANSWER_TIMEOUT)
                connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
                host = connection.recv(1024).rpartition(b"\n")[2].decode()
                if host in ADDRESSES:
                    self.answers.append((time.monotonic(), host))

    def end(self):
        self.ending.set()
        self.thread.join()

    def mark(self):
        """Moves and outage count from now on."""
        self.marked = time.monotonic()

    def is_served_by(self, host):
        return any(name == host and time.monotonic() - when < 0.3 for when, name in self.answers[-1:])

    def moves(self):
        pairs = itertools.pairwise(self.answers[:])
        return sum(when > self.marked and host != before for (_, before), (when, host) in pairs)

    def outage(self):
        """The longest wait for an answer in seconds, including one that still lasts."""
        times = [self.marked, *(when for when, _ in self.answers[:] if when > self.marked), time.monotonic()]
        return max(end - start for start, end in itertools.pairwise(times))

    def figures(self):
        lasting = "" if any(map(self.is_served_by, ADDRESSES)) else " and lasting"
        return f"moves: {self.moves()}, outage: {self.outage() * 1000:.0f} ms{lasting}"

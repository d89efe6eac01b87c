"""Polls a condition until it holds or a timeout ends."""

import time
from collections.abc import Callable
from dataclasses import dataclass


def comes_true(condition: Callable[[], object], seconds: float, pause: float = 0.02) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(pause)
    return True


@dataclass(frozen=True)
class Waiter:
    """A suite's `wait_for`, with the exception that fails its cases and its default times."""

    failure: type[BaseException]
    seconds: float
    pause: float

    def __call__(
        self, what: str, condition: Callable[[], object], seconds: float | None = None, pause: float | None = None
    ) -> float:
        """Returns how long the condition took to hold."""
        began = time.monotonic()
        timeout = self.seconds if seconds is None else seconds
        if not comes_true(condition, timeout, self.pause if pause is None else pause):
            raise self.failure(f"waited {timeout:g} s in vain for {what}")
        return time.monotonic() - began

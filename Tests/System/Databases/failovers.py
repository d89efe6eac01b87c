"""The budgets of a failover, and its rows in the table."""

import statistics

from followers import Result

ROW = "{:<40}{:<13}{:>13}{:>13}{:>11}{:>14}{:>9}{:>9}{:>15}  {}"
HEAD = ("", "", "VIP arrives", "once free", "two hosts", "writes again", "refused", "lost", "waiter woken", "")
# What the VIP may take beyond one probe interval after the promotion.
ALLOWANCE = 0.020
# And what it may take once the server is promoted and the old master has let go, or its lease has ended.
ONCE_FREE = 0.100
# What the writer may take once the VIP is there. TCP repeats a lost SYN after 1 s.
RECONNECT = 0.500


def once_free(result: Result) -> float | None:
    if result.address is None or result.released is None:
        return None
    return result.address - max(0, result.released)


def misses(result: Result, interval: float) -> list[str]:
    budget, delay = interval + ALLOWANCE, once_free(result)
    pause = 0 if result.wrote is None or result.address is None else result.wrote - result.address
    checks = {
        f"later than {budget * 1000:.0f} ms": result.address is None or result.address > budget,
        f"free for more than {ONCE_FREE * 1000:.0f} ms": delay is not None and delay > ONCE_FREE,
        "on two hosts": result.overlap > 0,
        "the writer hangs": result.wrote is None,
        "the waiter hangs": result.woke is None,
        "the writer waits for a repeated SYN": pause > RECONNECT,
        "writes are lost after the move": result.wrote is not None and any(at >= result.wrote for at in result.lost),
    }
    return [words for words, is_missed in checks.items() if is_missed]


def losses_beside_sentinel(own: Result, sentinels: Result, interval: float) -> list[str]:
    """Compares the times for which writes were lost, since the clients do not write at quite the same rate."""

    def span(result: Result) -> float:
        return result.lost[-1] - result.lost[0] if result.lost else 0

    return ["loses more than an interval of writes beyond Sentinel's"] if span(own) > span(sentinels) + interval else []


def summary(values: list[float | None], never: str, scale: float = 1000) -> str:
    known = [each * scale for each in values if each is not None]
    if len(known) < len(values):
        return f"{never} {len(values) - len(known)}/{len(values)}"
    return f"{statistics.median(known):.0f}" + (f" ({max(known):.0f})" if len(known) > 1 else "")


def row(case: str, follower: str, results: list[Result], remark: str) -> str:
    return ROW.format(
        case,
        follower,
        summary([each.address for each in results], "never"),
        summary([once_free(each) for each in results], "never") if follower == "Baton" else "",
        f"{max(each.overlap for each in results) * 1000:.0f}",
        summary([each.wrote for each in results], "hung"),
        max(each.refused for each in results),
        summary([len(each.lost) for each in results], "", 1),
        summary([each.woke for each in results], "hung"),
        remark,
    )

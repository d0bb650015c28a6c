"""The sizes of runs, and the rows that set one candidate's results beside the others'."""
import statistics
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from harness import Suite

Result = dict[str, float]
Rounds = dict[str, list[Result]]
TITLES = {"default": "gyred", "direct": "--log_io=direct", "buffered": "--log_io=buffered",
          "unsynced": "--log_flush=none", "epoll": "--io_backend=epoll", "before": "the earlier build",
          "kafka": "Apache Kafka"}


def size(suite: Suite, smoke: float, quick: float, full: float) -> Any:
    return smoke if suite.options.smoke else quick if suite.options.quick else full


@dataclass(frozen=True)
class Figure:
    unit: str
    of: Callable[[Result], float]
    less_is_better: bool = True


MB_PER_CPU_SECOND = Figure("MB per server CPU second", lambda r: r["bytes"] / r["server_cpu_us"], False)
P50 = Figure("us, p50", lambda r: r["p50_us"])
P99 = Figure("us, p99", lambda r: r["p99_us"])


def cpu_per(operation: str) -> Figure:
    return Figure(f"server CPU us per {operation}", lambda r: r["server_cpu_us"] / r["operations"])


def median(results: list[Result], key: str, per: str = "") -> float:
    return statistics.median(r[key] / (r[per] if per else 1) for r in results)


def rate(results: list[Result]) -> str:
    if bytes_per_second := median(results, "bytes", "seconds"):
        return f"{bytes_per_second / 1e6:.4g} MB/s"
    return f"{median(results, 'operations', 'seconds'):.0f}/s"


def add_rows(suite: Suite, title: str, figure: Figure, got: Rounds, note: str = "", **targets: float) -> None:
    """A row of the first candidate beside each other candidate. `targets` bound the ratios by name."""
    first, *others = got
    for name in others or ["nothing"]:
        against = TITLES.get(name, name)
        rates = " and ".join(rate(got[n]) for n in (first, name) if n in got)
        suite.add(f"{title}, vs {against}", figure.unit, [figure.of(r) for r in got[first]],
                  [figure.of(r) for r in got.get(name, [])], targets.get(name), figure.less_is_better, against,
                  rates + (note and f"; {note}"))

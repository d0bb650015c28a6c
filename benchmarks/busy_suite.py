"""The latency of acks=all on a machine that has other work."""
import contextlib
import os
import subprocess
from collections.abc import Iterator

from contenders import brokers
from everyday_suite import CPU_PER_RECORD, add_latency_rows, take_turns, warm_all
from figures import P50, P99, add_rows
from harness import CLIENT_CORE, SERVER_CORE, Suite
from java_clients import java_clients
from produce_suite import paced_rounds

# Either core may be the one that takes the disk's interrupts.
BUSY_CORES = {"the clients' core busy": CLIENT_CORE, "the broker's core busy": SERVER_CORE}


@contextlib.contextmanager
def kept_busy(core: int) -> Iterator[None]:
    """Runs a loop on the core, never under --realtime's priority. The loop ends with this process at the latest."""
    with subprocess.Popen(["taskset", "-c", str(core), "sh", "-c", f"while kill -0 {os.getpid()}; do :; done"]) as loop:
        try:
            yield
        finally:
            loop.kill()


def busy_single(suite: Suite) -> None:
    """How long does acks=all take at 500 requests a second while another program computes on one core?"""
    paced_rounds(suite)  # The brokers start and warm up on free cores.
    for title, core in BUSY_CORES.items():
        with kept_busy(core):
            got = paced_rounds(suite)
        add_rows(suite, f"{title}, one record's p50", P50, got)
        add_rows(suite, f"{title}, one record's p99", P99, got)


def busy_everyday(suite: Suite) -> None:
    """How long does the everyday load over 32 partitions take while another program computes on one core?"""
    java_clients(suite)
    contenders = brokers(suite, suite.options.everyday_brokers)
    warm_all(suite, contenders)
    for title, core in BUSY_CORES.items():
        with kept_busy(core):
            got = take_turns(suite, contenders, 32)
        add_rows(suite, f"{title}, CPU", CPU_PER_RECORD, got)
        add_latency_rows(suite, title, got)


BENCHMARKS = {"busy_single": busy_single, "busy_everyday": busy_everyday}

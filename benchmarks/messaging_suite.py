"""Many small messages: pipelined requests, broadcasts, and the connections that wait for them."""
import contextlib
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from debian_suite import redis_server
from figures import Result, add_rows, cpu_per, size
from file_suite import scratch
from harness import Suite, Unavailable

CPU_PER_MESSAGE = cpu_per("128-byte message")


@contextlib.contextmanager
def started(suite: Suite, title: str, starts: dict[str, Callable[[], Any]]) -> Iterator[dict[str, Any]]:
    """The servers by name, without the peers that are not installed."""
    with contextlib.ExitStack() as running:
        servers = {}
        for name, start in starts.items():
            try:
                servers[name] = running.enter_context(start())
            except Unavailable as reason:
                if name == "ours":
                    raise
                suite.skip(f"{title}, vs {name}", str(reason))
        yield servers


def pipelined(suite: Suite) -> None:
    """What does an echo cost with 16 requests in flight on each of 64 connections, beside Redis and Asio?"""
    def run(name: str, server: Any) -> Result:
        return suite.client("echo_client", server, pipeline=16, protocol="redis" if name == "Redis" else "frame",
                            congestion="", seconds=size(suite, 0.03, 0.4, 1.5), warmup_seconds=suite.seconds(0.4))

    peer = partial(suite.peer, congestion="")  # Redis cannot be told a congestion control.
    with scratch(suite) as directory, started(suite, "pipelined echo", {
        "ours": partial(suite.engine, dispatch="inline", max_in_flight=16, congestion=""),
        "Redis": partial(redis_server, directory),
        "Asio": partial(peer, "asio_echo", "libasio-dev"),
        "Asio with a write for each answer": partial(peer, "asio_echo", "libasio-dev", write_each=True),
        "minimal epoll": partial(peer, "epoll_echo"),
        "minimal io_uring": partial(peer, "uring_echo"),
    }) as servers:
        got = suite.rounds({name: partial(run, name, server) for name, server in servers.items()})
    add_rows(suite, "pipelined echo", CPU_PER_MESSAGE, got, Redis=0.5, Asio=0.5)


BENCHMARKS = {"pipelined": pipelined}

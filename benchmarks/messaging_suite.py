"""Many small messages: pipelined requests, broadcasts, and the connections that wait for them."""
import contextlib
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from contenders import await_quiet
from debian_suite import redis_server
from figures import Result, add_rows, cpu_per, size
from file_suite import scratch
from harness import Server, Suite, Unavailable
from network_suite import MANY, bytes_per_idle_connection, many_connections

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
    """What does an echo cost with 16 requests in flight on each of 64 connections, beside bare loops and Redis?"""
    def run(name: str, server: Any) -> Result:
        return suite.client("echo_client", server, pipeline=16, protocol="redis" if name == "Redis" else "frame",
                            congestion="", seconds=size(suite, 0.03, 0.4, 1.5), warmup_seconds=suite.seconds(0.4))

    peer = partial(suite.peer, congestion="")  # Redis cannot be told a congestion control.
    with scratch(suite) as directory, started(suite, "pipelined echo", {
        "ours": partial(suite.engine, dispatch="inline", congestion=""),
        "Redis": partial(redis_server, directory),
        "Asio": partial(peer, "asio_echo", "libasio-dev"),
        "Asio with a write for each answer": partial(peer, "asio_echo", "libasio-dev", write_each=True),
        "minimal epoll": partial(peer, "epoll_echo"),
        "minimal io_uring": partial(peer, "uring_echo"),
    }) as servers:
        got = suite.rounds({name: partial(run, name, server) for name, server in servers.items()})
    add_rows(suite, "pipelined echo", CPU_PER_MESSAGE, got, "", **{"Redis": 0.5, "minimal io_uring": 1.2})


def broadcasters(suite: Suite) -> dict[str, Callable[[], Any]]:
    return {"ours": partial(Server, "ours", [suite.binary("macro/push_server")]),
            "Asio": partial(suite.peer, "asio_broadcast", "libasio-dev")}


def broadcast(suite: Suite) -> None:
    """What does a delivery cost when a message goes to 10,000 subscribers, alone and in a burst of 16?"""
    many_connections()
    count = size(suite, 200, MANY, MANY)

    def run(server: Any, burst: int) -> Result:
        result = suite.client("broadcast_client", server, connections=count, burst=burst,
                              seconds=size(suite, 0.03, 0.5, 2))
        await_quiet(server.pid)
        return result

    with started(suite, "broadcast", broadcasters(suite)) as servers:
        one, many = (suite.rounds({name: partial(run, server, burst) for name, server in servers.items()})
                     for burst in (1, 16))
    add_rows(suite, f"one message to {count:,} subscribers", CPU_PER_MESSAGE, one, Asio=0.7)
    add_rows(suite, f"16 messages to {count:,} subscribers", CPU_PER_MESSAGE, many)


def subscriber_memory(suite: Suite) -> None:
    """How much user memory does an idle connection take that has notices, a state of 8 bytes and a place in a set?"""
    note, starts, theirs = many_connections(), broadcasters(suite), []
    measure = partial(bytes_per_idle_connection, suite, count=size(suite, 300, MANY, MANY))
    try:
        theirs.append(measure(starts["Asio"]))
    except Unavailable as reason:
        suite.skip("memory of a subscriber, vs Asio", str(reason))
    suite.add("user memory per idle subscriber", "bytes (proportional set size)", [measure(starts["ours"])], theirs,
              None, True, "Asio" if theirs else "nothing", note, bound=700)


BENCHMARKS = {"pipelined": pipelined, "broadcast": broadcast, "subscriber_memory": subscriber_memory}

"""The engine and the broker beside an earlier build of themselves, so that a change that makes them
slower is seen before it is released."""
import functools
import os
from typing import Any, Callable, Dict, List

from broker_suite import broker, per_megabyte, produce_once, topic
from file_suite import make_file, scratch
from harness import Server, Suite, Unavailable, per_operation
from network_suite import ECHO_UNIT, with_servers

AT_MOST = 1.05
NOT_WORSE = round(1 / AT_MOST, 2)  # for a figure of which more is better
Result = Dict[str, Any]


def earlier(suite: Suite, program: str) -> str:
    """The earlier build's program of that label, as bazel lays out its binaries."""
    if not suite.options.before:
        raise Unavailable("no earlier build was given (--before DIR, its bazel-bin)")
    path = os.path.join(suite.options.before, program)
    if not os.access(path, os.X_OK):
        raise Unavailable("%s is not there" % path)
    return path


def compare(suite: Suite, title: str, unit: str, servers: List[Server], run: Callable[[Server], Result],
            cost: Callable[[List[Result]], List[float]]) -> None:
    """A row of the costs of two started servers, today's first."""
    got = suite.rounds({server.name: functools.partial(run, server) for server in servers})
    ours, before = (cost(got[server.name]) for server in servers)
    suite.add("%s, vs the earlier build" % title, unit, ours, before, AT_MOST, True, "the earlier build")


def compare_engine(suite: Suite, title: str, unit: str, run: Callable[[Server], Result],
                   cost: Callable[[List[Result]], List[float]] = per_operation, **flags: Any) -> None:
    program = earlier(suite, "benchmarks/macro/engine_server")
    servers = [suite.engine(**flags),
               Server("before", [program] + ["--%s=%s" % pair for pair in flags.items()])]
    with_servers(servers, lambda _: compare(suite, title, unit, servers, run, cost))


def engine(suite: Suite) -> None:
    """Does the engine cost more CPU or time than in an earlier build (--before DIR)?"""
    def echo(server: Server) -> Result:
        return suite.client("echo_client", server, seconds=suite.seconds())

    compare_engine(suite, "echo, inline", ECHO_UNIT, echo, dispatch="inline")
    compare_engine(suite, "echo, handler pool", ECHO_UNIT, echo, dispatch="pool", num_io_threads=1)
    compare_engine(suite, "connections accepted and closed", "server CPU us per connection",
                   lambda server: suite.client("connect_client", server, seconds=suite.seconds()),
                   dispatch="inline")
    compare_engine(suite, "latency of one connection", "us, p50",
                   lambda server: suite.client("latency_client", server, seconds=suite.seconds(1.0)),
                   lambda results: [result["p50_us"] for result in results], dispatch="inline")
    with scratch(suite) as directory:
        path = make_file(directory, 64 << 20)

        def read(size: int, server: Server) -> Result:
            return suite.client("range_client", server, file=path, range_bytes=size, connections=64,
                                seconds=suite.seconds(1.0))

        for size, title in ((4 << 10, "4 KiB"), (64 << 10, "64 KiB")):
            compare_engine(suite, "hot file range, " + title, "server CPU us per response",
                           functools.partial(read, size), file=path, dispatch="inline")


def whole_broker(suite: Suite) -> None:
    """Does the broker cost more CPU than in an earlier build (--before DIR)?"""
    program = earlier(suite, "tools/gyred/gyred")
    unit = "server CPU us per MB"
    with scratch(suite) as ours, scratch(suite) as other:
        servers = [broker(suite, ours), broker(suite, other, program, "before")]

        def produce(records: int, acks: int, server: Server) -> Result:
            return produce_once(suite, server, records, acks)

        def fetch(server: Server) -> Result:
            return suite.client("broker_client", server, mode="fetch", topic="hot", connections=4,
                                fetch_bytes=64 << 10, megabytes=512 if not suite.options.quick else 64)

        def rows(_: Dict[str, Server]) -> None:
            for records, acks, title in ((1000, 1, "produce, 1000 a batch, acks=1"),
                                         (16, 1, "produce, 16 a batch, acks=1"),
                                         (16, -1, "produce, 16 a batch, acks=all")):
                compare(suite, title, unit, servers, functools.partial(produce, records, acks), per_megabyte)
            for server in servers:
                topic(server.port, "hot", 1)
                suite.client("broker_client", server, mode="produce", topic="hot", connections=1, acks=-1,
                             warmup_megabytes=0, megabytes=64 if not suite.options.quick else 8)
            compare(suite, "fetch of hot pages, 64 KiB", unit, servers, fetch, per_megabyte)

        with_servers(servers, rows)


BENCHMARKS = {"before_engine": engine, "before_broker": whole_broker}

"""Consumer groups, committed offsets and idempotent producers. The suite starts its own Apache Kafka
on the server's core where Maven is reached, except in a smoke run."""
import contextlib
import os
import statistics
import subprocess
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from broker_suite import broker, per_megabyte, produce_once, start_gyred
from figures import Figure, add_rows
from file_suite import scratch
from group_load import MEMBERS, TOPIC, Crowd, cpu_seconds
from harness import CLIENT_CORE, CORES, SERVER_CORE, Suite, accounted, per_operation, pinned

# The modules above have put tests/interop on the path.
import calls
from brokers import ApacheKafka, as_flags
from messages import ROOT, Client

Result = dict[str, float]
Work = Callable[[], int]  # Returns the count of its operations.
Brokers = dict[str, tuple[Any, Crowd]]
Runs = dict[str, Callable[[float], Result]]  # A run takes its length in seconds.
SETTINGS = {"group.initial.rebalance.delay.ms": 0}  # The delay is a wait that the operator chose.
SERVER_JVM = "KAFKA_JVM_PERFORMANCE_OPTS=-Xms1g -Xmx1g -XX:+UseG1GC -XX:MaxGCPauseMillis=20"
BARE_LOOP = "the bare loop"
TIME_PER_COMMIT = Figure("us", lambda result: 1e6 * result["seconds"] / result["operations"])


def gyred(suite: Suite, directory: str) -> Any:
    return broker(suite, directory, flags=as_flags(SETTINGS))


def kafka(suite: Suite, directory: str, settings: dict[str, int] = SETTINGS) -> Any:
    """An Apache Kafka that is not started yet, or None."""
    if suite.options.smoke or "kafka" not in suite.options.brokers:
        return None
    found = subprocess.run([ROOT / "tools/dev/kafka_tools"], capture_output=True, text=True)
    if found.returncode != 0:
        suite.skip("rows beside Apache Kafka", found.stderr.strip())
        return None
    return ApacheKafka(found.stdout.strip(), f"{directory}/kafka", settings, pinned(SERVER_CORE, ["env", SERVER_JVM]))


@contextlib.contextmanager
def on_the_client_core() -> Iterator[None]:
    os.sched_setaffinity(0, [CLIENT_CORE])
    try:
        yield
    finally:
        os.sched_setaffinity(0, CORES)


def crowd_at(server: Any) -> Crowd:
    with Client(server.port) as client:
        calls.create_topic(client, TOPIC, MEMBERS)
        calls.await_coordinator(client)
    return Crowd(server.port)


def measure(server: Any, crowd: Crowd, work: Work, seconds: float) -> Result:
    start, cpu, waited = time.monotonic(), cpu_seconds(server.pid), crowd.waited_seconds
    operations = work()
    while time.monotonic() < start + seconds:
        operations += work()
    return {"operations": operations, "bytes": 0, "server_cpu_us": (cpu_seconds(server.pid) - cpu) * 1e6,
            "seconds": time.monotonic() - start, "waited_ms": (crowd.waited_seconds - waited) * 1e3}


def runs_of(brokers: Brokers, prepare: Callable[[Crowd], Work]) -> Runs:
    return {name: partial(measure, server, crowd, prepare(crowd)) for name, (server, crowd) in brokers.items()}


def compare(suite: Suite, runs: Runs, warming_seconds: float) -> dict[str, list[Result]]:
    """The rounds of each server. Kafka's compiler first gets time to finish with the same work."""
    if "kafka" in runs:
        runs["kafka"](warming_seconds * (1 if suite.options.quick else 3))
    return suite.rounds({name: partial(accounted, partial(run, suite.seconds(3))) for name, run in runs.items()})


def committing(form: Callable[[Crowd], Any], times: int, crowd: Crowd) -> Work:
    return partial(crowd.commit, form(crowd), times)


def add_commit_rows(suite: Suite, title: str, got: dict[str, list[Result]], factor: int) -> None:
    name, unit = f"offset commits of {title}", "commits per server CPU second"
    ours, theirs, loop = ([1e6 / us for us in per_operation(got.get(each, []))]
                          for each in ("ours", "kafka", BARE_LOOP))
    rate = statistics.median(result["operations"] / result["seconds"] for result in got["ours"])
    suite.add(name, unit, ours, theirs, factor if theirs else None, False, "Apache Kafka" if theirs else "nothing",
              f"{rate:.0f} a second, each on disk; Kafka does not sync")
    if loop:
        suite.add(f"{name}, beside the bare loop", unit, ours, loop, None, False, BARE_LOOP)
    if loop and theirs:
        suite.add(f"{name}, of the bare loop", unit, loop, theirs, None, False, "Apache Kafka")


@contextlib.contextmanager
def default_brokers(suite: Suite) -> Iterator[tuple[Brokers, str]]:
    """Yields gyred and Kafka with their crowds, and a directory for a bare loop."""
    with scratch(suite) as directory, on_the_client_core(), contextlib.ExitStack() as running:
        # Kafka has its default threads, so gyred has them too.
        own = start_gyred("ours", [suite.options.gyred], f"{directory}/data",
                          [*as_flags(SETTINGS), *suite.options.flag])
        servers = {"ours": running.enter_context(own)}
        if peer := kafka(suite, directory):
            servers["kafka"] = running.enter_context(peer)
        yield {name: (server, running.enter_context(crowd_at(server))) for name, server in servers.items()}, directory


def compare_commits(suite: Suite, brokers: Brokers, directory: str, form: Callable[[Crowd], Any], partitions: int,
                    warming_seconds: float) -> dict[str, list[Result]]:
    """The rounds of the brokers, and of a bare loop with that many files."""
    times = 2 if suite.options.smoke else 50
    runs = runs_of(brokers, partial(committing, form, times))
    if not suite.options.smoke:
        runs["ours"](10)  # A new write-ahead log writes zeros while it grows.
    with contextlib.ExitStack() as running:
        try:
            loop = running.enter_context(suite.peer("commit_loop", directory=directory, partitions=partitions))
        except RuntimeError as error:
            suite.skip(f"offset commits beside the bare loop with --partitions={partitions}", str(error))
        else:
            crowd = running.enter_context(Crowd(loop.port))
            # The loop knows no groups, so its requests name members of gyred's.
            runs[BARE_LOOP] = partial(measure, loop, crowd, partial(crowd.commit, form(brokers["ours"][1]), times))
        got = compare(suite, runs, warming_seconds)
    return got


def groups(suite: Suite) -> None:
    """What does it cost that a group of 100 members forms and rebalances, and what does an offset commit cost?"""
    with default_brokers(suite) as (brokers, directory):
        peer = "kafka" in brokers
        against = "Apache Kafka" if peer else "nothing"
        for title, form, partitions, warming_seconds, factor in (
                ("100 members of a group", Crowd.form_one_group, 1, 40, 5),
                ("100 groups", Crowd.form_a_group_each, 50, 10, 3)):
            got = compare_commits(suite, brokers, directory, form, partitions, warming_seconds)
            add_commit_rows(suite, title, got, factor)

        got = compare(suite, runs_of(brokers, lambda crowd: crowd.form_and_rebalance), 35)
        ours, theirs = got["ours"], got.get("kafka", [])
        suite.add("100 members form a group and rebalance, CPU", "server CPU us", per_operation(ours),
                  per_operation(theirs), 0.2 if peer else None, True, against)
        suite.add("100 members form a group and rebalance, time", "ms", per_operation(ours, "waited_ms"),
                  per_operation(theirs, "waited_ms"), None, True, against,
                  "600 requests; an upper bound, since the client's sends and receives count", bound=20)


def lone_commits(suite: Suite) -> None:
    """How long does a consumer wait for each commit, if it commits after every record?"""
    with default_brokers(suite) as (brokers, directory):
        got = compare_commits(suite, brokers, directory, Crowd.form_a_group_of_one, 1, 40)
    add_rows(suite, "one offset commit at a time", TIME_PER_COMMIT, got, "each on disk; Kafka does not sync")


def add_groups(crowd: Crowd, count: int) -> None:
    for _ in range(count // MEMBERS):
        crowd.commit(crowd.form_a_group_each(), 1)


def seconds_to_load(start: Callable[[], Any], count: int) -> float:
    began = time.monotonic()
    with start() as server, Client(server.port) as client:
        calls.await_coordinator(client)
        seconds = time.monotonic() - began
        loaded = len(client.call("ListGroups", 4, states_filter=["Stable"])["groups"])
        server.stop()
    if loaded != count:
        raise RuntimeError(f"{loaded} of {count} groups are stable after a restart")
    return seconds


def many_groups(suite: Suite) -> None:
    """How much memory do 10,000 groups with a member and an offset each take, and how soon after a restart
    are they served?"""
    count = 500 if suite.options.smoke else 10_000
    with scratch(suite) as directory, on_the_client_core():
        with gyred(suite, directory) as server, crowd_at(server) as crowd:
            before = server.resident_bytes()
            add_groups(crowd, count)
            after = server.resident_bytes()
        growth = max(after - before, 4096)  # A smoke run may fit into pages that the process has already.
        suite.add(f"{count:,} groups, memory", "MB", [growth / 1e6], None, None, True, "nothing",
                  f"growth of the process to {after / 1e6:.0f} MB; a JVM's fixed heap gives no such figure", bound=50)

        restarts = {"ours": partial(seconds_to_load, partial(gyred, suite, directory), count)}
        if peer := kafka(suite, directory):
            with peer, crowd_at(peer) as crowd:
                add_groups(crowd, count)
                peer.stop()
            restarts["kafka"] = partial(seconds_to_load, lambda: peer, count)
        # Every start of a JVM is cold and takes long, so no round is spent on warming.
        rounds = [{name: restart() for name, restart in restarts.items()}
                  for _ in range(1 if suite.options.quick else 3)]
        suite.add(f"{count:,} groups, restart until served", "s", [each["ours"] for each in rounds],
                  [each["kafka"] for each in rounds if peer], None, True, "Apache Kafka" if peer else "nothing",
                  "from the start of the process, files in the page cache", bound=1)


def idempotence(suite: Suite) -> None:
    """What does an idempotent Produce cost beside a plain one (1 KiB records, 1 and 16 a batch, acks=all)?"""
    with scratch(suite) as directory, gyred(suite, directory) as server, Client(server.port) as client:
        for records in (16,) if suite.options.smoke else (1, 16):
            run = partial(produce_once, suite, server, records, -1, warmup_megabytes=1)
            got = suite.rounds({"plain": run, "idempotent": partial(run, producer_id=calls.new_producer_id(client))})
            suite.add(f"idempotent produce 1 KiB, {records} a batch", "server CPU us per MB",
                      per_megabyte(got["idempotent"]), per_megabyte(got["plain"]), 1.03, True, "plain produce")


BENCHMARKS = {"groups": groups, "lone_commits": lone_commits, "many_groups": many_groups, "idempotence": idempotence}

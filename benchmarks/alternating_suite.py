"""Two builds under the everyday load in short turns. A host's speed changes within seconds, which hides a difference
of a few percent between builds that take long turns."""
import contextlib
import itertools

from before_suite import AT_MOST
from contenders import PROMPT_GROUPS, Broker, ours, own_gyred
from everyday_suite import CPU_PER_RECORD, CPU_TARGETS, partition_count, round_count, turn_seconds
from figures import Result, Rounds, add_rows, median, size
from group_load import cpu_seconds
from harness import Suite, Unavailable
from java_clients import java_clients

SHORT_TURN_SECONDS = 0.5


def take_round(suite: Suite, builds: dict[str, Broker], topics: dict[str, str]) -> dict[str, Result]:
    """Loads each build for a whole turn's time, in short turns. A build's CPU time covers the other's turns too,
    because a broker puts work off."""
    seconds = min(SHORT_TURN_SECONDS, turn_seconds(suite))
    turns: Rounds = {name: [] for name in builds}
    began = {name: cpu_seconds(broker.pid) for name, broker in builds.items()}
    for _ in range(round(turn_seconds(suite) / seconds)):
        for name in builds:
            turns[name].append(java_clients(suite).run(topics[name], seconds))
    cpu = {name: cpu_seconds(broker.pid) - began[name] for name, broker in builds.items()}
    if min(cpu.values()) <= 0:
        raise Unavailable("no CPU time was accounted to a broker; longer runs may help")
    return {name: {"server_cpu_us": cpu[name] * 1e6, "client_busy": median(results, "client_busy"),
                   **{key: sum(result[key] for result in results) for key in ("operations", "bytes", "seconds")}}
            for name, results in turns.items()}


def take_rounds(suite: Suite, builds: dict[str, Broker], partitions: int) -> Rounds:
    with contextlib.ExitStack() as made:
        topics = {name: made.enter_context(broker.topic(partitions)) for name, broker in builds.items()}
        for name, broker in builds.items():
            made.enter_context(java_clients(suite).opened(broker.port, topics[name], size(suite, 0.01, 10, 15)))
        orders = itertools.cycle([builds, dict(reversed(builds.items()))])
        rounds = [take_round(suite, next(orders), topics) for _ in range(round_count(suite))]
    return {name: [results[name] for results in rounds] for name in builds}


def before_everyday(suite: Suite) -> None:
    """Does the everyday load cost more CPU than in an earlier build (--before DIR), when both take short turns?"""
    if ours(suite) == "before":
        raise Unavailable("the first of --brokers is the earlier build itself")
    java_clients(suite)  # Without the clients no broker needs to start.
    with own_gyred(suite, "before", PROMPT_GROUPS) as before, own_gyred(suite, ours(suite), PROMPT_GROUPS) as now:
        for partitions in CPU_TARGETS:
            got = take_rounds(suite, {ours(suite): now, "before": before}, partition_count(suite, partitions))
            add_rows(suite, f"{partitions:,} partitions, CPU in short turns", CPU_PER_RECORD, got,
                     f"the clients use {median(got[ours(suite)], 'client_busy'):.0%} of their core", before=AT_MOST)


BENCHMARKS = {"before_everyday": before_everyday}

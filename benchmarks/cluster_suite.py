"""Three gyred beside three Kafka brokers, each trio with a controller of its own."""
import contextlib
import itertools
import json
import os
import random
import subprocess
import sys
import time
import timeit
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path
from typing import Any
from unittest import mock

import group_suite
from before_suite import earlier
from contenders import KAFKA_SETTINGS, Broker, fill, ours_and_peers
from everyday_suite import (
    BARE_LOOP,
    CPU_PER_RECORD,
    LATENCIES,
    add_bare_loop_rows,
    add_behind_row,
    add_latency_row,
    serving_cpu_seconds,
    take_turns,
    turn_seconds,
    without,
)
from figures import MB_PER_CPU_SECOND, Figure, Result, Rounds, add_rows, size
from file_suite import scratch
from harness import CLIENT_CORE, SERVER_CORE, Suite, Unavailable, pinned
from java_clients import RECORDS_PER_SECOND, find_kafka, java_clients

# The modules above have put tests/interop on the path.
import kafka_wire as wire
from calls import delete_records_of_all, end_offsets, produce_to_all, succeeded, wait_until

# tests/interop has a module `harness` too, and the rig must get that one.
with mock.patch.dict(sys.modules), mock.patch.object(sys, "path", [str(Path(wire.__file__).parent), *sys.path]):
    del sys.modules["harness"]
    from cluster.nodes import GYRED, JAVA, UNREACHABLE
    from cluster.rig import Cluster

IDS = [1, 2, 3]
TOPIC_CONFIGS = {"min.insync.replicas": 2, "file.delete.delay.ms": 0}
# Even three gyred on one core are saturated by the everyday rate. Their delays then make the batches larger,
# which lowers the CPU of a record most for the slowest broker.
LIGHT_RATE = 1000
poll = partial(wait_until, seconds=120, pause=0.01)
SECONDS = Figure("s", lambda r: r["seconds"])
LONGEST_WAIT = Figure("ms", lambda r: r["wait_ms"])
_topic_numbers = itertools.count()


@dataclass
class Trio(Broker):
    """`port` and `pid` are those of broker 1."""
    cluster: Any = None

    @property
    def pids(self) -> list[int]:
        return [broker.pid for broker in self.cluster.brokers]

    @contextlib.contextmanager
    def topic(self, partitions: int = 1, replica_count: int = len(IDS), *,
              configs: dict[str, str] | None = None) -> Iterator[str]:
        replicas = [[IDS[(first + each) % len(IDS)] for each in range(replica_count)] for first in range(partitions)]
        with self.topic_on(replicas, configs) as name:
            yield name

    @contextlib.contextmanager
    def topic_on(self, replicas: list[list[int]], configs: dict[str, str] | None = None) -> Iterator[str]:
        name = f"bench-{os.getpid()}-{next(_topic_numbers)}"
        self.cluster.create_topic(name, replicas, TOPIC_CONFIGS | (configs or {}))
        try:
            yield name
        finally:
            self.cluster.delete_topic(name)
        self.await_removal(name, len(replicas))

    def segments(self, topic: str, partition: str = "0") -> list[Path]:
        return [path for each in self.cluster.brokers
                for path in Broker(each.port, each.pid, Path(each.directory)).segments(topic, partition)]


@cache
def trio(suite: Suite, name: str) -> Trio:
    """The run's cluster of that kind of broker. A smoke run has the rig's short timeouts."""
    if (found := find_kafka()).returncode != 0:
        raise Unavailable(f"Kafka's controller is missing: {found.stderr.strip()}")
    home, kind = suite.until_the_end.enter_context(scratch(suite)), JAVA if name == "kafka" else GYRED
    settings = group_suite.SETTINGS | (KAFKA_SETTINGS if kind == JAVA else {})
    program, flags = suite.options.gyred, suite.options.flag
    if name == "before":
        program, flags = earlier(suite, "tools/gyred/gyred"), []
    cluster = Cluster(home, program, " ".join([kind] * len(IDS)), settings=settings, flags=flags,
                      quick=suite.options.smoke)
    for broker in cluster.brokers:
        broker.launcher = pinned(SERVER_CORE, ["env", group_suite.SERVER_JVM])
    suite.until_the_end.enter_context(cluster)
    if "LLVM_PROFILE_FILE" in os.environ:  # The rig kills its nodes, and a killed program writes no counts.
        suite.until_the_end.callback(cluster[1].stop)
    return Trio(cluster[1].port, cluster[1].pid, Path(home), cluster=cluster)


def trios(suite: Suite) -> dict[str, Trio]:
    return {name: trio(suite, name) for name in ours_and_peers(suite)}


def partition_seen_by(client: Any, topic: str) -> Any:
    return client.call("Metadata", 12, topics=[{"name": topic}])["topics"][0]["partitions"][0]


def run_bare_loop(suite: Suite, partitions: int) -> Result:
    command = [suite.binary("peers/cluster_loop"), f"--directory={suite.options.scratch}",
               f"--partitions={partitions}", f"--brokers={len(IDS)}", f"--client_core={CLIENT_CORE}",
               f"--seconds={turn_seconds(suite)}"]
    output = subprocess.run(pinned(SERVER_CORE, command), check=True, stdout=subprocess.PIPE, text=True).stdout
    return json.loads(output.splitlines()[-1])


def add_everyday_rows(suite: Suite, title: str, got: Rounds) -> None:
    add_rows(suite, f"{title}, CPU", CPU_PER_RECORD, got, kafka=1 / 2)
    add_bare_loop_rows(suite, title, got)
    got = without(got, BARE_LOOP)
    for name in LATENCIES:
        add_latency_row(suite, title, name, got, "", **({"kafka": 1} if name == "ack p99" else {}))
    add_behind_row(suite, title, got)


def shape(partitions: int, rate: int = RECORDS_PER_SECOND) -> Callable[[Suite], None]:
    def benchmark(suite: Suite) -> None:
        count = size(suite, min(partitions, 6), partitions, partitions)
        bare = {BARE_LOOP: partial(run_bare_loop, suite, count)} if rate == RECORDS_PER_SECOND else {}
        with java_clients(suite).at_rate(rate):
            got = take_turns(suite, dict(trios(suite)), count, bare)
        add_everyday_rows(suite, f"three brokers, {partitions} partitions, {rate:,}/s", got)

    benchmark.__doc__ = f"""What does the everyday load cost three brokers, with {rate:,} records a second over
    {partitions} partitions and three copies of each record?"""
    return benchmark


def measured(brokers: Trio, records: int, work: Callable[[], None]) -> Result:
    """The time of `work`, and the CPU time of all three brokers."""
    cpu, began = serving_cpu_seconds(brokers), time.monotonic()
    work()
    seconds = time.monotonic() - began
    brokers.await_quiet()
    return {"operations": records, "bytes": records * 1024, "seconds": seconds,
            "server_cpu_us": max(serving_cpu_seconds(brokers) - cpu, 1e-3) * 1e6}


def batch_rounds(suite: Suite, run: Callable[[Trio], Result]) -> Rounds:
    """The rounds of both clusters, once Kafka's compilers have had their time with large batches."""
    kafka = trios(suite).get("kafka")
    while kafka and kafka.warmed_seconds.setdefault("batches", 0) < size(suite, 0, 15, 45):
        kafka.warmed_seconds["batches"] += run(kafka)["seconds"]
    return suite.rounds({name: partial(run, brokers) for name, brokers in trios(suite).items()})


def cluster_full_batches(suite: Suite) -> None:
    """What do librdkafka's full batches cost three brokers, with acks=all and three copies?"""
    def run(brokers: Trio) -> Result:
        records = size(suite, 3000, 250_000, 1_000_000)
        with brokers.topic() as topic:
            return measured(brokers, records, partial(fill, suite, brokers, topic, records, sync=False))

    got = batch_rounds(suite, run)
    add_rows(suite, "three brokers, full batches of 1 KiB", MB_PER_CPU_SECOND, got, kafka=2)


def cluster_catch_up(suite: Suite) -> None:
    """How long does a new replica take to copy a partition and to join the in-sync set?"""
    records = size(suite, 3000, 500_000, 2_000_000)

    def run(brokers: Trio) -> Result:
        cluster = brokers.cluster
        with brokers.topic(replica_count=1) as topic, cluster[1].client() as leader:
            fill(suite, brokers, topic, records)

            def add_replica() -> None:
                cluster.reassign(topic, [1, 2])
                poll(lambda: 2 in partition_seen_by(leader, topic)["isr_nodes"], "the new replica")
            return measured(brokers, records, add_replica)

    got = batch_rounds(suite, run)
    add_rows(suite, "a new replica, time", SECONDS, got, kafka=1)
    add_rows(suite, "a new replica, CPU", MB_PER_CPU_SECOND, got)


def produce_once_leading(leader: Any, topic: str, partitions: int, acks: int = -1) -> None:
    with leader.client(timeout=120) as client:
        poll(lambda: min(end_offsets(client, topic, partitions).values()) >= 0, f"the leader of {topic}")
        produce_to_all(client, topic, partitions, wire.batch([(None, b"x")]), acks)


def beside_a_producer(brokers: Trio, operations: int, work: Callable[[], object]) -> Result:
    """The time of `work`, and the longest acks=all produce to another topic of broker 1 meanwhile."""
    leader, batch = brokers.cluster[1], wire.batch([(None, b"x")])
    with brokers.topic() as other, leader.client(timeout=120) as client, ThreadPoolExecutor(1) as pool:
        produce_once_leading(leader, other, 1)
        waits, working = [], pool.submit(timeit.timeit, work, number=1)

        def produce_until_done() -> bool:
            sent = time.monotonic()
            produce_to_all(client, other, 1, batch)
            waits.append(time.monotonic() - sent)
            return working.done()

        poll(produce_until_done, "the work beside the producer")
        return {"operations": operations, "bytes": 0, "seconds": working.result(), "wait_ms": max(waits) * 1e3}


def add_replicas(brokers: Trio, partitions: int) -> Result:
    cluster, missing = brokers.cluster, list(range(partitions))
    with brokers.topic_on([[1, 2]] * partitions) as topic, cluster[1].client() as client:
        for _ in range(2):
            produce_once_leading(cluster[1], topic, partitions)
        delete_records_of_all(client, topic, range(partitions), 1)  # As retention would.
        brokers.await_quiet()

        def are_copied() -> bool:
            with contextlib.suppress(FileNotFoundError):  # A new replica removes its first segment.
                while missing and cluster[3].stored_bytes(topic, missing[-1]):
                    missing.pop()
            return not missing

        def reassign() -> None:
            cluster.reassign_all(topic, IDS, range(partitions))
            poll(are_copied, "the new replicas")

        return beside_a_producer(brokers, partitions, reassign)


def cluster_new_replicas(suite: Suite) -> None:
    """How long do 1,000 small replicas take to reach a broker, and how long does another topic's producer wait?"""
    partitions = size(suite, 10, 1000, 1000)
    got = suite.rounds({name: partial(add_replicas, brokers, partitions) for name, brokers in trios(suite).items()})
    add_rows(suite, f"{partitions:,} new replicas", SECONDS, got)
    add_rows(suite, "longest produce meanwhile", LONGEST_WAIT, got)


def purge(brokers: Trio, topic: str, partitions: int, kept: int) -> Result:
    leader = brokers.cluster[1]
    with leader.client(timeout=120) as admin:
        for _ in range(2):
            produce_once_leading(leader, topic, partitions)
        offset = end_offsets(admin, topic, 1)[0] - kept
        deleted = partial(delete_records_of_all, admin, topic, range(partitions), offset)
        return beside_a_producer(brokers, partitions, deleted)


def cluster_purge(suite: Suite) -> None:
    """How long does DeleteRecords take for the young records of 200 partitions, as Kafka Streams sends it every
    30 s, and how long does another topic's producer wait?"""
    partitions = size(suite, 10, 200, 200)
    with contextlib.ExitStack() as topics:
        runs = {name: partial(purge, brokers, topics.enter_context(brokers.topic_on([IDS] * partitions)), partitions)
                for name, brokers in trios(suite).items()}
        for title, kept in (("all but the last record", 1), ("all records", 0)):
            got = suite.rounds({name: partial(run, kept) for name, run in runs.items()})
            add_rows(suite, f"deletion of {title} of {partitions} partitions", SECONDS, got)
            add_rows(suite, f"longest produce beside the deletion of {title}", LONGEST_WAIT, got)


def move_leaders(brokers: Trio, partitions: int) -> Result:
    cluster = brokers.cluster
    with brokers.topic_on([IDS] * partitions) as topic:
        produce_once_leading(cluster[1], topic, partitions)
        cluster.reassign_all(topic, [2, 3, 1], range(partitions))
        brokers.await_quiet()
        began = time.monotonic()
        succeeded(cluster.ask_controller("ElectLeaders", 2,
                                         topic_partitions=[{"topic": topic, "partitions": list(range(partitions))}]))
        produce_once_leading(cluster[2], topic, partitions)
        return {"operations": partitions, "bytes": 0, "seconds": time.monotonic() - began}


def cluster_leader_move(suite: Suite) -> None:
    """How long do 1,000 partitions accept no record when their leadership moves, as in a rolling restart?"""
    partitions = size(suite, 10, 1000, 1000)
    got = suite.rounds({name: partial(move_leaders, brokers, partitions) for name, brokers in trios(suite).items()})
    add_rows(suite, f"election of {partitions:,} leaders to an accepted produce", SECONDS, got, kafka=1)


def fail_over(brokers: Trio) -> Result:
    cluster, batch = brokers.cluster, wire.batch([(None, b"x")])
    with brokers.topic() as topic, cluster[2].client() as successor:
        def is_accepted() -> bool:
            with contextlib.suppress(*UNREACHABLE):
                return successor.produce(topic, 0, batch, -1)[0] == 0
            return False

        cluster.produce(topic, [b"x"])
        # The session ends a fixed time after the last heartbeat, so the kill must not be in step with those.
        time.sleep(random.uniform(0, cluster[1].settings.get("broker.heartbeat.interval.ms", 2000) / 1000))
        cluster[1].kill()
        killed = time.monotonic()
        poll(lambda: partition_seen_by(successor, topic)["leader_id"] == 2, "an election")
        elected = time.monotonic()
        poll(is_accepted, "the new leader to accept a record")
        accepted = time.monotonic()
        cluster.start(cluster[1])
        brokers.pid = cluster[1].pid
    return {"operations": 1, "bytes": 0, "seconds": accepted - killed, "after_election_ms": (accepted - elected) * 1e3}


def cluster_fail_over(suite: Suite) -> None:
    """How long is it from the kill of a leader to the next produce that acks=all accepts?"""
    got = suite.warm_rounds({name: partial(fail_over, brokers) for name, brokers in trios(suite).items()},
                            suite.options.rounds)
    add_rows(suite, "kill of a leader to an accepted produce", SECONDS, got,
             "nearly all of it is the controller's session timeout", kafka=1)
    add_rows(suite, "election to an accepted produce", Figure("ms", lambda r: r["after_election_ms"]), got)


def fail_over_diverged(suite: Suite, brokers: Trio, partitions: int) -> Result:
    cluster = brokers.cluster
    with brokers.topic_on([IDS] * partitions) as topic:
        produce_once_leading(cluster[1], topic, partitions)
        cluster[2].pause()
        time.sleep(1)  # The successor's waiting fetch runs out, and so gets none of the next records.
        produce_once_leading(cluster[1], topic, partitions, acks=1)
        time.sleep(size(suite, 0.1, 2, 2))  # The follower copies them, well within the successor's session.
        cluster[1].kill()
        cluster[2].resume()
        diverged = sum(cluster[3].stored_bytes(topic, n) != cluster[2].stored_bytes(topic, n)
                       for n in range(partitions))
        # On crowded cores the pause may have cost broker 2 its session, and then broker 3 leads.
        successor = poll(lambda: [each for each in cluster.brokers[1:] if end_offsets(each, topic, 1)[0] >= 0],
                         "an election")[0]
        elected = time.monotonic()
        if successor.id != 2:
            diverged = 0
            for index in range(partitions):
                cluster.await_isr(topic, {2, 3}, index)
        produce_once_leading(successor, topic, partitions)
        seconds = time.monotonic() - elected
        cluster.start(cluster[1])
        brokers.pid = cluster[1].pid
    return {"operations": diverged, "bytes": 0, "seconds": seconds}


def cluster_divergence(suite: Suite) -> None:
    """How long does a fail-over take after the election, if a follower must truncate 1,000 partitions?"""
    partitions = size(suite, 10, 1000, 1000)
    got = suite.warm_rounds({name: partial(fail_over_diverged, suite, brokers, partitions)
                             for name, brokers in trios(suite).items()}, suite.options.rounds)
    add_rows(suite, f"{partitions:,} truncations, election to an accepted produce", SECONDS, got,
             f"at least {min(r['operations'] for each in got.values() for r in each)} partitions diverged")


# The fail-overs come last, because a Java broker that was killed is cold again.
BENCHMARKS = {"cluster_everyday_32": shape(32), "cluster_everyday_200": shape(200),
              "cluster_light_32": shape(32, LIGHT_RATE), "cluster_light_200": shape(200, LIGHT_RATE),
              "cluster_full_batches": cluster_full_batches, "cluster_catch_up": cluster_catch_up,
              "cluster_leader_move": cluster_leader_move, "cluster_new_replicas": cluster_new_replicas,
              "cluster_purge": cluster_purge, "cluster_fail_over": cluster_fail_over,
              "cluster_divergence": cluster_divergence}

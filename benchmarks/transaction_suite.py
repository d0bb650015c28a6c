"""Transactions, reading committed records, and a large group of KIP-848, beside Apache Kafka."""
import contextlib
import json
import os
import statistics
import subprocess
import time
from functools import partial
from pathlib import Path

from contenders import Broker, brokers, ours, take_turns, warm_kafka
from everyday_suite import serving_cpu_seconds
from figures import MB_PER_CPU_SECOND, P50, TITLES, Figure, Result, add_rows, cpu_per, size
from file_suite import scratch
from group_load import new_group
from group_suite import on_the_client_core
from harness import CLIENT_CORE, Suite, accounted, pinned

# The modules above have put tests/interop on the path.
import calls
from messages import Client
from raw_clients import Member, Producer, await_transaction_coordinator, reconcile

COMMIT_P50 = Figure("us, p50", lambda r: r["commit_p50_us"])


def run_load(suite: Suite, broker: Broker, seconds: float, *flags: str, tolerated: str = "") -> Result:
    """One run of gyre_load. A reason for an invalid run must contain `tolerated`. The broker's CPU time is taken in
    the middle of the run, without the set-up, and scaled to the whole."""
    margin = 0 if suite.options.smoke else 0.5
    command = [suite.binary("../tools/load/gyre_load"), f"--brokers=127.0.0.1:{broker.port}", "--warmup=0",
               f"--duration={seconds + margin}", "--timeout=30s", "--min_rate_percent=0", "--json=-", *flags]
    with subprocess.Popen(pinned(CLIENT_CORE, command), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as process:
        time.sleep(margin)
        began, cpu = time.monotonic(), serving_cpu_seconds(broker)
        time.sleep(seconds)
        busy_share = (serving_cpu_seconds(broker) - cpu) / (time.monotonic() - began)
        out, err = process.communicate(timeout=150)
    if process.returncode > 1:
        raise RuntimeError(f"gyre_load: {err.strip()}")
    part = json.loads(out)["parts"][0]
    cpu = busy_share * part["measured_s"]
    if reasons := [reason for reason in part["reasons"] if not tolerated or tolerated not in reason]:
        raise RuntimeError(f"gyre_load: {reasons}")
    return {"operations": part["latency_ns"]["count"], "seconds": part["measured_s"], "server_cpu_us": cpu * 1e6,
            "bytes": part["bytes_per_s"] * part["measured_s"], "p50_us": part["service_ns"]["percentiles"]["50"] / 1e3,
            "due_p50_us": part["latency_ns"]["percentiles"]["50"] / 1e3,
            "commit_p50_us": part["ack_latency_ns"]["percentiles"]["50"] / 1e3}


def transact(suite: Suite, producers: int, rate: int, seconds: float, broker: Broker) -> Result:
    # The topics stay, so that only the first round, which is dropped, pays for making them.
    return accounted(partial(run_load, suite, broker, seconds, "--workload=transactions", "--partitions=8",
                             f"--topic=transactions-{producers}", f"--connections={producers}", f"--rate={rate}",
                             "--abort_every=0", "--noverify"))


def durable_write_us(suite: Suite) -> float:
    """The median time to overwrite one block durably."""
    with scratch(suite) as directory:
        path = Path(directory, "block")
        path.write_bytes(bytes(4096))
        file = os.open(path, os.O_WRONLY | os.O_DSYNC)
        times = []
        for _ in range(size(suite, 3, 100, 300)):
            began = time.perf_counter()
            os.pwrite(file, bytes(4096), 0)
            times.append(time.perf_counter() - began)
        os.close(file)
    return statistics.median(times) * 1e6


def transactions(suite: Suite) -> None:
    """What does a transaction of 10 records over 8 partitions, with an offset, cost, and how long does it take?"""
    write_us = durable_write_us(suite)
    warm_kafka(suite, partial(transact, suite, 50, 0, 10), "transactions", 50)
    for producers, rate in ((5, 0),) if suite.options.smoke else ((50, 0), (1, 0), (50, 200)):
        title = f"transactions of {producers} producer" + "s" * (producers > 1) + f", {rate} a second" * (rate > 0)
        got = take_turns(suite, partial(transact, suite, producers, rate, size(suite, 0.2, 3, 10)), "transactions", 0)
        add_rows(suite, f"{title}, CPU", cpu_per("transaction"), got, kafka=1 / 3)
        # Each step of version 2 waits for the disk: the first verification, the records, the offset and the commit.
        for name, figure, writes in (("commit", COMMIT_P50, 1), ("whole", P50, 4)):
            allowed_us = writes * write_us * (producers == 1)
            theirs = statistics.median(figure.of(result) for result in got.get("kafka", got[ours(suite)]))
            add_rows(suite, f"{title}, {name}", figure, got, f"a durable write takes {write_us:.0f} us",
                     kafka=1 + allowed_us / theirs)


def transact_in_steps(seconds: float, broker: Broker) -> Result:
    partitions = 32
    with broker.topic(partitions) as topic, Client(broker.port) as client:
        await_transaction_coordinator(client)
        producer, times = Producer(client, topic).start(), list[float]()
        cpu = serving_cpu_seconds(broker)
        while sum(times) < seconds:
            began = time.perf_counter()
            for partition in range(partitions):
                producer.write(topic, partition=partition)
            calls.succeeded(producer.end(True))
            times.append(time.perf_counter() - began)
        return {"operations": len(times), "bytes": 0, "seconds": sum(times), "p50_us": statistics.median(times) * 1e6,
                "server_cpu_us": max(serving_cpu_seconds(broker) - cpu, 1e-3) * 1e6}


def stepwise_transactions(suite: Suite) -> None:
    """What does a transaction cost that writes to 32 partitions one after the other, as the tasks of Kafka Streams
    do at a commit?"""
    with on_the_client_core():
        got = take_turns(suite, partial(transact_in_steps, size(suite, 0.05, 3, 10)), "stepwise", 50)
    add_rows(suite, "stepwise transactions, CPU", cpu_per("transaction"), got)
    add_rows(suite, "stepwise transactions, whole", P50, got)


def read_committed(suite: Suite) -> None:
    """What does it cost to read only committed records, where one transaction in a hundred was aborted?"""
    broker = brokers(suite, [ours(suite)])[ours(suite)]
    with broker.topic(8) as topic:
        run_load(suite, broker, size(suite, 0.2, 3, 5), "--workload=transactions", f"--topic={topic}",
                 "--connections=8", "--abort_every=100", "--nokeep_topic")
        # A reader of uncommitted records sees the inputs of an aborted transaction twice.
        read = partial(run_load, suite, broker, size(suite, 0.1, 1, 2), "--workload=consume", f"--topic={topic}",
                       "--at_end=rewind", "--fetch_max_wait_ms=0")
        got = suite.rounds({"read_committed": partial(accounted, partial(read, "--read_committed")),
                            "read_uncommitted": partial(accounted, partial(read, tolerated="duplicated"))})
    add_rows(suite, "read_committed", MB_PER_CPU_SECOND, got, read_uncommitted=1 / 1.05)


def is_balanced(members: list[Member], partitions: int) -> bool:
    counts = [len(member.partitions()) for member in members]
    return len({member.epoch for member in members}) == 1 and sum(counts) == partitions and min(counts) > 0


class LargeGroup:
    """Members that heartbeat one after another on one connection. The first member also fetches and commits."""

    def __init__(self, broker: Broker, running: contextlib.ExitStack, count: int) -> None:
        self.partitions = 2 * count + 50  # No round takes a member's last partition.
        self.topic = running.enter_context(broker.topic(self.partitions))
        self.client = running.enter_context(Client(broker.port))
        calls.await_coordinator(self.client)
        self.group = new_group()
        self.members: list[Member] = []
        for _ in range(count):
            self.add_member()
        reconcile(self.members, self.partitions)

    def add_member(self) -> None:
        member = Member(self.client, self.group, f"member-{len(self.members)}", subscribed_topic_names=[self.topic])
        calls.succeeded(member.join())
        self.members.append(member)

    def consume(self) -> None:
        member = self.members[0]
        calls.succeeded(member.acknowledge())
        partition = member.partitions()[0]
        self.client.call("Fetch", 4, topics=[{"topic": self.topic, "partitions": [{"partition": partition}]}])
        fields = calls.commit_fields(self.topic, {partition: 0}, **member.membership())
        calls.succeeded(self.client.call("OffsetCommit", 9, **fields)["topics"][0]["partitions"][0])

    def grow(self) -> Result:
        """Takes in one member. The gap is the longest time between two commits of the first member."""
        began = last = time.perf_counter()
        self.add_member()
        gap = 0.0
        while not is_balanced(self.members, self.partitions):
            if last > began + 120:
                raise RuntimeError("the group did not take in its new member within two minutes")
            for member in reversed(self.members[1:]):
                calls.succeeded(member.acknowledge())
                self.consume()
                gap, last = max(gap, time.perf_counter() - last), time.perf_counter()
        return {"gap_ms": gap * 1e3}


def large_group(suite: Suite) -> None:
    """How long does a member that keeps its partitions pause while a KIP-848 group of 500 takes in one more?"""
    count = 10 if suite.options.smoke else 500
    for name, broker in brokers(suite).items():
        if name not in (ours(suite), "kafka"):
            continue
        # One group at a time, since the members' sessions would end during the other broker's rounds.
        with on_the_client_core(), contextlib.ExitStack() as running:
            got = suite.rounds({name: LargeGroup(broker, running, count).grow})[name]
        gaps = [result["gap_ms"] for result in got]
        suite.add(f"a group of {count} takes in a member, longest gap, {TITLES[name]}", "ms", gaps, None, None, True,
                  "nothing", "an upper bound: four requests of a Python client", bound=None if name == "kafka" else 50)


BENCHMARKS = {"transactions": transactions, "stepwise_transactions": stepwise_transactions,
              "read_committed": read_committed, "large_group": large_group}

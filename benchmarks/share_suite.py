"""Share groups under Kafka's kafka-share-consumer-perf-test, beside Apache Kafka."""
import contextlib
import time
from functools import partial

from contenders import Broker, brokers, ours, warm_kafka
from everyday_suite import CPU_PER_RECORD, serving_cpu_seconds
from figures import Result, add_rows, size
from group_load import new_group
from harness import Suite, accounted
from java_clients import java_clients

# The modules above have put tests/interop on the path.
import calls
import share_clients
from messages import Client

PARTITIONS = 4
# Consumers that join after the first would else get their partitions a heartbeat later, when the run is over.
PROMPT_ASSIGNMENT = {"share.assignment.interval.ms": 0}


def start_group(client: Client, topic: str) -> str:
    """A group whose state exists, so that the first heartbeat brings partitions."""
    group = f"{topic}-{new_group()}"
    share_clients.configure(client, group, PROMPT_ASSIGNMENT)
    partitions = [{"partition_index": partition, "start_offset": 0} for partition in range(PARTITIONS)]
    calls.succeeded(client.call("AlterShareGroupOffsets", 0, group_id=group,
                                topics=[{"topic_name": topic, "partitions": partitions}]))
    return group


def consume(suite: Suite, topic: str, records: int, record_bytes: int, consumers: int, broker: Broker) -> Result:
    """One run of the tool. Only records whose acknowledgement the broker has stored count."""
    with Client(broker.port) as client:
        group = start_group(client, topic)
        began, cpu = time.monotonic(), serving_cpu_seconds(broker)
        java_clients(suite).share_consumer_performance(broker.port, topic, group, records, consumers)
        seconds = time.monotonic() - began
        broker.await_quiet()
        cpu = serving_cpu_seconds(broker) - cpu
        finished = records - sum(lag for _, lag in share_clients.offsets(client, group).values())
    if not records / 2 <= finished <= records:
        raise RuntimeError(f"the consumers acknowledged {finished} of {records} records")
    return {"operations": finished, "bytes": finished * record_bytes, "seconds": seconds, "server_cpu_us": cpu * 1e6}


def compare(suite: Suite, record_bytes: int, records: int) -> None:
    contenders = brokers(suite, [name for name in suite.options.brokers if name in (ours(suite), "kafka")])
    with contextlib.ExitStack() as running:
        runs = {}
        for name, broker in contenders.items():
            topic = running.enter_context(broker.topic(PARTITIONS))
            with Client(broker.port) as client:
                calls.await_coordinator(client)
                share_clients.await_share_coordinator(client)
            java_clients(suite).producer_performance(broker.port, topic, records, ["--record-size", str(record_bytes)])
            runs[name] = partial(consume, suite, topic, records, record_bytes)
        if "kafka" in runs:
            warm_kafka(suite, partial(runs["kafka"], 4), "share groups", 40)
        for consumers in (2,) if suite.options.smoke else (1, 16):
            got = suite.rounds({name: partial(accounted, partial(run, consumers, contenders[name]))
                                for name, run in runs.items()})
            title = f"share group of {consumers}, records of {record_bytes} B"
            add_rows(suite, title, CPU_PER_RECORD, got, kafka=1 / 2)


def share(suite: Suite) -> None:
    """What does it cost to deliver a record to a share group of 1 or 16 consumers, and to store its acknowledgement?"""
    java_clients(suite)
    compare(suite, 1024, size(suite, 2000, 400_000, 1_000_000))
    if not suite.options.smoke:
        compare(suite, 100, size(suite, 0, 1_000_000, 3_000_000))


BENCHMARKS = {"share": share}

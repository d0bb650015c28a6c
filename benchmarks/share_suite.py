"""Share groups under Kafka's kafka-share-consumer-perf-test and under the everyday load, beside Apache Kafka."""
import contextlib
import time
from functools import partial

from contenders import Broker, brokers, ours, warm_kafka
from everyday_suite import CPU_PER_RECORD, add_latency_rows, serving_cpu_seconds, take_turn, take_turns, warm_all
from figures import Result, add_rows, size
from group_load import new_group
from harness import Suite, accounted
from java_clients import java_clients

# The modules above have put tests/interop on the path.
import calls
import share_clients
from messages import Client

SHARE_FETCH = 78
# Consumers that join after the first would else get their partitions a heartbeat later, when the run is over.
PROMPT_ASSIGNMENT = {"share.assignment.interval.ms": 0}


def has_share_groups(broker: Broker) -> bool:
    with Client(broker.port) as client:
        return any(api["api_key"] == SHARE_FETCH for api in client.call("ApiVersions", 0)["api_keys"])


def share_brokers(suite: Suite, peers: tuple[str, ...] = ("before", "kafka")) -> dict[str, Broker]:
    found = brokers(suite, [name for name in suite.options.brokers if name in (ours(suite), *peers)])
    return {name: broker for name, broker in found.items() if name != "before" or has_share_groups(broker)}


def start_group(client: Client, group: str, topic: str, partition_count: int) -> None:
    """Gives the group its state, so that the first heartbeat brings partitions."""
    calls.await_coordinator(client)
    share_clients.await_share_coordinator(client)
    share_clients.configure(client, group, PROMPT_ASSIGNMENT)
    partitions = [{"partition_index": partition, "start_offset": 0} for partition in range(partition_count)]
    calls.succeeded(client.call("AlterShareGroupOffsets", 0, group_id=group,
                                topics=[{"topic_name": topic, "partitions": partitions}]))


def consume(suite: Suite, topic: str, partition_count: int, records: int, record_bytes: int, consumers: int,
            broker: Broker) -> Result:
    """One run of the tool. Only records whose acknowledgement the broker has stored count."""
    with Client(broker.port) as client:
        group = f"{topic}-{new_group()}"
        start_group(client, group, topic, partition_count)
        began, cpu = time.monotonic(), serving_cpu_seconds(broker)
        java_clients(suite).share_consumer_performance(broker.port, topic, group, records, consumers)
        seconds = time.monotonic() - began
        broker.await_quiet()
        cpu = serving_cpu_seconds(broker) - cpu
        finished = records - sum(lag for _, lag in share_clients.offsets(client, group).values())
    if not records / 2 <= finished <= records:
        raise RuntimeError(f"the consumers acknowledged {finished} of {records} records")
    return {"operations": finished, "bytes": finished * record_bytes, "seconds": seconds, "server_cpu_us": cpu * 1e6}


def compare(suite: Suite, contenders: dict[str, Broker], partition_count: int, record_bytes: int, records: int) -> None:
    with contextlib.ExitStack() as running:
        runs = {}
        for name, broker in contenders.items():
            topic = running.enter_context(broker.topic(partition_count))
            java_clients(suite).producer_performance(broker.port, topic, records, ["--record-size", str(record_bytes)])
            runs[name] = partial(consume, suite, topic, partition_count, records, record_bytes)
        if "kafka" in runs:
            warm_kafka(suite, partial(runs["kafka"], 4), "share groups", 40)
        for consumers in (2,) if suite.options.smoke else (1, 16):
            got = suite.rounds({name: partial(accounted, partial(run, consumers, contenders[name]))
                                for name, run in runs.items()})
            title = f"share group of {consumers}, {partition_count:,} partitions, records of {record_bytes} B"
            add_rows(suite, title, CPU_PER_RECORD, got, kafka=1 / 2)


def share(suite: Suite) -> None:
    """What does it cost to deliver a record to a share group of 1 or 16 consumers, and to store its acknowledgement?"""
    java_clients(suite)
    contenders = share_brokers(suite)
    compare(suite, contenders, 4, 1024, size(suite, 2000, 400_000, 1_000_000))
    if not suite.options.smoke:
        compare(suite, contenders, 4, 100, size(suite, 0, 1_000_000, 3_000_000))


def share_backlog(suite: Suite) -> None:
    """What does the load of `share` cost if the records wait in 2,000 partitions?"""
    java_clients(suite)
    contenders = share_brokers(suite, peers=("before",))  # On one core, Kafka needs minutes for each round.
    compare(suite, contenders, size(suite, 8, 2000, 2000), 100, size(suite, 2000, 1_000_000, 3_000_000))


def prepare_everyday(suite: Suite, partition_count: int, kafka: Broker | None, broker: Broker, topic: str) -> None:
    with Client(broker.port) as client:
        start_group(client, topic, topic, partition_count)
    if broker is kafka:
        warm_kafka(suite, partial(take_turn, suite, topic=topic, seconds=10), "everyday share groups", 40)


def share_everyday(suite: Suite) -> None:
    """What does the everyday load cost if a share consumer reads and acknowledges its records?"""
    clients = java_clients(suite)
    contenders = share_brokers(suite)
    warm_all(suite, contenders)
    for count, rate in [(8, 1000)] if suite.options.smoke else [(32, 10_000), (200, 10_000), (2000, 1000)]:
        with clients.in_groups_of("share"), clients.at_rate(rate):
            got = take_turns(suite, contenders, count,
                             prepare=partial(prepare_everyday, suite, count, contenders.get("kafka")))
        title = f"share consumer, {count:,} partitions, {rate:,}/s"
        add_rows(suite, f"{title}, CPU", CPU_PER_RECORD, got, kafka=1 / 2)
        add_latency_rows(suite, title, got)


BENCHMARKS = {"share": share, "share_backlog": share_backlog, "share_everyday": share_everyday}

"""Requests that need a few bytes of many partitions, which the page cache has dropped. The rows show most
with --disk_delay_us."""
import contextlib
import itertools
import time
from collections.abc import Callable
from functools import partial

from consume_suite import evict
from contenders import Broker, brokers, warm_kafka
from everyday_suite import serving_cpu_seconds
from figures import Figure, Result, add_rows, size
from harness import Suite
from java_clients import java_clients
from share_suite import share_brokers, start_group

# The modules above have put tests/interop on the path.
import calls
import kafka_wire as wire
from messages import Client

RECORDS = [(None, bytes(1024))] * 15
PAUSE_SECONDS = 6  # A real eviction takes longer, and gyred expects younger records in the cache.
TIME = Figure("s", lambda result: result["seconds"])
CPU = Figure("server CPU ms", lambda result: result["server_cpu_us"] / 1000)


def cold_partitions(suite: Suite) -> None:
    """How long do consumers, a search by time and a produce take over 1,000 partitions that are not cached?"""
    clients, partitions, groups = java_clients(suite), size(suite, 20, 1000, 1000), itertools.count()
    topics: dict[int, str] = {}  # by port
    appended_at: dict[int, float] = {}

    def produce(broker: Broker, records: int = 1) -> None:
        with Client(broker.port) as client:
            calls.produce_to_all(client, topics[broker.port], partitions, wire.batch(RECORDS[:records]))
        appended_at[broker.port] = time.monotonic()

    def record_count(broker: Broker) -> int:
        with Client(broker.port) as client:
            return sum(calls.end_offsets(client, topics[broker.port], partitions).values())

    def consume(broker: Broker) -> None:
        clients.consumer_performance(broker.port, topics[broker.port], f"cold-{next(groups)}", record_count(broker))

    def consume_in_share_group(broker: Broker) -> None:
        topic, group = topics[broker.port], f"cold-{next(groups)}"
        with Client(broker.port) as client:
            start_group(client, group, topic, partitions)
        clients.share_consumer_performance(broker.port, topic, group, record_count(broker), consumers=1)

    def search(broker: Broker) -> None:
        with Client(broker.port) as client:
            if set(calls.offsets_at(client, topics[broker.port], partitions, time_ms=0).values()) != {0}:
                raise RuntimeError("a search by time missed the first record")

    def measure(title: str, work: Callable[[Broker], None], contenders: dict[str, Broker] | None = None) -> None:
        def run(broker: Broker) -> Result:
            began, cpu = time.monotonic(), serving_cpu_seconds(broker)
            work(broker)
            return {"seconds": time.monotonic() - began, "server_cpu_us": (serving_cpu_seconds(broker) - cpu) * 1e6,
                    "operations": partitions, "bytes": 0}

        def run_cold(broker: Broker) -> Result:
            evict(broker, topics[broker.port])
            if not suite.options.smoke:
                time.sleep(max(0, appended_at[broker.port] + PAUSE_SECONDS - time.monotonic()))
            return run(broker)

        contenders = contenders or brokers(suite)
        if "kafka" in contenders:
            warm_kafka(suite, run, title, 15)
        got = suite.rounds({name: partial(run_cold, broker) for name, broker in contenders.items()})
        add_rows(suite, f"{title}, time", TIME, got)
        add_rows(suite, f"{title}, CPU", CPU, got)

    with contextlib.ExitStack() as made:
        for broker in brokers(suite).values():
            topics[broker.port] = made.enter_context(broker.topic(partitions))
            with Client(broker.port) as client:
                calls.await_end_offsets(client, topics[broker.port], partitions, 0)
        for title, added_batches in ("30 KiB", 2), ("240 KiB", 14):
            for broker, _ in itertools.product(brokers(suite).values(), range(added_batches)):
                produce(broker, len(RECORDS))
            measure(f"consuming {title} of each cold partition", consume)
            measure(f"a share group consuming {title} of each cold partition", consume_in_share_group,
                    share_brokers(suite, peers=("before",)))  # As in share_backlog, Kafka is left out.
        measure("searching cold partitions", search)
        measure("producing to cold partitions", produce)


BENCHMARKS = {"cold_partitions": cold_partitions}

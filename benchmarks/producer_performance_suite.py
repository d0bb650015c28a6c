"""Kafka's ProducerPerformance, unthrottled, over 32 partitions."""
import json
import random
import time
from collections.abc import Callable, Mapping
from functools import partial
from pathlib import Path

from contenders import Broker, bare_loop, brokers
from everyday_suite import BARE_LOOP, CPU_PER_RECORD, add_bare_loop_rows, serving_cpu_seconds
from figures import Result, Rounds, add_rows, size
from file_suite import scratch
from harness import Suite, accounted
from java_clients import java_clients

# The modules above have put tests/interop on the path.
import calls
from messages import Client

PARTITIONS = 32


def write_events(path: Path) -> None:
    """Lines of JSON of about 1 KiB, whose names repeat and whose values differ, as an application's events do."""
    chance = random.Random(1)
    with path.open("w") as file:
        for _ in range(5000):
            items = [{"sku": f"SKU-{chance.randrange(10**5):05}", "quantity": chance.randrange(1, 9),
                      "price_cents": chance.randrange(10**4), "currency": "EUR",
                      "state": chance.choice(["reserved", "packed", "shipped"])} for _ in range(9)]
            print(json.dumps({"order": f"{chance.getrandbits(128):032x}", "customer": chance.randrange(10**6),
                              "time_ms": 1_700_000_000_000 + chance.randrange(10**9), "items": items}), file=file)


def produce(suite: Suite, records: int, arguments: list[str], broker: Broker, codec: str = "producer") -> Result:
    with broker.topic(PARTITIONS, configs={"compression.type": codec}) as topic, Client(broker.port) as client:
        began, cpu = time.monotonic(), serving_cpu_seconds(broker)
        java_clients(suite).producer_performance(broker.port, topic, records, arguments)
        seconds = time.monotonic() - began
        broker.await_quiet()
        cpu = serving_cpu_seconds(broker) - cpu
        # The tool only prints the sends that failed.
        if (stored := sum(calls.end_offsets(client, topic, PARTITIONS).values())) != records:
            raise RuntimeError(f"the broker has {stored} of ProducerPerformance's {records} records")
    return {"operations": records, "bytes": 0, "seconds": seconds, "server_cpu_us": cpu * 1e6}


def run_on_new_loop(suite: Suite, run: Callable[[Broker], Result]) -> Result:
    with bare_loop(suite, PARTITIONS) as loop:
        return run(loop)


def run_rounds(suite: Suite, run: Callable[[Broker], Result], others: Mapping[str, Callable[[], Result]]) -> Rounds:
    contenders = brokers(suite, suite.options.everyday_brokers)
    warm_at = time.monotonic() + size(suite, 0, 25, 60)
    while "kafka" in contenders and time.monotonic() < warm_at:
        run(contenders["kafka"])
    turns: dict[str, Callable[[], Result]] = {name: partial(run, broker) for name, broker in contenders.items()}
    turns.update(others)
    return suite.rounds({name: partial(accounted, turn) for name, turn in turns.items()})


def producer_performance(suite: Suite) -> None:
    """What does Kafka's ProducerPerformance cost, unthrottled and at its defaults, over 32 partitions?"""
    java_clients(suite)
    with scratch(suite) as directory:
        write_events(events := Path(directory, "events.json"))
        loads = {"plain": ["--record-size", "1024"]}
        for codec in "zstd", "gzip":
            loads[codec] = ["--payload-file", str(events), "--command-property", f"compression.type={codec}"]
        for title, arguments in loads.items():
            run = partial(produce, suite, size(suite, 1000, 150_000, 500_000), arguments)
            got = run_rounds(suite, run, {BARE_LOOP: partial(run_on_new_loop, suite, run)})
            add_rows(suite, f"ProducerPerformance, {title}", CPU_PER_RECORD, got, kafka=1 / 2)
            add_bare_loop_rows(suite, f"ProducerPerformance, {title}", got)


def topic_compression(suite: Suite) -> None:
    """What does ProducerPerformance cost when the topic's compression.type makes the broker compress its batches?"""
    java_clients(suite)
    with scratch(suite) as directory:
        write_events(events := Path(directory, "events.json"))
        for codec in "zstd", "gzip":
            # Keyed records over many partitions mostly come one to a batch.
            for title, batch_bytes in ("full batches", 16384), ("batches of one record", 1500):
                run = partial(produce, suite, size(suite, 100, 50_000, 200_000),
                              ["--payload-file", str(events), "--command-property", f"batch.size={batch_bytes}"])
                got = run_rounds(suite, partial(run, codec=codec), {})
                add_rows(suite, f"compression.type={codec}, {title}", CPU_PER_RECORD, got, kafka=1)


BENCHMARKS = {"producer_performance": producer_performance, "topic_compression": topic_compression}

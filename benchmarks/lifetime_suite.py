"""A log that runs for years: the cost of compaction and retention, and of many partitions."""
import contextlib
import subprocess
import time
from functools import partial

from before_suite import AT_MOST
from consume_suite import STEADY_PRODUCER, produce_during
from contenders import Broker, await_quiet, brokers, fill, gyred, ours, own_gyred, produce, shared, warm_kafka
from figures import P99, Figure, Result, add_rows, median, size
from file_suite import scratch
from group_load import cpu_seconds
from harness import CLIENT_CORE, Server, Suite, accounted

# The modules above have put tests/interop on the path.
import calls
from messages import Client

PROMPT_CLEANING = ["--log_cleaner_backoff_ms=50", "--log_retention_check_interval_ms=50"]
COMPACT = {"cleanup.policy": "compact"}
CPU_PER_MB = Figure("server CPU us per MB", lambda r: r["server_cpu_us"] / (r["bytes"] / 1e6))


def configure(broker: Broker, topic: str, configs: dict[str, str]) -> None:
    resource = {"resource_type": 2, "resource_name": topic,
                "configs": [{"name": name, "value": value} for name, value in configs.items()]}
    with Client(broker.port) as client:
        calls.succeeded(client.call("IncrementalAlterConfigs", 1, resources=[resource])["responses"][0])


def stored_bytes(broker: Broker, topic: str) -> int:
    while True:
        with contextlib.suppress(FileNotFoundError):  # A file was renamed after the listing.
            return sum(path.stat().st_size for path in broker.segments(topic))


def fill_and_roll(suite: Suite, broker: Broker, topic: str, records: int) -> int:
    """Leaves a closed segment in the page cache, a tenth of its records the last of their keys. Returns its size."""
    def has_rolled() -> bool:
        fill(suite, broker, topic, 1, keys=1)
        return sum(path.suffix == ".log" for path in broker.segments(topic)) > 1

    fill(suite, broker, topic, records, keys=records // 10)
    configure(broker, topic, {"segment.ms": "1"})
    calls.wait_until(has_rolled, "a new segment", seconds=10)
    configure(broker, topic, {"segment.ms": "86400000"})
    subprocess.run(["cat", broker.segments(topic)[0]], stdout=subprocess.DEVNULL, check=True)
    await_quiet(broker.pid)
    return stored_bytes(broker, topic)


def await_shrinking(broker: Broker, topic: str, full_bytes: int) -> None:
    calls.wait_until(lambda: stored_bytes(broker, topic) < 0.12 * full_bytes, "the log to shrink", seconds=60)


def compact(suite: Suite, broker: Broker, records: int) -> Result:
    with broker.topic() as topic:
        full_bytes = fill_and_roll(suite, broker, topic, records)
        began, cpu = time.monotonic(), cpu_seconds(broker.pid)
        configure(broker, topic, COMPACT)
        await_shrinking(broker, topic, full_bytes)
        await_quiet(broker.pid)
        result = {"operations": records, "bytes": full_bytes, "seconds": time.monotonic() - began,
                  "server_cpu_us": (cpu_seconds(broker.pid) - cpu) * 1e6}
        if (kept := stored_bytes(broker, topic) / full_bytes) < 0.09:
            raise RuntimeError(f"compaction kept {kept:.1%} of a log of which a tenth is live")
        return result


def compaction(suite: Suite) -> None:
    """What does it cost to compact 1 GB of 1 KiB records of which a tenth are live?"""
    records = size(suite, 4000, 960_000, 960_000)
    with own_gyred(suite, ours(suite), PROMPT_CLEANING) as broker:
        cleaners = {"ours": broker}
        if "kafka" in suite.options.brokers and (kafka := shared(suite, "kafka")) and kafka.directory:
            cleaners["kafka"] = kafka
            for _ in range(3):  # Warms the JVM's compiler in less time than a whole round takes.
                compact(suite, kafka, records // 5)
        rounds = [{name: accounted(partial(compact, suite, cleaner, records)) for name, cleaner in cleaners.items()}
                  for _ in range(size(suite, 1, 2, 5))]
    add_rows(suite, "compaction", CPU_PER_MB, {name: [each[name] for each in rounds] for name in cleaners}, kafka=1 / 3)


def produce_while_cleaning(suite: Suite, broker: Broker, records: int) -> Result:
    """Produces until a log of `records` is compacted and another has expired."""
    with broker.topic() as compacted, broker.topic() as expired:
        full_bytes = {compacted: fill_and_roll(suite, broker, compacted, records),
                      expired: fill_and_roll(suite, broker, expired, records // 4)}

        def clean() -> None:
            configure(broker, compacted, COMPACT)
            configure(broker, expired, {"retention.ms": "1"})
            for name, count in full_bytes.items():
                await_shrinking(broker, name, count)

        return produce_during(suite, broker, clean)


def cleaning_latency(suite: Suite) -> None:
    """What do the cleaner and retention do to the p99 of a producer of 2,000 records a second?"""
    busy, alone = [], []
    with own_gyred(suite, ours(suite), PROMPT_CLEANING) as broker:
        for _ in range(suite.options.rounds):
            busy.append(produce_while_cleaning(suite, broker, size(suite, 4000, 600_000, 960_000)))
            alone.append(produce(suite, broker, seconds=min(busy[-1]["seconds"], 3), **STEADY_PRODUCER))
    add_rows(suite, "producer beside cleaner and retention", P99, {"busy": busy, "alone": alone},
             f"{median(busy, 'operations'):.0f} records a round", alone=1.2)


def produce_while_deleting(suite: Suite, broker: Broker) -> Result:
    """The time is the same for all brokers, because some file systems discard only after the removal."""
    with broker.topic() as old, Client(broker.port) as client:
        fill(suite, broker, old, size(suite, 4000, 960_000, 960_000))

        def delete() -> None:
            end = time.monotonic() + size(suite, 0.1, 4, 4)
            client.delete_topic(old)
            time.sleep(max(0, end - time.monotonic()))

        return produce_during(suite, broker, delete, acks="all")


def removal_latency(suite: Suite) -> None:
    """What is the p99 of a producer with acks=all in the four seconds after the deletion of a topic of 1 GB?"""
    steady = partial(produce, suite, acks="all", **STEADY_PRODUCER)
    warm_kafka(suite, partial(steady, seconds=3), "steady", 15)
    alone = partial(steady, brokers(suite)[ours(suite)], seconds=size(suite, 0.1, 4, 4))
    turns = {name: partial(produce_while_deleting, suite, broker) for name, broker in brokers(suite).items()}
    add_rows(suite, "producer beside a deletion", P99, suite.rounds({**turns, "alone": alone}), before=AT_MOST)


def add_partitions(suite: Suite, server: Server, topic: str, count: int) -> None:
    """Each partition gets records, since an empty log would be cheaper to hold and to open."""
    with Client(server.port) as client:
        calls.create_topic(client, topic, count)
    suite.run_client("broker_client", server, CLIENT_CORE, mode="produce", topic=topic, connections=count, acks=-1,
                     records=1000 // count, warmup_megabytes=0, megabytes=1)
    await_quiet(server.pid)


def all_have_records(port: int, topics: list[str], count: int) -> bool:
    with Client(port) as client:
        return all(min(calls.end_offsets(client, topic, count).values()) > 0 for topic in topics)


def stop_cleanly(server: Server) -> float:
    began = time.monotonic()
    server.process.terminate()
    if code := server.process.wait(120):
        raise RuntimeError(f"gyred ended with {code} instead of stopping cleanly")
    return time.monotonic() - began


def many_partitions(suite: Suite) -> None:
    """How much memory do 10,000 idle partitions take, and how long is their start after a clean stop?"""
    each, topics = size(suite, 8, 250, 250), [f"wide-{number}" for number in range(size(suite, 2, 40, 40))]
    title, seconds = f"{each * len(topics):,} partitions", []
    with scratch(suite) as directory:
        with gyred(suite, ours(suite), directory) as server:
            add_partitions(suite, server, "narrow", 1)
            with_one = server.resident_bytes()
            for topic in topics:
                add_partitions(suite, server, topic, each)
            growth = max(server.resident_bytes() - with_one, 4096)  # A smoke run may need no new page.
            suite.add(f"{title}, memory", "MB above one partition", [growth / 1e6], None, None, True, "nothing",
                      "after each partition was written to", bound=60)
            stop_seconds = stop_cleanly(server)
        for _ in range(size(suite, 1, 2, 5)):
            began = time.monotonic()
            with gyred(suite, ours(suite), directory) as server:
                calls.wait_until(partial(all_have_records, server.port, topics, each), "the partitions", seconds=30)
                seconds.append(time.monotonic() - began)
                stop_cleanly(server)
    suite.add(f"{title}, start until all are served", "s", seconds, None, None, True, "nothing",
              f"files in the page cache, ListOffsets included; the stop took {stop_seconds:.1f} s", bound=2)


BENCHMARKS = {"compaction": compaction, "cleaning_latency": cleaning_latency, "removal_latency": removal_latency,
              "many_partitions": many_partitions}

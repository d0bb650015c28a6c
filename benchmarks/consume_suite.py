"""The read path beside Apache Kafka, an earlier build and bare sendfile, and its effect on producers."""
import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

from before_suite import AT_MOST, NOT_WORSE
from contenders import Broker, brokers, fill, ours, own_gyred, produce, take_turns
from everyday_suite import serving_cpu_seconds, without
from figures import MB_PER_CPU_SECOND, P50, P99, Figure, Result, add_rows, cpu_per, median, size
from file_suite import make_file, scratch
from harness import CLIENT_CORE, Suite
from java_clients import java_clients

# The modules above have put tests/interop on the path.
import calls
from messages import Client

BARE_SENDFILE = "header + sendfile"
COLD_SENDFILE = "sendfile from the disk"
TAIL_BYTES = 4 << 20
STEADY_PRODUCER = {"rate": 2000, "linger_ms": 0}


def bytes_from_disk(pid: int) -> int:
    return int(re.findall(r"read_bytes: (\d+)", Path(f"/proc/{pid}/io").read_text())[0])


def evict_file(path: Path) -> None:
    with path.open("rb") as file:
        os.fsync(file)
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def evict(broker: Broker, topic: str) -> None:
    for path in broker.segments(topic, ""):
        evict_file(path)


def fetch_sizes(suite: Suite) -> None:
    """What do many fetches of 16 KiB and few of 1 MiB cost beside bare sendfile, all from the page cache?"""
    megabytes = size(suite, 2, 128, 256)
    with scratch(suite) as directory, contextlib.ExitStack() as running:
        peer = running.enter_context(suite.peer("sendfile_server", file=make_file(directory, megabytes << 20),
                                                congestion=""))
        topics = {}
        for broker in brokers(suite).values():
            topics[broker.port] = running.enter_context(broker.topic())
            fill(suite, broker, topics[broker.port], megabytes << 10, batch_records=15)

        def fetch(flags: dict[str, int], broker: Broker) -> Result:
            return suite.client("broker_client", broker, mode="fetch", topic=topics[broker.port], **flags)

        for title, fetch_bytes, total, warming_seconds in (("16 KiB", 16 << 10, megabytes // 2, 25),
                                                           ("1 MiB", 1 << 20, megabytes * 4, 2)):
            flags = {"fetch_bytes": fetch_bytes, "megabytes": total, "warmup_megabytes": total // 16}
            bare = partial(suite.client, "broker_client", peer, mode="ranges", file_bytes=megabytes << 20,
                           **flags | {"megabytes": max(total * 4, 32)})  # CPU time shows in ticks: many are needed.
            got = take_turns(suite, partial(fetch, flags), title, warming_seconds, {BARE_SENDFILE: bare})
            add_rows(suite, f"fetches of {title}", MB_PER_CPU_SECOND, got, before=NOT_WORSE)


def consume_start(suite: Suite) -> None:
    """What does it cost that librdkafka reads a log from its start, for the first time after it was written?"""
    records = size(suite, 3000, 200_000, 1_000_000)
    megabytes = max(records >> 10, 32)

    def run(broker: Broker) -> Result:
        with broker.topic() as topic:
            fill(suite, broker, topic, records)
            return suite.client("rdkafka_client", broker, mode="consume", topic=topic, records=records)

    with (scratch(suite) as directory,
          suite.peer("sendfile_server", file=(file := make_file(directory, megabytes << 20)), congestion="") as peer):
        cached = partial(suite.client, "broker_client", peer, mode="ranges", connections=1,
                         file_bytes=megabytes << 20, warmup_megabytes=0, megabytes=megabytes)

        def cold() -> Result:
            evict_file(Path(file))
            before = bytes_from_disk(peer.pid)
            result = cached()
            return {**result, "cold": (bytes_from_disk(peer.pid) - before) / result["bytes"]}

        got = take_turns(suite, run, "reads", 5, {COLD_SENDFILE: cold, BARE_SENDFILE: cached})
    add_rows(suite, "consume from the start", MB_PER_CPU_SECOND, without(got, BARE_SENDFILE), before=NOT_WORSE)
    # gyred's direct writes leave nothing in the page cache. This row shows what reading from the disk costs.
    add_rows(suite, COLD_SENDFILE, MB_PER_CPU_SECOND, {name: got[name] for name in (COLD_SENDFILE, BARE_SENDFILE)},
             f"the disk read {median(got[COLD_SENDFILE], 'cold'):.0%} of the bytes")


def consume_tail(suite: Suite) -> None:
    """What does it cost to read the 4 MB that were just written, without writing them, beside bare sendfile?"""
    def run(broker: Broker) -> Result:
        with broker.topic() as topic:
            return suite.client("broker_client", broker, mode="tail", topic=topic, records=1000,
                                acks=-1, warmup_megabytes=size(suite, 0, 8, 16), megabytes=size(suite, 3, 96, 512))

    with scratch(suite) as directory, suite.peer("sendfile_server", file=make_file(directory, TAIL_BYTES),
                                                 congestion="") as peer:
        bare = partial(suite.client, "broker_client", peer, mode="ranges", connections=1, file_bytes=TAIL_BYTES,
                       megabytes=size(suite, 32, 384, 2048))
        got = take_turns(suite, run, "reads", 8, {BARE_SENDFILE: bare})
    add_rows(suite, "consume at the tail", MB_PER_CPU_SECOND, got, "",
             **{BARE_SENDFILE: round(1 / 1.1, 3), "before": NOT_WORSE})


def end_to_end(suite: Suite) -> None:
    """How long does a record take from producer to consumer at 200 MB/s, and what do both cost together?"""
    run = partial(produce, suite, mode="relay", rate=200_000_000 // 1024, linger_ms=5, seconds=size(suite, 0.02, 2, 5))
    got = take_turns(suite, run, "relay", 4)
    busy = f"the clients use {median(got[ours(suite)], 'client_cpu_us', 'seconds') / 1e6:.0%} of their core"
    add_rows(suite, "producer to consumer, p99", P99, got, busy, buffered=1.2, before=1.2)
    add_rows(suite, "producer to consumer, p50", P50, got)
    add_rows(suite, "producer and consumer, CPU", MB_PER_CPU_SECOND, got, before=NOT_WORSE)

    got = take_turns(suite, partial(run, acks="all"), "relay", 4)
    add_rows(suite, "producer to consumer, acks=all, p99", P99, got, kafka=1)
    add_rows(suite, "producer and consumer, acks=all, CPU", MB_PER_CPU_SECOND, got)


def light_relay(suite: Suite) -> None:
    """What do 1,000 records a second cost from librdkafka's producer to its consumer, which has no fetch session?"""
    run = partial(produce, suite, mode="relay", acks="all", rate=1000, linger_ms=5, seconds=size(suite, 0.02, 2, 5))
    got = take_turns(suite, run, "light relay", 45)
    add_rows(suite, "librdkafka at 1,000 records a second, CPU", cpu_per("record"), got, before=AT_MOST)
    add_rows(suite, "librdkafka at 1,000 records a second, producer to consumer", P50, got)


def wide_relay(suite: Suite) -> None:
    """What does light_relay's load cost over many partitions, all of which each of librdkafka's fetches names?"""
    def run(partitions: int, min_bytes: int, broker: Broker) -> Result:
        with broker.topic(partitions) as topic:
            return suite.client("rdkafka_client", broker, mode="relay", topic=topic, partitions=partitions, acks="all",
                                rate=1000, linger_ms=5, warmup_seconds=size(suite, 0.01, 2, 4),
                                seconds=size(suite, 0.02, 3, 6), fetch_min_bytes=min_bytes)

    shapes = [(32, 1), (200, 1), (2000, 1), (2000, 16384), (2000, 1 << 20)]
    for partitions, min_bytes in shapes[:1] if suite.options.smoke else shapes:
        got = take_turns(suite, partial(run, partitions, min_bytes), "wide relay", 45)
        title = f"librdkafka over {partitions:,} partitions"
        if min_bytes > 1:
            title += f", fetch.min.bytes={min_bytes}"
        add_rows(suite, f"{title}, CPU", cpu_per("record"), got, before=AT_MOST)
        add_rows(suite, f"{title}, producer to consumer", P50, got)


def cold_reader(suite: Suite) -> None:
    """What does a consumer of cold data, at 100 MB/s, do to the p99 of a producer of 2,000 records a second?"""
    seconds, megabytes = size(suite, 0.05, 1.5, 4), size(suite, 8, 170, 440)
    with own_gyred(suite, ours(suite)) as broker, broker.topic() as topic, ThreadPoolExecutor() as background:
        fill(suite, broker, topic, megabytes * 1500)  # The reader stops short of the bytes that gyred keeps in memory.
        alone = partial(produce, suite, broker, seconds=seconds, **STEADY_PRODUCER)

        def beside_reader() -> Result:
            evict(broker, topic)
            before = bytes_from_disk(broker.pid)
            reader = background.submit(suite.run_client, "broker_client", broker, CLIENT_CORE, mode="fetch",
                                       topic=topic, connections=1, warmup_megabytes=0, megabytes=megabytes,
                                       megabytes_per_second=100)
            result = alone()
            fetched = reader.result()["bytes"]
            return {**result, "cold": (bytes_from_disk(broker.pid) - before) / fetched}

        got = suite.rounds({"beside": beside_reader, "alone": alone})
    add_rows(suite, "producer beside a cold reader", P99, got,
             f"the disk read {median(got['beside'], 'cold'):.0%} of the fetched bytes", alone=1.2)


def produce_during(suite: Suite, broker: Broker, work: Callable[[], None], **flags: Any) -> Result:
    """The figures of a steady producer that runs for as long as `work` takes."""
    with broker.topic() as topic, Client(broker.port) as client:
        command = suite.client_command("rdkafka_client", broker, CLIENT_CORE, topic=topic, warmup_seconds=0.1,
                                       **STEADY_PRODUCER, **flags)
        with subprocess.Popen(command, stdout=subprocess.PIPE) as producer:
            try:
                calls.wait_until(lambda: calls.end_offsets(client, topic, 1)[0] > 0.1 * STEADY_PRODUCER["rate"],
                                 "the end of the producer's warm-up", seconds=30)
                work()
            finally:
                producer.send_signal(signal.SIGINT)
            return json.loads(producer.communicate()[0])


def catch_up(suite: Suite) -> None:
    """How fast does Java's consumer read 64 partitions from the disk, and how long does acks=all take meanwhile?"""
    clients, records, groups = java_clients(suite), size(suite, 1000, 700_000, 2_000_000), itertools.count()

    def run(broker: Broker, topic: str) -> Result:
        result = {"operations": records, "bytes": records * 1024.0}

        def consume() -> None:
            began, cpu = time.monotonic(), serving_cpu_seconds(broker)
            clients.consumer_performance(broker.port, topic, f"catch-up-{next(groups)}", records)
            result.update(seconds=time.monotonic() - began, server_cpu_us=(serving_cpu_seconds(broker) - cpu) * 1e6)

        evict(broker, topic)
        return {**produce_during(suite, broker, consume, acks="all"), **result}

    with contextlib.ExitStack() as topics:
        filled = {}
        for broker in brokers(suite).values():
            filled[broker.port] = topics.enter_context(broker.topic(size(suite, 4, 64, 64)))
            clients.producer_performance(broker.port, filled[broker.port], records, ["--record-size", "1024"])
        got = take_turns(suite, lambda broker: run(broker, filled[broker.port]), "catching up", 15)
    add_rows(suite, "catching up, time", Figure("s", lambda r: r["seconds"]), got, before=AT_MOST)
    add_rows(suite, "catching up, CPU with the producer's", MB_PER_CPU_SECOND, got)
    add_rows(suite, "catching up, a producer's p50", P50, got)
    add_rows(suite, "catching up, a producer's p99", P99, got)


def idle_consumer(suite: Suite) -> None:
    """How long do the calls of Java's consumer take while its fetch waits for records?"""
    def run(broker: Broker) -> Result:
        with broker.topic() as topic:
            began = time.monotonic()
            result = java_clients(suite).time_idle_consumer(broker.port, topic)
            return {**result, "operations": 2, "bytes": 0, "seconds": time.monotonic() - began}

    got = take_turns(suite, run, "idle consumer", 5)
    add_rows(suite, "an idle consumer's endOffsets", Figure("ms", lambda r: r["endOffsets_us"] / 1e3), got)
    add_rows(suite, "an idle consumer's close", Figure("ms", lambda r: r["close_us"] / 1e3), got)


BENCHMARKS = {"fetch_sizes": fetch_sizes, "consume_start": consume_start, "consume_tail": consume_tail,
              "end_to_end": end_to_end, "light_relay": light_relay, "wide_relay": wide_relay,
              "cold_reader": cold_reader, "catch_up": catch_up, "idle_consumer": idle_consumer}

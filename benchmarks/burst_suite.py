"""Moments at which many partitions need the disk at once: unthrottled producers, their backlog after a pause, and
segments that reach their age together."""
import contextlib
import os
import signal
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import disks
from before_suite import AT_MOST
from contenders import Broker, brokers
from everyday_suite import (
    LATENCIES,
    LIMITED_WRITES_PER_SECOND,
    add_latency_row,
    builds_on_a_loop_disk,
    round_count,
    take_turn,
    warm_all,
)
from figures import Figure, Result, Rounds, add_rows, size
from harness import Suite
from lifetime_suite import configure
from transaction_suite import run_load

# The modules above have put tests/interop on the path.
import calls
import kafka_wire as wire
from messages import Client

LIKE_JAVA = ["--workload=produce", "--keys=1000000", "--linger=5ms", "--batch_records=15", "--request_bytes=1048576"]
MB_PER_SECOND = Figure("MB/s", lambda r: r["bytes"] / r["seconds"] / 1e6, False)
DUE_P50 = Figure("ms", lambda r: r["due_p50_us"] / 1e3)


def produce(suite: Suite, rate: int, seconds: float, broker: Broker, topic: str) -> Result:
    # Unthrottled producers first fill a batch for each partition, while the broker idles.
    warmup_seconds = 0 if rate else size(suite, 0, 3, 3)
    # A broker that falls behind is a result, which the latency from the due time shows.
    return run_load(suite, broker, seconds, *LIKE_JAVA, f"--topic={topic}", f"--connections={size(suite, 2, 16, 16)}",
                    f"--rate={rate}", f"--warmup={warmup_seconds}", "--noverify",
                    tolerated="the schedule was not kept")


def take_turns(suite: Suite, contenders: dict[str, Broker], partitions: int,
               turn: Callable[[Broker, str], Result]) -> Rounds:
    def take(broker: Broker, topic: str) -> Result:
        disks.sync_file_system(broker.directory or Path(suite.options.scratch))
        return turn(broker, topic)

    with contextlib.ExitStack() as topics:
        turns = {}
        for name, broker in contenders.items():
            topic = topics.enter_context(broker.topic(size(suite, 4, partitions, partitions)))
            if not suite.options.smoke:
                produce(suite, 10_000, 8, broker, topic)  # A new write-ahead log grows meanwhile.
            turns[name] = partial(take, broker, topic)
        got = suite.warm_rounds(turns, round_count(suite))
    return got


def warm_brokers(suite: Suite) -> dict[str, Broker]:
    contenders = brokers(suite, [name for name in suite.options.everyday_brokers if name != "unsynced"])
    warm_all(suite, contenders)
    return contenders


def builds_on_the_limited_disk(suite: Suite) -> contextlib.AbstractContextManager[dict[str, Broker]]:
    return builds_on_a_loop_disk(suite, (2 << 30) * round_count(suite), LIMITED_WRITES_PER_SECOND)


def saturation(suite: Suite) -> None:
    """How much do 16 unthrottled producers of small batches get through, also on a disk of 3,000 writes a second?"""
    turn = partial(produce, suite, 0, size(suite, 0.1, 4, 8))
    contenders = warm_brokers(suite)
    for partitions in 200, 2000:
        add_rows(suite, f"unthrottled, {partitions:,} partitions", MB_PER_SECOND,
                 take_turns(suite, contenders, partitions, turn), before=1 / AT_MOST)
    with builds_on_the_limited_disk(suite) as builds:
        add_rows(suite, "unthrottled, 2,000 partitions, limited disk", MB_PER_SECOND,
                 take_turns(suite, builds, 2000, turn), before=1 / AT_MOST)


def after_a_pause(suite: Suite) -> None:
    """Does a broker with 2,000 partitions on a disk of 3,000 writes a second catch up after a pause of a second?"""
    second = size(suite, 0.02, 1, 1)

    def turn(broker: Broker, topic: str) -> Result:
        with ThreadPoolExecutor(1) as pool:
            result = pool.submit(produce, suite, 30_000, 14 * second, broker, topic)
            time.sleep(2 * second)
            try:
                os.kill(broker.pid, signal.SIGSTOP)
                time.sleep(second)
            finally:
                os.kill(broker.pid, signal.SIGCONT)
            return result.result()

    with builds_on_the_limited_disk(suite) as builds:
        add_rows(suite, "after a pause, ack p50", DUE_P50, take_turns(suite, builds, 2000, turn))


def check_rolled(broker: Broker, topic: str, partitions: int) -> None:
    if broker.directory and (count := len(broker.segments(topic, ""))) != 2 * partitions:
        raise RuntimeError(f"{count - partitions} of {partitions} partitions have rolled")


def add_ack_p99(suite: Suite, title: str, turn: Callable[[Broker], Result]) -> None:
    contenders = warm_brokers(suite)
    got = suite.warm_rounds({name: partial(turn, broker) for name, broker in contenders.items()}, round_count(suite))
    _, target = LATENCIES["ack p99"]
    add_latency_row(suite, title, "ack p99", got, kafka=target)


def equal_age(suite: Suite) -> None:
    """How late is the everyday load acknowledged while the segments of 2,000 partitions reach segment.ms?"""
    partitions, seconds = size(suite, 4, 2000, 2000), size(suite, 0.1, 40, 40)

    def turn(broker: Broker) -> Result:
        with broker.topic(partitions) as topic, Client(broker.port) as client:
            # An age of about five minutes lets the turn cover the whole default jitter.
            began = time.time() - 250
            calls.produce_to_all(client, topic, partitions, wire.batch([(None, b"")], timestamp=int(began * 1000)))
            if not suite.options.smoke:
                take_turn(suite, broker, topic, 5)
            configure(broker, topic, {"segment.ms": str(int((time.time() + 0.9 * seconds - began) * 1000))})
            result = take_turn(suite, broker, topic, seconds)
            check_rolled(broker, topic, partitions)
        return result

    add_ack_p99(suite, "segments of equal age", turn)


def overdue_rolls(suite: Suite) -> None:
    """How late is the everyday load acknowledged when it returns to 500 partitions that are all past segment.ms?"""
    partitions = size(suite, 4, 500, 500)

    def turn(broker: Broker) -> Result:
        with broker.topic(partitions) as topic, Client(broker.port) as client:
            calls.await_end_offsets(client, topic, partitions, 0)
            yesterday_ms = int(time.time() - 86_400) * 1000
            calls.produce_to_all(client, topic, partitions, wire.batch([(None, b"")], timestamp=yesterday_ms))
            result = take_turn(suite, broker, topic, size(suite, 0.1, 3, 3),
                               after_lead_in=partial(configure, broker, topic, {"segment.ms": "3600000"}))
            check_rolled(broker, topic, partitions)
        return result

    add_ack_p99(suite, "overdue rolls", turn)


BENCHMARKS = {"saturation": saturation, "after_a_pause": after_a_pause, "equal_age": equal_age,
              "overdue_rolls": overdue_rolls}

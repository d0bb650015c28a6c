"""The write path beside Apache Kafka, an earlier build and bare loops."""
import contextlib
import re
from functools import partial
from pathlib import Path
from typing import Any

from before_suite import AT_MOST, NOT_WORSE
from contenders import Broker, await_quiet, ours, own_gyred, produce, take_turns, warm_kafka
from figures import MB_PER_CPU_SECOND, P50, Result, Rounds, add_rows, cpu_per, median, size
from harness import CLIENT_CORE, Suite

CPU_PER_RECORD = cpu_per("record")
ONE_RECORD = {"batch_records": 1, "linger_ms": 0}
BARE_LOOPS = {"buffered": "receive + pwrite", "copy": "receive + copy + direct write",
              "in_place": "receive + direct write in place"}


def batch_note(suite: Suite, got: Rounds) -> str:
    return f"{median(got[ours(suite)], 'batch_records'):.0f} records a batch"


def full_batches(suite: Suite) -> None:
    """What do librdkafka's full batches of 1 KiB records cost, with acks=1 and acks=all?"""
    for acks, factor in (("1", 4), ("all", 1 / 0.3)):
        run = partial(produce, suite, acks=acks, records=size(suite, 3000, 250_000, 1_000_000))
        got = take_turns(suite, run, "batches", 15)
        add_rows(suite, f"full batches of 1 KiB, acks={acks}", MB_PER_CPU_SECOND, got, batch_note(suite, got),
                 kafka=factor, before=NOT_WORSE)


def small_records(suite: Suite) -> None:
    """What does a record of 100 bytes cost in librdkafka's full batches?"""
    run = partial(produce, suite, record_bytes=100, records=size(suite, 30_000, 1_000_000, 5_000_000))
    got = take_turns(suite, run, "batches", 20)
    add_rows(suite, "full batches of 100 B", CPU_PER_RECORD, got, batch_note(suite, got), kafka=1 / 4, before=AT_MOST)


def single_records(suite: Suite) -> None:
    """What does a request of one 1 KiB record cost, 64 under way on one connection, with acks=1 and acks=all?"""
    for acks, factor in (("1", 6), ("all", 3)):
        run = partial(produce, suite, acks=acks, unacknowledged=64, seconds=size(suite, 0.03, 0.5, 2), **ONE_RECORD)
        got = take_turns(suite, run, "requests", 45)
        add_rows(suite, f"one record a request, acks={acks}", CPU_PER_RECORD, got, batch_note(suite, got),
                 kafka=1 / factor, before=AT_MOST)


def lone_records(suite: Suite) -> None:
    """What does a request of one record cost that finds the broker idle (one at a time, acks=1)?"""
    run = partial(produce, suite, unacknowledged=1, seconds=size(suite, 0.03, 0.4, 2), **ONE_RECORD)
    add_rows(suite, "one record at a time, acks=1", CPU_PER_RECORD, take_turns(suite, run, "requests", 45), kafka=1 / 6,
             before=AT_MOST)


def paced_rounds(suite: Suite) -> Rounds:
    """Requests of one record with acks=all, 500 a second."""
    warm_kafka(suite, partial(produce, suite, unacknowledged=64, acks="all", seconds=2, **ONE_RECORD), "requests", 45)
    run = partial(produce, suite, acks="all", rate=500, seconds=size(suite, 0.03, 0.6, 3), **ONE_RECORD)
    return take_turns(suite, run, "requests", 0)


def ack_latency(suite: Suite) -> None:
    """How long does acks=all take at 500 requests a second? gyred syncs each record; Kafka does not."""
    add_rows(suite, "acks=all at 500 a second", P50, paced_rounds(suite), kafka=1.2, before=AT_MOST)


def send_megabytes(suite: Suite, server: Any, **flags: Any) -> Result:
    """Batches of 1 MB, each connection to its own partition and with one request under way."""
    return suite.client("broker_client", server, mode="produce", records=1000, warmup_megabytes=size(suite, 1, 16, 16),
                        megabytes=size(suite, 4, 128, 512), **flags)


def send_to_new_topic(suite: Suite, broker: Broker, connections: int, acks: int) -> Result:
    with broker.topic(connections) as topic:
        return send_megabytes(suite, broker, topic=topic, connections=connections, acks=acks)


def many_producers(suite: Suite) -> None:
    """What does a batch of 1 MB cost while 32 producers send such batches with acks=all?"""
    run = partial(send_to_new_topic, suite, connections=size(suite, 4, 32, 32), acks=-1)
    add_rows(suite, "many producers of 1 MB, acks=all", MB_PER_CPU_SECOND, take_turns(suite, run, "batches", 15),
             before=NOT_WORSE)


def bare_writes(suite: Suite) -> None:
    """What does a batch of 1 MB cost beside loops that only receive and write (one request at a time)?"""
    def to_loop(loop: Any) -> Result:
        result = send_megabytes(suite, loop, connections=1)
        await_quiet(loop.pid)
        return result

    for title, acks in (("1 MB at a time", 1), ("1 MB at a time, acks=all", -1)):
        with contextlib.ExitStack() as running:
            start = partial(suite.peer, "log_writer", directory=suite.options.scratch, durable=acks == -1)
            loops = {name: partial(to_loop, running.enter_context(start(method=method)))
                     for method, name in BARE_LOOPS.items()}
            got = take_turns(suite, partial(send_to_new_topic, suite, connections=1, acks=acks), "batches", 15, loops)
        add_rows(suite, title, MB_PER_CPU_SECOND, got)
        if acks == -1 and "kafka" in got:  # Shows whether the target of full_batches is reachable on this machine.
            for name in BARE_LOOPS.values():
                add_rows(suite, f"{title}, {name}", MB_PER_CPU_SECOND, {name: got[name], "kafka": got["kafka"]})


def status_megabytes(pid: int, name: str) -> float:
    return int(re.findall(rf"{name}:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) * 1024 / 1e6


def write_memory(suite: Suite) -> None:
    """Does memory_limit_bytes hold while 200 producers send 1 MB each, and has an idle broker grown (--before)?"""
    limit, producers = 128 << 20, size(suite, 8, 200, 200)
    flags = [f"--memory_limit_bytes={limit}", "--socket_request_max_bytes=2000000"]
    with own_gyred(suite, ours(suite), flags) as broker, broker.topic(producers) as topic:
        suite.run_client("broker_client", broker, CLIENT_CORE, mode="produce", topic=topic, connections=producers,
                         records=1000, acks=-1, warmup_megabytes=0, megabytes=producers * 4)
        peak = status_megabytes(broker.pid, "VmHWM") - status_megabytes(broker.pid, "RssFile")
        suite.add("peak memory under producers, vs memory_limit_bytes", "MB resident", [peak], [limit / 1e6], 1, True,
                  "the limit", "the whole process but for its program's pages")

    def idle(name: str) -> list[float]:
        with own_gyred(suite, name) as broker, broker.topic():
            await_quiet(broker.pid)
            return [status_megabytes(broker.pid, "VmRSS")]

    suite.add("memory of an idle broker, vs the earlier build", "MB resident", idle(ours(suite)), idle("before"), 1,
              True, "the earlier build", "with one partition; the program's own pages count")


BENCHMARKS = {"single_records": single_records, "lone_records": lone_records, "ack_latency": ack_latency,
              "full_batches": full_batches, "small_records": small_records, "bare_writes": bare_writes,
              "many_producers": many_producers, "write_memory": write_memory}

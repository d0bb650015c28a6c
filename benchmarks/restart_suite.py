"""The pauses that grow with the count of partitions: a creation, a restart, a start after a kill, a DeleteRecords."""
import contextlib
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

import disks
import group_suite
from contenders import gyred, ours_and_peers
from figures import TITLES, Result, size
from file_suite import scratch
from harness import Suite, Unavailable

# The modules above have put tests/interop on the path.
import calls
import kafka_wire as wire
from messages import Client

TOPIC = "wide"
RECORDS = [(None, bytes(1024))] * 5  # Each batch but the first gets an entry in the offset index.


def started(suite: Suite, name: str, directory: str) -> Any:
    if name != "kafka":
        return gyred(suite, name, directory)
    if kafka := group_suite.kafka(suite, directory):
        return kafka
    raise Unavailable("Apache Kafka is missing; leave it out with --brokers")


def produce(client: Any, partitions: int) -> None:
    """One batch of an idempotent producer for each partition, so that a stop has producers to save."""
    batch = wire.batch(RECORDS, producer_id=calls.new_producer_id(client), producer_epoch=0, base_sequence=0)
    calls.produce_to_all(client, TOPIC, partitions, batch)


def run_life(suite: Suite, name: str, partitions: int) -> Result:
    """Each step but the stop ends when every partition has acknowledged a new batch."""
    result: Result = {}

    @contextlib.contextmanager
    def step(title: str) -> Iterator[None]:
        disks.sync_file_system(Path(directory))
        began, (writes, _) = time.monotonic(), disks.written(Path(directory))
        yield
        result[f"{title}, time"] = time.monotonic() - began
        result[f"{title}, disk writes"] = (disks.written(Path(directory))[0] - writes) / partitions

    def serve(batch_count: int) -> None:
        with Client(server.port) as client:
            calls.await_end_offsets(client, TOPIC, partitions, batch_count * len(RECORDS))
            produce(client, partitions)

    with scratch(suite) as directory, contextlib.ExitStack() as running:
        server = running.enter_context(started(suite, name, directory))
        with step("creation"), Client(server.port) as client:
            topic = {"name": TOPIC, "num_partitions": partitions, "replication_factor": 1}
            calls.succeeded(client.call("CreateTopics", 7, topics=[topic])["topics"][0])
            serve(0)
        serve(1)
        with step("stop"):
            server.process.terminate()
            if server.process.wait(300) % 143:  # A JVM reports the signal even after a clean stop.
                raise RuntimeError(f"{TITLES[name]} did not stop cleanly")
        with step("start"):
            server = running.enter_context(started(suite, name, directory))
            serve(2)
        server.process.kill()
        server.process.wait()
        with step("start after a kill"):
            server = running.enter_context(started(suite, name, directory))
            serve(3)
        with step("deletion of all records"), Client(server.port) as client:
            calls.delete_records_of_all(client, TOPIC, range(partitions), -1)
            serve(4)
        server.process.kill()
    return result


def restarts(suite: Suite) -> None:
    """How long do 2,000 partitions take to be created, stopped, started, started after a kill, and emptied?"""
    partitions = size(suite, 20, 2000, 2000)
    first, *others = ours_and_peers(suite)
    got = suite.warm_rounds({name: partial(run_life, suite, name, partitions) for name in (first, *others)},
                            suite.options.rounds)
    for key in got[first][0]:
        if not all(result[key] for results in got.values() for result in results):
            continue  # No block device counts the writes.
        for name in others or ["nothing"]:
            against = TITLES.get(name, name)
            suite.add(f"{key}, vs {against}", "s" if key.endswith("time") else "writes a partition",
                      [result[key] for result in got[first]], [result[key] for result in got.get(name, [])], None, True,
                      against)


BENCHMARKS = {"restarts": restarts}

"""The brokers that take turns under one load: gyred in several settings, an earlier build and Apache
Kafka. Each is started once for all benchmarks of a run, because a JVM takes long to warm up."""
import contextlib
import itertools
import os
import re
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache, partial
from pathlib import Path
from typing import Any

import group_suite
from before_suite import earlier
from broker_suite import start_gyred
from figures import TITLES, Result, Rounds, size
from file_suite import scratch
from group_load import cpu_seconds
from harness import CLIENT_CORE, Suite, Unavailable, accounted

# The modules above have put tests/interop on the path.
import calls
from brokers import as_flags
from messages import Client

KAFKA_SETTINGS = {"log.segment.delete.delay.ms": 100, "log.initial.task.delay.ms": 100, "log.cleaner.backoff.ms": 1000}
GYRED_FLAGS: dict[str, list[str]] = {"default": [], "direct": ["--log_io=direct"], "buffered": ["--log_io=buffered"],
                                     "unsynced": ["--log_flush=none"], "epoll": ["--io_backend=epoll"]}
PROMPT_GROUPS = as_flags(group_suite.SETTINGS)  # A turn's new consumer would else wait 3 s before the turn begins.
_topic_numbers = itertools.count()


@dataclass
class Broker:
    port: int
    pid: int
    directory: Path | None  # None: another program started the broker.
    warmed_seconds: dict[str, float] = field(default_factory=dict)

    @property
    def pids(self) -> list[int]:
        return [self.pid]

    def await_quiet(self) -> None:
        for pid in self.pids:
            await_quiet(pid)

    def segments(self, topic: str, partition: str = "0") -> list[Path]:
        """The record files of a partition ("": of all), also those that are being cleaned or deleted."""
        with contextlib.suppress(FileNotFoundError):
            return sorted(self.directory.glob(f"{topic}-{partition}*/*.log*")) if self.directory else []
        return []

    @contextlib.contextmanager
    def topic(self, partitions: int = 1, *, configs: dict[str, str] | None = None) -> Iterator[str]:
        """A new topic. Its deletion is awaited, so that the next run has the core to itself."""
        name = f"bench-{os.getpid()}-{next(_topic_numbers)}"
        with Client(self.port) as client:
            calls.create_topic(client, name, partitions, {"file.delete.delay.ms": "0"} | (configs or {}))
            try:
                yield name
            finally:
                client.delete_topic(name)
        self.await_removal(name, partitions)

    def await_removal(self, topic: str, partitions: int) -> None:
        deadline = time.monotonic() + 1 + partitions / 100
        while self.segments(topic, "") and time.monotonic() < deadline:
            time.sleep(0.01)
        calls.wait_until(lambda: not any(holds_removed_segment(pid, topic) for pid in self.pids),
                         "the deleted topic's space", pause=0.01)
        self.await_quiet()


class BareLoop(Broker):
    """peers/broker_loop, which has one set of partitions under every name, and no groups."""

    @contextlib.contextmanager
    def topic(self, partitions: int = 1, *, configs: dict[str, str] | None = None) -> Iterator[str]:
        yield "any"


@contextlib.contextmanager
def bare_loop(suite: Suite, partitions: int, syncs: bool = True) -> Iterator[Broker]:
    with suite.peer("broker_loop", directory=suite.options.scratch, partitions=partitions, syncs=syncs) as loop:
        yield BareLoop(loop.port, loop.pid, None)


def holds_removed_segment(pid: int, topic: str) -> bool:
    """gyred frees large files after their removal, which keeps the disk busy but not the core."""
    for descriptor in Path(f"/proc/{pid}/fd").glob("*"):
        with contextlib.suppress(FileNotFoundError):  # The descriptor was closed.
            if re.search(rf"/{topic}-\d.* \(deleted\)$", os.readlink(descriptor)):
                return True
    return False


def await_quiet(pid: int) -> None:
    """Waits, for two seconds at most, until the process uses less than a tenth of a core."""
    for _ in range(100):
        before = cpu_seconds(pid)
        time.sleep(0.02)
        if cpu_seconds(pid) - before < 0.002:
            return


def ours(suite: Suite) -> str:
    return suite.options.brokers[0]


def ours_and_peers(suite: Suite) -> list[str]:
    """The names of --brokers without the further settings of our gyred."""
    peers = ("before", "kafka") if suite.options.before else ("kafka",)
    return [name for name in suite.options.brokers if name in (ours(suite), *peers)]


def gyred(suite: Suite, name: str, directory: str, flags: Sequence[str] = ()) -> Any:
    """A started gyred with its default threads and congestion control, as Kafka has its defaults."""
    if name == "before":
        command = [earlier(suite, "tools/gyred/gyred")]
    else:
        command = [suite.options.gyred, *GYRED_FLAGS[name], *suite.options.flag]
    return start_gyred(name, command, directory, list(flags))


@contextlib.contextmanager
def own_gyred(suite: Suite, name: str, flags: Sequence[str] = ()) -> Iterator[Broker]:
    with scratch(suite) as directory, gyred(suite, name, directory, flags) as server:
        yield Broker(server.port, server.pid, Path(directory))


@cache
def shared(suite: Suite, name: str) -> Broker | None:
    """The run's broker of that name, or None after the report was told the reason."""
    if name != "kafka":
        try:
            return suite.until_the_end.enter_context(own_gyred(suite, name, PROMPT_GROUPS))
        except Unavailable as reason:
            suite.skip(f"rows beside {TITLES[name]}", str(reason))
            return None
    if suite.options.kafka:
        port, pid = map(int, suite.options.kafka.split(":"))
        return Broker(port, pid, None)
    directory = suite.until_the_end.enter_context(scratch(suite))
    if peer := group_suite.kafka(suite, directory, KAFKA_SETTINGS | group_suite.SETTINGS):
        suite.until_the_end.enter_context(peer)
        return Broker(peer.port, peer.pid, Path(peer.directory))
    return None


def brokers(suite: Suite, names: Sequence[str] = ()) -> dict[str, Broker]:
    """The brokers of those names, or of --brokers, that can run here."""
    if not shared(suite, ours(suite)):
        raise Unavailable(f"{TITLES[ours(suite)]} is missing")
    return {name: broker for name in names or suite.options.brokers if (broker := shared(suite, name))}


def warm_kafka(suite: Suite, run: Callable[[Broker], Result], work: str, warming_seconds: float) -> None:
    """Gives Kafka's compiler its time for that kind of `work`, less the time that earlier benchmarks gave."""
    if kafka := brokers(suite).get("kafka"):
        while kafka.warmed_seconds.setdefault(work, 0) < warming_seconds * size(suite, 0, 1, 3):
            began = time.monotonic()
            run(kafka)
            kafka.warmed_seconds[work] += time.monotonic() - began


def take_turns(suite: Suite, run: Callable[[Broker], Result], work: str, warming_seconds: float,
               peers: Mapping[str, Callable[[], Result]] | None = None) -> Rounds:
    """The rounds of all brokers and of `peers`, after `warm_kafka`."""
    warm_kafka(suite, run, work, warming_seconds)
    return suite.rounds({**{name: partial(run, broker) for name, broker in brokers(suite).items()}, **(peers or {})})


def produce(suite: Suite, broker: Broker, **flags: Any) -> Result:
    """One run of librdkafka on a new topic. The result also has the size of a batch from the middle of the run."""
    def run() -> Result:
        with broker.topic() as topic, Client(broker.port) as client:
            result = suite.run_client("rdkafka_client", broker, CLIENT_CORE, topic=topic,
                                      warmup_seconds=size(suite, 0.01, 0.1, 0.3), **flags)
            return {**result, "batch_records": batch_records(client, topic, result["operations"] // 2)}
    return accounted(run)


def batch_records(client: Any, topic: str, offset: int) -> int:
    wanted = {"topic": topic, "partitions": [{"partition": 0, "fetch_offset": offset, "partition_max_bytes": 1}]}
    answer = client.call("Fetch", 4, max_wait_ms=5000, min_bytes=1, topics=[wanted])
    return int.from_bytes(answer["responses"][0]["partitions"][0]["records"][57:61], "big")


def fill(suite: Suite, broker: Broker, topic: str, records: int, sync: bool = True, **flags: Any) -> None:
    """Appends records of 1 KiB. `sync` leaves no dirty page that the kernel would write during a later run."""
    suite.run_client("rdkafka_client", broker, CLIENT_CORE, topic=topic, records=records, acks="all",
                     warmup_seconds=0, seconds=500, **flags)
    for path in broker.segments(topic) if sync else []:
        with contextlib.suppress(FileNotFoundError), path.open("rb") as file:
            os.fsync(file)

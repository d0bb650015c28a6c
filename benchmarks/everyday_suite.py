"""The load that users have: Java's clients at their defaults, and keyed records over many partitions."""
import contextlib
import os
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path

import disks
from backed_memory import memory_report_count
from contenders import PROMPT_GROUPS, BareLoop, Broker, bare_loop, brokers, gyred, ours
from figures import TITLES, Figure, Result, Rounds, add_rows, cpu_per, median, size
from file_suite import scratch
from group_load import cpu_seconds
from harness import Suite, accounted, significant
from java_clients import java_clients

CPU_TARGETS = {4: 1 / 3, 32: 1 / 3, 200: 1 / 2, 2000: 1 / 2}  # By partitions, as a share of Kafka's CPU.
LOAD_BYTES_PER_SECOND = 10_000 * 1024
LIMITED_WRITES_PER_SECOND = 3000
BEHIND_US = 150_000  # A fetch that waits for TCP's probe timer takes 200 ms.
BARE_LOOP = "the bare loop"
UNSYNCED_LOOP = "the loop without syncs"
CPU_PER_RECORD = cpu_per("record")
LATENCIES = {"ack p50": (Figure("ms", lambda r: r["ack_p50_us"] / 1e3), 1.1),
             "ack p99": (Figure("ms", lambda r: r["ack_p99_us"] / 1e3), 1),
             "end-to-end p50": (Figure("ms", lambda r: r["end_to_end_p50_us"] / 1e3), 1.1),
             "end-to-end p99": (Figure("ms", lambda r: r["end_to_end_p99_us"] / 1e3), 1)}


def turn_seconds(suite: Suite) -> float:
    return suite.options.seconds or size(suite, 0.1, 4, 20)


def lead_in_seconds(suite: Suite) -> float:
    return size(suite, 0.01, 0.3, 1)


def round_count(suite: Suite) -> int:
    return suite.options.rounds if suite.options.rounds_given else size(suite, 1, 3, 6)


def serving_cpu_seconds(broker: Broker) -> float:
    """A broker's CPU time without a JVM's compilers, which a Kafka that has run for days no longer needs."""
    compiler_ticks = 0
    for path in (path for pid in broker.pids for path in Path(f"/proc/{pid}/task").glob("*/stat")):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
            name, _, fields = path.read_text().rpartition(")")
            if "CompilerThre" in name:
                compiler_ticks += sum(map(int, fields.split()[11:13]))
    return sum(map(cpu_seconds, broker.pids)) - compiler_ticks / os.sysconf("SC_CLK_TCK")


def take_turn(suite: Suite, broker: Broker, topic: str, seconds: float,
              after_lead_in: Callable[[], None] = lambda: None) -> Result:
    """One run of new clients. The turn begins and ends without dirty pages, so the device's counts hold
    all writes that the broker caused or put off, and no write that another broker put off."""
    clients, directory = java_clients(suite), broker.directory or Path(suite.options.scratch)
    with (clients.in_groups_of("none") if isinstance(broker, BareLoop) else contextlib.nullcontext(),
          clients.opened(broker.port, topic, lead_in_seconds(suite))):
        after_lead_in()
        disks.sync_file_system(directory)
        (writes, written_bytes), cpu = disks.written(directory), serving_cpu_seconds(broker)
        reports_before = memory_report_count()
        result = clients.run(topic, seconds)
    memory_reports = memory_report_count() - reports_before
    broker.await_quiet()
    cpu = serving_cpu_seconds(broker) - cpu
    writes_before_sync, _ = disks.written(directory)
    disks.sync_file_system(directory)
    writes_after, written_bytes_after = disks.written(directory)
    return {**result, "server_cpu_us": cpu * 1e6, "memory_reports": memory_reports,
            "writes_per_second": (writes_after - writes) / seconds,
            "put_off_per_second": (writes_after - writes_before_sync) / seconds,
            "bytes_per_byte": (written_bytes_after - written_bytes) / result["bytes"]}


def warm(suite: Suite, broker: Broker, seconds: float) -> None:
    """Gives the broker that much of the load once in its life, and more while the clients' JVM is cold."""
    def is_cold() -> bool:
        return broker.warmed_seconds.setdefault("everyday", 0) < seconds or java_clients(suite).loaded_seconds < 20

    if not suite.options.smoke and is_cold():
        with broker.topic(32) as topic:
            while is_cold():
                broker.warmed_seconds["everyday"] += take_turn(suite, broker, topic, 10)["seconds"]


def warm_all(suite: Suite, contenders: dict[str, Broker]) -> None:
    for name in sorted(contenders, key=lambda name: name != "kafka"):  # Kafka's long warming serves the clients too.
        warm(suite, contenders[name], size(suite, 0, 50, 150) if name == "kafka" else 10)


def partition_count(suite: Suite, partitions: int) -> int:
    return size(suite, min(partitions, 40), partitions, partitions)


def take_turns(suite: Suite, contenders: dict[str, Broker], partitions: int,
               others: Mapping[str, Callable[[], Result]] | None = None,
               prepare: Callable[[Broker, str], None] | None = None) -> Rounds:
    """The rounds of all contenders, each on one topic that a dropped turn has written to, and of `others`.
    `prepare` gets each new topic."""
    warm_all(suite, contenders)
    with contextlib.ExitStack() as topics:
        turns: dict[str, Callable[[], Result]] = {}
        for name, broker in contenders.items():
            topic = topics.enter_context(broker.topic(partition_count(suite, partitions)))
            if prepare:
                prepare(broker, topic)
            if not suite.options.smoke:
                take_turn(suite, broker, topic, size(suite, 0, 2, 10))
            turns[name] = partial(take_turn, suite, broker, topic, turn_seconds(suite))
        turns.update(others or {})
        got = suite.warm_rounds({name: partial(accounted, turn) for name, turn in turns.items()}, round_count(suite))
    return got


def of_the_others(got: Rounds, describe: Callable[[list[Result]], str]) -> list[str]:
    return [f"{TITLES.get(name, name)}: {describe(got[name])}" for name in list(got)[1:]]


def without(got: Rounds, left_out: str) -> Rounds:
    return {name: results for name, results in got.items() if name != left_out}


def add_bare_loop_rows(suite: Suite, title: str, got: Rounds) -> None:
    """The bare loop in gyred's place, which shows whether a target is reachable on this machine."""
    peers = {name: got[name] for name in ("kafka", UNSYNCED_LOOP) if name in got}
    if BARE_LOOP in got and peers:
        add_rows(suite, f"{title}, CPU of the bare loop", CPU_PER_RECORD, {BARE_LOOP: got[BARE_LOOP], **peers})


def add_disk_rows(suite: Suite, title: str, got: Rounds) -> None:
    first = next(iter(got.values()))
    if not all(result["writes_per_second"] for result in first):
        suite.skip(f"{title}, disk", "the brokers' directory is on no block device that counts its writes")
        return

    def add(name: str, unit: str, key: str, bound: float, *notes: str) -> None:
        others = of_the_others(got, lambda results: f"{significant(median(results, key)):g}")
        suite.add(f"{title}, {name}", unit, [result[key] for result in first], None, None, True, "nothing",
                  "; ".join([*notes, *others]), bound=bound)

    add("disk writes", "writes a second", "writes_per_second", 1000,
        f"{median(first, 'put_off_per_second'):.0f} of them in the sync after the turn")
    add("bytes written", "bytes a byte of the values", "bytes_per_byte", 2.3)


def add_behind_row(suite: Suite, title: str, got: Rounds) -> None:
    def behind(results: list[Result]) -> int:
        return sum(result["final_lag_us"] > BEHIND_US for result in results)

    first = next(iter(got.values()))
    suite.add(f"{title}, consumers that stayed behind", f"of {len(first)} runs", [behind(first)], None, None, True,
              "nothing", "; ".join(of_the_others(got, lambda results: str(behind(results)))), bound=0)


def add_latency_row(suite: Suite, title: str, name: str, got: Rounds, note: str = "", **targets: float) -> None:
    figure, _ = LATENCIES[name]
    reports = max(next(iter(got.values())), key=figure.of)["memory_reports"]
    cause = f"reports of free memory to the host in the worst round: {reports}" if reports else ""
    add_rows(suite, f"{title}, {name}", figure, got, "; ".join(filter(None, [note, cause])), **targets)


def add_latency_rows(suite: Suite, title: str, got: Rounds, note: str = "") -> None:
    for name, (_, target) in LATENCIES.items():
        add_latency_row(suite, title, name, got, note, kafka=target)
    add_behind_row(suite, title, got)


def add_shape_rows(suite: Suite, partitions: int, got: Rounds) -> None:
    title = f"{partitions:,} partitions"
    add_rows(suite, f"{title}, CPU", CPU_PER_RECORD, without(got, UNSYNCED_LOOP), kafka=CPU_TARGETS[partitions],
             unsynced=1.25)
    add_bare_loop_rows(suite, title, got)
    got = without(got, UNSYNCED_LOOP)
    add_disk_rows(suite, title, got)
    busy = f"the clients use {median(next(iter(got.values())), 'client_busy'):.0%} of their core"
    add_latency_rows(suite, title, got, busy)
    if "kafka" in got:
        for name in "ack p50", "ack p99":
            add_latency_row(suite, f"{title}, the bare loop", name, {each: got[each] for each in (BARE_LOOP, "kafka")})


def shape(partitions: int) -> Callable[[Suite], None]:
    def benchmark(suite: Suite) -> None:
        java_clients(suite)  # Without the clients no broker needs to start.
        contenders = brokers(suite, suite.options.everyday_brokers)
        loop = partial(bare_loop, suite, partition_count(suite, partitions))
        with contextlib.ExitStack() as loops:
            contenders[BARE_LOOP] = loops.enter_context(loop())
            if "unsynced" in contenders:
                contenders[UNSYNCED_LOOP] = loops.enter_context(loop(syncs=False))
            add_shape_rows(suite, partitions, take_turns(suite, contenders, partitions))

    benchmark.__doc__ = f"""What do 10,000 keyed records a second over {partitions:,} partitions cost, and how long do
    they take, with Java's producer and consumer at their defaults?"""
    return benchmark


def everyday_epoll(suite: Suite) -> None:
    """What does the everyday load over 32 partitions cost on epoll, as in a container that refuses io_uring?"""
    java_clients(suite)
    peers = [name for name in suite.options.everyday_brokers if name == "kafka"]
    got = take_turns(suite, brokers(suite, ["epoll", "default", *peers]), 32)
    add_rows(suite, "epoll, CPU", CPU_PER_RECORD, got, kafka=1)
    add_latency_rows(suite, "epoll", got)


def load_bytes(suite: Suite) -> int:
    """Twice the records of one broker's rounds, which leaves room for the warming."""
    return int(2 * LOAD_BYTES_PER_SECOND * turn_seconds(suite) * round_count(suite))


@contextlib.contextmanager
def builds_on_a_loop_disk(suite: Suite, bytes_per_build: int, writes_per_second: int = 0,
                          with_earlier: bool = True, file_system: str = "ext4") -> Iterator[dict[str, Broker]]:
    """Our gyred, and the earlier build if wanted, on one file system with a journal.
    0 writes a second set no limit."""
    names = brokers(suite, [name for name in suite.options.everyday_brokers
                            if name == ours(suite) or (with_earlier and name == "before")])
    # gyred sizes its write-ahead log by the volume, so the volume is no smaller than a real one.
    size_bytes = (8 << 30) + len(names) * bytes_per_build
    with (scratch(suite) as directory,
          disks.mounted(disks.make_image(Path(directory), size_bytes, file_system)) as disk,
          contextlib.ExitStack() as made):
        limited = made.enter_context(disks.write_limit(disk, writes_per_second)) if writes_per_second else None
        builds = {}
        for name in names:
            server = made.enter_context(gyred(suite, name, str(disk / name), PROMPT_GROUPS))
            if limited:
                limited.write_text(str(server.pid))
            builds[name] = Broker(server.port, server.pid, disk / name)
        yield builds


def everyday_limited(suite: Suite) -> None:
    """How much later are the records of 200 partitions acknowledged on a disk of 3,000 writes a second?"""
    java_clients(suite)
    with builds_on_a_loop_disk(suite, load_bytes(suite), LIMITED_WRITES_PER_SECOND, with_earlier=False) as builds:
        got = take_turns(suite, {"limited": builds[ours(suite)],
                                 "the free disk": brokers(suite, [ours(suite)])[ours(suite)]}, 200)
    title = "limited disk"
    add_latency_row(suite, title, "ack p50", got, note="", **{"the free disk": 1.5})
    add_latency_row(suite, title, "ack p99", got)
    add_disk_rows(suite, title, got)
    add_behind_row(suite, title, got)


def measure_on(suite: Suite, file_system: str, title: str) -> None:
    java_clients(suite)
    with builds_on_a_loop_disk(suite, load_bytes(suite), file_system=file_system) as contenders:
        got = take_turns(suite, contenders, 2000)
    add_rows(suite, f"{title}, CPU", CPU_PER_RECORD, got)
    add_latency_row(suite, title, "ack p99", got)
    add_disk_rows(suite, title, got)


def everyday_journal(suite: Suite) -> None:
    """How much do 2,000 partitions write to an ext4 with a journal, where a sync may store every changed inode?"""
    measure_on(suite, "ext4", "2,000 partitions with a journal")


def everyday_xfs(suite: Suite) -> None:
    """How much do 2,000 partitions write to an XFS, whose journal stores inodes without their blocks?"""
    measure_on(suite, "xfs", "2,000 partitions on XFS")


# The largest shape comes last, because a broker may go on removing its partitions for a while.
EVERYDAY = {**{f"everyday_{partitions}": shape(partitions) for partitions in (4, 32, 200)},
            "everyday_epoll": everyday_epoll, "everyday_limited": everyday_limited,
            "everyday_journal": everyday_journal, "everyday_xfs": everyday_xfs, "everyday_2000": shape(2000)}

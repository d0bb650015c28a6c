#!/usr/bin/python3
"""The whole life of logs in minutes: rolls, retention, DeleteRecords, compaction, kills and clean stops.

  soak.py GYRED GYRE_LOG [--seconds N] [--seed N] [gyred flags...]

Producers of all codecs and two groups work through every restart. After each round a consumer reads
everything, and history.py judges each offset. gyre_log verifies the files whenever the broker is
down. In the end the idle broker must remove all that is due, also from the disk.

The seed fixes the records and the order of events, but not their timing.
"""
import argparse
import collections
import contextlib
import random
import struct
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "interop"))
import calls  # noqa: E402
from brokers import IMPATIENT, fixed_listener  # noqa: E402
from harness import Gyred, Runner, Skip, TemporaryDirectory, check, check_equal, run_command  # noqa: E402
from history import History, Reading  # noqa: E402
from installed import client_home  # noqa: E402
from messages import Client  # noqa: E402
from traffic import Auditor, Member, Writers, now_ms  # noqa: E402

PARTITIONS, MIN_ROUNDS, SEGMENT_BYTES, OFFSET_OUT_OF_RANGE = 2, 8, 200_000, 1
COMPACTED = {"cleanup.policy": "compact", "delete.retention.ms": 3000}
TOPICS = {
    "aged": {"retention.ms": 4000},
    "sized": {"retention.bytes": 50_000, "compression.type": "uncompressed"},
    "queue": {},  # DeleteRecords follows the commits of this topic's group.
    "table": COMPACTED | {"min.compaction.lag.ms": 1000},
    "window": COMPACTED | {"cleanup.policy": "compact,delete", "retention.ms": 7000, "compression.type": "lz4"},
}
OFFSETS = ("__consumer_offsets", 0)
WRITE_METHODS = ["--log_io=direct", "--log_io=buffered"]  # The first flag of the server, drawn at each start.
FLAGS = [f"--log_segment_bytes={SEGMENT_BYTES}", "--log_roll_ms=700", "--log_retention_check_interval_ms=200",
         "--log_cleaner_backoff_ms=200", "--log_cleaner_min_cleanable_ratio=0.05",
         "--log_cleaner_max_compaction_lag_ms=3000", "--log_segment_delete_delay_ms=300",
         "--group_initial_rebalance_delay_ms=0", "--offsets_topic_num_partitions=1"]


def offset_of(client, place, timestamp):
    error, _, offset = client.list_offset(*place, timestamp)
    check_equal(error, 0, f"{place}: the error of ListOffsets")
    return offset


def measure(client, place):
    """The log's start, end and size. A fetch that retention overtakes must get OFFSET_OUT_OF_RANGE."""
    start, end = offset_of(client, place, -2), offset_of(client, place, -1)
    offset, size_bytes = start, 0
    while offset < end:
        error, _, batches = client.fetch(*place, offset, max_bytes=8 << 20, max_wait_ms=0)
        if error == OFFSET_OUT_OF_RANGE:
            return measure(client, place)
        check(error == 0 and batches, f"{place}: a fetch at {offset} of {end} gets error {error} and no batch")
        position = 0
        while position < len(batches):
            base, length, last_delta = struct.unpack_from(">qi11xi", batches, position)
            position, offset = position + 12 + length, base + last_delta + 1
        size_bytes += position
    return start, end, size_bytes


class Soak:
    def __init__(self, kafka, server, directories, options):
        self.server, self.directories, self.gyre_log = server, directories, options.gyre_log
        self.source, self.events = random.Random(options.seed), collections.Counter()
        self.histories = {(topic, partition): History(f"{topic}-{partition}", configs)
                          for topic, configs in TOPICS.items() for partition in range(PARTITIONS)}
        with self.connect() as client:
            for topic, configs in TOPICS.items():
                calls.create_topic(client, topic, PARTITIONS, {name: str(value) for name, value in configs.items()})
            calls.await_coordinator(client)
            # This single commit must outlast every compaction of the offsets topic.
            calls.commit(client, "queue", {0: 7}, group_id="dormant")
        settings = IMPATIENT | {"bootstrap.servers": f"127.0.0.1:{server.port}"}
        # No batch may exceed a segment.
        self.writers = Writers(kafka, settings | {"batch.size": SEGMENT_BYTES - 10_000}, self.histories, self.source)
        self.members = {topic: Member(kafka, settings, topic) for topic in ("queue", "table")}
        self.auditor = Auditor(kafka, settings)

    def close(self):
        for consumer in (self.auditor, *self.members.values()):
            consumer.close()

    def connect(self):
        return Client(self.server.port)

    def files(self, pattern):
        return [path for directory in self.directories for path in directory.glob(pattern)]

    def work(self, turns):
        for _ in range(turns):
            time.sleep(0.1)
            for member in self.members.values():
                member.work(self.histories)
            for _ in range(8):
                self.writers.send_batch()

    def delete_consumed(self, spared_count):
        for partition, committed in self.members["queue"].committed.items():
            history = self.histories["queue", partition]
            history.deleted_below = max(history.deleted_below, committed - spared_count)
            request = dict(name="queue", partitions=[dict(partition_index=partition, offset=history.deleted_below)])
            with self.connect() as client:
                answer = client.call("DeleteRecords", 2, timeout_ms=180_000, topics=[request])
            calls.succeeded(answer["topics"][0]["partitions"][0])

    def is_compacting(self):
        return any(path.suffix in (".cleaned", ".swap") for path in self.files("*-[0-9]/*.log.*"))

    def stop(self, kills):
        check(self.server.alive(), "the broker ended by itself")
        if kills:
            self.server.kill()
            self.events.update({"kills": 1, "kills inside a compaction": int(self.is_compacting())})
        else:
            check_equal(self.server.stop(180), 0, "exit code")
            self.events["clean stops"] += 1
        code, out, err = run_command([self.gyre_log, "verify", *self.directories], ok=False)
        check(code == 0, f"gyre_log verify ended with {code}: {out} {err}")

    def restart(self):
        if self.source.random() < 0.5:  # A compaction is short, so a blind stop would seldom meet one.
            deadline = time.monotonic() + 0.5
            while not self.is_compacting() and time.monotonic() < deadline:
                time.sleep(0.002)
        else:
            time.sleep(self.source.uniform(0, 0.015))  # The last batches are under way.
        self.stop(kills=self.source.random() < 0.7)
        self.server.flags[0] = self.source.choice(WRITE_METHODS)
        self.server.start()
        with self.connect() as client:
            calls.await_coordinator(client)
            check_equal(calls.committed(client, "dormant"), {0: 7}, "the offsets of the dormant group")
            for member in self.members.values():
                member.check_commits(client)

    def audit(self):
        self.writers.flush()
        for member in self.members.values():
            member.check_received()
        with self.connect() as client:
            readings = {place: Reading(records, *measure(client, place), now_ms())
                        for place, records in self.auditor.read(self.histories).items()}
        for place, reading in readings.items():
            self.histories[place].check(reading)
        return readings

    def round(self):
        self.work(self.source.randint(2, 20))
        self.delete_consumed(self.source.choice((0, 30)))
        self.work(1)
        if self.source.random() < 0.8:
            self.restart()
        self.work(self.source.randint(0, 5))
        self.audit()
        self.events["rounds"] += 1

    def undone_work(self):
        for member in self.members.values():
            member.work(self.histories)
        self.delete_consumed(0)
        for (topic, partition), reading in self.audit().items():
            history = self.histories[topic, partition]
            if overdue := history.overdue():
                yield f"{history.name} still has the offsets {overdue[:5]}"
            if topic == "queue" and reading.start < reading.end:
                yield f"{history.name} is not consumed"
            files = {}
            with contextlib.suppress(FileNotFoundError):
                files = {path.name: path.stat().st_size for path in sorted(self.files(f"{history.name}/*.log*"))}
            sizes = list(files.values())
            if not sizes or sum(sizes) >= reading.size_bytes + 4096:  # A direct write pads its last page.
                yield f"{history.name} serves {reading.size_bytes} bytes from {files}"
            elif reading.size_bytes - sizes[0] >= history.configs.get("retention.bytes", float("inf")):
                yield f"{history.name} exceeds retention.bytes with {files}"
        keys = [record.key for record in self.auditor.read([OFFSETS])[OFFSETS].values()]
        if len(keys) > len(set(keys)):
            yield f"the offsets topic has {len(keys)} records for {len(set(keys))} keys"

    def settle(self):
        undone = []

        def is_settled():
            undone[:] = self.undone_work()
            return not undone
        calls.wait_until(is_settled, undone, pause=0.5)
        self.restart()
        self.audit()
        for directory in self.directories:
            check(any((directory / each.name).exists() for each in self.histories.values()), f"{directory} is unused")
        for history in self.histories.values():
            has_removed = history.expired_tombstone_count if history.name.startswith("table") else history.start
            history.require(has_removed, "the run removed nothing, and so proves nothing")
            self.events.update({"records": history.end, "below the log starts": history.start,
                                "compacted": history.compacted_count,
                                "expired tombstones": history.expired_tombstone_count})


def logs_lose_exactly_the_due_records(kafka, options, flags, scratch):
    directories = [Path(scratch, "first"), Path(scratch, "second")]
    flags = [WRITE_METHODS[0], fixed_listener(), "--log_dirs=" + ",".join(map(str, directories)), *FLAGS, *flags]
    with Gyred(options.gyred, str(directories[0]), flags, start_timeout=180) as server:
        soak = Soak(kafka, server, directories, options)
        deadline = time.monotonic() + options.seconds
        try:
            while time.monotonic() < deadline or soak.events["rounds"] < MIN_ROUNDS:
                soak.round()
            soak.settle()
        except Exception:
            print(f"---- after {dict(soak.events)}; the end of gyred's log:\n{server.stderr()[-4000:]}----")
            raise
        soak.close()
        soak.stop(kills=False)
        errors = [line for line in server.stderr().splitlines() if line.startswith(("E", "F"))]
        check(not errors, f"the broker logged errors: {errors[:3]}")
    return ", ".join(f"{count} {name}" for name, count in soak.events.items())


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("gyred")
    parser.add_argument("gyre_log")
    parser.add_argument("--seconds", type=int, default=120, help=f"of load; at least {MIN_ROUNDS} rounds run")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    options, flags = parser.parse_known_args()
    try:
        sys.path[:0] = map(str, client_home("confluent-kafka").glob("lib/python3*/site-packages"))
    except Skip as reason:
        print(f"SKIP soak: {reason}")
        return 0
    import confluent_kafka
    print(f"seed {options.seed}", flush=True)
    runner = Runner("soak")
    with TemporaryDirectory() as scratch:
        runner.run("soak/logs_lose_exactly_the_due_records", logs_lose_exactly_the_due_records, confluent_kafka,
                   options, flags, scratch)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())

"""A fetch of records that are only on the disk leaves the kernel's read-ahead undisturbed."""
import errno
import itertools
import os
import random
import re
import resource
from functools import partial
from pathlib import Path

import calls
import kafka_wire as wire
from harness import Gyred, Skip, check, check_equal
from held_calls import watching
from messages import Client
from small_produces import handler_schedules
from volumes import Overlay

BATCH = wire.batch([(None, random.Random(1).randbytes(10_000))])  # A file system may compress zeros.
BATCH_COUNT = 400
BATCHES_PER_INDEX_ENTRY = 10
FETCH_BYTES = 1 << 20  # 104 batches


def evict(segment):
    with segment.open("rb") as file:
        os.fsync(file)
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def can_be_cold(segment):
    evict(segment)
    blocks = resource.getrusage(resource.RUSAGE_THREAD).ru_inblock
    segment.read_bytes()
    return resource.getrusage(resource.RUSAGE_THREAD).ru_inblock > blocks


def has_reads_without_a_wait(segment):
    with segment.open("rb") as file:
        file.read(1)
        try:
            return os.preadv(file.fileno(), [bytearray(1)], 0, os.RWF_NOWAIT) == 1
        except OSError as error:
            return error.errno != errno.EOPNOTSUPP


def evict_topic(directory, topic):
    segments = list(Path(directory).glob(f"{topic}-*/*.log"))
    if not any(can_be_cold(segment) for segment in segments):
        raise Skip("the file system reads from no disk")
    for segment in segments:
        evict(segment)


def fetched_offsets(client, offset, isolation=0, max_bytes=FETCH_BYTES):
    error, _, records = client.fetch("t", 0, offset, max_bytes, isolation=isolation)
    check_equal((error, len(records) % len(BATCH)), (0, 0), "the error and the bytes of a cut batch")
    return [batch.base_offset for batch in wire.split_batches(records)]


def check_fetches(binary, directory, backing_directory):
    # The kernel may keep or drop a page against the test's wish, so both kinds of fetch are repeated.
    def hot_fetch_is_full():
        segment.read_bytes()
        return len(fetched_offsets(client, 0)) == FETCH_BYTES // len(BATCH)

    def cold_fetch_ends_at_an_entry(isolation):
        evict(segment)
        return len(fetched_offsets(client, 0, isolation)) % BATCHES_PER_INDEX_ENTRY == 0

    server = Gyred(binary, str(directory))
    with watching(server, "fadvise64") as advice, Client(server.port) as client:
        calls.create_topic(client, "t", configs={"index.interval.bytes": str(BATCHES_PER_INDEX_ENTRY * len(BATCH) - 1)})
        for _ in range(BATCH_COUNT):
            check_equal(client.produce("t", 0, BATCH, acks=-1)[0], 0, "produce")
        segment, = backing_directory.glob("t-0/*.log")
        if not can_be_cold(segment):
            raise Skip("the file system reads from no disk")
        advice_count = len(advice.callers)
        for isolation in (0, 1):
            calls.wait_until(partial(cold_fetch_ends_at_an_entry, isolation), "a cold fetch", seconds=30)
        check(len(advice.callers) > advice_count, "the kernel got no advice")

        offsets = []
        while len(offsets) < BATCH_COUNT:
            evict(segment)
            fetched = fetched_offsets(client, len(offsets))
            check(fetched, "an empty fetch before the log's end")
            offsets += fetched
        check_equal(offsets, list(range(BATCH_COUNT)), "the offsets")
        calls.wait_until(hot_fetch_is_full, "a hot fetch", seconds=30)


def a_cold_fetch_ends_at_an_index_entry_and_asks_for_more_read_ahead(binary, scratch):
    directory = Path(scratch, "cold-fetch")
    check_fetches(binary, directory, directory)


def hot_and_cold_pages_are_told_apart_on_an_overlay(binary, scratch):
    home = Path(scratch, "cold-overlay")
    with Overlay(home) as volume:
        check_fetches(volume.enter(binary), volume.path / "data", home / "upper/data")


def a_network_thread_serves_a_lagging_consumer_only_from_the_cache(binary, scratch):
    def third_fetch(max_bytes, prepare):
        """Returns the wake-ups of handlers, and the reads that may wait, during that fetch."""
        segment.read_bytes()
        offsets = fetched_offsets(client, 0, max_bytes=max_bytes)
        offsets += fetched_offsets(client, len(offsets), max_bytes=max_bytes)
        prepare(segment)
        schedules, read_count = handler_schedules(server), len(reads.callers)
        offsets += fetched_offsets(client, len(offsets), max_bytes=max_bytes)
        check_equal(offsets, list(range(len(offsets))), "the offsets")
        return handler_schedules(server) - schedules, len(reads.callers) - read_count

    directory, sizes = Path(scratch, "lagging-fetch"), (12 << 10, 64 << 10, FETCH_BYTES)
    server = Gyred(binary, str(directory))
    with watching(server, "pread64") as reads, Client(server.port) as client:
        calls.create_topic(client, "t")
        for _ in range(520):  # A block of 512 index entries is then in the file.
            check_equal(client.produce("t", 0, BATCH, acks=-1)[0], 0, "produce")
        segment, = directory.glob("t-0/*.log")
        # Periodic work wakes handlers too, and the kernel may keep or drop a page against the test's wish.
        for size in sizes:
            calls.wait_until(lambda size=size: third_fetch(size, Path.read_bytes)[0] == 0,
                             "a fetch without a handler", seconds=30)
        if not can_be_cold(segment):
            raise Skip("the file system reads from no disk")
        if not has_reads_without_a_wait(segment):
            raise Skip("the file system has no RWF_NOWAIT, so network threads read cached pages with pread")
        for size in sizes:
            calls.wait_until(lambda size=size: all(third_fetch(size, evict)), "a cold fetch on a handler", seconds=30)
        check_equal(reads.network_callers(), [], "the network threads that made a read which may wait")


def a_cold_fetch_of_many_partitions_serves_some_at_a_time(binary, scratch):
    directory, count = Path(scratch, "cold-partitions"), 16
    with Gyred(binary, str(directory)) as server, Client(server.port) as client:
        def fetch(min_bytes=1, max_bytes=50 << 20, offset=0, **session):
            wanted = [dict(partition=index, fetch_offset=offset, partition_max_bytes=FETCH_BYTES)
                      for index in range(count)]
            return client.call("Fetch", 12, max_wait_ms=60_000, min_bytes=min_bytes, max_bytes=max_bytes,
                               topics=[dict(topic="t", partitions=wanted)], **session)

        def served(**fields):
            partitions = fetch(**fields)["responses"][0]["partitions"]
            check_equal({(each["error_code"], each["high_watermark"]) for each in partitions}, {(0, 110)}, "the ends")
            return sum(bool(each["records"]) for each in partitions)

        def evict_all():
            for segment in segments:
                evict(segment)

        def served_cold(**fields):
            evict_all()
            return served(**fields)

        def shortened_fetches_of_a_session_reach_all_partitions():
            session_id, reached = fetch(session_epoch=0)["session_id"], set()
            for epoch in range(1, 5):  # A shortened fetch serves more than four partitions.
                evict_all()
                partitions = fetch(session_id=session_id, session_epoch=epoch)["responses"][0]["partitions"]
                indexes = {each["partition_index"] for each in partitions if each["records"]}
                if len(indexes) == count:  # The kernel has kept the pages.
                    return False
                reached |= indexes
            return len(reached) == count

        def disk_bytes():
            return int(re.search(r"read_bytes: (\d+)", Path(f"/proc/{server.process.pid}/io").read_text())[1])

        def searches_stop_in_a_full_response():
            before = disk_bytes()
            # The offset lies before the last appends, whose positions a segment remembers.
            room = len(BATCH) + 1
            check_equal(served_cold(min_bytes=room, max_bytes=room, offset=100), 1, "partitions with room")
            return FETCH_BYTES < disk_bytes() - before < 12 * FETCH_BYTES

        # Without an index the handler reads through each range, whatever the disk's read-ahead is.
        calls.create_topic(client, "t", count, {"index.interval.bytes": str(2 * FETCH_BYTES)})
        for index, _ in itertools.product(range(count), range(110)):
            check_equal(client.produce("t", index, BATCH, acks=1)[0], 0, "produce")
        calls.wait_until(lambda: set(calls.end_offsets(client, "t", count).values()) == {110}, "the syncs")
        segments = list(directory.glob("t-*/*.log"))
        if not can_be_cold(segments[0]):
            raise Skip("the file system reads from no disk")
        calls.wait_until(lambda: 4 < served_cold() < count, "a shortened fetch", seconds=30)
        calls.wait_until(shortened_fetches_of_a_session_reach_all_partitions, "each partition's turn", seconds=30)
        calls.wait_until(searches_stop_in_a_full_response, "a fetch with few searches", seconds=30)
        check_equal(served_cold(min_bytes=(count - 1) * FETCH_BYTES + 1), count, "partitions for a large min_bytes")
        calls.wait_until(lambda: served() == count, "a whole fetch of cached records", seconds=30)


ALL = [a_cold_fetch_ends_at_an_index_entry_and_asks_for_more_read_ahead,
       hot_and_cold_pages_are_told_apart_on_an_overlay, a_cold_fetch_of_many_partitions_serves_some_at_a_time,
       a_network_thread_serves_a_lagging_consumer_only_from_the_cache]

"""A fetch of records that are only on the disk leaves the kernel's read-ahead undisturbed."""
import contextlib
import os
import resource
from pathlib import Path

import calls
import kafka_wire as wire
from harness import Gyred, Skip, check, check_equal
from held_calls import HeldCalls
from messages import Client

BATCH = wire.batch([(None, bytes(10_000))])
BATCH_COUNT = 400
BATCHES_PER_INDEX_ENTRY = 10


def evict(segment):
    with segment.open("rb") as file:
        os.fsync(file)
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def can_be_cold(segment):
    evict(segment)
    blocks = resource.getrusage(resource.RUSAGE_THREAD).ru_inblock
    segment.read_bytes()
    return resource.getrusage(resource.RUSAGE_THREAD).ru_inblock > blocks


def fetched_offsets(client, offset):
    error, _, records = client.fetch("t", 0, offset)
    check_equal((error, len(records) % len(BATCH)), (0, 0), "the error and the bytes of a cut batch")
    return [batch.base_offset for batch in wire.split_batches(records)]


def a_cold_fetch_ends_at_an_index_entry_and_asks_for_more_read_ahead(binary, scratch):
    def fetches_up_to_an_entry():
        evict(segment)  # A page stays while a socket's buffer refers to it.
        return len(fetched_offsets(client, 0)) % BATCHES_PER_INDEX_ENTRY == 0

    server = Gyred(binary, os.path.join(scratch, "cold-fetch"))
    with HeldCalls("fadvise64") as advice, contextlib.ExitStack() as stack:
        advice.spawn(lambda: stack.enter_context(server))
        client = stack.enter_context(Client(server.port))
        calls.create_topic(client, "t", configs={"index.interval.bytes": str(BATCHES_PER_INDEX_ENTRY * len(BATCH) - 1)})
        for _ in range(BATCH_COUNT):
            check_equal(client.produce("t", 0, BATCH, acks=-1)[0], 0, "produce")
        segment, = Path(server.directory).glob("t-0/*.log")
        if not can_be_cold(segment):
            raise Skip("the file system reads from no disk")
        advice_count = len(advice.callers)
        calls.wait_until(fetches_up_to_an_entry, "a fetch that ends at an index entry", seconds=30)
        check(len(advice.callers) > advice_count, "the kernel got no advice")

        offsets = []
        while len(offsets) < BATCH_COUNT:
            evict(segment)
            fetched = fetched_offsets(client, len(offsets))
            check(fetched, "an empty fetch before the log's end")
            offsets += fetched
        check_equal(offsets, list(range(BATCH_COUNT)), "the offsets")


ALL = [a_cold_fetch_ends_at_an_index_entry_and_asks_for_more_read_ahead]

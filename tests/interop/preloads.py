"""A request over many partitions that are not cached reads several of them from the disk at once."""
import contextlib
import tempfile

import calls
from cold_fetches import BATCH, evict_topic
from harness import Gyred, check, check_equal
from held_calls import watching
from messages import Client
from share_tail_consumers import FLAGS, member_of_topic, places_of

PARTITIONS = 64


@contextlib.contextmanager
def restarted_without_a_cache(binary, scratch, batch_count=2):
    """Yields a client, the watch over the broker's reads, and the data directory."""
    directory = tempfile.mkdtemp(dir=scratch)
    with Gyred(binary, directory) as server, Client(server.port) as client:
        calls.create_topic(client, "t", PARTITIONS)
        for _ in range(batch_count):
            calls.produce_to_all(client, "t", PARTITIONS, BATCH)
    server = Gyred(binary, directory, FLAGS)
    with watching(server, "pread64") as reads, Client(server.port) as client:
        calls.await_end_offsets(client, "t", PARTITIONS, batch_count)
        evict_topic(directory, "t")
        yield client, reads, directory


def fetched_counts(client, offset, max_bytes=1 << 20, min_bytes=1):
    """The batches from each partition."""
    wanted = [dict(partition=index, fetch_offset=offset, partition_max_bytes=max_bytes) for index in range(PARTITIONS)]
    answer = client.call("Fetch", 12, max_wait_ms=60_000, min_bytes=min_bytes, max_bytes=50 << 20,
                         topics=[dict(topic="t", partitions=wanted)])
    return [len(calls.succeeded(each)["records"] or b"") / len(BATCH) for each in answer["responses"][0]["partitions"]]


def a_fetch_reads_several_cold_partitions_at_once(binary, scratch):
    with restarted_without_a_cache(binary, scratch) as (client, reads, directory):
        check_equal(reads.run_with_overlap(fetched_counts, client, 0), [2] * PARTITIONS, "the batches")
        # The segments now remember the second batch, and the connection has reached the tail. A network thread
        # could serve the next fetch without a search.
        fetched_counts(client, 0, max_bytes=len(BATCH))
        fetched_counts(client, 1)
        evict_topic(directory, "t")
        check_equal(reads.run_with_overlap(fetched_counts, client, 1), [1] * PARTITIONS, "the last batches")


def a_fetch_ends_with_the_partitions_that_it_has_preloaded(binary, scratch):
    batch_count = 50  # 32 MB in all, and 8 MiB in 17 partitions
    with restarted_without_a_cache(binary, scratch, batch_count) as (client, _, directory):
        def is_shortened():
            evict_topic(directory, "t")
            counts = fetched_counts(client, 0)
            served = counts.count(batch_count)
            check(served > 10 and not any(counts[served:]), f"the batches of the partitions: {counts}")
            return served < 30

        # The kernel may keep or drop a page against the test's wish.
        calls.wait_until(is_shortened, "a shortened fetch", seconds=30)
        evict_topic(directory, "t")
        check(all(fetched_counts(client, 0, min_bytes=PARTITIONS * batch_count * len(BATCH))), "min_bytes was missed")
        calls.wait_until(lambda: all(fetched_counts(client, 0)), "a whole fetch of cached records", seconds=30)


def long_cold_ranges_do_not_displace_the_preloaded_partitions(binary, scratch):
    with restarted_without_a_cache(binary, scratch, 50) as (client, _, directory):
        for _ in range(200):
            calls.produce_to_all(client, "t", 3, BATCH)
        evict_topic(directory, "t")
        counts = fetched_counts(client, 0)
        check(counts.count(50) > 10, f"the batches of the partitions: {counts}")


def member_at_offset_1(client):
    """The member's share-partitions are loaded, and its session has preloaded nothing."""
    member, loaded = member_of_topic(client, PARTITIONS), []
    for index in range(PARTITIONS):
        member.session_epoch = 0
        loaded += places_of(member.fetch(partitions=[index], max_records=1))
    check_equal(loaded, [(0, index) for index in range(PARTITIONS)], "the first records")
    member.session_epoch = 0
    return member


def a_share_fetch_reads_the_next_cold_partitions_at_once(binary, scratch):
    with restarted_without_a_cache(binary, scratch, 3) as (client, reads, directory):
        def take_two():
            return places_of(member.fetch(partitions=range(PARTITIONS), max_records=2))

        member = member_at_offset_1(client)
        evict_topic(directory, "t")
        check_equal([reads.run_with_overlap(take_two), *(take_two() for _ in range(PARTITIONS - 1))],
                    [[(1, index), (2, index)] for index in range(PARTITIONS)], "the turns")


def a_share_fetch_bounds_its_preload_and_a_later_one_goes_on(binary, scratch):
    with restarted_without_a_cache(binary, scratch, 50) as (client, reads, directory):
        def take(count):
            return [place for _ in range(count)
                    for place in places_of(member.fetch(partitions=range(PARTITIONS), max_records=1))]

        member = member_at_offset_1(client)
        evict_topic(directory, "t")
        first = take(15)  # 8 MiB fill 17 partitions.
        check_equal(first + reads.run_with_overlap(take, PARTITIONS - 15), [(1, index) for index in range(PARTITIONS)],
                    "the turns")
        evict_topic(directory, "t")
        read_count = len(reads.callers)
        check_equal(take(1), [(2, 0)], "the next lap")
        check(len(reads.callers) - read_count < 10, "the same records were preloaded again")


def a_search_by_time_reads_several_cold_partitions_at_once(binary, scratch):
    with restarted_without_a_cache(binary, scratch) as (client, reads, _):
        check_equal(reads.run_with_overlap(calls.offsets_at, client, "t", PARTITIONS, 0),
                    dict.fromkeys(range(PARTITIONS), 0), "the offsets")


def a_search_for_the_largest_time_reads_several_cold_partitions_at_once(binary, scratch):
    with restarted_without_a_cache(binary, scratch) as (client, reads, _):
        wanted = [dict(partition_index=index, current_leader_epoch=-1, timestamp=-3) for index in range(PARTITIONS)]
        answer = reads.run_with_overlap(
            lambda: client.call("ListOffsets", 7, replica_id=-1, topics=[dict(name="t", partitions=wanted)]))
        check_equal([each["offset"] for each in answer["topics"][0]["partitions"]], [0] * PARTITIONS, "the offsets")


def a_produce_reads_the_ends_of_several_cold_partitions_at_once(binary, scratch):
    with restarted_without_a_cache(binary, scratch) as (client, reads, _):
        check_equal(reads.run_with_overlap(calls.produce_to_all, client, "t", PARTITIONS, BATCH), {2},
                    "the offsets")
        check_equal(fetched_counts(client, 2), [1] * PARTITIONS, "the new batches")


ALL = [a_fetch_reads_several_cold_partitions_at_once, a_fetch_ends_with_the_partitions_that_it_has_preloaded,
       long_cold_ranges_do_not_displace_the_preloaded_partitions,
       a_share_fetch_reads_the_next_cold_partitions_at_once, a_share_fetch_bounds_its_preload_and_a_later_one_goes_on,
       a_search_by_time_reads_several_cold_partitions_at_once,
       a_search_for_the_largest_time_reads_several_cold_partitions_at_once,
       a_produce_reads_the_ends_of_several_cold_partitions_at_once]

"""A share consumer at the end of its partitions needs no thread but its network thread."""
import concurrent.futures
import contextlib
import os
import threading

import calls
import kafka_wire as wire
import share_clients
from brokers import as_flags
from harness import Gyred, check, check_equal
from held_calls import watching
from messages import Client
from power_cut import await_room, broker
from small_produces import BATCH, check_pause_after_a_stall, handler_schedules

FLAGS = as_flags(share_clients.SETTINGS)


def first_member(client, partition_count):
    calls.create_topic(client, "t", partition_count)
    return member_of_topic(client, partition_count)


def member_of_topic(client, partition_count):
    topic_id = client.call("Metadata", 12, topics=[dict(name="t")])["topics"][0]["topic_id"]
    calls.await_coordinator(client)
    share_clients.configure(client, "g", share_clients.EARLIEST)
    return share_clients.ShareMember(client, "g", "m", "t", topic_id).enter(partition_count)


def places_of(answer):
    """The offset and the partition of each acquired record."""
    return [(offset, partition["partition_index"]) for partition in share_clients.partitions_of(answer)
            for each in partition["acquired_records"]
            for offset in range(each["first_offset"], each["last_offset"] + 1)]


@contextlib.contextmanager
def share_consumer(server, partition_count=1):
    """Yields a function that relays one record through each partition, and one that acknowledges those records."""
    with Client(server.port) as client:
        member = first_member(client, partition_count)
        indexes, offset = list(range(partition_count)), -1

        def relay():
            nonlocal offset
            offset += 1
            for index in indexes:
                check_equal(client.produce("t", index, BATCH, acks=-1), (0, offset), "produce")
            filled = []
            while len(filled) < partition_count:
                answer = member.fetch(partitions=indexes)
                check_equal(share_clients.acquired(answer), {offset: 1}, "the acquired records")
                filled += [each["partition_index"] for each in share_clients.partitions_of(answer) if each["records"]]
            check_equal(sorted(filled), indexes, "the partitions with records")

        def acknowledge():
            answer = member.acknowledge((offset, offset, share_clients.ACCEPT), partitions=indexes)
            for partition in share_clients.partitions_of(answer):
                calls.succeeded(partition)

        yield relay, acknowledge


@contextlib.contextmanager
def watched_acknowledgements(binary, directory, *flags):
    """Yields the watch over the appends, `relay`, and a function that tells whether a network thread acknowledges."""
    server = Gyred(binary, directory, [*FLAGS, *flags])
    with watching(server, "pwritev") as writes, share_consumer(server) as (relay, acknowledge):
        def is_inline():
            before = len(writes.callers)
            acknowledge()
            return bool(writes.network_callers(before))

        yield writes, relay, is_inline


def a_share_consumer_at_the_tail_wakes_no_handler(binary, scratch):
    def needs_no_handler():
        before = handler_schedules(server)
        relay()
        acknowledge()
        return handler_schedules(server) == before

    with (broker(binary, [os.path.join(scratch, "inline-share")], *FLAGS) as server,
          share_consumer(server, 3) as (relay, acknowledge)):
        await_room(server)
        calls.wait_until(needs_no_handler, "records that are fetched and acknowledged without a handler")


def with_pool_dispatch_or_two_directories_handlers_store_a_share_consumers_state(binary, scratch):
    pooled, first, second = (os.path.join(scratch, "handled-share-" + name) for name in "abc")
    for directory, flag in ((pooled, "--dispatch=pool"), (first, f"--log_dirs={first},{second}")):
        with watched_acknowledgements(binary, directory, flag) as (_, relay, is_inline):
            for _ in range(5):
                relay()
                check(not is_inline(), "a network thread stored an acknowledgement with " + flag)


def after_a_stall_handlers_store_a_share_consumers_state(binary, scratch):
    with watched_acknowledgements(binary, os.path.join(scratch, "stalled-share")) as (writes, relay, is_inline):
        check_pause_after_a_stall(writes, is_inline, prepare=relay)


def no_network_thread_reads_a_file_for_a_share_consumer(binary, scratch):
    server = Gyred(binary, os.path.join(scratch, "share-files"), [*FLAGS, "--log_max_open_files=64"])
    with watching(server, "pread64") as reads, share_consumer(server, 45) as (relay, acknowledge):
        for _ in range(4):
            relay()
            acknowledge()
        check_equal(reads.network_callers(), [], "network threads that read")


def lagging_member(client, lags):
    """A member that has the offset 0 of each partition, and lags by that many records. Partition 0 has the turn."""
    member = first_member(client, len(lags))
    for index in range(len(lags)):
        check_equal(client.produce("t", index, BATCH, acks=-1), (0, 0), "produce")
        check_equal(places_of(member.fetch(partitions=range(len(lags)))), [(0, index)], "the first record")
    for index, lag in enumerate(lags):
        for offset in range(1, 1 + lag):
            check_equal(client.produce("t", index, BATCH, acks=-1), (0, offset), "produce")
    return member


def a_share_consumers_backlog_keeps_its_turn_beside_news(binary, scratch):
    def take_beside_news():
        check_equal(client.produce("t", 3, BATCH, acks=-1)[0], 0, "produce")
        return places_of(member.fetch(max_records=1))

    with Gyred(binary, os.path.join(scratch, "share-turns"), FLAGS) as server, Client(server.port) as client:
        member = lagging_member(client, [3, 3, 3, 0])
        check_equal(places_of(member.fetch(max_records=1)), [(1, 0)], "the first turn")
        # Partition 1 offers records in its turn, and then delivers none.
        calls.delete_records(client, "t", offset=2, partition=1)
        check_equal(take_beside_news(), [(1, 2)], "the answer in the turn of partition 1")
        check_equal(take_beside_news(), [(1, 3)], "the turn of the news")
        check_equal(take_beside_news(), [(2, 0)], "the next lap")


def a_share_consumer_reads_a_backlog_in_turns_and_in_full_answers(binary, scratch):
    with Gyred(binary, os.path.join(scratch, "share-backlog"), FLAGS) as server, Client(server.port) as client:
        member = lagging_member(client, [4] * 12)
        for index in range(12):
            check_equal(places_of(member.fetch(max_records=3)), [(1, index), (2, index), (3, index)], "a whole turn")
        for first in range(0, 12, 3):
            check_equal(places_of(member.fetch(max_records=3)), [(4, first + each) for each in range(3)], "the ends")


def a_nearly_full_share_fetch_tries_only_a_few_more_partitions(binary, scratch):
    large = wire.batch([(None, bytes(10 * len(BATCH)))])
    with Gyred(binary, os.path.join(scratch, "share-full"), FLAGS) as server, Client(server.port) as client:
        member = lagging_member(client, [0] * 12)
        for index in range(12):
            check_equal(client.produce("t", index, BATCH if index in (3, 11) else large, acks=-1)[0], 0, "produce")
        room = len(large) + 2 * len(BATCH)
        # That min_bytes needs a handler. A network thread stops at the first batch that is too large.
        check_equal(places_of(member.fetch(min_bytes=2, max_bytes=room)), [(1, 0), (1, 3)], "the nearly full answer")
        check_equal(places_of(member.fetch()), [(1, index) for index in range(1, 12) if index != 3], "the rest")


def competing_share_consumers_get_each_record_once(binary, scratch):
    def consume(number):
        with Client(server.port) as client:
            member = share_clients.ShareMember(client, "g", f"m{number}", "t", topic_id)
            while not has_ended.is_set():
                # Deadlines and new sessions race with the wake-ups.
                member.session_epoch %= 20 + number
                answer = member.fetch(partitions=range(3), max_wait_ms=number, max_records=1 + number)
                delivered.extend(places_of(answer))

    delivered, has_ended = [], threading.Event()
    sent = [(offset, index) for offset in range(100) for index in range(3)]
    with (Gyred(binary, os.path.join(scratch, "competing-share"), [*FLAGS, "--num_network_threads=3"]) as server,
          Client(server.port) as producer, concurrent.futures.ThreadPoolExecutor(4) as pool):
        topic_id = first_member(producer, 3).topic_id
        consumers = pool.map(consume, range(1, 5))
        try:
            for offset, index in sent:
                check_equal(producer.produce("t", index, BATCH, acks=1), (0, offset), "produce")
            calls.wait_until(lambda: len(delivered) >= len(sent), "all records")
            # A consumer's end releases its records to the others.
            check_equal(sorted(delivered), sent, "the delivered records")
        finally:
            has_ended.set()
            list(consumers)


def a_fetch_that_outlives_its_session_locks_no_record(binary, scratch):
    with (Gyred(binary, os.path.join(scratch, "closed-share"), FLAGS) as server,
          Client(server.port) as client, Client(server.port) as old_connection):
        leaving = first_member(client, 1)
        staying = share_clients.ShareMember(client, "g", "other", "t", leaving.topic_id).enter()
        check_equal(client.produce("t", 0, BATCH, acks=-1), (0, 0), "produce")
        check_equal(share_clients.acquired(leaving.fetch()), {0: 1}, "the first delivery")
        calls.succeeded(staying.poll())
        answer = old_connection.begin("ShareFetch", 2, group_id="g", member_id=leaving.name, max_wait_ms=60_000,
                                      share_session_epoch=leaving.session_epoch, min_bytes=1, max_records=1)
        leaving.session_epoch += 1
        calls.wait_until(lambda: not leaving.acknowledge(topics=[])["error_code"], "the fetch to take its epoch")
        calls.succeeded(leaving.close())
        check_equal(share_clients.acquired(answer()), {}, "the records of the closed session")
        check_equal(share_clients.acquired(staying.fetch()), {0: 2}, "the second delivery")


def a_share_group_with_a_lost_or_outdated_state_is_told_the_remedy(binary, scratch):
    def change_state(api, **fields):
        topics = [dict(topic_id=member.topic_id, partitions=[dict(partition=0, **fields)])]
        calls.succeeded(client.call(api, 0, group_id="g", topics=topics)["results"][0]["partitions"][0])

    with Gyred(binary, os.path.join(scratch, "lost-share"), FLAGS) as server, Client(server.port) as client:
        member = first_member(client, 1)
        change_state("DeleteShareGroupState")
        [partition] = share_clients.partitions_of(member.fetch())
        check("reset its offsets" in partition["error_message"], f"the fetch got {partition}")
        check("cannot load its state of t-0: INVALID_REQUEST. The group has no" in server.stderr(), server.stderr())
        change_state("InitializeShareGroupState", state_epoch=9, start_offset=100)
        calls.wait_until(lambda: member.poll() and "starts at offset 100 of t-0, which ends at 0" in server.stderr(),
                         "the warning")


def no_sync_is_put_off_while_a_share_consumer_waits(binary, scratch):
    with (Gyred(binary, os.path.join(scratch, "gathered-share"), [*FLAGS, "--log_flush_gather_ms=60000"]) as server,
          Client(server.port) as client):
        member = first_member(client, 1)
        for offset in range(3):
            check_equal(client.produce("t", 0, BATCH, acks=1), (0, offset), "produce")
            check_equal(share_clients.acquired(member.fetch(max_wait_ms=50_000)), {offset: 1}, "the acquired records")


ALL = [no_sync_is_put_off_while_a_share_consumer_waits,
       a_share_consumer_reads_a_backlog_in_turns_and_in_full_answers,
       a_nearly_full_share_fetch_tries_only_a_few_more_partitions,
       a_share_consumers_backlog_keeps_its_turn_beside_news,
       competing_share_consumers_get_each_record_once,
       a_fetch_that_outlives_its_session_locks_no_record,
       a_share_group_with_a_lost_or_outdated_state_is_told_the_remedy,
       a_share_consumer_at_the_tail_wakes_no_handler,
       with_pool_dispatch_or_two_directories_handlers_store_a_share_consumers_state,
       after_a_stall_handlers_store_a_share_consumers_state,
       no_network_thread_reads_a_file_for_a_share_consumer]

"""A consumer at the end of its partitions needs no handler, and no read of a partition without news."""
import os

import calls
import kafka_wire as wire
import messages
from harness import Gyred, check, check_equal
from held_calls import watching
from live_flags import metric, metrics
from moving_replicas import await_moved, move_to_other
from power_cut import broker

BATCH = wire.batch([(b"key", b"value")])
WAITING_BYTES = 'gyre_request_item_bytes{state="waiting"}'


def fetch(client, session, epoch, offsets, max_wait_ms=100, min_bytes=1):
    """The session's id, and the partitions of the answer that have records."""
    wanted = [{"partition": index, "fetch_offset": offset, "partition_max_bytes": 1 << 20}
              for index, offset in offsets.items()]
    answer = client.call("Fetch", 11, max_wait_ms=max_wait_ms, min_bytes=min_bytes, session_id=session,
                         session_epoch=epoch, topics=[{"topic": "t", "partitions": wanted}])
    return answer["session_id"], [partition["partition_index"] for topic in answer["responses"]
                                  for partition in topic["partitions"] if partition["records"]]


def a_consumer_at_the_tail_is_served_while_the_only_handler_hangs(binary, scratch):
    server = Gyred(binary, os.path.join(scratch, "tail-consumer"), ["--num_io_threads=1"])
    with watching(server, "fsync", "fdatasync") as syncs:
        with messages.Client(server.port) as consumer, messages.Client(server.port) as admin:
            check_equal(admin.create_topic("t", partitions=3), 0, "CreateTopics")
            for index in range(3):
                check_equal(admin.produce("t", index, BATCH), (0, 0), "produce")
            session, _ = fetch(consumer, 0, 0, {0: 1, 1: 1, 2: 1})
            check_equal(admin.produce("t", 1, BATCH), (0, 1), "produce")
            syncs.hold()
            deletion = admin.begin("DeleteRecords", 1, timeout_ms=60_000, topics=[
                {"name": "t", "partitions": [{"partition_index": 2, "offset": 1}]}])
            thread = syncs.await_held()
            check(thread.startswith("handler"), thread + " syncs")
            check_equal(fetch(consumer, session, 1, {}), (session, [1]), "the fetch while the handler hangs")
            syncs.release()
            deletion()
            check_equal(fetch(consumer, session, 2, {1: 2}), (session, []), "the fetch that times out")


def no_network_thread_reads_a_file_while_descriptors_are_short(binary, scratch):
    server = Gyred(binary, os.path.join(scratch, "tail-files"), ["--log_max_open_files=64"])
    with watching(server, "pread64") as reads, messages.Client(server.port) as client:
        indexes, session = list(range(45)), 0
        check_equal(client.create_topic("t", partitions=len(indexes)), 0, "CreateTopics")
        for epoch in range(5):
            client.call("Produce", 8, acks=-1, timeout_ms=60_000, topic_data=[
                {"name": "t", "partition_data": [{"index": index, "records": BATCH} for index in indexes]}])
            session, filled = fetch(client, session, epoch, dict.fromkeys(indexes, epoch))
            check_equal(sorted(filled), indexes, "the partitions with records")
        check_equal(reads.network_callers(), [], "network threads that read")


def a_consumer_without_a_session_has_only_its_news_read(binary, scratch):
    reads = 'kafka_server_brokertopicmetrics_totalfetchrequests_total{topic="t"}'
    for slots, min_bytes, expected_reads in (1000, 1, 1), (1000, len(BATCH), 1), (0, 1, 40):
        with (broker(binary, [os.path.join(scratch, f"implicit-{slots}-{min_bytes}")],
                     f"--max_incremental_fetch_session_cache_slots={slots}") as server,
              messages.Client(server.port) as client):
            check_equal(client.create_topic("t", partitions=40), 0, "CreateTopics")
            offsets = dict.fromkeys(range(40), 0)
            for _ in range(2):
                check_equal(fetch(client, 0, -1, offsets, min_bytes=min_bytes), (0, []), "the fetch of no record")
            before, session_bytes = metrics(server, reads, "gyre_fetch_implicit_session_bytes")
            check_equal(session_bytes > 0, slots > 0, "whether the broker keeps a session")
            check_equal(client.produce("t", 7, BATCH, acks=-1), (0, 0), "produce")
            check_equal(fetch(client, 0, -1, offsets, max_wait_ms=60_000, min_bytes=min_bytes), (0, [7]),
                        "the fetch of one record")
            check_equal(metrics(server, reads), [before + expected_reads], "partitions read")


def the_resting_partitions_of_an_implicit_session_count_towards_the_memory_limit(binary, scratch):
    with (broker(binary, [os.path.join(scratch, "implicit-memory")]) as server,
          messages.Client(server.port) as client, messages.Client(server.port) as producer):
        names = [letter * 240 for letter in "abcd"]  # Each partition of the session has a copy.
        for name in names:
            calls.create_topic(client, name, 25)
        topics = [{"topic": name, "partitions": [{"partition": index} for index in range(25)]} for name in names]
        for _ in range(2):
            client.call("Fetch", 11, max_wait_ms=1, min_bytes=1, topics=topics)
        calls.wait_until(lambda: metric(server, WAITING_BYTES) == 0, "the answered fetches to end")
        client.begin("Fetch", 11, max_wait_ms=600_000, min_bytes=1 << 20, topics=topics)
        calls.wait_until(lambda: metric(server, WAITING_BYTES) >= 150 * 512, "the waiting fetch to count")
        expect_growth(server, producer, names, 0, 4 * 256)


def expect_growth(server, producer, topics, index, added_bytes):
    grown = metric(server, WAITING_BYTES) + added_bytes
    for topic in topics:
        check_equal(producer.produce(topic, index, BATCH, acks=-1), (0, 0), "produce")
    calls.wait_until(lambda: metric(server, WAITING_BYTES) == grown, "the woken partition to count")


def partitions_that_wake_in_a_clients_session_count_towards_the_memory_limit(binary, scratch):
    with (broker(binary, [os.path.join(scratch, "woken-memory")]) as server,
          messages.Client(server.port) as client, messages.Client(server.port) as producer):
        calls.create_topic(client, "t", 4)
        session, _ = fetch(client, 0, 0, dict.fromkeys(range(4), 0), max_wait_ms=0)
        client.begin("Fetch", 11, max_wait_ms=600_000, min_bytes=4 * len(BATCH), session_id=session, session_epoch=1,
                     topics=[{"topic": "t", "partitions": [{"partition": 3, "partition_max_bytes": 1 << 20}]}])
        calls.wait_until(lambda: metric(server, WAITING_BYTES) > 0, "the waiting fetch to count")
        for index in range(3):
            expect_growth(server, producer, ["t"], index, 2 * 512)
        check_equal(producer.produce("t", 3, BATCH, acks=-1), (0, 0), "produce")
        calls.wait_until(lambda: metric(server, WAITING_BYTES) == 0, "the fetch to end")


def a_waiting_fetch_answers_from_the_segments_that_compaction_has_left(binary, scratch):
    with (broker(binary, [os.path.join(scratch, "compacted-wait")], "--log_cleaner_backoff_ms=300") as server,
          messages.Client(server.port) as client, messages.Client(server.port) as producer):
        calls.create_topic(client, "t", 2, {"cleanup.policy": "compact", "max.compaction.lag.ms": "500"})
        session, _ = fetch(client, 0, 0, {0: 0, 1: 0}, max_wait_ms=0)
        client.begin("Fetch", 11, max_wait_ms=600_000, min_bytes=1000, session_id=session, session_epoch=1)
        check_equal(producer.produce("t", 0, wire.batch([(b"key", b"older"), (b"key", b"newer")]))[0], 0, "produce")
        calls.wait_until(lambda: calls.stored_values(server.port, "t")[0] == ["newer"], "the compaction")
        check_equal(producer.produce("t", 1, wire.batch([(b"key", bytes(1000))]))[0], 0, "produce")
        answer = client.decode("Fetch", 11, client.receive()[1])
        records = answer["responses"][0]["partitions"][0]["records"]
        check(b"newer" in records and b"older" not in records, f"the records are {records}")


def a_waiting_fetch_keeps_its_records_through_a_move_between_directories(binary, scratch):
    directories = [os.path.join(scratch, "moved-wait-" + each) for each in "ab"]
    with (broker(binary, directories) as server,
          messages.Client(server.port) as client, messages.Client(server.port) as admin):
        calls.create_topic(client, "t", 2, {"file.delete.delay.ms": "0"})
        session, _ = fetch(client, 0, 0, {0: 0, 1: 0}, max_wait_ms=0)
        client.begin("Fetch", 11, max_wait_ms=600_000, min_bytes=1000, session_id=session, session_epoch=1)
        check_equal(admin.produce("t", 0, BATCH, acks=-1), (0, 0), "produce")
        await_moved(admin, "t", move_to_other(admin, "t", directories))
        check_equal(admin.produce("t", 1, wire.batch([(b"key", bytes(1000))]))[0], 0, "produce")
        moved = client.decode("Fetch", 11, client.receive()[1])["responses"][0]["partitions"][0]
        check(moved["error_code"] == 0 and b"value" in moved["records"], f"the answer is {moved}")


ALL = [a_waiting_fetch_keeps_its_records_through_a_move_between_directories,
       a_waiting_fetch_answers_from_the_segments_that_compaction_has_left,
       partitions_that_wake_in_a_clients_session_count_towards_the_memory_limit,
       a_consumer_at_the_tail_is_served_while_the_only_handler_hangs,
       no_network_thread_reads_a_file_while_descriptors_are_short,
       a_consumer_without_a_session_has_only_its_news_read,
       the_resting_partitions_of_an_implicit_session_count_towards_the_memory_limit]

"""A consumer at the end of its partitions needs no handler."""
import os

import kafka_wire as wire
import messages
from harness import Gyred, check, check_equal
from held_calls import watching

BATCH = wire.batch([(b"key", b"value")])


def fetch(client, session, epoch, offsets):
    """The session's id, and the partitions of the answer that have records."""
    wanted = [{"partition": index, "fetch_offset": offset, "partition_max_bytes": 1 << 20}
              for index, offset in offsets.items()]
    answer = client.call("Fetch", 11, max_wait_ms=100, min_bytes=1, session_id=session, session_epoch=epoch,
                         topics=[{"topic": "t", "partitions": wanted}])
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


ALL = [a_consumer_at_the_tail_is_served_while_the_only_handler_hangs,
       no_network_thread_reads_a_file_while_descriptors_are_short]

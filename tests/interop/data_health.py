"""What a gyred says of data that is missing, cannot be made or is taken from under it."""
import glob
import os
import re
import resource
import shutil
import stat
import time

import calls
import kafka_wire as wire
import moving_replicas
import several_disks
from admin_pages import AdminGyred, ask
from harness import Gyred, check, check_equal, skip_if_sanitized
from limited import launcher
from messages import Client

KAFKA_STORAGE_ERROR = 56
MAX_TIMESTAMP = -3


def start(binary, scratch, name):
    return AdminGyred(binary, os.path.join(scratch, name), ["--admin_listener=127.0.0.1:0"])


def unwell(server, mention):
    status, text = ask(server, "GET", "/health")
    check_equal(status, 503, "/health: " + text)
    check(re.search(mention, text), "/health does not say why: " + text)
    return text.strip()


def a_topic_has_more_partitions_than_there_are_descriptors(binary, scratch):
    skip_if_sanitized("sanitizers need descriptors themselves, to look into memory and to name functions")
    limited = launcher(os.path.join(scratch, "limited-to-100"), binary, "ulimit -n 100")
    with start(limited, scratch, "few-descriptors") as server:
        with wire.Connection(server.port) as connection:
            check_equal(connection.create_topic("wide", 120), 0, "CreateTopics")
            for index in range(120):
                batch = wire.batch([(None, b"x" * 100)])
                check_equal(connection.produce("wide", index, batch), (0, 0), "produce")
            for index in range(120):
                check_equal(len(connection.read_all("wide", index)), 1, "records")
            check_equal(connection.delete_topic("wide"), 0, "DeleteTopics")
            check_equal(ask(server, "GET", "/health"), (200, "well\n"), "/health when it is gone")
        check_equal(server.stop(), 0, "exit code")


def check_append_without_a_descriptor(binary, directory, value_bytes, log_io):
    count, batch = 16, wire.batch([(None, bytes(value_bytes))])
    flags = ["--log_max_open_files=8", f"--log_io={log_io}"]
    with Gyred(binary, directory, flags) as server, Client(server.port) as client:
        calls.create_topic(client, "t", count, {"segment.bytes": str(1 << 20)})
        for partition in range(count):
            check_equal(client.produce("t", partition, batch, acks=-1)[0], 0, "produce")
        limits = resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        refused = next((n for n in range(count) if client.produce("t", n, batch, acks=-1)[0] == KAFKA_STORAGE_ERROR),
                       None)
        # Deleting all records syncs the segment, and then rolls it.
        topics = [dict(name="t", partitions=[dict(partition_index=1, offset=-1)])]
        [deleted] = client.call("DeleteRecords", 2, topics=topics)["topics"][0]["partitions"]
        resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, limits)
        check_equal(deleted["error_code"], KAFKA_STORAGE_ERROR, "the deletion's error")
        check(refused is not None, "no append got the error that clients retry")
        check_equal(client.produce("t", refused, batch, acks=-1)[:2], (0, 1), "the retry's error and offset")
        check_equal(client.produce("t", 1, batch, acks=-1)[0], 0, "the error after the failed deletion")


def an_append_that_finds_no_descriptor_leaves_its_partition_online(binary, scratch):
    skip_if_sanitized("a sanitizer needs descriptors of its own")
    for value_bytes, log_io in (100, "buffered"), (200_000, "direct"), (600_000, "buffered"):
        check_append_without_a_descriptor(binary, f"{scratch}/no-descriptor-{value_bytes}", value_bytes, log_io)


def a_partition_whose_directory_is_gone_is_not_empty(binary, scratch):
    with start(binary, scratch, "gone") as server:
        with wire.Connection(server.port) as connection:
            for topic in ("lost", "kept"):
                check_equal(connection.create_topic(topic), 0, "CreateTopics")
                check_equal(connection.produce(topic, 0, wire.batch([(None, b"x")])), (0, 0), "produce")
        check_equal(server.stop(), 0, "exit code")
    shutil.rmtree(os.path.join(server.directory, "lost-0"))
    with start(binary, scratch, "gone") as server:
        line = unwell(server, r"lost-0: is missing, but was synced up to 1: .*restore")
        with wire.Connection(server.port) as connection:
            batch = wire.batch([(None, b"y")])
            check_equal(connection.produce("lost", 0, batch)[0], KAFKA_STORAGE_ERROR, "produce")
            check_equal(connection.produce("kept", 0, batch), (0, 1), "produce to the other")
            check_equal(connection.delete_topic("lost"), 0, "DeleteTopics")
            check_equal(connection.create_topic("lost"), 0, "CreateTopics")
            check_equal(connection.produce("lost", 0, batch), (0, 0), "produce to a new one")
        check_equal(ask(server, "GET", "/health"), (200, "well\n"), "/health")
        check_equal(server.stop(), 0, "exit code")
    return line


def a_data_directory_that_is_moved_away_is_named(binary, scratch):
    with start(binary, scratch, "moved") as server:
        os.rename(server.directory, server.directory + "-away")
        line = unwell(server, r"was removed or replaced under this process")
        os.rename(server.directory + "-away", server.directory)
        check_equal(ask(server, "GET", "/health"), (200, "well\n"), "/health when it is back")
        check_equal(server.stop(), 0, "exit code")
    return line


def a_socket_that_a_killed_process_left_is_no_partition(binary, scratch):
    with start(binary, scratch, "left-socket") as server:
        server.kill()
    os.mknod(os.path.join(server.directory, ".takeover-4711"), stat.S_IFSOCK | 0o600)
    with start(binary, scratch, "left-socket") as server:
        check_equal(ask(server, "GET", "/health"), (200, "well\n"), "/health")
        check_equal(server.stop(), 0, "exit code")


def records_return_from_an_unsaved_deletion_with_their_epoch(binary, scratch):
    with start(binary, scratch, "unsaved-deletion") as server, Client(server.port) as client:
        calls.create_topic(client, "t", 1)
        calls.produce_to_all(client, "t", 1, wire.batch([(None, b"value")] * 4))
        calls.delete_records(client, "t", 3)
        check_equal(server.stop(), 0, "exit code")
    os.remove(os.path.join(server.directory, "log-start-offset-checkpoint"))
    with start(binary, scratch, "unsaved-deletion") as server, Client(server.port) as client:
        earliest = dict(name="t", partitions=[dict(partition_index=0, timestamp=-2)])
        first = client.call("ListOffsets", 4, replica_id=-1, topics=[earliest])["topics"][0]["partitions"][0]
        check_equal((first["offset"], first["leader_epoch"]), (0, 0), "the first offset and its epoch")


def a_log_that_ends_among_deleted_records_begins_anew_at_its_start(binary, scratch):
    """As a power cut leaves the log under Kafka, whose DeleteRecords raises the recovery point without a sync."""
    kept_bytes = {"whole": 0, "torn": 65, "zeros": 0}
    with start(binary, scratch, "deleted-end") as server, Client(server.port) as client:
        for topic in kept_bytes:
            calls.create_topic(client, topic, 1)
            calls.produce_to_all(client, topic, 1, wire.batch([(None, b"value")] * 4))
        check_equal(server.stop(), 0, "exit code")
    with open(f"{server.directory}/log-start-offset-checkpoint", "w") as starts:
        starts.write("0\n3\nwhole 0 4\ntorn 0 4\nzeros 0 4\n")
    for topic, size in kept_bytes.items():
        os.truncate(f"{server.directory}/{topic}-0/{0:020}.log", size)
    os.truncate(f"{server.directory}/zeros-0/{0:020}.log", 100)
    for offset in 4, 5:
        with server, Client(server.port) as client:
            for topic in kept_bytes:
                check_equal(client.produce(topic, 0, wire.batch([(None, b"new")])), (0, offset), topic)
                check_equal(calls.stored_values(server.port, topic)[0], ["new"] * (offset - 3), topic)


def a_log_that_shrank_since_a_clean_stop_gets_a_new_leader_epoch(binary, scratch):
    with start(binary, scratch, "shrunk") as server, Client(server.port) as client:
        calls.create_topic(client, "t", 1)
        calls.produce_to_all(client, "t", 1, wire.batch([(None, b"old")]))
        check_equal(server.stop(), 0, "exit code")
    os.truncate(f"{server.directory}/t-0/{0:020}.log", 0)
    os.remove(f"{server.directory}/recovery-point-offset-checkpoint")
    with server, Client(server.port) as client:
        check_equal(client.produce("t", 0, wire.batch([(None, b"new")])), (0, 0), "the answer")
        check_equal([batch.leader_epoch for batch in client.read_all("t", 0)], [1], "leader epochs")


def a_segment_that_was_cut_under_the_broker_is_reported_and_not_skipped(binary, scratch):
    with start(binary, scratch, "cut-segment") as server, Client(server.port) as client:
        calls.create_topic(client, "t", 1, {"segment.bytes": str(1 << 20)})
        for _ in range(2):  # Each batch fills a segment.
            calls.produce_to_all(client, "t", 1, wire.batch([(None, bytes(600_000))]))
        check_equal(server.stop(), 0, "exit code")
    with server, Client(server.port) as client:
        for segment in glob.glob(f"{server.directory}/t-0/*.log"):
            os.truncate(segment, 0)
        began = time.monotonic()
        wanted = dict(topic="t", partitions=[dict(partition=0, fetch_offset=0, partition_max_bytes=1 << 20)])
        [fetched] = client.call("Fetch", 12, topics=[wanted])["responses"][0]["partitions"]
        check_equal(fetched["error_code"], KAFKA_STORAGE_ERROR, "the error of a fetch")
        for timestamp in [0, MAX_TIMESTAMP] * 50:
            wanted = dict(name="t", partitions=[dict(partition_index=0, timestamp=timestamp)])
            [found] = client.call("ListOffsets", 7, replica_id=-1, topics=[wanted])["topics"][0]["partitions"]
            check_equal(found["error_code"], KAFKA_STORAGE_ERROR, f"the error of a search for {timestamp}")
        for text in "t-0: read at offset 0", "t-0: offset by timestamp", "t-0: largest timestamp":
            server.check_limited_line(text, began)


ALL = [
    *several_disks.ALL,
    *moving_replicas.ALL,
    a_socket_that_a_killed_process_left_is_no_partition,
    a_topic_has_more_partitions_than_there_are_descriptors,
    an_append_that_finds_no_descriptor_leaves_its_partition_online,
    a_partition_whose_directory_is_gone_is_not_empty,
    a_data_directory_that_is_moved_away_is_named,
    records_return_from_an_unsaved_deletion_with_their_epoch,
    a_log_that_ends_among_deleted_records_begins_anew_at_its_start,
    a_log_that_shrank_since_a_clean_stop_gets_a_new_leader_epoch,
    a_segment_that_was_cut_under_the_broker_is_reported_and_not_skipped,
]

"""A real gyred frees large removed files in the background, and never under a reader."""
import contextlib
import mmap
import os
import shutil
import socket
import time
from pathlib import Path

import calls
import moving_replicas
from full_disks import LARGE_BATCH, SMALL_BATCH, SmallVolume, lower_retention
from harness import Gyred, Skip, check, check_equal
from held_calls import THREAD_STARTS, watching
from live_flags import metric, thread_directories
from messages import Client

HELD = "gyre_log_directory_reclaiming_bytes"
COPIED = "gyre_log_move_copied_bytes_total"
SEGMENT = "data/%s-0/00000000000000000000.log"
EARLIEST = -2
BATCHES = 100  # three steps
TOPIC_BYTES = BATCHES * len(LARGE_BATCH)
BRIEF = {"segment.bytes": str(6 << 20), "retention.bytes": "1"}


def small_volume(scratch, mount_option):
    if mmap.PAGESIZE != 4096:
        raise Skip("the steps differ with larger pages")
    return SmallVolume(scratch, 96, "ext4", mount_options=[mount_option])


@contextlib.contextmanager
def broker_on(binary, scratch, mount_option, *flags, first=None):
    """Yields a volume, a broker there, a client, and the watch over the broker's truncations."""
    with small_volume(scratch, mount_option) as volume:
        server = volume.broker(binary, "--log_io=buffered", *flags, first=first)
        with watching(server, "ftruncate") as truncations, Client(server.port) as client:
            yield volume, server, client, truncations


def fill(client, topic, count=BATCHES, **configs):
    calls.create_topic(client, topic, configs=configs)
    for _ in range(count):
        check_equal(client.produce(topic, 0, LARGE_BATCH)[0], 0, "the error of a produce")


def leave_free(volume, size_bytes):
    with volume.outside("filler").open("wb") as filler:
        os.posix_fallocate(filler.fileno(), 0, volume.free_bytes() - size_bytes)


def await_freed(server):
    calls.wait_until(lambda: metric(server, HELD) == 0, "the removed files to be freed")


def steps(truncations):
    return truncations.callers.count("log-reclaim")


def a_deleted_topic_is_freed_in_steps_while_the_broker_serves(binary, scratch):
    with broker_on(binary, scratch, "discard") as (volume, server, client, truncations):
        fill(client, "old")
        calls.create_topic(client, "busy")
        with volume.outside(SEGMENT % "old").open("rb"):  # Puts off the steps until they are held.
            check_equal(client.delete_topic("old"), 0, "the error of DeleteTopics")
            truncations.hold()
        calls.wait_until(lambda: steps(truncations) == 1, "the first step")
        truncations.pass_later_calls()
        check_equal(list(volume.outside("data").glob("old-*")), [], "the topic's directories")
        check_equal(metric(server, HELD), TOPIC_BYTES, HELD)
        check_equal(client.produce("busy", 0, LARGE_BATCH)[0], 0, "the error of a produce meanwhile")
        free_bytes = volume.free_bytes()
        truncations.release()
        await_freed(server)
        check_equal(steps(truncations), 3, "steps")
        check(volume.free_bytes() - free_bytes > TOPIC_BYTES / 2, "the space is not free")
        check_equal(server.stop(), 0, "exit code")


def retention_frees_in_steps_too(binary, scratch):
    with broker_on(binary, scratch, "discard") as (_, server, client, truncations):
        fill(client, "brief", **BRIEF, **{"file.delete.delay.ms": "0"})
        calls.wait_until(lambda: steps(truncations) == 2, "the steps of the first segment")
        await_freed(server)


def retention_goes_on_while_many_files_wait_for_their_removal(binary, scratch):
    """Each segment is removed on a thread of its own, so a held start of a thread is a slow removal."""
    count = 30
    server = Gyred(binary, f"{scratch}/slow-removals", ["--log_retention_check_interval_ms=20"])
    with watching(server, *THREAD_STARTS) as starts, Client(server.port) as client:
        for topic, partitions in ("many", count), ("late", 1):
            calls.create_topic(client, topic, partitions)
            calls.produce_to_all(client, topic, partitions, SMALL_BATCH)
        starts.hold("log-retention")
        lower_retention(client, "many")
        starts.await_held()
        lower_retention(client, "late")
        for _ in range(count // 3):
            time.sleep(0.05)
            starts.release_one()
            starts.await_held()
        check_equal(calls.offsets_at(client, "late", 1, time_ms=EARLIEST), {0: 1}, "the start of the later topic")


def a_start_frees_the_files_of_deleted_segments_in_steps(binary, scratch):
    with small_volume(scratch, "discard") as volume:
        with volume.broker(binary) as server, Client(server.port) as client:
            fill(client, "brief", **BRIEF)
            calls.wait_until(volume.outside(SEGMENT % "brief" + ".deleted").exists, "retention")
            check_equal(server.stop(), 0, "exit code")
        with watching(volume.broker(binary), "ftruncate") as truncations:
            calls.wait_until(lambda: steps(truncations) == 2, "the steps of the first segment")


def a_backup_that_reads_or_links_a_removed_segment_gets_all_of_it(binary, scratch):
    with broker_on(binary, scratch, "discard") as (volume, server, client, truncations):
        for topic in ("read", "linked", "unused"):
            fill(client, topic)
        os.link(volume.outside(SEGMENT % "linked"), volume.outside("backup"))
        with volume.outside(SEGMENT % "read").open("rb") as reader:
            for topic in ("read", "linked", "unused"):
                client.delete_topic(topic)
            calls.wait_until(lambda: metric(server, HELD) == TOPIC_BYTES, "all files but the reader's to be closed")
            check_equal(steps(truncations), 3, "steps")
            check_equal(len(reader.read()), TOPIC_BYTES, "the reader's bytes")
            check_equal(volume.outside("backup").stat().st_size, TOPIC_BYTES, "the link's bytes")
            check_equal(server.stop(), 0, "exit code while the reader has the file")


def without_discard_no_file_is_truncated(binary, scratch):
    with broker_on(binary, scratch, "nodiscard") as (volume, server, client, truncations):
        fill(client, "old")
        with volume.outside(SEGMENT % "old").open("rb"):
            client.delete_topic("old")
            check_equal(metric(server, HELD), TOPIC_BYTES, HELD)
        await_freed(server)
        check_equal(steps(truncations), 0, "steps")


def a_disk_that_is_short_of_space_gets_it_back_at_once(binary, scratch):
    with broker_on(binary, scratch, "discard") as (volume, server, client, truncations):
        fill(client, "old")
        leave_free(volume, shutil.disk_usage(volume.outside("")).total // 12)
        with volume.outside(SEGMENT % "old").open("rb"):
            client.delete_topic("old")
            check_equal(metric(server, HELD), 0, HELD)
        calls.wait_until(lambda: volume.free_bytes() > TOPIC_BYTES, "the space")
        check_equal(steps(truncations), 0, "steps")


def no_network_thread_frees_a_file_although_space_is_short(binary, scratch):
    with small_volume(scratch, "nodiscard") as volume:
        server = volume.broker(binary, "--log_io=buffered", "--num_network_threads=1")
        with watching(server, "prctl") as namings, Client(server.port) as client, Client(server.port) as consumer:
            fill(client, "old")
            leave_free(volume, shutil.disk_usage(volume.outside("")).total // 12)
            consumer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
            wanted = dict(partition=0, fetch_offset=0, partition_max_bytes=TOPIC_BYTES)
            answer = consumer.begin("Fetch", 11, max_bytes=TOPIC_BYTES, topics=[dict(topic="old", partitions=[wanted])])
            consumer.socket.recv(1, socket.MSG_PEEK)
            check_equal(client.delete_topic("old"), 0, "the error of DeleteTopics")
            # A new thread has the name of its creator, and names itself before its work.
            namings.hold("processor")
            check_equal(len(answer()["responses"][0]["partitions"][0]["records"]), TOPIC_BYTES, "the fetched bytes")
            namings.await_held()
            client.api_versions()
            check(volume.free_bytes() < TOPIC_BYTES, "the file was freed without the new thread")
            namings.release()
            calls.wait_until(lambda: volume.free_bytes() > TOPIC_BYTES, "the space")
            calls.wait_until(lambda: not thread_directories(server, "gyre-close"), "the thread to end")


def a_deletion_on_a_full_volume_has_made_room_when_it_is_answered(binary, scratch):
    with broker_on(binary, scratch, "nodiscard") as (volume, _, client, _):
        fill(client, "old", 4 * BATCHES)
        volume.take_blocks()
        check_equal(client.delete_topic("old"), 0, "the error of DeleteTopics")
        check_equal(client.create_topic("new"), 0, "the error of CreateTopics")


def a_move_counts_on_the_space_of_removed_files(binary, scratch):
    first = Path(scratch, "reclaiming-first").resolve()
    with broker_on(binary, scratch, "discard", first=first) as (volume, server, client, _):
        for topic, directory, count in (("old", volume.path / "data", BATCHES), ("coming", first, 2 * BATCHES)):
            fill(client, topic, count)
            check_equal(moving_replicas.move(client, topic, str(directory)), 0, "the error of a move")
            moving_replicas.await_moved(client, topic, str(directory))
        await_freed(server)
        # Above the reserve, this is too little for the copy without the removed file's space.
        leave_free(volume, 2 * TOPIC_BYTES)
        with volume.outside(SEGMENT % "old").open("rb"):
            client.delete_topic("old")
            check_equal(metric(server, HELD), TOPIC_BYTES, HELD)
            moving_replicas.throttle(client, 200_000)
            copied = metric(server, COPIED)
            check_equal(moving_replicas.move(client, "coming", str(volume.path / "data")), 0, "the error of a move")
            calls.wait_until(lambda: metric(server, COPIED) > copied, "the copy to begin", seconds=60)
        await_freed(server)
        moving_replicas.throttle(client, None)
        moving_replicas.await_moved(client, "coming", str(volume.path / "data"))


def check_policy(binary, scratch, setting, policy):
    with broker_on(binary, scratch, "nodiscard", f"--log_cleaner_cpu={setting}") as (_, server, client, _):
        fill(client, "old", 20)
        client.delete_topic("old")
        [thread] = thread_directories(server, "log-reclaim")
        calls.wait_until(lambda: os.sched_getscheduler(int(Path(thread).name)) == policy, f"the policy of {setting}")


def the_thread_has_the_priority_of_the_cleaner(binary, scratch):
    check_policy(binary, scratch, "share", os.SCHED_BATCH)
    check_policy(binary, scratch, "idle", os.SCHED_IDLE)


ALL = [a_deleted_topic_is_freed_in_steps_while_the_broker_serves, retention_frees_in_steps_too,
       retention_goes_on_while_many_files_wait_for_their_removal, a_start_frees_the_files_of_deleted_segments_in_steps,
       a_backup_that_reads_or_links_a_removed_segment_gets_all_of_it, without_discard_no_file_is_truncated,
       a_disk_that_is_short_of_space_gets_it_back_at_once, a_move_counts_on_the_space_of_removed_files,
       no_network_thread_frees_a_file_although_space_is_short,
       a_deletion_on_a_full_volume_has_made_room_when_it_is_answered, the_thread_has_the_priority_of_the_cleaner]

"""Partitions whose segments reach their age or their size together."""
import tempfile
import time
from pathlib import Path

import calls
import kafka_wire as wire
from full_disks import KAFKA_STORAGE_ERROR, SmallVolume
from harness import check, check_equal
from held_calls import watching
from messages import Client
from power_cut import broker

PARTITIONS = 64
FOR_EVER = {"retention.ms": "-1"}
DAY_MS = 86_400_000
MESSAGE_TOO_LARGE, INVALID_TIMESTAMP = 10, 32


def batch(size=30_000, days_ago=0, **fields):
    """The default size is too large for a network thread."""
    return wire.batch([(None, bytes(size))], timestamp=int(time.time() * 1000) - days_ago * DAY_MS, **fields)


def roll_count(directory, topic="t"):
    return len(list(Path(directory).glob(f"{topic}-*/*.log"))) - PARTITIONS


def errors_of(client, records):
    return {each["error_code"] for each in calls.try_produce_to_all(client, "t", PARTITIONS, records)}


def segments_of_equal_age_roll_over_five_minutes_unless_a_jitter_is_set(binary, scratch):
    directory, hour_ms = Path(scratch, "equal-age"), 3_600_000
    began_ms = int(time.time() * 1000) - hour_ms
    with broker(binary, [directory]) as server, Client(server.port) as client:
        def count_rolls(topic, configs):
            calls.create_topic(client, topic, PARTITIONS, {"segment.ms": str(hour_ms), **configs})
            for age_ms in 0, hour_ms - 300_000, hour_ms - 150_000, hour_ms + 1:
                calls.produce_to_all(client, topic, PARTITIONS, wire.batch([(None, b"")], timestamp=began_ms + age_ms))
                yield roll_count(directory, topic)

        _, before, halfway, after = count_rolls("spread", {})
        check_equal((before, after), (0, PARTITIONS), "rolls before and after the five minutes")
        check(8 < halfway < PARTITIONS - 8, f"{halfway} of {PARTITIONS} partitions have rolled halfway")
        check_equal(list(count_rolls("exact", {"segment.jitter.ms": "1"})), [0, 0, 0, PARTITIONS], "rolls as in Kafka")


def check_overlapping_rolls(binary, scratch, size, days_ago):
    directory = Path(tempfile.mkdtemp(dir=scratch))
    server = broker(binary, [directory])
    with watching(server, "fsync") as syncs, Client(server.port) as client:
        calls.create_topic(client, "t", PARTITIONS, {**FOR_EVER, "segment.bytes": str(1 << 20)})
        producer = dict(producer_id=calls.new_producer_id(client), producer_epoch=0)
        first, second = batch(size, days_ago, base_sequence=0, **producer), batch(base_sequence=1, **producer)
        calls.produce_to_all(client, "t", PARTITIONS, first)
        check_equal(syncs.run_with_overlap(calls.produce_to_all, client, "t", PARTITIONS, second), {1}, "the offsets")
        check_equal(roll_count(directory), PARTITIONS, "the rolls")
        server.kill()
    with broker(binary, [directory]) as server, Client(server.port) as client:
        calls.await_end_offsets(client, "t", PARTITIONS, 2)
        check_equal(calls.produce_to_all(client, "t", PARTITIONS, second), {1}, "the offsets of a retry")


def a_produce_rolls_several_old_segments_at_once(binary, scratch):
    check_overlapping_rolls(binary, scratch, size=10, days_ago=8)


def a_produce_rolls_several_full_segments_at_once(binary, scratch):
    check_overlapping_rolls(binary, scratch, size=1_030_000, days_ago=0)


def batches_that_are_refused_or_compressed_roll_no_segment_early(binary, scratch):
    directory = Path(tempfile.mkdtemp(dir=scratch))
    with broker(binary, [directory]) as server, Client(server.port) as client:
        calls.create_topic(client, "t", PARTITIONS, {"segment.bytes": str(1 << 20)})
        calls.produce_to_all(client, "t", PARTITIONS, batch())
        check_equal(errors_of(client, batch(days_ago=-8)), {INVALID_TIMESTAMP}, "a batch from the future")
        check_equal(errors_of(client, batch(1_050_000)), {MESSAGE_TOO_LARGE}, "a large batch")
        check(0 not in errors_of(client, batch(length=1 << 30)), "a batch with a false length was stored")
        calls.create_topic(client, "packed", PARTITIONS, {"segment.bytes": str(1 << 20), "compression.type": "lz4"})
        for _ in range(2):
            calls.produce_to_all(client, "packed", 2, batch(1_048_000))
        check_equal((roll_count(directory), roll_count(directory, "packed")), (0, 0), "the rolls")


def rolls_that_find_no_inode_are_made_later(binary, scratch):
    with SmallVolume(scratch, 64, inodes=2000) as volume, volume.broker(binary) as server, \
            Client(server.port) as client:
        calls.create_topic(client, "t", PARTITIONS, FOR_EVER)
        calls.produce_to_all(client, "t", PARTITIONS, batch(days_ago=8))
        volume.take_inodes()
        check_equal(errors_of(client, batch()), {KAFKA_STORAGE_ERROR}, "the errors without inodes")
        volume.give_back()
        check_equal(calls.produce_to_all(client, "t", PARTITIONS, batch()), {1}, "the offsets")
        check_equal(roll_count(volume.outside("data")), PARTITIONS, "the rolls")


def no_roll_takes_room_from_the_reserve(binary, scratch):
    directory = Path(tempfile.mkdtemp(dir=scratch))
    with broker(binary, [directory]) as server, Client(server.port) as client:
        calls.create_topic(client, "t", PARTITIONS, FOR_EVER)
        calls.produce_to_all(client, "t", PARTITIONS, batch(days_ago=8))
    with broker(binary, [directory], f"--log_min_free_bytes={1 << 50}") as server, Client(server.port) as client:
        calls.await_end_offsets(client, "t", PARTITIONS, 1)
        check_equal(errors_of(client, batch()), {KAFKA_STORAGE_ERROR}, "the errors of a full disk")
        check_equal(roll_count(directory), 0, "the rolls")


ALL = [segments_of_equal_age_roll_over_five_minutes_unless_a_jitter_is_set,
       a_produce_rolls_several_old_segments_at_once, a_produce_rolls_several_full_segments_at_once,
       batches_that_are_refused_or_compressed_roll_no_segment_early, rolls_that_find_no_inode_are_made_later,
       no_roll_takes_room_from_the_reserve]

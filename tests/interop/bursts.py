"""A burst of small appends, with which many partitions need the disk at once."""
import struct
from pathlib import Path

import calls
from full_disks import SmallVolume
from harness import check, check_equal
from held_calls import watching
from live_flags import metric
from messages import Client
from power_cut import Orders, await_room, broker, until_power_cut, work_until_power_cut

PARTITIONS = 64
PADDING = bytes(100_000)  # 6 MiB a request, for 4 MiB of buffers


def a_burst_goes_wholly_into_the_write_ahead_log(binary, scratch):
    directory = Path(scratch, "burst")
    with broker(binary, [directory]) as server:
        orders = Orders(server, PARTITIONS)
        work_until_power_cut(server, [directory], orders, rounds=1, padding=PADDING)
        server.start()
        orders.check_kept(server)


def appends_wait_for_a_write_ahead_log_that_stalls(binary, scratch):
    directory = Path(scratch, "burst-held")
    # Only on epoll is the durable write a system call.
    server = broker(binary, [directory], "--io_backend=epoll")
    with watching(server, "pwritev2", "pread64") as disk:
        orders = Orders(server, PARTITIONS)
        with until_power_cut(server, [directory]), Client(server.port) as client:
            disk.hold()
            orders.produce(client, PADDING, acks=1)
            disk.release_until("handler")
            orders.produce(client, acks=1)  # These appends join a range that the handler is reading.
            disk.release()
            orders.work(server, rounds=1)
            check(metric(server, "gyre_log_wal_deferrals_total") > PARTITIONS, "few appends have waited")
        server.start()
        orders.check_kept(server)


def a_waiting_append_whose_offset_was_lost_takes_its_partition_offline(binary, scratch):
    directory = Path(scratch, "burst-damaged")
    server = broker(binary, [directory], "--io_backend=epoll")
    with watching(server, "pwritev2", "pread64") as disk, Client(server.port) as client:
        orders = Orders(server, PARTITIONS)
        await_room(server)
        disk.hold()
        orders.produce(client, PADDING, acks=1)
        disk.release_until("handler")
        orders.produce(client, acks=1)
        orders.produce(client, acks=1)
        with open(directory / "orders-0" / f"{0:020}.log", "r+b") as segment:
            _, first_batch_bytes = struct.unpack(">qi", segment.read(12))
            segment.seek(12 + first_batch_bytes)
            segment.write(bytes(8))  # No checksum covers the second batch's offset.
        disk.release()
        calls.wait_until(lambda: metric(server, "kafka_server_replicamanager_offlinereplicacount") == 1,
                         "one partition to go offline")


def count_hanging_syncs(binary, scratch, directory_count):
    """The lazy syncs that have begun when 80 % and 91 % of the write-ahead logs are used."""
    with SmallVolume(scratch, 80, inodes=1000) as volume:  # Each log takes 4 MiB.
        # Only on epoll are the syncs system calls.
        server = broker(volume.enter(binary), [volume.path / str(n) for n in range(directory_count)],
                        "--io_backend=epoll")
        with watching(server, "fdatasync", "msync") as syncs, Client(server.port) as client:
            orders = Orders(server, PARTITIONS)
            orders.produce(client)
            before = metric(server, "gyre_log_syncs")
            # After a minute a handler syncs the leader epochs, and appends would wait for that.
            syncs.hold("gyre-file")
            for share in 0.8, 0.91:
                while metric(server, "gyre_log_wal_used_bytes") < share * directory_count * (4 << 20):
                    orders.produce(client, bytes(1000))
                yield metric(server, "gyre_log_syncs") - before


def more_segments_are_synced_at_once_while_the_write_ahead_log_is_nearly_full(binary, scratch):
    check_equal(list(count_hanging_syncs(binary, scratch, 1)), [4, 12], "syncs under way")


def a_nearly_full_write_ahead_log_leaves_the_workers_to_other_directories(binary, scratch):
    check_equal(list(count_hanging_syncs(binary, scratch, 2)), [8, 8], "syncs under way")


ALL = [a_burst_goes_wholly_into_the_write_ahead_log, appends_wait_for_a_write_ahead_log_that_stalls,
       a_waiting_append_whose_offset_was_lost_takes_its_partition_offline,
       more_segments_are_synced_at_once_while_the_write_ahead_log_is_nearly_full,
       a_nearly_full_write_ahead_log_leaves_the_workers_to_other_directories]

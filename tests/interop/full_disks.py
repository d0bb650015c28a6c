"""A full disk always has a way out: starts, deletions and retention on small volumes, and a soak."""
import concurrent.futures
import contextlib
import errno
import itertools
import os
import shutil
import tempfile
import time
from pathlib import Path

import calls
import kafka_wire as wire
import moving_replicas
import power_cut
import raw_clients
import share_clients
import share_tail_consumers
from admin_pages import ask
from harness import check, check_equal
from messages import Client
from volumes import Overlay, Volume, make_ext4

COORDINATOR_NOT_AVAILABLE, OUT_OF_ORDER_SEQUENCE_NUMBER, KAFKA_STORAGE_ERROR = 15, 45, 56
NOT_LEADER_OR_FOLLOWER = 6  # stands for the storage error in old versions of Fetch
TOPIC_RESOURCE = 2
LARGE_BATCH = wire.batch([(None, b"x" * 100_000)])
SMALL_BATCH = wire.batch([(None, b"x")])


class SmallVolume(Volume):
    """A tmpfs, or an ext4 without blocks for root, that another program can fill."""

    def __init__(self, scratch, mebibytes, kind="tmpfs", inodes=400, mount_options=()):
        home = Path(tempfile.mkdtemp(dir=scratch)).resolve()
        if kind == "tmpfs":
            super().__init__(home / "volume", "-t", "tmpfs", "-o", f"size={mebibytes}m,nr_inodes={inodes}", "none")
            return
        make_ext4(home / "image", f"{mebibytes}M", "-m", "0", "-N", str(inodes))
        super().__init__(home / "volume", "-o", ",".join(["loop", *mount_options]), home / "image")

    def broker(self, binary, *flags, first=None):
        """A broker on this volume, with its metadata log in the directory `first` if that is given."""
        directories = [first, self.path / "data"] if first else [self.path / "data"]
        return power_cut.broker(self.enter(binary), directories, "--log_retention_check_interval_ms=50", *flags)

    def free_bytes(self):
        return shutil.disk_usage(self.outside("")).free

    def take_blocks(self):
        with open(self.outside("filler"), "ab", buffering=0) as filler:
            # A sync ends the generous estimates of delayed allocation.
            for size in (1 << 20, 4096, 4096):
                with until_full():
                    for _ in range(1 << 16):
                        filler.write(bytes(size))
                os.fsync(filler.fileno())

    def take_inodes(self):
        with until_full():
            for _ in range(1 << 16):
                os.close(tempfile.mkstemp(prefix="filler", dir=self.outside(""))[0])

    def give_back(self):
        for filler in self.outside("").glob("filler*"):
            filler.unlink()


@contextlib.contextmanager
def until_full():
    try:
        yield
    except OSError as error:
        check_equal(error.errno, errno.ENOSPC, "the error of a full volume")
    else:
        raise AssertionError("the volume does not fill")


def produce_until_refused(client, topic, limit=1000):
    """Returns the number of acknowledged records."""
    for count in range(limit):
        if error := client.produce(topic, 0, LARGE_BATCH)[0]:
            check_equal(error, KAFKA_STORAGE_ERROR, "the error of a full disk")
            return count
    raise AssertionError("no record was refused")


def alter(client, topic, configs):
    change = dict(resource_type=TOPIC_RESOURCE, resource_name=topic,
                  configs=[dict(name=name, config_operation=0, value=value) for name, value in configs.items()])
    return client.call("IncrementalAlterConfigs", 1, resources=[change])["responses"][0]


def delete_topic(client, topic):
    check_equal(client.delete_topic(topic), 0, "DeleteTopics")


def lower_retention(client, topic):
    calls.succeeded(alter(client, topic, {"retention.ms": "1", "file.delete.delay.ms": "0"}))


WAYS_OUT = (delete_topic, calls.delete_records, lower_retention)


def await_free(volume, size_bytes, what):
    calls.wait_until(lambda: volume.free_bytes() >= size_bytes, f"{what} to free {size_bytes} bytes", seconds=60)


def await_well(server):
    calls.wait_until(lambda: ask(server, "GET", "/health")[0] == 200, "/health to say well", seconds=60)


def check_every_way_out(binary, volume, fill, is_clean):
    """Each way out begins with a start on a volume that another program has filled."""
    with volume, volume.broker(binary) as server:
        with Client(server.port) as client:
            for topic in ("kept", *(way.__name__ for way in WAYS_OUT)):
                calls.create_topic(client, topic)
                # The roll of a log with an idempotent producer needs a snapshot.
                first = wire.batch([(None, b"x")], producer_id=calls.new_producer_id(client), producer_epoch=0,
                                   base_sequence=0)
                for batch in [first] + [SMALL_BATCH if topic == "kept" else LARGE_BATCH] * 40:
                    check_equal(client.produce(topic, 0, batch)[0], 0, "produce")
        for way in WAYS_OUT:
            if is_clean:
                fill(volume)
                check_equal(server.stop(), 0, "exit code")
            else:
                server.kill()
            fill(volume)
            server.start()
            fill(volume)
            before = volume.free_bytes()
            with Client(server.port) as client:
                check_equal(len(client.read_all("kept", 0)), 41, "the batches of a topic")
                way(client, way.__name__)
                await_free(volume, before + 3_000_000, way.__name__)
                check_equal(len(client.read_all("kept", 0, start=40)), 1, "the last batch")
        volume.give_back()
        with Client(server.port) as client:
            check_equal(client.produce("kept", 0, SMALL_BATCH), (0, 41), "produce once there is room")
        await_well(server)


def a_start_after_a_kill_on_a_full_volume_serves_and_frees(binary, scratch):
    check_every_way_out(binary, SmallVolume(scratch, 32), SmallVolume.take_blocks, is_clean=False)


def a_start_after_a_clean_stop_on_a_full_volume_serves_and_frees(binary, scratch):
    check_every_way_out(binary, SmallVolume(scratch, 32), SmallVolume.take_blocks, is_clean=True)


def a_start_without_free_inodes_serves_and_frees(binary, scratch):
    check_every_way_out(binary, SmallVolume(scratch, 32), SmallVolume.take_inodes, is_clean=False)


def a_start_on_a_full_ext4_serves_and_frees(binary, scratch):
    check_every_way_out(binary, SmallVolume(scratch, 48, "ext4"), SmallVolume.take_blocks, is_clean=False)


def records_of_many_partitions_are_deleted_without_free_inodes(binary, scratch):
    """Each deletion makes a segment before it removes one, and the ballast has inodes for only a few."""
    count = 24
    with SmallVolume(scratch, 64, "ext4") as volume, volume.broker(binary) as server, Client(server.port) as client:
        calls.create_topic(client, "t", count)
        producer = dict(producer_id=calls.new_producer_id(client), producer_epoch=0)
        for end in 1, 2, 3:
            calls.produce_to_all(client, "t", count, wire.batch([(None, b"x")], base_sequence=end - 1, **producer))
            if end > 1:  # The first roll adds a snapshot, which later rolls replace.
                # Two rounds without a refill would need the very last inode of the deletions' share.
                volume.give_back()
                calls.wait_until(volume.outside("data/.gyre-ballast.15").exists, "a whole ballast", seconds=60)
                volume.take_inodes()
            check_equal(calls.delete_records_of_all(client, "t", range(count), end), [end] * count, "the log starts")
            check_equal({int(path.stem) for path in volume.outside("data").glob("t-*/*.log")}, {end}, "the segments")


def records_of_a_topic_that_was_deleted_without_free_inodes_are_not_set_aside(binary, scratch):
    with SmallVolume(scratch, 64) as volume, volume.broker(binary, "--log_min_free_bytes=0") as server:
        with Client(server.port) as client:
            calls.create_topic(client, "t", 4)
            power_cut.await_room(server)
            calls.produce_to_all(client, "t", 4, SMALL_BATCH)
            volume.take_inodes()
            delete_topic(client, "t")
            calls.wait_until(lambda: not list(volume.outside("data").glob("t-*")), "the removal of the logs")
        server.kill()
        volume.give_back()
        server.start()
        check_equal(list(volume.outside("data").glob("*.aside")), [], "the files that were set aside")


def the_ballast_outlasts_many_starts_with_many_partitions(binary, scratch):
    with SmallVolume(scratch, 16, inodes=600) as volume, volume.broker(binary) as server:
        orders = power_cut.Orders(server, 60)
        orders.work(server)
        for _ in range(8):
            server.kill()
            volume.take_blocks()
            volume.take_inodes()
            server.start()
        orders.check_kept(server)
        check(volume.outside("data/.gyre-ballast").stat().st_size > 100_000, "the indexes have taken the ballast")


def a_full_second_disk_serves_reads_without_any_ballast(binary, scratch):
    with (SmallVolume(scratch, 16) as volume,
          volume.broker(binary, "--log_min_free_bytes=0", first=volume.path.with_name("first")) as server):
        with Client(server.port) as client:
            calls.create_topic(client, "t")
            check_equal(client.produce("t", 0, LARGE_BATCH), (0, 0), "produce")
        server.kill()
        check(volume.outside("data/t-0").exists(), "the partition is not on the second disk")
        volume.take_blocks()
        server.start()
        with Client(server.port) as client:
            check_equal(len(client.read_all("t", 0)), 1, "the batches on the full disk")
            volume.give_back()
            check_equal(client.produce("t", 0, LARGE_BATCH), (0, 1), "produce once there is room")
        check_equal(server.stop(), 0, "exit code")


def a_partition_moves_off_a_full_volume_and_not_back_without_room(binary, scratch):
    """The full volume also holds the metadata log, which has to record the move."""
    with SmallVolume(scratch, 32) as volume:
        small, large = str(volume.path / "data"), tempfile.mkdtemp(dir=scratch)
        with power_cut.broker(volume.enter(binary), [small, large]) as server, Client(server.port) as client:
            calls.create_topic(client, "orders")
            check_equal(moving_replicas.move(client, "orders", small), 0, "the error of a move")
            moving_replicas.await_moved(client, "orders", small)
            count = produce_until_refused(client, "orders")
            volume.take_blocks()
            check_equal(moving_replicas.move(client, "orders", large), 0, "the error of a move")
            moving_replicas.await_moved(client, "orders", large)
            await_free(volume, 20 << 20, "the move")
            for offset in range(count, count + 30):
                check_equal(client.produce("orders", 0, LARGE_BATCH), (0, offset), "produce after the move")
            check_equal(moving_replicas.move(client, "orders", small), 0, "the error of a move")
            calls.wait_until(lambda: "the directory has room for" in server.stderr(), "the move back to fail")
            moving_replicas.await_moved(client, "orders", large)
            await_well(server)
            check_equal(server.stop(), 0, "exit code")


def a_small_replay_on_a_full_volume_is_served_at_once(binary, scratch):
    with SmallVolume(scratch, 64) as volume, volume.broker(binary) as server:
        orders = power_cut.Orders(server)
        power_cut.work_until_power_cut(server, [volume.outside("data")], orders)
        volume.take_blocks()
        server.start()
        check("replayed" in server.stderr(), "the log does not tell of a replay")
        orders.check_kept(server)


def a_replay_that_finds_no_room_is_finished_when_a_deletion_makes_room(binary, scratch):
    with SmallVolume(scratch, 64) as volume, volume.broker(binary) as server:
        orders = power_cut.Orders(server)
        with Client(server.port) as client:
            calls.create_topic(client, "bulk")
            for _ in range(80):
                check_equal(client.produce("bulk", 0, LARGE_BATCH)[0], 0, "produce")
        # The clean stop empties the write-ahead log.
        check_equal(server.stop(), 0, "exit code")
        server.start()
        power_cut.work_until_power_cut(server, [volume.outside("data")], orders, rounds=8, padding=b"." * 5000)
        for _ in range(2):
            server.kill()
            volume.take_blocks()
            server.start()
            check("opens when its disk has room" in ask(server, "GET", "/health")[1], "/health names no partition")
        with Client(server.port) as client:
            for partition in range(orders.partitions):
                error, end, _ = client.fetch("orders", partition, 0, max_wait_ms=0)
                check(error == NOT_LEADER_OR_FOLLOWER or end == 8, f"orders-{partition} is served up to {end}")
            delete_topic(client, "bulk")
        await_well(server)
        orders.check_kept(server)
        orders.work(server)
        server.kill()
        server.start()
        orders.check_kept(server)
        check_equal(power_cut.aside_files(volume.outside("data")), [], "records set aside")


def a_new_producers_second_batch_does_not_overtake_its_refused_first(binary, scratch):
    def send(sequence):
        batch = wire.batch([(None, bytes(100_000))], producer_id=producer_id, producer_epoch=0, base_sequence=sequence)
        return client.produce("t", 0, batch)[0]

    for flags in [], ["--log_min_free_bytes=0"]:  # The reserve refuses, or the write fails.
        with SmallVolume(scratch, 16) as volume, volume.broker(binary, *flags) as server, Client(server.port) as client:
            calls.create_topic(client, "t")
            producer_id = calls.new_producer_id(client)
            volume.take_blocks()
            produce_until_refused(client, "t")
            check_equal(send(0), KAFKA_STORAGE_ERROR, "the error of a full disk")
            volume.give_back()
            check_equal([send(1), send(0), send(1)], [OUT_OF_ORDER_SEQUENCE_NUMBER, 0, 0], "the errors with room")


def a_transactions_second_batch_does_not_overtake_its_refused_first(binary, scratch):
    def send(sequence):
        return producer.produce("t", "x" * 100_000, base_sequence=sequence)["error_code"]

    for protocol in 1, 2:
        with SmallVolume(scratch, 32) as volume, volume.broker(binary) as server, Client(server.port) as client:
            calls.create_topic(client, "t")
            raw_clients.await_transaction_coordinator(client)
            producer = raw_clients.Producer(client, "p", protocol).start()
            producer.add_partitions({"t": [0]})
            volume.take_blocks()
            produce_until_refused(client, "t")
            check_equal(send(0), KAFKA_STORAGE_ERROR, "the error of a full disk")
            volume.give_back()
            check_equal([send(1), send(0), send(1)], [OUT_OF_ORDER_SEQUENCE_NUMBER, 0, 0], "the errors with room")


def a_share_consumer_on_a_full_disk_does_not_hold_the_drain(binary, scratch):
    with (SmallVolume(scratch, 32) as volume, volume.broker(binary, *share_tail_consumers.FLAGS) as server,
          Client(server.port) as client, concurrent.futures.ThreadPoolExecutor() as threads):
        member = share_tail_consumers.first_member(client, 1)
        share_clients.append(client, "t", 1)
        check_equal(share_clients.acquired(member.fetch()), {0: 1}, "the delivery")
        volume.take_blocks()
        calls.wait_until(lambda: ask(server, "GET", "/health")[0] != 200, "/health to say full")
        answer = threads.submit(member.acknowledge, (0, 0, share_clients.ACCEPT))
        calls.wait_until(lambda: "refuses a change" in server.stderr(), "the first attempt")
        code = server.stop()
        check(code in (0, 1), f"the exit code is {code}")  # 1: the logs find no room to close.
        [partition] = share_clients.partitions_of(answer.result())
        check_equal(partition["error_code"], COORDINATOR_NOT_AVAILABLE, "the acknowledgement's error")
        check("could not be reached before the broker's stop" in server.stderr(), "the log says why")


def writes_that_find_no_room_log_one_line_in_ten_seconds(binary, scratch):
    # Without a reserve the writes themselves fail, as they do when another program has just filled the disk.
    with (SmallVolume(scratch, 16) as volume, volume.broker(binary, "--log_min_free_bytes=0") as server,
          Client(server.port) as client):
        calls.create_topic(client, "t")
        calls.await_coordinator(client)
        volume.take_blocks()
        began = time.monotonic()
        for _ in range(500):
            check_equal(client.produce("t", 0, LARGE_BATCH)[0], KAFKA_STORAGE_ERROR, "the error of a full disk")
        for number in range(10):
            client.call("OffsetCommit", 8, **calls.commit_fields("t", {0: 0}, f"group-{number}"))
        volume.give_back()
        check_equal(server.stop(), 0, "exit code")
        for text in "append refused", "a write failed":
            server.check_limited_line(text, began)


def rolls_that_find_no_room_log_one_line_in_ten_seconds(binary, scratch):
    count = 40
    with (SmallVolume(scratch, 64, "ext4") as volume, volume.broker(binary, "--log_min_free_bytes=0") as server,
          Client(server.port) as client):
        calls.create_topic(client, "t", count)
        for _ in range(2):  # The second batch gets index entries, which the roll writes.
            calls.produce_to_all(client, "t", count, wire.batch([(None, bytes(5000))]))
        volume.take_blocks()
        volume.take_inodes()
        began = time.monotonic()
        topics = [dict(name="t", partitions=[dict(partition_index=each, offset=2) for each in range(count)])]
        for _ in range(5):
            client.call("DeleteRecords", 2, topics=topics)
        for text in "completes that index", "keep their disk space":
            server.check_limited_line(text, began)


def a_stop_without_room_logs_one_line_for_each_log(binary, scratch):
    count = 100  # Too many for the ballast to help.
    with SmallVolume(scratch, 16, inodes=1000) as volume, volume.broker(binary) as server:
        with Client(server.port) as client:
            calls.create_topic(client, "t", count)
            calls.produce_to_all(client, "t", count, SMALL_BATCH)
        volume.take_blocks()
        check_equal(server.stop(), 1, "exit code")
        lines = [line for line in server.stderr().splitlines() if "t-99" in line]
        check(len(lines) == 1 and "the next start recovers it" in lines[0], f"the lines of one log: {lines}")
        began = time.monotonic()
        server.start()
        server.check_limited_line("writes the file when there is room", began)


def commits_and_config_changes_leave_half_of_the_reserve(binary, scratch):
    with SmallVolume(scratch, 64) as volume, volume.broker(binary) as server, Client(server.port) as client:
        half_reserve = (64 << 20) // 40
        calls.await_coordinator(client)
        calls.create_topic(client, "t")
        produce_until_refused(client, "t")
        for count in range(5000):
            fields = calls.commit_fields("t", {0: count}, f"group-{count % 7}", metadata="m" * 4000)
            if client.call("OffsetCommit", 8, **fields)["topics"][0]["partitions"][0]["error_code"]:
                break
        check(count > 100, f"the reserve took only {count} commits")
        answers = (alter(client, "t", {"retention.ms": str(10**12 + step)}) for step in range(1000))
        refusal = next((answer for answer in answers if answer["error_code"]), None)
        check(refusal and "kept for freeing space" in refusal["error_message"], f"config changes got {refusal}")
        check(abs(volume.free_bytes() - half_reserve) < 100_000, f"{volume.free_bytes()} bytes are free")
        calls.succeeded(alter(client, "t", {"retention.ms": str(10**8)}))
        delete_topic(client, "t")
        await_free(volume, 50 << 20, "the deletion")
        calls.create_topic(client, "t")
        calls.await_coordinator(client)
        calls.commit(client, "t", {0: 0}, group_id="group-0")


def snapshots_of_many_producers_stay_small_beside_the_records(binary, scratch):
    directory = Path(scratch, "many-producers")
    with power_cut.broker(binary, [directory]) as server:
        def send(client, producer_id):
            batch = wire.batch([(None, b"x")], producer_id=producer_id, producer_epoch=0, base_sequence=0)
            return client.produce("t", 0, batch, acks=1)

        with Client(server.port) as client:
            calls.create_topic(client, "t", configs={"segment.bytes": str(1 << 20)})
            for producer_id in range(1500):
                check_equal(send(client, producer_id)[0], 0, "produce")
            for _ in range(100):
                check_equal(client.produce("t", 0, LARGE_BATCH)[0], 0, "produce")
        server.kill()
        records, snapshots = (sum(path.stat().st_size for path in directory.glob("t-0/*" + suffix))
                              for suffix in (".log", ".snapshot"))
        check(snapshots < records / 20, f"{snapshots} bytes of snapshots beside {records} bytes of records")
        server.start()
        with Client(server.port) as client:
            check_equal(send(client, 7), (0, 7), "the retry of an old producer")


def a_topic_in_the_lower_layer_of_an_overlay_is_deleted_and_made_again(binary, scratch):
    home = Path(tempfile.mkdtemp(dir=scratch)).resolve()
    overlay = Overlay(home, "redirect_dir=off")
    with power_cut.broker(binary, [home / "lower/data"]) as server:
        with Client(server.port) as client:
            calls.create_topic(client, "t")
            check_equal(client.produce("t", 0, LARGE_BATCH), (0, 0), "produce")
        check_equal(server.stop(), 0, "exit code")
    with overlay as volume, power_cut.broker(volume.enter(binary), [volume.path / "data"]) as server:
        with Client(server.port) as client:
            delete_topic(client, "t")
            check_equal(list(volume.outside("data").glob("t-0*")), [], "directories of the deleted topic")
            check_equal(client.create_topic("t"), 0, "CreateTopics")
            check_equal(client.produce("t", 0, SMALL_BATCH), (0, 0), "produce to the new topic")
        server.kill()
        server.start()
        with Client(server.port) as client:
            check_equal(client.produce("t", 0, SMALL_BATCH), (0, 1), "produce after a restart")
        check_equal(ask(server, "GET", "/health"), (200, "well\n"), "/health")


def a_small_volume_fills_and_is_freed_twenty_times(binary, scratch):
    """The rounds combine every way out with a kill, a clean stop and no restart, and with another program."""
    with SmallVolume(scratch, 16) as volume, volume.broker(binary) as server:
        orders = power_cut.Orders(server, 2)
        rounds = itertools.product((server.kill, None, server.stop), (True, False), WAYS_OUT)
        counts = []
        for end, has_neighbour, way in itertools.islice(itertools.cycle(rounds), 20):
            orders.work(server)
            with Client(server.port) as client:
                calls.create_topic(client, "bulk")
                counts.append(produce_until_refused(client, "bulk"))
            check("is full" in ask(server, "GET", "/health")[1], "/health does not name the full disk")
            if has_neighbour:
                volume.take_blocks()
            if end:
                check(not end(), "the stop failed")
                if has_neighbour:
                    volume.take_blocks()
                server.start()
            orders.check_kept(server)
            with Client(server.port) as client:
                check_equal(calls.end_offsets(client, "bulk", 1), {0: counts[-1]}, "the acknowledged records")
                way(client, "bulk")
                await_free(volume, counts[-1] * 90_000, way.__name__)
                volume.give_back()
                if way is not delete_topic:
                    delete_topic(client, "bulk")
            await_well(server)
        orders.check_kept(server)
        check(counts[-1] > 0.9 * counts[0], f"the volume takes fewer and fewer records: {counts}")
        check_equal(server.stop(), 0, "exit code")


ALL = [
    a_start_after_a_kill_on_a_full_volume_serves_and_frees,
    a_start_after_a_clean_stop_on_a_full_volume_serves_and_frees,
    a_start_without_free_inodes_serves_and_frees,
    a_start_on_a_full_ext4_serves_and_frees,
    records_of_many_partitions_are_deleted_without_free_inodes,
    records_of_a_topic_that_was_deleted_without_free_inodes_are_not_set_aside,
    the_ballast_outlasts_many_starts_with_many_partitions,
    a_full_second_disk_serves_reads_without_any_ballast,
    a_partition_moves_off_a_full_volume_and_not_back_without_room,
    a_small_replay_on_a_full_volume_is_served_at_once,
    a_replay_that_finds_no_room_is_finished_when_a_deletion_makes_room,
    a_new_producers_second_batch_does_not_overtake_its_refused_first,
    a_transactions_second_batch_does_not_overtake_its_refused_first,
    a_share_consumer_on_a_full_disk_does_not_hold_the_drain,
    writes_that_find_no_room_log_one_line_in_ten_seconds,
    rolls_that_find_no_room_log_one_line_in_ten_seconds,
    a_stop_without_room_logs_one_line_for_each_log,
    commits_and_config_changes_leave_half_of_the_reserve,
    snapshots_of_many_producers_stay_small_beside_the_records,
    a_topic_in_the_lower_layer_of_an_overlay_is_deleted_and_made_again,
    a_small_volume_fills_and_is_freed_twenty_times,
]

"""The write-ahead log of a real gyred: its cost, what survives through it, and volumes that hinder it."""
import os
import re
import resource
import shutil
from itertools import pairwise
from pathlib import Path

import calls
import kafka_wire as wire
from admin_pages import ask
from harness import Skip, check, check_equal, run_command
from held_calls import watching
from live_flags import metric, metrics
from messages import Client
from power_cut import (
    PARTITIONS,
    WAL,
    Orders,
    aside_files,
    await_room,
    broker,
    is_closed,
    prepare,
    until_power_cut,
    work_until_power_cut,
)
from volumes import Volume, make_ext4

KAFKA_STORAGE_ERROR = 56
SEPARATE_SYNCS = "gyre_log_wal_separate_syncs_total"
WINDOW_READ = "gyre_log_window_read_bytes_total"


def costs_of_requests(server, orders, count):
    """Writes to the write-ahead log, and syncs of segments, for each request."""
    names = ("gyre_log_wal_writes_total", "gyre_log_syncs")
    with Client(server.port) as client:
        totals = [metrics(server, *names)]
        for _ in range(count):
            orders.produce(client)
            totals.append(metrics(server, *names))
    return [(new[0] - old[0], new[1] - old[1]) for old, new in pairwise(totals)]


def a_request_over_many_partitions_costs_one_write_and_no_sync(binary, home):
    with broker(binary, [home / "data"]) as server:
        orders = Orders(server)
        await_room(server)
        # The file's growth and the lazy syncs may fall into some of the requests.
        costs = costs_of_requests(server, orders, 9)
        check(costs.count((1, 0)) > len(costs) / 2, f"writes and syncs of each request: {costs}")


def a_power_cut_loses_acknowledged_work_only_without_the_file(binary, home):
    orders = prepare(binary, home / "data")
    shutil.copytree(home / "data", home / "bare", ignore=shutil.ignore_patterns(WAL, ".takeover*", "*.sock"))
    with broker(binary, [home / "data"]) as server:
        orders.check_kept(server)
        check(f"into {PARTITIONS + 1} logs" in server.stderr(), "the log does not tell of the replay")
        check_equal(aside_files(home / "data"), [], "records set aside")
    with broker(binary, [home / "bare"]) as server:
        check_equal(orders.stored(server), ([orders.values[:3]] * PARTITIONS, {0: 3}), "the work without the file")


def after_a_lost_page_only_copies_with_unrestored_bytes_stay(binary, home):
    with broker(binary, [home / "data"]) as server:
        orders = Orders(server)
        await_room(server)
        orders.work(server, padding=b"." * 5000)
        server.kill()
        segments = list((home / "data").glob("orders-*/*.log"))
        for path in segments:
            with path.open("r+b") as file:
                file.seek(4096)
                file.write(bytes(4096))
        size = segments[0].stat().st_size
        with segments[0].open("ab") as file:
            file.write(wire.batch([(None, b"not in the write-ahead log")]))
        segments[1].write_bytes(segments[1].read_bytes().replace(b"order2", b"other2"))
        server.start()
        orders.check_kept(server)
        said, (longer, changed) = server.stderr(), (f"{path}.0.aside" for path in segments[:2])
        check_equal(said.count("has all its records again"), PARTITIONS - 2, "copies that were removed")
        check_equal(set(map(str, (home / "data").rglob("*.aside"))), {longer, changed}, "files set aside")
        check_equal(re.findall(r"has the first (\d+) bytes of (\S+) again", said), [(str(size), longer)],
                    "copies that the log explains")


def the_log_says_why_a_replay_sets_records_aside(binary, home):
    data = home / "data"

    def check_start(reason, is_repeated=False):
        shutil.copy(home / WAL, data / WAL)
        known = len(server.stderr())
        server.start()
        said = server.stderr()[known:]
        check(f"offsets 4 and 4 {reason}" in said, f"the log does not say: {reason}")
        check_equal("an earlier replay met them too" in said, is_repeated, "a pointer to an earlier replay")

    with broker(binary, [data]) as server:
        orders = Orders(server)
        orders.work(server)
        with until_power_cut(server, [data]), Client(server.port) as client:
            orders.produce(client, b"." * 200_000)  # The cut takes this batch as if its sync had not ended.
            orders.produce(client)
        shutil.copy(data / WAL, home / WAL)
        check_start("that follow a gap in orders-0 from offset 3;")
        del orders.values[3:]
        orders.work(server)
        check_equal(server.stop(), 0, "exit code")
        check_start("that do not fit orders-0,", is_repeated=True)
        check_equal(server.stop(), 0, "exit code")
        for path in aside_files(data):
            path.unlink()
        check_start("that do not fit orders-0,")
        orders.check_kept(server)


def a_power_cut_loses_no_batch_that_the_broker_has_changed(binary, home):
    """A frame's checksum is made from those of its batches, so each change must leave those right."""
    late = wire.record(0, None, b"first") + wire.record(1, None, b"later" * 2000, timestamp_delta=5)
    plain = wire.batch([(None, b"value" * 300)] * 3)
    changes = {"stamped": ({"message.timestamp.type": "LogAppendTime"}, plain),
               "compressed": ({"compression.type": "gzip"}, plain),
               "trimmed": ({}, plain + bytes(5)),
               "corrected": ({}, wire.batch(late, count=2)),
               "renumbered": ({}, wire.batch(wire.record(1, None, b"a") + wire.record(0, None, b"b"), count=2))}

    def checksums(server):
        with Client(server.port) as client:
            return {topic: [batch.crc for n in range(PARTITIONS) for batch in client.read_all(topic, n) if batch.crc_ok]
                    for topic in changes}

    with broker(binary, [home / "data"]) as server:
        with Client(server.port) as client:
            for topic, (configs, _) in changes.items():
                calls.create_topic(client, topic, PARTITIONS, configs)
        with until_power_cut(server, [home / "data"]), Client(server.port) as client:
            for topic, (_, batch) in changes.items():
                calls.produce_to_all(client, topic, PARTITIONS, batch)
            acknowledged = checksums(server)
        for topic, (_, batch) in changes.items():
            check_equal(len(acknowledged[topic]), PARTITIONS, f"the intact batches of {topic}")
            check(wire.crc32c(batch[21:]) not in acknowledged[topic], f"{topic} has a batch as it was sent")
        server.start()
        check_equal(checksums(server), acknowledged, "the checksums of the replayed batches")


def check_snapshot_after(work, binary, home, size, *flags, partitions=PARTITIONS):
    """Runs `work` on an ext4 that commits its journal only on demand. A copy of the device lacks the page cache,
    so that copy shows whether the writes are durable."""
    make_ext4(home / "image", size, "-O", "has_journal")
    with (Volume(home / "live", "-o", "loop,commit=600", home / "image") as volume,
          broker(volume.enter(binary), [volume.path / "data"], *flags) as server):
        orders = Orders(server, partitions)
        await_room(server)
        work(volume, server, orders)
        check(metric(server, "gyre_log_wal_used_bytes") > 0, "the write-ahead log has no entries")
        server.kill()
        run_command(["cp", "--sparse=always", home / "image", home / "snapshot"])
    with (Volume(home / "restored", "-o", "loop", home / "snapshot") as volume,
          broker(volume.enter(binary), [volume.path / "data"]) as server):
        orders.check_kept(server)
        # The kernel may have written the segments by itself.
        return (re.findall(r"replayed .*", server.stderr()) or ["the segments were whole"])[0]


def a_snapshot_of_the_volume_holds_all_acknowledged_work(binary, home):
    return check_snapshot_after(lambda _, server, orders: orders.work(server), binary, home, "96M")


def device_of(volume):
    device = volume.outside("").stat().st_dev
    return Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}").resolve()


def cache_flushes(volume):
    return int((device_of(volume) / "stat").read_text().split()[15])


def the_first_writes_try_a_separate_sync_which_precedes_the_answer(binary, home, *flags):
    def work_through_a_trial(volume, server, orders):
        check_equal(metric(server, SEPARATE_SYNCS), 0, "separate syncs before the first record")
        with Client(server.port) as client:
            for _ in range(6):
                flushes = cache_flushes(volume)
                orders.produce(client)
                check(cache_flushes(volume) > flushes, "an answer came before a flush of the disk's cache")
        count, is_epoll = metric(server, SEPARATE_SYNCS), metric(server, 'gyre_io_backend_info{backend="epoll"}')
        check(count == 0 if is_epoll else count >= 2, f"{count} separate syncs")
        orders.work(server, rounds=1)

    return check_snapshot_after(work_through_a_trial, binary, home, "96M", *flags)


def log_io_tries_a_separate_sync_likewise(binary, home):
    return the_first_writes_try_a_separate_sync_which_precedes_the_answer(binary, home, "--dispatch=pool")


def epoll_needs_no_separate_sync(binary, home):
    return the_first_writes_try_a_separate_sync_which_precedes_the_answer(binary, home, "--io_backend=epoll")


def journal_commits(volume):
    return int(Path(f"/proc/fs/jbd2/{device_of(volume).name}-8/info").read_text().split()[0])


def lazy_syncs_force_few_commits_of_the_journal_and_lose_nothing(binary, home, *flags):
    def work_for_laps(volume, server, orders):
        counts = []
        for _ in range(4):  # each about a lap of the 12 MB that this volume gives the write-ahead log
            commits, syncs = journal_commits(volume), metric(server, "gyre_log_syncs")
            orders.work(server, rounds=80, padding=bytes(2000))
            counts.append((journal_commits(volume) - commits, metric(server, "gyre_log_syncs") - syncs))
        # Whole syncs would force a commit for each phase, which has two logs. A late handler has that effect too.
        check(any(syncs >= 64 and commits <= syncs / 4 for commits, syncs in counts), f"commits and syncs: {counts}")

    return check_snapshot_after(work_for_laps, binary, home, "256M", *flags, partitions=64)


def lazy_syncs_do_likewise_on_epoll(binary, home):
    return lazy_syncs_force_few_commits_of_the_journal_and_lose_nothing(binary, home, "--io_backend=epoll")


def a_clean_stop_leaves_a_file_without_entries(binary, home):
    with broker(binary, [home / "data"]) as server:
        orders = Orders(server)
        orders.work(server)
        check(not is_closed(home / "data"), "the file of a running broker is closed")
        check_equal(server.stop(), 0, "exit code")
        check(is_closed(home / "data"), "the file has entries after a clean stop")
        (home / "data" / WAL).unlink()
        server.start()
        orders.check_kept(server)


def a_disabled_log_is_replayed_and_removed_and_each_segment_is_synced(binary, home):
    orders = prepare(binary, home / "data")
    with broker(binary, [home / "data"], "--log_wal=false") as server:
        orders.check_kept(server)
        [(writes, syncs)] = costs_of_requests(server, orders, 1)
        check(writes == 0 and syncs >= PARTITIONS, f"a request took {writes} writes and {syncs} syncs")
        check_equal(metric(server, "gyre_log_wal_running"), 0, "gyre_log_wal_running")
        check_equal(list((home / "data").glob(WAL + "*")), [], "files of the write-ahead log")


def the_file_takes_a_twentieth_of_a_small_volume_and_is_used_again(binary, home):
    with (Volume(home / "small", "-t", "tmpfs", "-o", "size=20m", "none") as volume,
          broker(volume.enter(binary), [volume.path / "data"]) as server):
        orders = Orders(server, 4)
        for _ in range(20):
            orders.work(server, rounds=100)
            if metric(server, "gyre_log_wal_written_bytes_total") > 3 << 20:
                break
        else:
            raise AssertionError("the write-ahead log has not begun a second lap")
        server.kill()
        check_equal(volume.outside("data/" + WAL).stat().st_size, 1 << 20, "the size of the file")
        server.start()
        orders.check_kept(server)


def a_volume_without_room_takes_commits_and_leaves_its_reserve_alone(binary, home):
    with Volume(home / "full", "-t", "tmpfs", "-o", "size=20m", "none") as volume:
        volume.outside("filler").write_bytes(bytes((19 << 20) + 4096))
        with broker(volume.enter(binary), [volume.path / "data"]) as server, Client(server.port) as client:
            Orders(server, 1)
            calls.commit(client, "orders", {0: 7}, group_id="billing")
            check_equal(client.produce("orders", 0, wire.batch([(None, b"x")]))[0], KAFKA_STORAGE_ERROR, "produce")
            check(metric(server, "gyre_log_wal_overflows_total") > 0, "the commit found room in the file")
            check(metric(server, "gyre_log_syncs") > 0, "the commit was not synced in its segment")
            check_equal(volume.outside("data/" + WAL).stat().st_size, 8192, "the size of the file")


def after_a_failed_write_the_file_stays_untouched_and_nothing_is_lost(binary, home):
    with broker(binary, [home / "data"]) as server:
        orders = Orders(server, 2)
        await_room(server)
        orders.work(server, rounds=50)
        # The next frame lies beyond this limit, and the end of every segment below.
        resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (200_000, resource.RLIM_INFINITY))
        orders.work(server)
        check_equal(metric(server, "gyre_log_wal_running"), 0, "gyre_log_wal_running")
        check("stops and stays as it is" in server.stderr(), "the log does not tell of the failure")
        failed = (home / "data" / WAL).read_bytes()
        orders.work(server)
        check_equal(server.stop(), 0, "exit code")
        check((home / "data" / WAL).read_bytes() == failed, "the file was written after its failure")
        server.start()
        orders.check_kept(server)
        check_equal(metric(server, "gyre_log_wal_running"), 1, "gyre_log_wal_running after a restart")


def a_file_system_without_direct_io_has_a_working_log(binary, home):
    with (Volume(home / "ram", "-t", "ramfs", "none") as volume,
          broker(volume.enter(binary), [volume.path / "data"]) as server):
        if takes_direct_io(volume.outside("probe")):
            raise Skip("this kernel's ramfs has direct I/O")
        orders = Orders(server)
        work_until_power_cut(server, [volume.outside("data")], orders)
        server.start()
        orders.check_kept(server)


def a_moved_partition_gets_its_entries_from_the_old_directory(binary, home):
    directories = [home / "a", home / "b"]
    orders = prepare(binary, *directories)
    moved = next(directories[1].glob("orders-*"))
    moved.rename(directories[0] / moved.name)
    with broker(binary, directories) as server:
        orders.check_kept(server)
        check_equal(ask(server, "GET", "/health"), (200, "well\n"), "/health")
        check_equal(metric(server, "gyre_log_wal_running"), 2, "running write-ahead logs")


def a_deletion_that_a_kill_interrupts_sets_no_record_aside(binary, home):
    server = broker(binary, [home])
    with watching(server, "fsync") as syncs, Client(server.port) as client:
        orders = Orders(server)
        await_room(server)
        orders.produce(client)
        # The first sync of the directory follows the renames, and precedes the retirement of the entries.
        syncs.hold()
        client.begin("DeleteTopics", 5, topic_names=["orders"], timeout_ms=60_000)
        calls.wait_until(lambda: not any(home.glob("orders-*[0-9]")), "the renames")
        server.kill()
    with broker(binary, [home]):
        check_equal(aside_files(home), [], "records set aside")


def a_topic_that_was_made_again_gets_no_old_record(binary, home):
    with broker(binary, [home / "data"]) as server:
        await_room(server)
        Orders(server).work(server, rounds=5, padding=b"deleted")
        with Client(server.port) as client:
            check_equal(client.delete_topic("orders"), 0, "DeleteTopics")
        orders = Orders(server)
        work_until_power_cut(server, [home / "data"], orders)
        check(b"deleted" in (home / "data" / WAL).read_bytes(), "the file has no record of the deleted topic")
        server.start()
        orders.check_kept(server)
        check_equal(aside_files(home / "data"), [], "records set aside")


def takes_direct_io(path):
    try:
        os.close(os.open(path, os.O_CREAT | os.O_WRONLY | os.O_DIRECT))
    except OSError:
        return False
    return True


def by_default_only_awaited_large_runs_are_written_direct(binary, home):
    if not takes_direct_io(home / "probe"):
        raise Skip("the file system has no direct I/O")
    batch = wire.batch([(None, b"x" * 200_000)])
    # A busy disk must not send the batches through the page cache.
    with broker(binary, [home / "data"], "--log_direct_patience_ms=60000") as server, Client(server.port) as client:
        calls.create_topic(client, "large")
        for acks, direct_bytes in ((1, 0), (-1, 4 * len(batch))):
            for _ in range(4):
                check_equal(client.produce("large", 0, batch, acks=acks)[0], 0, "produce")
            metrics = ask(server, "GET", "/metrics")[1]
            found = re.search(r'gyre_log_written_bytes_total\{method="direct"\} (\S+)', metrics)
            check_equal(float(found[1]), direct_bytes, f"direct bytes after acks={acks}")


def a_consumer_at_the_end_gets_small_appends_without_a_read_of_the_file(binary, home):
    batches = [wire.batch([(None, b"%d" % number * 1000)]) for number in range(3)]
    with broker(binary, [home / "data"]) as server, Client(server.port) as client:
        calls.create_topic(client, "small")
        client.fetch("small", 0, 0, max_wait_ms=0)
        for batch in batches:
            check_equal(client.produce("small", 0, batch, acks=-1)[0], 0, "produce")
        from_window = client.fetch("small", 0, 0)[2]
        check_equal(from_window, next((home / "data" / "small-0").glob("*.log")).read_bytes(), "fetched records")
        check_equal(metric(server, WINDOW_READ), sum(map(len, batches)), "bytes from the window")
        check_equal(metric(server, "network_file_copied_bytes_total"), 0, "bytes from the file")


def a_full_batch_is_kept_for_a_consumer_at_the_end_only_if_its_request_is_small(binary, home):
    batch = wire.batch([(None, b"full" * 4000)])
    with broker(binary, [home / "data"]) as server, Client(server.port) as client:
        def bytes_from_the_window(partition_count):
            before = metric(server, WINDOW_READ)
            end = calls.end_offsets(client, "full", 1)[0]
            client.fetch("full", 0, end, max_wait_ms=0)
            calls.produce_to_all(client, "full", partition_count, batch)
            fetched = client.fetch("full", 0, end)[2]
            stored = next((home / "data" / "full-0").glob("*.log")).read_bytes()
            check_equal(fetched, stored[end * len(batch):][:len(batch)], "fetched records")
            return metric(server, WINDOW_READ) - before

        calls.create_topic(client, "full", 20)
        # After a stall, handlers take the small requests for a while.
        calls.wait_until(lambda: bytes_from_the_window(1) == len(batch), "a batch from the window")
        check_equal(bytes_from_the_window(20), 0, "bytes from the window after a request above 256 KiB")


ALL = [
    a_request_over_many_partitions_costs_one_write_and_no_sync,
    a_power_cut_loses_acknowledged_work_only_without_the_file,
    after_a_lost_page_only_copies_with_unrestored_bytes_stay,
    the_log_says_why_a_replay_sets_records_aside,
    a_power_cut_loses_no_batch_that_the_broker_has_changed,
    a_snapshot_of_the_volume_holds_all_acknowledged_work,
    the_first_writes_try_a_separate_sync_which_precedes_the_answer,
    log_io_tries_a_separate_sync_likewise,
    epoll_needs_no_separate_sync,
    lazy_syncs_force_few_commits_of_the_journal_and_lose_nothing,
    lazy_syncs_do_likewise_on_epoll,
    a_clean_stop_leaves_a_file_without_entries,
    a_disabled_log_is_replayed_and_removed_and_each_segment_is_synced,
    the_file_takes_a_twentieth_of_a_small_volume_and_is_used_again,
    a_volume_without_room_takes_commits_and_leaves_its_reserve_alone,
    after_a_failed_write_the_file_stays_untouched_and_nothing_is_lost,
    a_file_system_without_direct_io_has_a_working_log,
    a_moved_partition_gets_its_entries_from_the_old_directory,
    a_topic_that_was_made_again_gets_no_old_record,
    a_deletion_that_a_kill_interrupts_sets_no_record_aside,
    by_default_only_awaited_large_runs_are_written_direct,
    a_consumer_at_the_end_gets_small_appends_without_a_read_of_the_file,
    a_full_batch_is_kept_for_a_consumer_at_the_end_only_if_its_request_is_small,
]


def start_all(runner, binary):
    for test in ALL:
        runner.start("write_ahead_log/" + test.__name__, lambda case, home: case(binary, Path(home)), test)

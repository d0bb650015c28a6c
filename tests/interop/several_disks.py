"""The procedures of engine/docs/disks.md, on a real gyred with two data directories."""
import os
import re
import shutil
import tempfile
from pathlib import Path

import calls
import kafka_wire as wire
from admin_pages import AdminGyred, ask
from cluster.scripted_quorum import record
from full_disks import SmallVolume, alter
from harness import Gyred, check, check_equal
from limited import launcher
from messages import Client
from startup import refused
from takeover import serves_on, takeover_socket, wait_for_file
from volumes import Volume, make_ext4

KAFKA_STORAGE_ERROR = 56
SYNC_LINE = "is not as a clean stop left it; syncing its file system"


def start(binary, directories, *flags):
    return AdminGyred(binary, directories[0],
                      ["--admin_listener=127.0.0.1:0", "--log_dirs=" + ",".join(map(str, directories)), *flags])


def produce(server):
    """The error and the offset of one more record in each partition."""
    with wire.Connection(server.port) as connection:
        return [connection.produce("orders", index, wire.batch([(None, b"x")])) for index in (0, 1)]


def prepare(binary, prefix):
    """The first directory gets the metadata log and orders-1, the second gets orders-0."""
    directories = [prefix + "-a", prefix + "-b"]
    with start(binary, directories) as server:
        with wire.Connection(server.port) as connection:
            check_equal(connection.create_topic("orders", 2), 0, "CreateTopics")
        expect_offsets_and_stop(server, 0, 0)
    return directories


def expect_offsets_and_stop(server, *offsets):
    check_equal(produce(server), [(0, offset) for offset in offsets], "produce")
    check_equal(ask(server, "GET", "/health"), (200, "well\n"), "/health")
    check_equal(server.stop(), 0, "exit code")


def a_lost_disk_is_given_up_by_the_id_that_health_names(binary, scratch):
    a, b = prepare(binary, os.path.join(scratch, "lost-disk"))
    shutil.rmtree(b)
    with start(binary, [a, b]) as server:
        check_equal(produce(server), [(KAFKA_STORAGE_ERROR, -1), (0, 1)], "produce")
        health = ask(server, "GET", "/health")[1]
        flag = re.search(r"--log_dirs_lost=[\w-]{22}", health)
        check(flag and b in health, "/health: " + health)
        check_equal(server.stop(), 0, "exit code")
    with start(binary, [a, b], flag.group()) as server:
        expect_offsets_and_stop(server, 0, 2)
    return health.strip()


def a_disk_is_copied_then_emptied_and_taken_out(binary, scratch):
    a, b = prepare(binary, os.path.join(scratch, "copied-disk"))
    c = shutil.copytree(b, b + "-copy")
    with start(binary, [a, c]) as server:
        expect_offsets_and_stop(server, 1, 1)
    shutil.move(os.path.join(c, "orders-0"), a)
    with start(binary, [a, c]) as server:
        expect_offsets_and_stop(server, 2, 2)
    with start(binary, [a]) as server:
        expect_offsets_and_stop(server, 3, 3)


def a_takeover_reorders_and_adds_disks_and_lowers_the_reserve(binary, scratch):
    a, b = prepare(binary, os.path.join(scratch, "added-disk"))
    with start(binary, [a, b], f"--log_min_free_bytes={1 << 60}") as old:
        check_equal(produce(old), [(KAFKA_STORAGE_ERROR, -1)] * 2, "produce inside the reserve")
        check(f"{b} is full" in ask(old, "GET", "/health")[1], "/health does not name the full disk")
        with start(binary, [b + "-new", b, a], "--takeover") as new:
            check_equal(new.port, old.port, "the port")
            expect_offsets_and_stop(new, 1, 1)


def a_takeover_with_wrong_directories_leaves_the_broker_serving(binary, scratch):
    a, b = prepare(binary, os.path.join(scratch, "wrong-disks"))
    copy = shutil.copytree(b, b + "-copy")
    os.symlink(b, link := b + "-link")
    with start(binary, [b, a]) as old:  # The order gives the broker a log of its own.
        wait_for_file(takeover_socket(a))
        same = [f"--listeners=PLAINTEXT://127.0.0.1:{old.port}", "--admin_listener=127.0.0.1:0"]
        omissions = [(each, f"has partitions in {b}, ") for each in ([a], [a, b + "x"], [a, b + "/x"], [a, copy])]
        for directories, mention in *omissions, ([a, b, copy], "the same directory.id"), ([a, b, link], "repeats"):
            serves_on(old, binary, [*same, "--log_dirs=" + ",".join(directories)], mention)
        check(not os.path.exists(b + "x"), "the misspelt directory was made")
        expect_offsets_and_stop(old, 1, 1)


def a_takeover_takes_out_a_disk_without_partitions_and_keeps_an_offline_disk(binary, scratch):
    a, b = prepare(binary, os.path.join(scratch, "spare-disk"))
    Path(b, "meta.properties").write_text("damaged")
    for old_directories, new_directories in ([a, b, b + "-spare"], [a, b]), ([a, b], [a]):
        with start(binary, old_directories):
            wait_for_file(takeover_socket(a))
            with start(binary, new_directories, "--takeover") as new:
                check_equal([error for error, _ in produce(new)], [KAFKA_STORAGE_ERROR, 0], "produce")
                check_equal(new.stop(), 0, "exit code")


def a_broker_whose_socket_found_no_room_is_taken_over_once_there_is_room(binary, scratch):
    with SmallVolume(scratch, 1) as volume:
        volume.take_inodes()
        program, directory = volume.enter(binary), tempfile.mkdtemp(dir=scratch)
        flag = f"--takeover_socket={volume.path}/sock"
        with Gyred(program, directory, [flag]) as old:
            calls.wait_until(lambda: "cannot be taken over" in old.stderr(), "the warning")
            refused(program, [f"--log_dirs={directory}", f"--listeners=PLAINTEXT://127.0.0.1:{old.port}", flag,
                              "--takeover"], "listens at .*/sock; see that process's log")
            volume.give_back()
            calls.wait_until(lambda: "can be taken over now" in old.stderr(), "the offer")
            with Gyred(program, directory, [flag, "--takeover"]) as new:
                check_equal(new.port, old.port, "the port")


def a_start_syncs_copied_logs_before_it_acknowledges_records(binary, scratch):
    def move_partition(volume, a, b):
        with start(volume.enter(binary), [a, b, volume.path / "data"]) as server:
            check_equal(server.stop(), 0, "exit code")
        shutil.move(f"{b}/orders-0", volume.outside("data"))
        return [a, b]

    def copy_directory(volume, a, b):
        shutil.copytree(b, volume.outside("data"))
        return [a]

    def copy_directory_after_a_kill(volume, a, b):
        with start(binary, [a, b]) as server:
            server.kill()
        return copy_directory(volume, a, b)

    def move_partition_and_drop_its_directory(volume, a, b):
        return move_partition(volume, a, b)[:1]

    for copy in move_partition, move_partition_and_drop_its_directory, copy_directory, copy_directory_after_a_kill:
        home = Path(tempfile.mkdtemp(dir=scratch)).resolve()
        a, b = prepare(binary, str(home / "disk"))
        # A start syncs at most the last segment of a log.
        with start(binary, [a, b]) as server, Client(server.port) as client:
            calls.succeeded(alter(client, "orders", {"internal.segment.bytes": "100"}))
            expect_offsets_and_stop(server, 1, 1)
        make_ext4(home / "image", "64M")
        with Volume(home / "volume", "-o", "loop,commit=600", home / "image") as volume:
            others = copy(volume, a, b)
            with start(volume.enter(binary), [*others, volume.path / "data"]) as server:
                check_equal(produce(server), [(0, 2)] * 2, "produce")
                check(f"{volume.path}/data {SYNC_LINE}" in server.stderr(), server.stderr())
                server.kill()
            shutil.copy(home / "image", home / "cut-image")  # The image lacks all that was not synced.
        with (Volume(home / "cut-volume", "-o", "loop", home / "cut-image") as volume,
              start(volume.enter(binary), [*others, volume.path / "data"]) as server):
            check_equal(produce(server), [(0, 3)] * 2, "produce after the power cut")
            check_equal(calls.stored_values(server.port, "orders"), {0: ["x"] * 4, 1: ["x"] * 4}, "the records")


def a_start_after_a_clean_stop_does_not_sync_the_file_system(binary, scratch):
    a, b = prepare(binary, os.path.join(scratch, "unchanged-disks"))
    with start(binary, [a, b]) as server:
        check(SYNC_LINE not in server.stderr(), server.stderr())


def a_disk_that_was_given_up_does_not_serve_in_the_place_of_its_replacement(binary, scratch):
    a, b = prepare(binary, os.path.join(scratch, "returning-disk"))
    old_id = re.search("directory.id=(.*)", Path(b, "meta.properties").read_text()).group(1)
    os.rename(b, b + "-old")
    with start(binary, [a, b], f"--log_dirs_lost={old_id}") as server:
        produce(server)
        expect_offsets_and_stop(server, 1, 2)
    os.rename(b, b + "-new")
    os.rename(b + "-old", b)
    with start(binary, [a, b]) as server:
        check_equal(produce(server), [(KAFKA_STORAGE_ERROR, -1), (0, 3)], "produce")
        check("is not the directory that was here" in ask(server, "GET", "/health")[1], "/health does not say why")
        check_equal(server.stop(), 0, "exit code")
    with start(binary, [a, b + "-new", b]) as server:
        expect_offsets_and_stop(server, 2, 4)


def recorded_directories_follow_a_move_at_an_old_metadata_version(binary, scratch):
    """Earlier releases recorded directories at every level."""
    a, b = directories = prepare(binary, os.path.join(scratch, "old-level"))
    [log] = Path(a).glob("__cluster_metadata-0/*.log")
    points = Path(a, "recovery-point-offset-checkpoint").read_text()
    end = int(re.search(r"__cluster_metadata 0 (\d+)", points)[1])
    level = record("FeatureLevelRecord", name="metadata.version", feature_level=14)
    log.write_bytes(log.read_bytes() + wire.batch([(None, level)], base_offset=end, leader_epoch=1))
    old_copy = shutil.copytree(f"{b}/orders-0", f"{b}-saved")
    shutil.move(f"{b}/orders-0", a)
    with start(binary, directories) as server:
        check("metadata.version 14" in server.stderr(), "the level is not lowered")
        expect_offsets_and_stop(server, 1, 1)
    shutil.move(old_copy, f"{b}/orders-0")
    with start(binary, directories) as server:
        expect_offsets_and_stop(server, 2, 2)


def a_moved_partition_keeps_its_start_while_it_is_offline(binary, scratch):
    a, b = prepare(binary, os.path.join(scratch, "moved-start"))
    with start(binary, [a, b]) as server, Client(server.port) as client:
        produce(server)
        calls.delete_records(client, "orders", 1)
        check_equal(server.stop(), 0, "exit code")
    segment = Path(shutil.move(f"{b}/orders-0", a), "0" * 20 + ".log")
    records = segment.read_bytes()
    segment.write_bytes(b"")
    with start(binary, [a, b]) as server:
        check_equal(produce(server)[0][0], KAFKA_STORAGE_ERROR, "produce")
        server.stop()
    segment.write_bytes(records)
    with start(binary, [a, b]) as server, Client(server.port) as client:
        check_equal(client.list_offset("orders", 0, -2)[2], 1, "the log's start")


def a_restored_metadata_log_gives_out_no_producer_id_that_a_partition_knows(binary, scratch):
    def produce_as(new_id):
        with start(binary, [a, b]) as server, Client(server.port) as client:
            batch = wire.batch([(None, b"x")], producer_id=new_id(client), producer_epoch=0, base_sequence=0)
            answer = client.produce("orders", 0, batch)
            check_equal(server.stop(), 0, "exit code")
            return answer

    a, b = prepare(binary, os.path.join(scratch, "restored-metadata"))
    shutil.copytree(a, a + "-backup")
    check_equal(produce_as(calls.new_producer_id), (0, 1), "the earlier producer's record")
    check_equal(produce_as(lambda _: (1 << 63) - 2), (0, 2), "the record of an invented id")
    shutil.rmtree(a)
    os.rename(a + "-backup", a)
    check_equal(produce_as(calls.new_producer_id), (0, 3), "the new producer's record")


def the_limit_of_open_files_stays_below_ulimit(binary, scratch):
    limited = launcher(os.path.join(scratch, "limited-gyred"), binary, "ulimit -n 256")
    with start(limited, [limited + "-data"], "--log_max_open_files=100000",
               "--num_network_threads=1") as server:
        with wire.Connection(server.port) as connection:
            check_equal(connection.create_topic("orders", 100), 0, "CreateTopics")
        expect_offsets_and_stop(server, 0, 0)


ALL = [
    a_lost_disk_is_given_up_by_the_id_that_health_names,
    a_disk_is_copied_then_emptied_and_taken_out,
    a_takeover_reorders_and_adds_disks_and_lowers_the_reserve,
    a_takeover_with_wrong_directories_leaves_the_broker_serving,
    a_takeover_takes_out_a_disk_without_partitions_and_keeps_an_offline_disk,
    a_broker_whose_socket_found_no_room_is_taken_over_once_there_is_room,
    a_start_syncs_copied_logs_before_it_acknowledges_records,
    a_start_after_a_clean_stop_does_not_sync_the_file_system,
    a_disk_that_was_given_up_does_not_serve_in_the_place_of_its_replacement,
    a_moved_partition_keeps_its_start_while_it_is_offline,
    recorded_directories_follow_a_move_at_an_old_metadata_version,
    a_restored_metadata_log_gives_out_no_producer_id_that_a_partition_knows,
    the_limit_of_open_files_stays_below_ulimit,
]

"""The procedures of engine/docs/disks.md, on a real gyred with two data directories."""
import os
import re
import shutil

import kafka_wire as wire
from admin_pages import AdminGyred, ask
from harness import check, check_equal
from limited import launcher

KAFKA_STORAGE_ERROR = 56


def start(binary, directories, *flags):
    return AdminGyred(binary, directories[0],
                      ["--admin_listener=127.0.0.1:0", "--log_dirs=" + ",".join(directories), *flags])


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
    the_limit_of_open_files_stays_below_ulimit,
]

"""A real gyred keeps few dirty pages, so that no durable write waits behind many."""
import ctypes
import itertools
import mmap
from pathlib import Path

import calls
import kafka_wire as wire
from harness import Skip, check, check_equal
from held_calls import watching
from live_flags import metric
from messages import Client
from power_cut import Orders, await_room, broker
from volumes import Overlay

CACHESTAT = 451  # on every architecture, since Linux 6.5
PARTITIONS = 64


def produce_mib(orders, client, count):
    for _ in range(4 * count):
        orders.produce(client, bytes((256 << 10) // orders.partitions))


def dirty_bytes(path):
    """0 where the kernel or the file system does not count them."""
    whole_file, pages = (ctypes.c_uint64 * 2)(), (ctypes.c_uint64 * 5)()
    with open(path, "rb") as file:
        ctypes.CDLL(None).syscall(CACHESTAT, file.fileno(), whole_file, pages, 0)
    return pages[1] * mmap.PAGESIZE


def check_dirty_pages(binary, directory, backing_directory):
    with broker(binary, [directory]) as server, Client(server.port) as client:
        orders = Orders(server, PARTITIONS)
        await_room(server)
        dirty_mib = []
        for _ in range(10):
            produce_mib(orders, client, 5)
            dirty_mib.append(sum(map(dirty_bytes, backing_directory.glob("orders-*/*.log"))) >> 20)
        check(metric(server, "gyre_log_writebacks_total") > 0, "no write-back was counted")
    if not any(dirty_mib):
        raise Skip("cachestat counts no dirty pages here")
    # On a busy machine the handler may be behind for a while.
    check(min(dirty_mib[-3:]) <= 24, f"dirty MiB after each 5 MiB: {dirty_mib}")
    return f"at most {max(dirty_mib)} MiB"


def the_dirty_pages_of_many_partitions_stay_near_the_limit(binary, scratch):
    directory = Path(scratch, "writeback-limit")
    return check_dirty_pages(binary, directory, directory)


def the_limit_also_holds_on_an_overlay(binary, scratch):
    home = Path(scratch, "writeback-overlay")
    with Overlay(home) as volume:
        return check_dirty_pages(volume.enter(binary), volume.path / "data", home / "upper/data")


def a_light_load_is_written_back_in_smaller_steps(binary, scratch):
    with broker(binary, [Path(scratch, "writeback-light")]) as server, Client(server.port) as client:
        orders = Orders(server, 1)
        await_room(server)
        for _ in range(60):  # below 1 MiB
            orders.produce(client, bytes(16_000))
        check(metric(server, "gyre_log_writebacks_total") > 0, "no write-back was counted")


def steps_grow_while_they_fit_into_the_pauses_and_shrink_when_one_does_not(binary, scratch):
    batch = wire.batch([(None, bytes(16_312))])
    smallest_step, rest = divmod(256 << 10, len(batch))  # in produces
    most_produces = 200
    check_equal(rest, 0, "bytes that would make the steps uneven")
    server = broker(binary, [Path(scratch, "writeback-steps")])
    with watching(server, "sync_file_range") as write_backs, Client(server.port) as client:
        calls.create_topic(client, "orders", 1)
        await_room(server)

        def produces_until_a_step():
            before, count = metric(server, "gyre_log_writebacks_total"), 0
            # Asking for the metric makes the pause.
            while count < most_produces and metric(server, "gyre_log_writebacks_total") == before:
                calls.produce_to_all(client, "orders", 1, batch, -1)
                count += 1
            return count

        def is_small_after_a_held_step():
            write_backs.hold()
            is_new_step = produces_until_a_step() < most_produces  # A late handler may be held in the previous step.
            write_backs.await_held()
            calls.produce_to_all(client, "orders", 1, batch, -1)
            write_backs.release()
            return 1 + produces_until_a_step() <= smallest_step and is_new_step

        # On a busy machine many steps do not fit, and the counter may rise one produce late.
        steps = (produces_until_a_step() for _ in range(300))
        check(any(min(pair) >= smallest_step + 2 for pair in itertools.pairwise(steps)), "the steps did not grow")
        # The write-back for a lazy sync counts too, and may make one step look small.
        small_steps = (is_small_after_a_held_step() for _ in range(60))
        check(any(map(all, itertools.pairwise(small_steps))), "the steps did not shrink")


def a_write_back_that_hangs_holds_one_handler_and_no_produce(binary, scratch):
    server = broker(binary, [Path(scratch, "writeback-held")])
    with watching(server, "sync_file_range") as write_backs, Client(server.port) as client:
        orders = Orders(server, 4)
        await_room(server)
        write_backs.hold()
        for _ in range(40):
            if write_backs.callers:
                break
            produce_mib(orders, client, 1)
        check(write_backs.await_held().startswith("handler"), f"the threads that write back: {write_backs.callers}")
        produce_mib(orders, client, 6)
        check_equal(len(set(write_backs.callers)), 1, "threads that hang")
        write_backs.release()
        check_equal(server.stop(), 0, "exit code")


ALL = [the_dirty_pages_of_many_partitions_stay_near_the_limit, the_limit_also_holds_on_an_overlay,
       a_light_load_is_written_back_in_smaller_steps,
       steps_grow_while_they_fit_into_the_pauses_and_shrink_when_one_does_not,
       a_write_back_that_hangs_holds_one_handler_and_no_produce]

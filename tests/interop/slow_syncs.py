"""Work on many logs takes more threads while its syncs are slow."""
import contextlib
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import calls
import rolls
from harness import check, check_equal
from held_calls import HeldCalls, watching
from messages import Client
from power_cut import await_room, broker
from small_produces import BATCH

TWO_THREADS = "--num_recovery_threads_per_data_dir=2"


def peaks_of_a_life(binary, scratch, partition_count, *flags, directory_count=1):
    """The most syncs at once in a creation, a DeleteRecords, a start after a kill and a stop."""
    directories = [tempfile.mkdtemp(dir=scratch) for _ in range(directory_count)]
    server = broker(binary, directories, *flags)
    with watching(server, "fsync", "fdatasync") as syncs:
        with Client(server.port) as client:
            await_room(server, directory_count)
            for request in (partial(calls.create_topic, client, "t", partition_count),
                            partial(calls.delete_records_of_all, client, "t", range(partition_count), -1)):
                yield syncs.peak_on_a_slow_disk(request)
                calls.produce_to_all(client, "t", partition_count, BATCH)
        server.kill()
        yield syncs.peak_on_a_slow_disk(partial(syncs.spawn, server.start))
        yield syncs.peak_on_a_slow_disk(server.stop)
        check_equal(server.process.returncode, 0, "the exit code")
    with broker(binary, directories) as server, Client(server.port) as client:
        calls.await_end_offsets(client, "t", partition_count, 2)
        check_equal(set(calls.offsets_at(client, "t", partition_count, -2).values()), {1}, "the log starts")


def slow_syncs_get_up_to_four_times_the_threads(binary, scratch):
    peaks = list(peaks_of_a_life(binary, scratch, 48, TWO_THREADS, "--log_max_open_files=512"))
    check(all(4 < peak <= 8 for peak in peaks), f"the syncs at once: {peaks}")


def slow_syncs_get_no_more_threads_if_descriptors_are_few(binary, scratch):
    check_equal(max(peaks_of_a_life(binary, scratch, 8, TWO_THREADS, "--log_max_open_files=64")), 2, "syncs at once")


def slow_syncs_keep_a_single_thread_a_directory(binary, scratch):
    peaks = peaks_of_a_life(binary, scratch, 8, "--num_recovery_threads_per_data_dir=1", directory_count=2)
    check_equal(max(peaks), 2, "syncs at once")


@contextlib.contextmanager
def overdue_logs(binary, scratch, thread_flag):
    """Yields the watch over the syncs, and a request that rolls all logs."""
    server = broker(binary, [tempfile.mkdtemp(dir=scratch)], thread_flag, "--log_max_open_files=512")
    with watching(server, "fsync", "fdatasync") as syncs, Client(server.port) as client:
        await_room(server, 1)
        calls.create_topic(client, "t", 48, rolls.FOR_EVER)
        calls.produce_to_all(client, "t", 48, rolls.batch(size=10, days_ago=8))
        yield syncs, partial(calls.produce_to_all, client, "t", 48, rolls.batch())


def slow_syncs_of_rolls_get_up_to_four_times_the_threads(binary, scratch):
    with overdue_logs(binary, scratch, TWO_THREADS) as (syncs, roll):
        peak = syncs.peak_on_a_slow_disk(roll)
        check(4 < peak <= 8, f"{peak} syncs at once")


def slow_syncs_of_rolls_begin_on_eight_threads_and_grow_towards_a_higher_flag(binary, scratch):
    flag = "--num_recovery_threads_per_data_dir=32"
    with ThreadPoolExecutor(1) as pool, overdue_logs(binary, scratch, flag) as (syncs, roll):
        syncs.hold("handler")
        count_held = partial(syncs.most_calls_of_a_name, "handler", len(syncs.callers))
        answer = pool.submit(roll)
        calls.wait_until(lambda: count_held() >= 8, "eight syncs at once")
        time.sleep(0.2)  # A further thread would sync meanwhile.
        check_equal(count_held(), 8, "syncs at once before any has ended")
        peak = syncs.peak_on_a_slow_disk(answer.result)
        check(8 < peak <= 32, f"{peak} syncs at once")


def slow_syncs_of_a_full_disk_get_no_more_threads(binary, scratch):
    directories = [tempfile.mkdtemp(dir=scratch)]
    with broker(binary, directories) as server, Client(server.port) as client:
        calls.create_topic(client, "t", 12)
        calls.produce_to_all(client, "t", 12, BATCH)
        server.kill()
    server = broker(binary, directories, TWO_THREADS, f"--log_min_free_bytes={1 << 50}")
    with HeldCalls("fsync", "fdatasync") as syncs, contextlib.ExitStack() as running:
        start = partial(syncs.spawn, partial(running.enter_context, server))
        check_equal(syncs.peak_on_a_slow_disk(start), 2, "syncs at once")


ALL = [slow_syncs_get_up_to_four_times_the_threads, slow_syncs_get_no_more_threads_if_descriptors_are_few,
       slow_syncs_keep_a_single_thread_a_directory, slow_syncs_of_rolls_get_up_to_four_times_the_threads,
       slow_syncs_of_rolls_begin_on_eight_threads_and_grow_towards_a_higher_flag,
       slow_syncs_of_a_full_disk_get_no_more_threads]

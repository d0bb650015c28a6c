"""A small produce to a quiet broker, and the fetch that waits for it, need no thread but their network threads.
A large produce needs a handler only for its append."""
import concurrent.futures
import contextlib
import gzip
import itertools
import os
import re
import signal
import threading
import time
from functools import partial
from pathlib import Path

import calls
import kafka_wire as wire
from harness import Gyred, Skip, check, check_equal, pause, take_real_time_priority
from held_calls import watching
from live_flags import changed, metric, thread_directories, threads
from messages import Client
from power_cut import await_room, broker
from zstd_frames import zstd_batch

BATCH = wire.batch([(None, b"x")])
LOG_IO_SUBMISSIONS = 'gyre_uring_submissions_total{thread="log-io"}'


def produces_without_log_io(server, client):
    submissions, writes = metric(server, LOG_IO_SUBMISSIONS), metric(server, "gyre_log_wal_writes_total")
    check_equal(client.produce("t", 0, BATCH, acks=-1)[0], 0, "produce")
    return metric(server, "gyre_log_wal_writes_total") > writes and metric(server, LOG_IO_SUBMISSIONS) == submissions


def a_network_thread_makes_its_own_append_durable(binary, scratch):
    with broker(binary, [os.path.join(scratch, "inline-write")]) as server, Client(server.port) as client:
        if metric(server, 'gyre_io_backend_info{backend="epoll"}'):
            raise Skip("on epoll, log-io makes every write")
        calls.create_topic(client, "t")
        await_room(server)
        check(metric(server, LOG_IO_SUBMISSIONS) > 0, "log-io's writes of zeros are not counted")
        # A busy machine makes the network thread pause.
        calls.wait_until(lambda: produces_without_log_io(server, client), "a durable write without log-io")


def handler_schedules(server):
    """Counts the times that the kernel has given a core to a handler."""
    handlers = thread_directories(server, "handler-")
    check(handlers, "no thread is named as a handler")
    return sum(int(count) for task in handlers
               for count in re.findall(r"ctxt_switches:\s*(\d+)", Path(task, "status").read_text()))


def a_consumer_without_a_fetch_session_wakes_no_handler(binary, scratch):
    def is_relayed_without_a_handler():
        before = handler_schedules(server)
        wanted = dict(partition=0, fetch_offset=next(offsets), partition_max_bytes=1 << 20)
        answer = consumer.begin("Fetch", 11, max_wait_ms=60_000, min_bytes=1, max_bytes=1 << 20,
                                topics=[dict(topic="t", partitions=[wanted])])
        check_equal(producer.produce("t", 0, BATCH, acks=-1)[0], 0, "produce")
        check_equal(len(answer()["responses"][0]["partitions"][0]["records"]), len(BATCH), "fetched bytes")
        return handler_schedules(server) == before

    offsets = itertools.count()
    with (broker(binary, [os.path.join(scratch, "inline-fetch")]) as server,
          Client(server.port) as producer, Client(server.port) as consumer):
        calls.create_topic(producer, "t")
        await_room(server)
        # Periodic work wakes handlers too, and a busy machine makes the network thread pause.
        calls.wait_until(is_relayed_without_a_handler, "a record that reaches the consumer without a handler")


def a_handler_that_has_appended_a_large_batch_does_not_wake_for_its_answer(binary, scratch):
    def is_answered_without_a_handler():
        syncs.hold("gyre-file")
        answer = client.begin("Produce", 9, **produce_fields("t", large) | dict(acks=-1))
        syncs.await_held()
        before = await_sleeping_handlers()
        syncs.release()
        check_equal(results_of(answer())[0][0], 0, "produce")
        return await_sleeping_handlers() == before

    def await_sleeping_handlers():
        counts = [None]
        calls.wait_until(lambda: counts.append(handler_schedules(server)) or counts[-1] == counts[-2], "idle handlers")
        return counts[-1]

    large = wire.batch([(None, bytes(500_000))])
    # On epoll the sync is a system call, which the test can hold.
    server = Gyred(binary, os.path.join(scratch, "large-answer"), ["--io_backend=epoll", "--log_wal=false"])
    with watching(server, "fdatasync") as syncs, Client(server.port) as client:
        calls.create_topic(client, "t")
        # Periodic work wakes handlers too.
        calls.wait_until(is_answered_without_a_handler, "an answer without a handler", seconds=60)


def requests_that_arrive_together_share_a_write(binary, scratch):
    def two_produces_take_one_write():
        writes = metric(server, "gyre_log_wal_writes_total")
        pause(server.process)
        answers = [client.begin("Produce", 9, transactional_id=None, acks=-1, timeout_ms=60000,
                                topic_data=[dict(name="t", partition_data=[dict(index=index, records=BATCH)])])
                   for index, client in enumerate((first, second))]
        server.process.send_signal(signal.SIGCONT)
        for answer in answers:
            calls.succeeded(answer()["responses"][0]["partition_responses"][0])
        return metric(server, "gyre_log_wal_writes_total") == writes + 1

    take_real_time_priority()  # A stall in any of five rounds spoils an attempt.
    with (broker(binary, [os.path.join(scratch, "shared-write")], "--num_network_threads=1") as server,
          Client(server.port) as first, Client(server.port) as second):
        calls.create_topic(first, "t", 2)
        await_room(server)
        # On a busy machine handlers may take the requests, and may share a write by chance.
        calls.wait_until(lambda: all(two_produces_take_one_write() for _ in range(5)), "shared writes")


def with_two_directories_log_io_makes_every_write(binary, scratch):
    with (broker(binary, [os.path.join(scratch, "inline-" + name) for name in "ab"]) as server,
          Client(server.port) as client):
        calls.create_topic(client, "t")
        await_room(server, 2)
        before = metric(server, LOG_IO_SUBMISSIONS)
        for _ in range(30):
            check_equal(client.produce("t", 0, BATCH, acks=-1)[0], 0, "produce")
        check(metric(server, LOG_IO_SUBMISSIONS) >= before + 30, "a network thread made a write")


@contextlib.contextmanager
def watched_appends(binary, directory, *flags):
    """Yields the watch over the appends, and a function that produces and tells whether a network thread appended."""
    server = Gyred(binary, directory, list(flags))
    with watching(server, "pwritev") as writes, Client(server.port) as client:
        calls.create_topic(client, "kept")
        calls.create_topic(client, "converted", configs={"compression.type": "gzip"})

        def is_inline(topic, batch):
            before = len(writes.callers)
            check_equal(client.produce(topic, 0, batch, acks=1)[0], 0, "produce")
            return bool(writes.network_callers(before))

        yield writes, is_inline


def check_pause_after_a_stall(writes, is_inline, prepare=lambda: None):
    def stalls_a_network_thread():
        prepare()
        writes.hold()
        request = pool.submit(is_inline)
        if writes.await_held().startswith("processor"):
            time.sleep(1)  # for a pause of 50 s
        writes.release()
        return request.result()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        calls.wait_until(stalls_a_network_thread, "an append on a network thread")
    for _ in range(5):
        prepare()
        check(not is_inline(), "a network thread appended right after a stall")


def after_a_stall_handlers_append_the_batches(binary, scratch):
    with watched_appends(binary, os.path.join(scratch, "stalled-produce")) as (writes, is_inline):
        check_pause_after_a_stall(writes, lambda: is_inline("kept", BATCH))


def a_network_thread_appends_a_compressed_batch_that_is_quick_to_check(binary, scratch):
    with watched_appends(binary, os.path.join(scratch, "inline-codec"), "--memory_limit_bytes=-1") as (_, is_inline):
        for _ in range(10):
            check(not is_inline("kept", zstd_batch(200_000)), "a network thread expanded a large batch")
            check(not is_inline("converted", zstd_batch(1000)), "a network thread compressed a batch")
        calls.wait_until(lambda: is_inline("kept", zstd_batch(1000)), "an append on a network thread")


def gzip_batch(value, key=None, rest=b""):
    return wire.batch(gzip.compress(wire.record(0, key, value)) + rest, count=1, attributes=1)


def produce_fields(topic, *batches):
    return dict(transactional_id=None, acks=1, timeout_ms=60000,
                topic_data=[dict(name=topic, partition_data=[dict(index=index, records=batch)
                                                             for index, batch in enumerate(batches)])])


def results_of(answer):
    return [(each["error_code"], each["base_offset"]) for each in answer["responses"][0]["partition_responses"]]


def a_network_thread_appends_a_request_of_32_full_batches_but_no_larger_one(binary, scratch):
    def is_inline(batch_count):
        before = len(writes.callers)
        results = results_of(client.call("Produce", 9, **produce_fields("t", *[full] * batch_count)))
        check_equal([error for error, _ in results], [0] * batch_count, "the errors")
        return bool(writes.network_callers(before))

    full = wire.batch([(None, bytes(17_000))])
    server = Gyred(binary, os.path.join(scratch, "inline-full"), [])
    with watching(server, "pwritev") as writes, Client(server.port) as client:
        calls.create_topic(client, "t", 33)
        for _ in range(5):
            check(not is_inline(33), "a network thread appended more than 544 KiB")
        calls.wait_until(lambda: is_inline(32), "an append on a network thread")


def a_request_of_one_full_batch_is_not_copied(binary, scratch):
    def is_copied():
        before = metric(server, "network_receive_assembled_bytes_total")
        check_equal(client.produce("t", 0, wire.batch([(None, bytes(16 << 10))]))[0], 0, "produce")
        return metric(server, "network_receive_assembled_bytes_total") > before

    with broker(binary, [os.path.join(scratch, "uncopied")]) as server, Client(server.port) as client:
        calls.create_topic(client, "t")
        # TCP may deliver a request in pieces.
        check(not all(is_copied() for _ in range(20)), "every request was copied")


def a_network_thread_checks_each_gzip_batch_by_its_own_records(binary, scratch):
    def is_checked_inline():
        before = len(writes.callers)
        results = results_of(client.call("Produce", 9, **produce_fields("keyed", *batches)))
        check_equal([error for error, _ in results], [0, 87, 87, 0], "the errors")
        return bool(writes.network_callers(before))

    batches = gzip_batch(b"first", b"key"), gzip_batch(b"no key"), BATCH, gzip_batch(bytes(100_000), b"key")
    server = Gyred(binary, os.path.join(scratch, "inline-gzip"), ["--memory_limit_bytes=-1"])
    with watching(server, "pwritev") as writes, Client(server.port) as client:
        calls.create_topic(client, "keyed", len(batches), {"cleanup.policy": "compact"})
        calls.wait_until(is_checked_inline, "an append on a network thread")


def a_handler_gets_a_gzip_batch_that_fails_its_trial_and_keeps_the_order(binary, scratch):
    def is_inline(client):
        before = len(writes.callers)
        check_equal(client.produce("t", 0, gzip_batch(b"small"), acks=1)[0], 0, "produce")
        return bool(writes.network_callers(before))

    def fails_a_trial(first, error):
        with Client(server.port) as client, Client(server.port) as other:
            calls.wait_until(lambda: is_inline(client), "an append on a network thread")
            before = len(writes.callers)
            client.send_raw(b"".join(client.frame("Produce", 9, **produce_fields("t", batch))
                                     for batch in (first, BATCH, BATCH)))
            results = [results_of(client.decode("Produce", 9, client.receive()[1]))[0] for _ in range(3)]
            offset = results[1][1]
            check_equal(results, [(error, -1 if error else offset - 1), (0, offset), (0, offset + 1)], "the results")
            appenders = [name for name in writes.callers[before:] if name.startswith(("handler", "processor"))]
            check(error or appenders[0].startswith("handler"), "a network thread rewrote the batch")
            # On a busy machine a pause may have kept the batch from its trial.
            return all(not is_inline(client) and is_inline(other) for _ in range(2))

    take_real_time_priority()  # A stall in any of six appends spoils an attempt.
    size = (1000).to_bytes(4, "little")
    understated, odd = gzip_batch(bytes(200_000), rest=size), gzip_batch(b"small", rest=size)
    damaged = wire.batch(gzip.compress(wire.record(0, None, b"small"))[:-4] + size, count=1, attributes=1)
    server = Gyred(binary, os.path.join(scratch, "understated-gzip"), ["--memory_limit_bytes=-1"])
    with watching(server, "pwritev") as writes, Client(server.port) as admin:
        calls.create_topic(admin, "t")
        for batch, error in (understated, 0), (odd, 0), (damaged, 87):
            calls.wait_until(partial(fails_a_trial, batch, error), "a connection whose gzip batches go to handlers")


def a_handler_compresses_a_plain_batch_for_its_topic(binary, scratch):
    with watched_appends(binary, os.path.join(scratch, "inline-plain")) as (_, is_inline):
        calls.wait_until(lambda: is_inline("kept", BATCH), "an append on a network thread")
        for _ in range(10):
            check(not is_inline("converted", BATCH), "a network thread compressed a batch")


def under_a_small_memory_limit_handlers_expand_every_batch(binary, scratch):
    with watched_appends(binary, os.path.join(scratch, "inline-limited"), f"--memory_limit_bytes={256 << 20}",
                         "--socket_request_max_bytes=8500000") as (_, is_inline):
        for _ in range(30):
            check(not is_inline("kept", zstd_batch(1000)), "a network thread expanded a batch")
        calls.wait_until(lambda: is_inline("kept", BATCH), "an append on a network thread")


def network_threads_come_and_go_between_their_writes(binary, scratch):
    def produce(topic):
        values = []
        with Client(server.port) as client:
            calls.create_topic(client, topic)
            while not is_over.wait(0.002):
                values.append(str(len(values)))
                check_equal(client.produce(topic, 0, wire.batch([(None, values[-1].encode())]), acks=-1),
                            (0, len(values) - 1), "produce")
        check_equal(calls.stored_values(server.port, topic)[0], values, "the stored records")

    is_over = threading.Event()
    with (broker(binary, [os.path.join(scratch, "inline-resize")], "--num_network_threads=2") as server,
          concurrent.futures.ThreadPoolExecutor(3) as pool):
        await_room(server)
        producers = [pool.submit(produce, topic) for topic in "abc"]
        try:
            for _ in range(5):
                wanted = metric(server, "gyre_log_wal_writes_total") + 30
                calls.wait_until(lambda wanted=wanted: metric(server, "gyre_log_wal_writes_total") > wanted, "writes")
                with changed(server, "num_network_threads", 1):
                    calls.wait_until(lambda: threads(server, "processor-") == 1, "one network thread")
        finally:
            is_over.set()
        for producer in producers:
            producer.result()
        check_equal(server.stop(), 0, "exit code")


ALL = [a_network_thread_makes_its_own_append_durable, network_threads_come_and_go_between_their_writes,
       a_network_thread_appends_a_compressed_batch_that_is_quick_to_check, after_a_stall_handlers_append_the_batches,
       with_two_directories_log_io_makes_every_write, under_a_small_memory_limit_handlers_expand_every_batch,
       requests_that_arrive_together_share_a_write, a_consumer_without_a_fetch_session_wakes_no_handler,
       a_handler_compresses_a_plain_batch_for_its_topic, a_network_thread_checks_each_gzip_batch_by_its_own_records,
       a_handler_gets_a_gzip_batch_that_fails_its_trial_and_keeps_the_order,
       a_network_thread_appends_a_request_of_32_full_batches_but_no_larger_one,
       a_request_of_one_full_batch_is_not_copied,
       a_handler_that_has_appended_a_large_batch_does_not_wake_for_its_answer]

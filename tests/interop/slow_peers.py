"""Clients that half-close, close during a request, or read slowly."""
import contextlib
import os
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import kafka_wire as wire
from admin_pages import AdminGyred
from calls import wait_until
from harness import Gyred, Skip, check, check_equal, skip_if_sanitized
from limited import LIMIT_BYTES, LimitedGyred
from live_flags import has_zero_copy, metric
from short_memory import least_memory

ONE_THREAD = ["--num_network_threads=1", "--log_flush=none"]
WATCHED = ONE_THREAD + ["--admin_listener=127.0.0.1:0"]
WAITS = "network_memory_waits_total"
HELD = "network_zero_copy_held_bytes"
BATCHES = 16


def fill(server: Gyred, topic: str = "full", batch_count: int = BATCHES, value_bytes: int = 1_000_000) -> None:
    batch = wire.batch([(None, bytes(value_bytes))])
    with wire.Connection(server.port) as client:
        check_equal(client.create_topic(topic), 0, "CreateTopics")
        wait_until(lambda: client.produce(topic, 0, batch)[0] == 0, "the topic")
        for _ in range(batch_count - 1):
            check_equal(client.produce(topic, 0, batch)[0], 0, "Produce")


def wanted_records(topic: str = "full", offset: int = 0) -> bytes:
    return wire.string(topic) + wire.array([wire.int32(0) + wire.int64(offset) + wire.int32(32 << 20)])


def wanted_errors(answer_bytes: int) -> bytes:
    """A topic that does not exist. Each of its partitions takes 30 bytes of the answer's buffer."""
    partitions = [wire.int32(number) + wire.int64(0) + wire.int32(1) for number in range(answer_bytes // 30)]
    return wire.string("absent") + wire.array(partitions)


def fetch_body(topics: list[bytes], max_wait_ms: int = 0) -> bytes:
    limits = wire.int32(max_wait_ms) + wire.int32(1) + wire.int32(32 << 20)
    return wire.int32(-1) + limits + wire.int8(0) + wire.array(topics)


def send_fetch(client: wire.Connection, offset: int = 0, max_wait_ms: int = 0) -> None:
    client.send(wire.FETCH, 4, fetch_body([wanted_records(offset=offset)], max_wait_ms))


def send_large_question(client: wire.Connection, answer_bytes: int) -> None:
    """Metadata repeats invalid names, so the answer lies in memory."""
    names = [wire.string("%06d" % number + "?" * 29_994) for number in range(answer_bytes // 30_000)]
    client.send(wire.METADATA, 1, wire.array(names))


def read_slowly(client: wire.Connection, bytes_per_second: int, hurry: threading.Event) -> None:
    """Reads an answer at that rate, and after `hurry` at full speed."""
    left = wire.Reader(client.read_exactly(4)).int32()
    while left > 0:
        left -= len(client.read_exactly(left if hurry.wait(0.1) else min(left, bytes_per_second // 10)))


def half_closed_reader_costs_nothing_and_gets_its_answer(binary: str, scratch: str) -> None:
    with AdminGyred(binary, os.path.join(scratch, "half-closed"), WATCHED) as server:
        fill(server)
        with wire.Connection(server.port) as client:
            send_fetch(client)
            client.socket.shutdown(socket.SHUT_WR)
            wait_until(lambda: metric(server, "network_file_short_sends_total") > 0, "a full socket")
            time.sleep(0.5)
            check(metric(server, "network_file_short_sends_total") < 100, "the broker spins on the full socket")
            check(client.receive()[1].rest() > BATCHES * 1_000_000, "the answer is incomplete")
            check(client.closed_within(20), "the connection stays open")


def half_closed_client_that_never_reads_is_idle(binary: str, scratch: str) -> None:
    flags = WATCHED + ["--connections_max_idle_ms=2000"]
    with AdminGyred(binary, os.path.join(scratch, "never-reads"), flags) as server:
        fill(server)
        with wire.Connection(server.port) as client:
            send_fetch(client)
            client.socket.shutdown(socket.SHUT_WR)
            client.read_exactly(4)
            wait_until(lambda: metric(server, "network_connections") == 0, "the idle limit", seconds=30)


def half_closed_clients_leave_the_kernels_workers_to_others(binary: str, scratch: str) -> None:
    flags = ONE_THREAD + ["--file_transfer=splice"]
    with Gyred(binary, os.path.join(scratch, "workers"), flags) as server, contextlib.ExitStack() as stack:
        fill(server)
        for _ in range(5):
            client = stack.enter_context(wire.Connection(server.port))
            send_large_question(client, 8_000_000)
            client.socket.shutdown(socket.SHUT_WR)
            client.read_exactly(4)
        with wire.Connection(server.port) as client:
            check_equal(len(client.read_all("full", 0)), BATCHES, "the batches of an ordinary client")


def slow_reader_is_not_idle(binary: str, scratch: str) -> None:
    flags = ONE_THREAD + ["--connections_max_idle_ms=2000"]
    hurry = threading.Event()
    with Gyred(binary, os.path.join(scratch, "slow-reader"), flags) as server, ThreadPoolExecutor() as pool:
        fill(server)
        with wire.Connection(server.port) as from_memory:
            send_large_question(from_memory, 8_000_000)
            first = pool.submit(read_slowly, from_memory, 200_000, hurry)
            with wire.Connection(server.port) as from_file:
                send_fetch(from_file)
                threading.Timer(4, hurry.set).start()
                read_slowly(from_file, 200_000, hurry)
            first.result()


def slow_readers_stay_while_others_wait_for_memory(binary: str, scratch: str) -> None:
    flags = WATCHED + ["--socket_request_max_bytes=40000000"]
    flags.append("--memory_limit_bytes=%d" % least_memory(binary, scratch, flags))
    hurry = threading.Event()
    with AdminGyred(binary, os.path.join(scratch, "slow-readers"), flags) as server, contextlib.ExitStack() as stack:
        pool = stack.enter_context(ThreadPoolExecutor(16))
        readers = []

        def ask_and_read(client: wire.Connection, answered: threading.Event) -> None:
            send_large_question(client, 8_000_000)
            client.socket.recv(1, socket.MSG_PEEK)
            answered.set()
            read_slowly(client, 400_000, hurry)

        while metric(server, WAITS) == 0:
            check(len(readers) < 16, "nobody had to wait for memory")
            client, answered = stack.enter_context(wire.Connection(server.port, timeout=120)), threading.Event()
            send_large_question(client, 30_000)  # Only clients with large answers have to wait.
            client.receive()
            readers.append(pool.submit(ask_and_read, client, answered))
            wait_until(lambda answered=answered: answered.is_set() or metric(server, WAITS) > 0, "an answer or a wait")
        time.sleep(2.5)
        hurry.set()
        for reader in readers:
            reader.result()


def readers_that_stop_among_the_records_stay_within_the_memory_limit(binary: str, scratch: str) -> str:
    """The end of each answer keeps the whole buffer alive, of which the reader has taken nearly all."""
    skip_if_sanitized("a sanitizer's own memory hides the resident size")
    body = fetch_body([wanted_errors(900_000), wanted_records(), wanted_errors(30)])
    flags = [*ONE_THREAD, "--zero_copy_min_bytes=-1"]
    with LimitedGyred(binary, os.path.join(scratch, "stopped"), flags) as server, contextlib.ExitStack() as stack:
        fill(server)
        for _ in range(150):
            client = stack.enter_context(wire.Connection(server.port))
            client.send(wire.FETCH, 4, body)
            with contextlib.suppress(wire.Closed):
                client.read_exactly(1_000_000)
        return server.check_peak("answers that were read in part")


def zero_copy_to_readers_that_never_read_stays_within_the_memory_limit(binary: str, scratch: str) -> str:
    """Only the first slice of each answer's buffer leaves by zero copy, and keeps that buffer alive. The small parts
    at the end have the rest copied into the socket."""
    skip_if_sanitized("a sanitizer's own memory hides the resident size")
    body = fetch_body([wanted_errors(17_000), wanted_records("sent"), wanted_errors(600_000), wanted_records("copied"),
                       wanted_errors(30)])
    with LimitedGyred(binary, os.path.join(scratch, "unread"), ONE_THREAD) as server, contextlib.ExitStack() as stack:
        fill(server, "sent", 1, 20_000)
        fill(server, "copied", 1, 500)
        for _ in range(60):
            client = stack.enter_context(wire.Connection(server.port))
            with contextlib.suppress(wire.Closed):
                for _ in range(5):
                    client.send(wire.FETCH, 4, body)
                client.read_exactly(4)
        return server.check_peak("answers that wait in their sockets")


def a_gauge_shows_the_buffers_that_zero_copy_keeps_for_a_reader(binary: str, scratch: str) -> None:
    with AdminGyred(binary, os.path.join(scratch, "held"), WATCHED) as server:
        if not has_zero_copy(server):
            raise Skip("the kernel has no zero-copy send")
        with wire.Connection(server.port) as client:
            client.send(wire.FETCH, 4, fetch_body([wanted_errors(900_000)]))  # more than the window takes
            wait_until(lambda: metric(server, HELD) > 0, "a buffer that waits for its reader")
            client.receive()
            wait_until(lambda: metric(server, HELD) == 0, "the buffer's release")


def small_requests_that_wait_behind_a_large_one_take_little_memory(binary: str, scratch: str) -> None:
    """The last fetch of each client would wait in the block that the produce was received into."""
    def add_clients(count: int) -> int:
        for _ in range(count):
            client = stack.enter_context(wire.Connection(server.port))
            client.send_raw(b"".join(wire.data(client.header(key, 4) + body) for key, body in requests))
            client.receive()
        return server.resident_bytes()

    skip_if_sanitized("a sanitizer's own memory hides the resident size")
    fetch = wire.FETCH, fetch_body([wanted_records()])
    requests = (wire.PRODUCE, wire.Connection.produce_body("full", 99, bytes(30_000))), fetch, fetch
    flags = [*WATCHED, "--socket_send_buffer_bytes=16384", f"--memory_limit_bytes={LIMIT_BYTES}",
             "--socket_request_max_bytes=2000000"]
    with AdminGyred(binary, os.path.join(scratch, "behind"), flags) as server, contextlib.ExitStack() as stack:
        fill(server, batch_count=1)
        before_bytes = add_clients(300)
        check(metric(server, "gyre_slab_exhausted_total") > 0, "the first clients have not used up the slab")
        client_bytes = (add_clients(300) - before_bytes) // 300
        check(client_bytes < 15_000, f"each further client takes {client_bytes} bytes")


def stalled_readers_of_many_small_batches_are_not_closed(binary: str, scratch: str) -> None:
    """Small file slices are copied ahead of the send, after the answer was admitted as a small one."""
    body = fetch_body([wanted_records()] * 60)
    flags = [*ONE_THREAD, "--socket_send_buffer_bytes=16384"]
    with LimitedGyred(binary, os.path.join(scratch, "copies"), flags) as server, contextlib.ExitStack() as stack:
        fill(server, batch_count=1, value_bytes=16_000)
        clients = [stack.enter_context(wire.Connection(server.port)) for _ in range(60)]
        for client in clients:
            client.send(wire.FETCH, 4, body)
            client.socket.recv(1, socket.MSG_PEEK)
        for client in clients:
            check(client.receive()[1].rest() > 60 * 16_000, "the answer is incomplete")


def client_that_closes_during_a_fetch_frees_its_place(binary: str, scratch: str) -> None:
    with AdminGyred(binary, os.path.join(scratch, "closes"), WATCHED) as server:
        fill(server)
        with wire.Connection(server.port) as client:  # The FIN comes with the requests.
            for _ in range(3):
                send_fetch(client, offset=BATCHES, max_wait_ms=600_000)
            client.socket.shutdown(socket.SHUT_WR)
            check_equal([client.receive()[0] for _ in range(3)], [1, 2, 3], "the answers")
            check(client.closed_within(20), "the connection stays open")
        with wire.Connection(server.port) as client:  # The FIN comes while the fetch waits.
            send_fetch(client, offset=BATCHES, max_wait_ms=600_000)
            check(not client.closed_within(0.3), "the fetch did not wait")
        wait_until(lambda: metric(server, "network_connections") == 0, "the connection's end", seconds=20)


ALL = [
    half_closed_reader_costs_nothing_and_gets_its_answer,
    half_closed_client_that_never_reads_is_idle,
    half_closed_clients_leave_the_kernels_workers_to_others,
    slow_reader_is_not_idle,
    slow_readers_stay_while_others_wait_for_memory,
    readers_that_stop_among_the_records_stay_within_the_memory_limit,
    zero_copy_to_readers_that_never_read_stays_within_the_memory_limit,
    a_gauge_shows_the_buffers_that_zero_copy_keeps_for_a_reader,
    small_requests_that_wait_behind_a_large_one_take_little_memory,
    stalled_readers_of_many_small_batches_are_not_closed,
    client_that_closes_during_a_fetch_frees_its_place,
]

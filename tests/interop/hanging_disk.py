"""A disk that hangs stops the clients that write to it, and no other client."""
import concurrent.futures
import contextlib
import os

import kafka_wire as wire
from admin_pages import AdminGyred, ask
from calls import wait_until
from harness import check, check_equal
from held_calls import watching

SEGMENT_BYTES = 1 << 20
SMALL_BATCH = wire.batch([(None, b"x" * 8000)])


@contextlib.contextmanager
def watched_gyred(binary, directory, *calls, flags=()):
    """A gyred whose clients all share one network thread, and the watch over its `calls`."""
    server = AdminGyred(binary, directory, ["--num_network_threads=1", "--admin_listener=127.0.0.1:0", *flags])
    with watching(server, *calls) as held:
        yield server, held
        check_equal(held.network_callers(), [], "network threads that called " + " or ".join(calls))
        check_equal(server.stop(), 0, "exit code")


def a_small_produce_that_rolls_a_segment_holds_up_no_other_client(binary, scratch):
    with watched_gyred(binary, os.path.join(scratch, "held-syncs"), "fsync", "fdatasync") as (server, syncs):
        with wire.Connection(server.port) as producer, wire.Connection(server.port) as other:
            check_equal(producer.create_topic("t", configs={"segment.bytes": str(SEGMENT_BYTES)}), 0,
                        "CreateTopics")
            batches_per_segment = SEGMENT_BYTES // len(SMALL_BATCH)
            check_equal(producer.produce("t", 0, SMALL_BATCH), (0, 0), "the first produce")
            for roll in range(1, 4):
                for _ in range(batches_per_segment - 1):
                    check_equal(producer.produce("t", 0, SMALL_BATCH, acks=1)[0], 0, "produce")
                syncs.hold()
                producer.send(wire.PRODUCE, 7, producer.produce_body("t", 0, SMALL_BATCH))
                thread = syncs.await_held()
                check(not thread.startswith("processor"), thread + " syncs")
                check_equal(other.api_versions()[0], 0, "ApiVersions while the sync hangs")
                syncs.release()
                check_equal(producer.produce_result(producer.receive()[1], 7),
                            (0, roll * batches_per_segment), "the produce that rolled")


def no_network_thread_measures_the_disk_for_a_small_produce(binary, scratch):
    with watched_gyred(binary, os.path.join(scratch, "watched-statfs"), "statfs") as (server, _):
        with wire.Connection(server.port) as producer:
            check_equal(producer.create_topic("t"), 0, "CreateTopics")
            # One measurement admits 16 MiB.
            for _ in range((40 << 20) // len(SMALL_BATCH)):
                check_equal(producer.produce("t", 0, SMALL_BATCH, acks=1)[0], 0, "produce")


def a_disk_that_hangs_is_named_by_the_log_and_by_health(binary, scratch):
    with watched_gyred(binary, os.path.join(scratch, "hanging"), "fsync", "fdatasync") as (server, syncs):
        hang = f"data directory {server.directory} hangs"
        with wire.Connection(server.port) as client, concurrent.futures.ThreadPoolExecutor(1) as pool:
            client.socket.settimeout(120)
            syncs.hold()
            created = pool.submit(client.create_topic, "t")
            try:
                # Nobody asks for /health meanwhile.
                wait_until(lambda: hang in server.stderr(), "the log to name the disk", seconds=60)
                status, text = ask(server, "GET", "/health")
            finally:
                syncs.release()
            check(status == 503 and hang in text, "/health: " + text)
            check_equal(created.result(), 0, "CreateTopics")
        wait_until(lambda: ask(server, "GET", "/health")[0] == 200, "/health to say well", seconds=60)
        check("answers again" in server.stderr(), "the log does not tell of the end")


ALL = [
    a_disk_that_hangs_is_named_by_the_log_and_by_health,
    no_network_thread_measures_the_disk_for_a_small_produce,
    a_small_produce_that_rolls_a_segment_holds_up_no_other_client,
]

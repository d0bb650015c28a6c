"""A waiting fetch is answered when another request arrives behind it."""
import contextlib
import select
import tempfile

import calls
from harness import check, check_equal
from live_flags import metric
from messages import Client
from power_cut import broker
from tail_consumers import BATCH, WAITING_BYTES

ENDLESS = dict(max_wait_ms=3_600_000, min_bytes=1, session_epoch=-1,
               topics=[dict(topic="t", partitions=[dict(partition=0, partition_max_bytes=1 << 20)])])


@contextlib.contextmanager
def empty_topic(binary, scratch, *flags):
    with broker(binary, [tempfile.mkdtemp(dir=scratch)], *flags) as server, Client(server.port, timeout=30) as client:
        calls.create_topic(client, "t")
        calls.await_end_offsets(client, "t", 1, 0)
        yield server, client


def begin_to_wait(server, client, **changes):
    calls.wait_until(lambda: metric(server, WAITING_BYTES) == 0, "earlier fetches to end")
    answer = client.begin("Fetch", 12, **ENDLESS | changes)
    calls.wait_until(lambda: metric(server, WAITING_BYTES) > 0, "the fetch to wait")
    return answer


def record_bytes(answer):
    return sum(len(calls.succeeded(each)["records"] or b"")
               for topic in calls.succeeded(answer)["responses"] for each in topic["partitions"])


def is_pair_answered(client, seconds):
    client.send_raw(client.frame("Fetch", 12, **ENDLESS) + client.frame("ApiVersions", 0))
    if not select.select([client.socket], [], [], seconds)[0]:
        return False
    check_equal([client.receive()[0] for _ in range(2)], [client.correlation_id - 1, client.correlation_id],
                "the order of the answers")
    return True


def a_request_ends_the_wait_of_the_fetch_before_it(binary, scratch):
    for dispatch in "inline", "pool":
        with empty_topic(binary, scratch, "--dispatch=" + dispatch) as (server, client):
            for _ in range(2):  # A connection's first fetch always starts on a handler.
                fetched, versions = begin_to_wait(server, client), client.begin("ApiVersions", 0)
                check_equal(record_bytes(fetched()), 0, "the early answer")
                calls.succeeded(versions())
            for _ in range(10):  # The next request races with the start of the wait.
                with Client(server.port) as racer:
                    check(all(is_pair_answered(racer, seconds=30) for _ in range(5)), "a fetch keeps waiting")


def a_client_that_never_pauses_ends_no_more_waits(binary, scratch):
    """aiokafka asks for metadata behind each fetch while a partition has no leader."""
    with empty_topic(binary, scratch) as (_, client):
        check(not all(is_pair_answered(client, seconds=1) for _ in range(500)), "every wait was ended")
        waiting_id = client.correlation_id - 1
        client.begin("ApiVersions", 0)
        check_equal(client.receive()[0], waiting_id, "the first answer after a pause")


def the_close_of_a_session_ends_the_wait_of_its_fetch(binary, scratch):
    with empty_topic(binary, scratch) as (server, client):
        session = client.call("Fetch", 12, **ENDLESS | dict(max_wait_ms=0, session_epoch=0))["session_id"]
        fetched = begin_to_wait(server, client, session_id=session, session_epoch=1)
        closed = client.begin("Fetch", 12, **ENDLESS | dict(session_id=session, topics=[]))
        check_equal([calls.succeeded(answer())["session_id"] for answer in (fetched, closed)], [session, 0], "the ids")


def check_keeps_waiting(server, client, next_frame, **changes):
    fetched = begin_to_wait(server, client, **changes)
    client.send_raw(next_frame)
    check(not select.select([client.socket], [], [], 0.3)[0], "the fetch was answered without records")
    with Client(server.port) as producer:
        calls.produce_to_all(producer, "t", 1, BATCH)
    check_equal(record_bytes(fetched()), len(BATCH), "the fetched bytes")


def a_second_fetch_ends_no_wait(binary, scratch):
    for session in {}, dict(session_id=7, session_epoch=2):
        with empty_topic(binary, scratch) as (server, client):
            check_keeps_waiting(server, client, client.frame("Fetch", 12, **ENDLESS | session))


def a_fetch_for_more_than_a_byte_keeps_waiting(binary, scratch):
    with empty_topic(binary, scratch) as (server, client):
        check_keeps_waiting(server, client, client.frame("ApiVersions", 0), min_bytes=2)


def a_fetch_keeps_waiting_under_a_limit_of_one_request(binary, scratch):
    with empty_topic(binary, scratch, "--max_in_flight_requests_per_connection=1") as (server, client):
        check_keeps_waiting(server, client, client.frame("ApiVersions", 0))


ALL = [a_request_ends_the_wait_of_the_fetch_before_it, the_close_of_a_session_ends_the_wait_of_its_fetch,
       a_second_fetch_ends_no_wait, a_fetch_for_more_than_a_byte_keeps_waiting,
       a_fetch_keeps_waiting_under_a_limit_of_one_request, a_client_that_never_pauses_ends_no_more_waits]

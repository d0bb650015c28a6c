"""The next fetch of a steady consumer lies in its socket until records come."""
import contextlib
import itertools
import tempfile
import time

import calls
from harness import check_equal, take_real_time_priority
from live_flags import metric, metrics
from messages import Client
from power_cut import broker
from tail_consumers import BATCH, WAITING_BYTES
from yielding_fetches import record_bytes

DELAYS = "network_receive_delays_total"
EXPIRED = "network_receive_delays_expired_total"


class Relay:
    """A consumer, and a producer that follows each fetch with one batch. Only a consumer of one partition opens
    a session."""

    def __init__(self, server, consumer, producer, partitions):
        self.server, self.consumer, self.producer, self.offset = server, consumer, producer, 0
        calls.create_topic(producer, "t", partitions)
        calls.await_end_offsets(producer, "t", partitions, 0)
        self.partitions, self.session, self.epochs = partitions, 0, itertools.count()
        self.session = self.begin_fetch(max_wait_ms=0)()["session_id"]

    def begin_fetch(self, max_wait_ms=60_000):
        wanted = [dict(partition=index, fetch_offset=0 if index else self.offset, partition_max_bytes=1 << 20)
                  for index in range(self.partitions)]
        epoch = next(self.epochs) if self.partitions == 1 else -1
        return self.consumer.begin("Fetch", 12, max_wait_ms=max_wait_ms, min_bytes=1, session_id=self.session,
                                   session_epoch=epoch, topics=[dict(topic="t", partitions=wanted)])

    def relay(self, count, between=lambda: None):
        for _ in range(count):
            fetched = self.begin_fetch()
            time.sleep(0.0015)  # The fetch usually arrives first, and a faster exchange would get no delay.
            calls.produce_to_all(self.producer, "t", 1, BATCH, 1)
            check_equal(record_bytes(fetched()), len(BATCH), f"the bytes at offset {self.offset}")
            self.offset += 1
            between()

    def relay_until(self, condition, what):
        calls.wait_until(lambda: self.relay(30) or condition(), what, pause=0)


@contextlib.contextmanager
def relaying(binary, scratch, *flags, partitions=1):
    take_real_time_priority()  # A delay needs eight answers in a row, each within 10 ms.
    with (broker(binary, [tempfile.mkdtemp(dir=scratch)], "--log_flush=none", *flags) as server,
          Client(server.port, timeout=30) as consumer, Client(server.port) as producer):
        yield Relay(server, consumer, producer, partitions)


def new_records_end_the_delays_of_a_steady_consumer(binary, scratch):
    def ended_count():
        begun, expired = metrics(relay.server, DELAYS, EXPIRED)
        return begun - expired

    for flag in "--num_network_threads=1", "--num_network_threads=3", "--io_backend=epoll":
        with relaying(binary, scratch, flag) as relay:
            relay.relay_until(lambda: ended_count() >= 100, f"records to end 100 delays with {flag}")


def an_implicit_session_has_delays_too(binary, scratch):
    with relaying(binary, scratch, partitions=16) as relay:
        relay.relay_until(lambda: metric(relay.server, DELAYS) > 0, "a delay")


def a_delayed_fetch_without_records_begins_to_wait_after_the_timeout(binary, scratch):
    def has_expired_before_the_wait():
        before = metric(relay.server, EXPIRED)
        fetched = relay.begin_fetch()
        calls.wait_until(lambda: metric(relay.server, WAITING_BYTES) > 0, "the fetch to wait")
        versions = relay.consumer.begin("ApiVersions", 0)
        check_equal(record_bytes(fetched()), 0, "the early answer")
        calls.succeeded(versions())
        return metric(relay.server, EXPIRED) > before

    with relaying(binary, scratch) as relay:
        relay.relay_until(has_expired_before_the_wait, "a delay to expire")


def a_connection_with_other_requests_gets_no_delay(binary, scratch):
    with relaying(binary, scratch) as relay:
        relay.relay(200, between=lambda: calls.succeeded(relay.consumer.call("ApiVersions", 0)))
        check_equal(metric(relay.server, DELAYS), 0, "delays")


def pool_dispatch_has_no_delays(binary, scratch):
    with relaying(binary, scratch, "--dispatch=pool") as relay:
        relay.relay(200)
        check_equal(metric(relay.server, DELAYS), 0, "delays")


def a_stop_answers_the_fetch_that_lies_in_its_socket(binary, scratch):
    with relaying(binary, scratch) as relay:
        relay.relay_until(lambda: metric(relay.server, DELAYS) > 0, "a delay")
        relay.relay(30)
        fetched = relay.begin_fetch(max_wait_ms=3_600_000)
        time.sleep(0.003)  # A broker without a delay receives the fetch meanwhile.
        check_equal(relay.server.stop(), 0, "exit code")
        check_equal(record_bytes(fetched()), 0, "the last answer")


ALL = [new_records_end_the_delays_of_a_steady_consumer, a_connection_with_other_requests_gets_no_delay,
       a_delayed_fetch_without_records_begins_to_wait_after_the_timeout, pool_dispatch_has_no_delays,
       an_implicit_session_has_delays_too, a_stop_answers_the_fetch_that_lies_in_its_socket]

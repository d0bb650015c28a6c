"""Hundreds of honest clients under a memory limit of 100 MB, in plain text and through TLS.

  crowds.py GYRED

The broker judges a sender's pace by the clock, so the cases of ALONE need cores that nothing else keeps busy,
and a broker that no sanitizer slows. This script runs those cases, and interop.py runs the others.
"""
import argparse
import contextlib
import os
import socket
import ssl
import sys
import tempfile
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import kafka_wire as wire
from admin_pages import AdminGyred, ask
from calls import wait_until
from harness import Gyred, Runner, TemporaryDirectory, check, check_equal
from live_flags import metric
from messages import Client
from secured.harness import SecuredGyred, Site

LIMIT_BYTES = 100 << 20
FLAGS = ["--memory_limit_bytes=%d" % LIMIT_BYTES, "--socket_request_max_bytes=2000000", "--log_flush=none"]
PRODUCERS = 600
PATIENCE_SECONDS = 240


def tls_broker(binary: str, scratch: str) -> tuple[SecuredGyred, Callable[[], wire.Connection]]:
    """The broker, and a function that connects to its TLS listener."""
    site = Site(Path(binary), Path(tempfile.mkdtemp(dir=scratch)))
    server = site.gyred(settings={"listener.name.plaintext.num.network.threads": 1},
                        flags=FLAGS + ["--num_network_threads=2", "--authentication_timeout_ms=600000"])
    context = site.tls_context()

    def connect() -> wire.Connection:
        client = wire.Connection(server.ports["SSL"], timeout=PATIENCE_SECONDS)
        client.socket = context.wrap_socket(client.socket, server_hostname="localhost")
        return client

    return server, connect


def produce_at_once(server: Gyred, connect: Callable[[], wire.Connection]) -> None:
    """All producers connect at the same time, and then send requests of three sizes at the same time."""
    with wire.Connection(server.port) as client:
        client.create_topic("crowd")
        wait_until(lambda: client.produce("crowd", 0, wire.batch([(None, b"")]))[0] == 0, "the topic")
        bodies = [client.produce_body("crowd", 0, wire.batch([(None, bytes(size))]), acks=1)
                  for size in (50_000, 150_000, 900_000)]
        frames = [wire.data(client.header(wire.PRODUCE, 7) + body) for body in bodies]
    together = threading.Barrier(PRODUCERS, timeout=PATIENCE_SECONDS)

    def produce(_: int) -> None:
        os.nice(19)  # Of this thread only. So many threads would leave the broker no share of the cores.
        try:
            together.wait()
            with connect() as producer:
                for frame in frames:
                    together.wait()
                    producer.send_raw(frame)
                    check_equal(producer.produce_result(producer.receive()[1], 7)[0], 0, "Produce")
        except (OSError, wire.Closed, AssertionError):
            together.abort()
            raise

    with ThreadPoolExecutor(PRODUCERS) as pool:
        errors = [done.exception() for done in [pool.submit(produce, number) for number in range(PRODUCERS)]]
    failed = [error for error in errors if error and not isinstance(error, threading.BrokenBarrierError)]
    check(not any(errors), "%d producers failed, with %r: %s" % (len(failed), failed[:1], server.stderr()[-300:]))


def many_producers_are_slowed_not_closed(binary: str, scratch: str) -> None:
    with Gyred(binary, os.path.join(scratch, "crowd"), FLAGS + ["--num_network_threads=3"]) as server:
        produce_at_once(server, lambda: wire.Connection(server.port, timeout=PATIENCE_SECONDS))


def a_reader_of_a_large_answer_costs_no_producer_its_connection(binary: str, scratch: str) -> None:
    def read_late() -> None:
        resources = [dict(resource_type=2, resource_name="t", configuration_keys=None)] * 1_000
        while not is_over.is_set():
            with contextlib.suppress(OSError, wire.Closed), Client(server.port) as reader:
                reader.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
                reader.begin("DescribeConfigs", 3, include_documentation=True, resources=resources)
                is_over.wait(0.2)

    is_over = threading.Event()
    flags = FLAGS + ["--num_network_threads=3", "--socket_send_buffer_bytes=65536"]
    with Gyred(binary, os.path.join(scratch, "crowd-and-reader"), flags) as server, ThreadPoolExecutor() as pool:
        with Client(server.port) as client:
            check_equal(client.create_topic("t"), 0, "CreateTopics")
        reading = pool.submit(read_late)
        try:
            produce_at_once(server, lambda: wire.Connection(server.port, timeout=PATIENCE_SECONDS))
        finally:
            is_over.set()
        reading.result()


def many_tls_producers_are_slowed_not_closed(binary: str, scratch: str) -> None:
    server, connect = tls_broker(binary, scratch)
    with server:
        produce_at_once(server, connect)


def silent_peers_do_not_keep_a_tls_producer_waiting(binary: str, scratch: str) -> None:
    server, connect = tls_broker(binary, scratch)
    hello = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        server.site.tls_context().wrap_bio(ssl.MemoryBIO(), hello, server_hostname="localhost").do_handshake()
    hello_bytes = hello.read()
    with server, contextlib.ExitStack() as stack:
        for _ in range(200):  # Each stops in the middle of a full record.
            with contextlib.suppress(OSError):  # The broker may be closing such peers already.
                peer = stack.enter_context(connect())
                os.write(peer.socket.fileno(), b"\x17\x03\x03\x40\x00" + bytes(8000))
        for _ in range(200):  # Each stops after its hello.
            stack.enter_context(wire.Connection(server.ports["SSL"])).send_raw(hello_bytes)
        wait_until(lambda: metric(server, "network_responses_shed_total") > 0, "the end of silent peers")
        batch = wire.batch([(None, bytes(100_000))])

        def produces() -> bool:
            with contextlib.suppress(OSError, wire.Closed), connect() as producer:
                producer.create_topic("honest")
                return producer.produce("honest", 0, batch)[0] == 0
            return False

        wait_until(produces, "a record of the honest producer")


def idle_tls_connections_stay_within_the_limit(binary: str, scratch: str) -> None:
    server, connect = tls_broker(binary, scratch)
    with server, contextlib.ExitStack() as stack:
        active = stack.enter_context(connect())
        idle = []
        for _ in range(900):
            idle.append(stack.enter_context(connect()))
            check_equal(idle[-1].api_versions()[0], 0, "a newcomer's ApiVersions")
            check_equal(active.api_versions()[0], 0, "the active client's ApiVersions")
        check(idle[0].closed_within(20), "the oldest idle connection stays")
        check(PRODUCERS < metric(server, "network_connections") < 850, "the count of connections")
        server.await_log("no room for the state of more TLS connections")


def added_network_threads_must_fit_the_limit(binary: str, scratch: str) -> None:
    flags = FLAGS + ["--num_network_threads=2", "--admin_listener=127.0.0.1:0"]
    with AdminGyred(binary, os.path.join(scratch, "added-threads"), flags) as server:
        # A start with four threads would fit, by giving less to the requests.
        status, text = ask(server, "PUT", "/flags/num_network_threads", "4")
        check(status == 400 and "has room for 2 while the server runs" in text, "%d %s" % (status, text))
        with Client(server.port) as client:
            change = dict(resource_type=4, resource_name="", configs=[dict(name="num.network.threads", value="4")])
            answer = client.call("IncrementalAlterConfigs", 0, resources=[change], validate_only=True)["responses"][0]
            check("has room for 2" in (answer["error_message"] or ""), "the config call: %r" % answer)
    flags.append("--memory_limit_bytes=%d" % (3 * LIMIT_BYTES))
    with AdminGyred(binary, os.path.join(scratch, "added-threads"), flags) as server:
        check_equal(ask(server, "PUT", "/flags/num_network_threads", "3")[0], 200, "one more thread")


ALONE = [
    many_producers_are_slowed_not_closed,
    a_reader_of_a_large_answer_costs_no_producer_its_connection,
    many_tls_producers_are_slowed_not_closed,
]
ALL = [
    silent_peers_do_not_keep_a_tls_producer_waiting,
    idle_tls_connections_stay_within_the_limit,
    added_network_threads_must_fit_the_limit,
]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("gyred")
    binary = parser.parse_args().gyred
    runner = Runner("crowds")
    with TemporaryDirectory() as scratch:
        for test in ALONE:
            runner.run("crowds/" + test.__name__, test, binary, scratch)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())

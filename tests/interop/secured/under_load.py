"""Resizes, takeovers and drains while clients pipeline over SASL_SSL."""
import contextlib
import random
import ssl
import threading
from concurrent.futures import ThreadPoolExecutor

import kafka_wire as wire
from calls import create_topic, end_offsets, succeeded, wait_until
from harness import check, check_equal, say
from messages import Client
from takeover import takeover_socket, wait_for_file

from secured.deployment import LISTENER, OWN_PREFIX, Deployment, grant_own_topics, log_in
from secured.own_clients import MECHANISMS
from secured.tls_clients import metric, request

TOPIC = OWN_PREFIX + "load"
# Several small requests share a TLS record, and a large request spans records and receive buffers.
VALUES = [random.Random(size).randbytes(size) for size in (*range(1, 40), 16_384, 70_000)]
BATCHES = [wire.batch([(None, value)]) for value in VALUES]
MAGIC_POSITION = 16  # The broker fills in fields before this position of a batch.
CLOSED = (wire.Closed, ssl.SSLEOFError, ssl.SSLZeroReturnError, ConnectionResetError, BrokenPipeError)


def check_batches(fetched, first, end):
    """Compares bytes, because checksums in Python would leave the broker idle."""
    reader = wire.Reader(fetched)
    for offset in range(first, end):
        sent = BATCHES[offset % len(BATCHES)]
        check(reader.take(len(sent))[MAGIC_POSITION:] == sent[MAGIC_POSITION:], f"record {offset} has changed")


class Pipeliner:
    """The only writer of a partition. A lost, repeated or unanswered record shifts all later offsets."""

    def __init__(self, partition, mechanism, secret):
        self.partition, self.mechanism, self.secret = partition, mechanism, secret
        self.acknowledged = self.connection_count = 0
        self.last_end = "no connection has ended"

    def run(self, gyred, stopped, reconnects):
        while reconnects.is_set():
            self.connection_count += 1
            try:
                with gyred.tls_client(LISTENER) as client:
                    succeeded(log_in(client, self.mechanism, self.secret))
                    check_equal(client.produce("other", 0, BATCHES[0])[0], 29, "the error of a topic without an ACL")
                    while not stopped.is_set():
                        self.burst(client)
            except CLOSED as error:
                self.last_end = f"connection {self.connection_count} ended at offset {self.acknowledged}: {error!r}"

    def burst(self, client):
        """Sends more Produce requests than the broker takes in flight, and a Fetch of their records, at once."""
        first, end = self.acknowledged, self.acknowledged + len(BATCHES)
        frames = [wire.data(client.header(wire.PRODUCE, 7) +
                            client.produce_body(TOPIC, self.partition, BATCHES[offset % len(BATCHES)], -1, 120_000))
                  for offset in range(first, end)]
        wanted = dict(partition=self.partition, fetch_offset=first, partition_max_bytes=1 << 20)
        frames.append(client.frame("Fetch", 11, topics=[dict(topic=TOPIC, partitions=[wanted])]))
        with contextlib.suppress(*CLOSED):  # The answers to the first requests may still be there.
            client.send_raw(b"".join(frames))
        for offset in range(first, end):
            check_equal(client.produce_result(client.receive()[1], 7), (0, offset),
                        f"error and offset of Produce in the burst from {first} ({self.last_end})")
            self.acknowledged += 1
        fetched = succeeded(client.decode("Fetch", 11, client.receive()[1])["responses"][0]["partitions"][0])
        check_batches(fetched["records"], first, end)


class Load(ThreadPoolExecutor):
    """A Pipeliner for each mechanism, running within `with`. A refused connection is a failure."""

    def __init__(self, deployment, gyred):
        super().__init__(len(MECHANISMS))
        with Client(gyred.port) as admin:
            create_topic(admin, TOPIC, len(MECHANISMS))
            grant_own_topics(admin)
        self.read_log = gyred.stderr
        self.stopped, self.reconnects = threading.Event(), threading.Event()
        self.reconnects.set()
        self.clients = [Pipeliner(index, name, deployment.secret(name)) for index, name in enumerate(MECHANISMS)]
        self.runs = [self.submit(client.run, gyred, self.stopped, self.reconnects) for client in self.clients]

    def __exit__(self, _, error, __):
        self.reconnects.clear()
        self.stopped.set()
        self.shutdown()
        failures = [run.exception() for run in self.runs if run.exception()]
        if error or failures:
            say(f"the clients' errors: {failures}; the brokers' log ends with:\n{self.read_log()[-6000:]}")
        if failures and not error:  # A broker's crash fails the clients too, and their errors would hide the crash.
            raise failures[0]

    def await_progress(self):
        goals = {client: client.acknowledged + 2 * len(BATCHES) for client in self.clients}
        wait_until(lambda: any(run.done() for run in self.runs) or
                   all(client.acknowledged >= goal for client, goal in goals.items()), "every client's progress")

    def check_stored(self, gyred):
        acknowledged = {client.partition: client.acknowledged for client in self.clients}
        with Client(gyred.port) as admin:
            check_equal(end_offsets(admin, TOPIC, len(acknowledged)), acknowledged, "the ends of the partitions")
            for partition, end in acknowledged.items():
                for first in range(0, end, 400):
                    check_batches(admin.fetch(TOPIC, partition, first)[2], first, min(first + 400, end))
        check_equal(gyred.stop(), 0, "the exit code")
        return f"{sum(acknowledged.values())} records"


def resizes_keep_connections_and_their_logins(site, flags=("--dispatch=pool",)):
    def resize(count):
        for flag in "num_network_threads", "num_io_threads":
            answer = request(gyred.admin_port, "/flags/" + flag, method="PUT", body=str(count))
            check_equal(answer.status, 200, answer.text)
        load.await_progress()

    deployment = Deployment(site)
    with deployment.gyred(flags=["--num_network_threads=4", "--num_io_threads=4", *flags]) as gyred:
        with Load(deployment, gyred) as load:
            load.await_progress()
            for count in 3, 2, 1:
                resize(count)
            wait_until(lambda: metric(gyred, "network_connections_migrated_total") > 0, "a connection to move")
            resize(2)
        check_equal({client.connection_count for client in load.clients}, {1}, "the connections of each client")
        return load.check_stored(gyred)


def resizes_keep_connections_with_inline_dispatch(site):
    return resizes_keep_connections_and_their_logins(site, ["--dispatch=inline"])


def takeovers_refuse_no_client_and_keep_users_and_acls(site):
    deployment = Deployment(site)
    with contextlib.ExitStack() as brokers:
        gyred = brokers.enter_context(deployment.gyred())
        with Load(deployment, gyred) as load:
            load.await_progress()
            for _ in range(2):
                wait_for_file(takeover_socket(gyred.directory))
                successor = brokers.enter_context(deployment.gyred({"sasl.scram.initial.users": None}, ["--takeover"]))
                check_equal(successor.ports, gyred.ports, "the successor's ports")
                check_equal(gyred.process.wait(120), 0, "the predecessor's exit code")
                gyred = successor
                load.await_progress()
        return load.check_stored(gyred)


def a_drain_answers_every_stored_record(site):
    deployment = Deployment(site)
    # The stop would fail if the drain waited for its timeout, or for the deadline of the unfinished logins.
    with deployment.gyred(flags=["--drain_timeout_ms=600000"]) as gyred:
        with Client(gyred.ports[LISTENER]) as in_handshake, gyred.tls_client(LISTENER) as in_login, \
                Load(deployment, gyred) as load:
            in_handshake.send_raw(b"\x16\x03\x01")
            succeeded(in_login.call("SaslHandshake", 1, mechanism="PLAIN"))
            load.await_progress()
            load.reconnects.clear()
            check_equal(gyred.stop(timeout=90), 0, "the exit code")
        gyred.start()
        return load.check_stored(gyred)


ALL = [resizes_keep_connections_and_their_logins, resizes_keep_connections_with_inline_dispatch,
       takeovers_refuse_no_client_and_keep_users_and_acls, a_drain_answers_every_stored_record]

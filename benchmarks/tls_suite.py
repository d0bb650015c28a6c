"""The cost of TLS 1.3: records beside Apache Kafka, files beside nginx, handshakes and idle connections."""
import contextlib
import json
import os
import socket
import ssl
import struct
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path
from typing import Any

import group_suite
from contenders import KAFKA_SETTINGS, Broker, await_quiet, fill, ours_and_peers, own_gyred, produce
from debian_suite import cpu_us, installed, nginx, wrk
from figures import P50, P99, Figure, Result, Rounds, add_rows, cpu_per, median, size
from file_suite import scratch
from harness import CLIENT_CORE, Server, Suite, accounted, pinned
from network_suite import many_connections
from produce_suite import status_megabytes

# The modules above have put tests/interop on the path.
from brokers import as_flags, fixed_port

CPU_PER_MB = Figure("server CPU us per MB", lambda r: r["server_cpu_us"] / r["bytes"] * 1e6)
TCP_CONGESTION = 13  # The type stubs of `socket` lack it.
BARE_LOOP = "a bare loop"
API_VERSIONS_REQUEST = struct.pack(">ihhih", 10, 18, 0, 1, -1)


@dataclass
class SecuredBroker:
    plain: Broker  # Topics are made and filled through a second listener, without TLS.
    tls_port: int


@cache
def key_store(suite: Suite) -> str:
    """A PEM file with a P-256 key and its self-signed certificate."""
    path = f"{suite.until_the_end.enter_context(scratch(suite))}/server.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=localhost", "-addext", "subjectAltName=IP:127.0.0.1", "-days", "90",
                    "-keyout", path, "-out", path], check=True, capture_output=True)
    return path


def tls_settings(suite: Suite) -> dict[str, Any]:
    return {"ssl.keystore.type": "PEM", "ssl.keystore.location": key_store(suite)}


@contextlib.contextmanager
def secured_gyred(suite: Suite, name: str = "default") -> Iterator[SecuredBroker]:
    port = fixed_port()
    flags = [f"--listeners=PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:{port}", *as_flags(tls_settings(suite))]
    with own_gyred(suite, name, flags) as broker:
        yield SecuredBroker(broker, port)


@contextlib.contextmanager
def secured_brokers(suite: Suite) -> Iterator[dict[str, SecuredBroker]]:
    """Our gyred, and those of the earlier build and Kafka that --brokers names."""
    with scratch(suite) as directory, contextlib.ExitStack() as running:
        brokers = {"default": running.enter_context(secured_gyred(suite))}
        if "before" in ours_and_peers(suite):
            brokers["before"] = running.enter_context(secured_gyred(suite, "before"))
        if kafka := group_suite.kafka(suite, directory, KAFKA_SETTINGS | tls_settings(suite)):
            running.enter_context(kafka)
            brokers["kafka"] = SecuredBroker(Broker(kafka.port, kafka.pid, Path(kafka.directory)), kafka.tls_port)
        yield brokers


def take_turns(suite: Suite, brokers: dict[str, SecuredBroker], run: Callable[[SecuredBroker], Result],
               **peers: Callable[[], Result]) -> Rounds:
    warm_at = time.monotonic() + size(suite, 0, 25, 60)
    while "kafka" in brokers and time.monotonic() < warm_at:
        run(brokers["kafka"])
    return suite.rounds({name: partial(run, broker) for name, broker in brokers.items()} | peers)


def write_like_librdkafka(suite: Suite, server: Server, frames: int) -> Result:
    """Sends frames of 1 MB as librdkafka sends a batch of 1 KiB records: four fifths in full TLS records, and the
    rest as one record for each value and one for its header. Each frame's answer is awaited after the next frame."""
    pieces = ([bytes(10), bytes(1024)] * 50 + [bytes(16_384)] * 12) * 4
    frame_bytes = sum(map(len, pieces))
    with contextlib.ExitStack() as stack:
        stack.callback(os.sched_setaffinity, 0, os.sched_getaffinity(0))
        os.sched_setaffinity(0, {CLIENT_CORE})
        plain = socket.create_connection(("127.0.0.1", server.port), 30)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        plain.setsockopt(socket.IPPROTO_TCP, TCP_CONGESTION, b"reno")
        context = ssl.create_default_context(cafile=key_store(suite))
        connection = stack.enter_context(context.wrap_socket(plain, server_hostname="127.0.0.1"))
        began, before_us = time.monotonic(), cpu_us(server.pid)
        for number in range(frames + 1):
            for piece in [struct.pack(">i", frame_bytes), *pieces] if number < frames else []:
                connection.sendall(piece)
            if number > 0 and not connection.recv(1 << 14):
                raise RuntimeError(f"{server.name} closed a TLS connection without an answer")
        result = {"operations": frames, "bytes": frames * frame_bytes, "seconds": time.monotonic() - began,
                  "server_cpu_us": cpu_us(server.pid) - before_us}
    await_quiet(server.pid)
    return result


def tls_records(suite: Suite) -> None:
    """What do librdkafka's produces and fetches of 1 MB cost over TLS 1.3, beside Apache Kafka and a loop that
    only decrypts and writes?"""
    records = size(suite, 3000, 200_000, 1_000_000)

    def write(record_bytes: int, broker: SecuredBroker, acks: str = "1") -> Result:
        return produce(suite, broker.plain, tls_port=broker.tls_port, record_bytes=record_bytes,
                       records=records * 1024 // record_bytes, acks=acks)

    def read(broker: SecuredBroker) -> Result:
        with broker.plain.topic() as topic:
            fill(suite, broker.plain, topic, records)
            return suite.client("rdkafka_client", broker.plain, tls_port=broker.tls_port, mode="consume",
                                topic=topic, records=records)

    with secured_brokers(suite) as brokers:
        turns = partial(take_turns, suite, brokers)
        add_rows(suite, "TLS produce, 1 MB records", CPU_PER_MB, turns(partial(write, 990_000)), kafka=0.5)
        with suite.peer("log_writer", key_store=key_store(suite), directory=suite.options.scratch) as loop:
            bare = partial(accounted, partial(write_like_librdkafka, suite, loop, records // 1000))
            got = turns(partial(write, 1024), **{BARE_LOOP: bare})
        add_rows(suite, "TLS produce, 1 MB batches of 1 KiB", CPU_PER_MB, got, kafka=0.6)
        if "kafka" in got:
            add_rows(suite, "TLS produce of 1 KiB, the bare loop", CPU_PER_MB,
                     {name: got[name] for name in (BARE_LOOP, "kafka")})
        add_rows(suite, "TLS produce, 1 MB batches of 1 KiB, acks=all", CPU_PER_MB,
                 turns(partial(write, 1024, acks="all")), kafka=0.6)
        add_rows(suite, "TLS consume, 1 MiB fetches", CPU_PER_MB, turns(read), kafka=0.5)


def tls_relay(suite: Suite) -> None:
    """How long do 1,000 records a second take from librdkafka's producer to its consumer over TLS, where
    librdkafka writes a request in several pieces under Nagle's algorithm?"""
    def relay(broker: SecuredBroker) -> Result:
        return produce(suite, broker.plain, tls_port=broker.tls_port, mode="relay", acks="all", rate=1000,
                       linger_ms=5, nagle=True, seconds=size(suite, 0.02, 2, 5))

    with secured_brokers(suite) as brokers:
        got = take_turns(suite, brokers, relay)
    add_rows(suite, "TLS producer to consumer, p50", P50, got, kafka=1.1)
    add_rows(suite, "TLS producer to consumer, p99", P99, got, kafka=1)
    add_rows(suite, "TLS producer and consumer, CPU", cpu_per("record"), got)


def tls_files(suite: Suite) -> None:
    """What does a cached file of 1 MiB cost over HTTPS on tools/examples/http_file_server, beside nginx?"""
    program, store, file_bytes = installed("wrk", "wrk"), key_store(suite), 1 << 20
    with scratch(suite) as work:
        Path(work, "1m").write_bytes(os.urandom(file_bytes))
        command = [suite.binary("../tools/examples/http_file_server"), f"--directory={work}",
                   "--socket_congestion_control=reno", f"--tls_certificate={store}", f"--tls_key={store}"]
        with Server("ours", command) as ours, nginx(work, work, store) as peer:
            got = suite.rounds({
                server.name: partial(accounted, partial(wrk, suite, program, server, "1m", file_bytes, "https"))
                for server in (ours, peer)})
    add_rows(suite, "HTTPS file, 1 MiB", CPU_PER_MB, got, nginx=1.1)


def storm_command(suite: Suite, port: int, seconds: float) -> list[str]:
    """gyre_load, shaking hands in the idle time of the client's core."""
    certificate, config = (Path(key_store(suite)).with_name(name) for name in ("ca.pem", "client.properties"))
    subprocess.run(["openssl", "x509", "-in", key_store(suite), "-out", certificate], check=True)
    config.write_text(f"security.protocol=SSL\nssl.ca.location={certificate}\n")
    # A smoke run shares the machine with other work, which leaves no idle time.
    priority = [] if suite.options.smoke else ["chrt", "--idle", "0"]
    return pinned(CLIENT_CORE, [
        *priority, suite.binary("../tools/load/gyre_load"), "--workload=connect", "--round_trip=false",
        f"--brokers=127.0.0.1:{port}", f"--client_config={config}", f"--rate={size(suite, 20, 1000, 1000)}",
        "--connections=8", "--warmup=0", f"--duration={seconds}", "--json=-"])


def tls_handshakes(suite: Suite) -> None:
    """How far do 1,000 full handshakes a second move the p99 of a producer on the same listener and core?"""
    seconds = size(suite, 0.05, 1, 3)

    def alone() -> Result:
        return suite.client("rdkafka_client", broker.plain, tls_port=broker.tls_port, topic=topic, rate=2000,
                            linger_ms=0, seconds=seconds)

    def beside_handshakes() -> Result:
        # The storm outlasts the producer's start and run. A storm that falls behind still reports its rate.
        with subprocess.Popen(storm_command(suite, broker.tls_port, seconds + 0.5), stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True) as storm:
            result = alone()
            report, errors = storm.communicate()
        if not report:
            raise RuntimeError(errors)
        return {**result, "handshakes": json.loads(report)["parts"][0]["operations_per_s"]}

    with secured_gyred(suite) as broker, broker.plain.topic() as topic:
        got = suite.rounds({"beside": beside_handshakes, "alone": alone})
    note = f"{median(got['beside'], 'handshakes'):.0f} handshakes/s"
    add_rows(suite, "producer beside TLS handshakes", P99, got, note, alone=1.2)


def connect(context: ssl.SSLContext, port: int) -> ssl.SSLSocket:
    """A connection after one answered request."""
    plain = socket.create_connection(("127.0.0.1", port), 30)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    connection = context.wrap_socket(plain, server_hostname="127.0.0.1")
    connection.sendall(API_VERSIONS_REQUEST)
    if not connection.recv(1 << 14):
        raise RuntimeError("the server closed a TLS connection without an answer")
    return connection


def tls_memory(suite: Suite) -> None:
    """How much of gyred's memory does an idle TLS connection take after one request, beside OpenSSL alone?"""
    many_connections()
    count = size(suite, 20, 2000, 4000)
    context = ssl.create_default_context(cafile=key_store(suite))
    context.set_ecdh_curve("prime256v1")  # The system's OpenSSL settings may prefer a far dearer group.

    def bytes_each(port: int, pid: int) -> float:
        resident = []
        with contextlib.ExitStack() as held:
            for _ in range(2):  # The first connections also touch the buffers that all connections share.
                for _ in range(count):
                    held.enter_context(connect(context, port))
                resident.append(status_megabytes(pid, "VmRSS") * 1e6)
        return max(resident[1] - resident[0], 4096) / count

    with suite.peer("tls_holder", key_store=key_store(suite)) as peer:
        bare = bytes_each(peer.port, peer.pid)
    with secured_gyred(suite) as broker:
        ours = bytes_each(broker.tls_port, broker.plain.pid)
    suite.add("user memory per idle TLS connection", "bytes resident", [ours], [bare], 1.25, True, "peers/tls_holder",
              f"from {count} to {2 * count} connections")


BENCHMARKS = {"tls_files": tls_files, "tls_handshakes": tls_handshakes, "tls_memory": tls_memory,
              "tls_records": tls_records, "tls_relay": tls_relay}

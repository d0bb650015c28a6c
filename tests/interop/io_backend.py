#!/usr/bin/python3
"""gyred, gyre_load and the examples where io_uring is refused, and with --io_backend.

  io_backend.py GYRED GYRE_LOAD ECHO_SERVER [--only TEXT]

The other examples lie beside ECHO_SERVER. Each case confines its own process, and the programs inherit
the confinement. Prints one line PASS, FAIL or SKIP a case.
"""
import argparse
import contextlib
import ctypes
import errno
import json
import os
import re
import resource
import select
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import calls
import kafka_wire
import takeover
from admin_pages import AdminGyred
from cluster.network import enter_own_namespace
from harness import Runner, check, check_equal, run_command
from live_flags import thread_directories
from startup import listen_flag, refused

TIMEOUT_S = 60
PR_SET_SECCOMP, PR_CAPBSET_DROP, PR_SET_NO_NEW_PRIVS = 22, 24, 38
CAP_IPC_LOCK, SECCOMP_MODE_FILTER = 14, 2
FAIL_WITH, KILL_PROCESS = 0x50000, 0x80000000  # Actions of a filter.
SYS_IO_URING_SETUP, SYS_IO_URING_ENTER, SYS_IO_URING_REGISTER = 425, 426, 427
ENTER_NO_IOWAIT = 1 << 7
FALLBACK = "falling back to epoll: "


def prctl(option, first, second=0):
    return ctypes.CDLL(None).prctl(option, *map(ctypes.c_ulong, (first, second, 0, 0)))


def forbid_io_uring(action=FAIL_WITH | errno.EPERM):
    """As the default seccomp profile of a container runtime does."""
    load_number, jump_if_at_least, jump_if_above, give, allow = 0x20, 0x35, 0x25, 0x06, 0x7FFF0000
    rules = [(load_number, 0, 0, 0), (jump_if_at_least, 0, 2, SYS_IO_URING_SETUP),
             (jump_if_above, 1, 0, SYS_IO_URING_REGISTER), (give, 0, 0, action), (give, 0, 0, allow)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in rules))
    program = ctypes.create_string_buffer(struct.pack("HP", len(rules), ctypes.addressof(code)))
    prctl(PR_SET_NO_NEW_PRIVS, 1)
    check_equal(prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, ctypes.addressof(program)), 0, "installing the filter")


def limit_locked_memory(limit_bytes):
    prctl(PR_CAPBSET_DROP, CAP_IPC_LOCK)  # Fails for an ordinary user, who lacks the capability anyway.
    resource.setrlimit(resource.RLIMIT_MEMLOCK, (limit_bytes, limit_bytes))


def check_one_fallback(log, words):
    lines = [line for line in log.splitlines() if "io_uring" in line or "registered buffers" in line]
    check_equal(len(lines), 1, f"lines about io_uring in {log!r}")
    check(FALLBACK in lines[0] and words in lines[0], f"the line lacks {words!r}: {lines[0]}")


def shown_backend(admin_port):
    """The back end on which /health, /version and /metrics agree."""
    def get(path):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{admin_port}{path}", timeout=TIMEOUT_S) as response:
            return response.headers, response.read().decode()

    headers, body = get("/health")
    check_equal(body, "well\n", "the body of /health")
    backend = headers["Gyre-Io-Backend"]
    check_equal(json.loads(get("/version")[1])["io_backend"], backend, "/version")
    check_equal(re.findall(r'(?m)^gyre_io_backend_info\{backend="(\w+)"\} 1$', get("/metrics")[1]), [backend],
                "the metric")
    return backend


def gyred(programs, scratch, *flags):
    return AdminGyred(programs.gyred, os.path.join(scratch, "data"), ["--admin_listener=127.0.0.1:0", *flags])


def serve_a_record(programs, scratch, *flags):
    """Returns the back end and the log of a gyred that has stored and served a record."""
    value = os.urandom(200_000)
    with gyred(programs, scratch, *flags) as server:
        with kafka_wire.Connection(server.port) as connection:
            check_equal(connection.create_topic("t"), 0, "CreateTopics")
            check_equal(connection.produce("t", 0, kafka_wire.batch([(None, value)]))[0], 0, "Produce")
        check_equal(takeover.read_values(server.port, "t"), [value], "records")
        backend = shown_backend(server.admin_port)
        check_equal(server.stop(), 0, "exit code")
        return backend, server.stderr()


def gyred_flags(scratch, *flags):
    return [listen_flag(), f"--log_dirs={scratch}/data", *flags]


def examine(programs, scratch, *flags):
    return run_command([programs.gyred, "--doctor", *gyred_flags(scratch, *flags)], ok=False)[1]


class Example:
    """An example within a `with`, whose end stops the example and leaves its standard error in `log`."""

    def __init__(self, programs, name, *flags):
        self.name, self.log = name, ""
        self._command = [Path(programs.echo_server).with_name(name + "_server"), "--admin_listen=127.0.0.1:0", *flags]

    def __enter__(self):
        self._stderr = tempfile.TemporaryFile("w+")
        self._process = subprocess.Popen(self._command, stdout=subprocess.PIPE, stderr=self._stderr, text=True)
        has_printed = select.select([self._process.stdout], [], [], TIMEOUT_S)[0]
        ports = re.findall(r"127\.0\.0\.1:(\d+)", self._process.stdout.readline() if has_printed else "")
        if not ports:
            self._end()
            raise AssertionError(f"{self.name} did not start: {self.log}")
        self.port, self.admin_port = int(ports[0]), int(ports[-1])
        return self

    def __exit__(self, error, *_):
        self._process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._process.wait(TIMEOUT_S)
        code = self._end()
        check(error or code == 0, f"{self.name} ended with {code}: {self.log}")

    def _end(self):
        self._process.kill()
        code = self._process.wait()
        with self._stderr, self._process.stdout:
            self._stderr.seek(0)
            self.log = self._stderr.read()
        return code

    def ask(self, request, expected):
        with socket.create_connection(("127.0.0.1", self.port), TIMEOUT_S) as client, client.makefile("rb") as answer:
            client.sendall(request)
            check_equal(answer.read(len(expected)), expected, f"the answer of {self.name}")


def gyred_takes_io_uring_unless_the_flag_says_epoll(programs, scratch):
    for expected, flags in ("io_uring", []), ("epoll", ["--io_backend=epoll"]):
        backend, log = serve_a_record(programs, os.path.join(scratch, expected), *flags)
        check_equal(backend, expected, "the back end")
        check(f"{expected} on kernel" in log and FALLBACK not in log, log)


def epoll_makes_no_io_uring_call(programs, scratch):
    forbid_io_uring(KILL_PROCESS)
    check_equal(serve_a_record(programs, scratch, "--io_backend=epoll")[0], "epoll", "the back end")
    check("gyred uses epoll" in examine(programs, scratch, "--io_backend=epoll"), "the doctor names no back end")


def gyred_starts_under_a_seccomp_filter(programs, scratch):
    forbid_io_uring()
    backend, log = serve_a_record(programs, scratch)
    check_equal(backend, "epoll", "the back end")
    check_one_fallback(log, "--security-opt seccomp=")
    findings = examine(programs, scratch)
    check(re.search(r"WARNING  kernel: .*seccomp.*\n.*falls back to epoll", findings), findings)


def flags_that_need_io_uring_are_refused_without_it(programs, scratch):
    for flag in "--require_registered_buffers", "--busy_poll_us=50":
        refused(programs.gyred, gyred_flags(scratch, "--io_backend=epoll", flag), flag[:14] + ".* needs io_uring")
    refused(programs.gyred, gyred_flags(scratch, "--io_backend=kqueue"), "io_backend.*epoll")
    refused(programs.echo_server, ["--io_backend=kqueue"], "io_backend.*epoll")
    forbid_io_uring()
    refused(programs.gyred, gyred_flags(scratch, "--io_backend=io_uring"), "seccomp")
    refused(programs.gyred, gyred_flags(scratch, "--require_registered_buffers"), "needs io_uring.*seccomp")
    refused(programs.echo_server, ["--io_backend=io_uring"], "seccomp")
    findings = examine(programs, scratch, "--io_backend=io_uring")
    check("PROBLEM  kernel: " in findings, findings)
    _, log = serve_a_record(programs, scratch, "--busy_poll_us=50")
    check_equal(log.count("without busy polling"), 1, f"lines about busy polling in {log!r}")


def a_locked_memory_limit_of_64_kib_stops_no_start(programs, scratch):
    limit_locked_memory(64 << 10)
    frame = kafka_wire.data(b"hello")
    with Example(programs, "echo") as echo:
        echo.ask(frame, frame)
    return "on " + serve_a_record(programs, scratch)[0]


def rings_that_the_locked_memory_limit_refuses_are_replaced(programs, scratch):
    limit_locked_memory(64 << 10)
    forbid_io_uring(FAIL_WITH | errno.ENOMEM)  # Only some kernels count rings, and the filter answers as they do.
    backend, log = serve_a_record(programs, scratch)
    check_equal(backend, "epoll", "the back end")
    check_one_fallback(log, "ulimit -l")
    refused(programs.gyred, gyred_flags(scratch, "--io_backend=io_uring"), "locked-memory limit")
    findings = examine(programs, scratch)
    check(re.search(r"WARNING  locked memory: the limit is 64 KiB.*\n.*falls back to epoll\n", findings), findings)


def the_usual_locked_memory_limit_keeps_io_uring(programs, scratch):
    limit_locked_memory(8 << 20)
    check_equal(serve_a_record(programs, scratch)[0], "io_uring", "the back end")


def a_takeover_changes_the_back_end(programs, scratch):
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(gyred(programs, scratch))
        with kafka_wire.Connection(server.port) as connection:
            check_equal(connection.create_topic("t"), 0, "CreateTopics")
        writers = takeover.Writers(server.port, "t")
        stack.callback(writers.finish)
        for backend in "epoll", "io_uring":
            writers.await_more(5)
            takeover.wait_for_file(takeover.takeover_socket(server.directory))
            predecessor = server
            server = stack.enter_context(gyred(programs, scratch, "--takeover", "--io_backend=" + backend))
            check_equal(predecessor.process.wait(TIMEOUT_S), 0, "the predecessor's exit code")
            check_equal(shown_backend(predecessor.admin_port), backend, "the back end")
        writers.await_more(5)
        writers.finish()
        check_equal(writers.errors[:3], [], "the writers' errors")
        check_equal(sorted(takeover.read_values(server.port, "t")), sorted(writers.written), "records")
        check_equal(server.stop(), 0, "exit code")


def the_clients_run_under_a_seccomp_filter(programs, scratch):
    with gyred(programs, scratch) as server:
        forbid_io_uring()
        address = f"127.0.0.1:{server.port}"
        run_command([programs.gyred, "--doctor", "--bootstrap=" + address])
        load = [programs.gyre_load, "--brokers=" + address, "--duration=300ms", "--warmup=0s", "--rate=200",
                "--workload=produce", "--progress=off", f"--json={scratch}/result.json"]
        code, _, log = run_command(load, ok=False)
        check(code in (0, 1), f"exit code {code}: {log}")  # On crowded cores a run may miss its rate.
        check_one_fallback(log, "seccomp")
        check(re.search(r'"operations": ?[1-9]', Path(scratch, "result.json").read_text()), "nothing was produced")
        code, _, log = run_command([*load, "--io_backend=io_uring"], ok=False)
        check(code == 2 and "seccomp" in log, f"exit code {code}: {log}")


def the_examples_start_under_a_seccomp_filter(programs, scratch):
    forbid_io_uring()
    frame = kafka_wire.data(b"set key value")
    Path(scratch, "file").write_text("content")
    with Example(programs, "echo") as upstream:
        for name, flags, request, answer in (
                ("echo", [], frame, frame),
                ("proxy", [f"--upstream=127.0.0.1:{upstream.port}"], frame, frame),
                ("kv", [], frame, kafka_wire.data(b"+")),
                ("pubsub", [], b"SUB news\n", b"OK\n"),
                ("redis", [], b"*1\r\n$4\r\nPING\r\n", b"+PONG\r\n"),
                ("chat", [], b"ada lobby\n", b"* name and room?\n* welcome\n"),
                ("json_api", [], b"GET /notes HTTP/1.1\r\nHost: localhost\r\n\r\n", b"HTTP/1.1 200"),
                ("http_file", ["--directory=" + scratch], b"GET /file HTTP/1.1\r\nHost: localhost\r\n\r\n",
                 b"HTTP/1.1 200")):
            with Example(programs, name, *flags) as example:
                example.ask(request, answer)
            check_one_fallback(example.log, "seccomp")


def the_flag_of_a_service_reaches_every_ring(programs, _):
    forbid_io_uring(KILL_PROCESS)
    frame = kafka_wire.data(b"hello")
    with (Example(programs, "echo", "--io_backend=epoll") as echo,
          Example(programs, "proxy", "--io_backend=epoll", f"--upstream=127.0.0.1:{echo.port}") as proxy):
        proxy.ask(frame, frame)
        for example in echo, proxy:
            check_equal(shown_backend(example.admin_port), "epoll", f"the back end of {example.name}")
    check(FALLBACK not in echo.log + proxy.log, echo.log + proxy.log)


def waits(server):
    """The flags of each io_uring_enter in which a thread sleeps until a completion."""
    entered = [Path(thread, "syscall").read_text().split()
               for name in ("processor", "acceptor", "log-io") for thread in thread_directories(server, name)]
    return [int(call[4], 16) for call in entered if call[0] == str(SYS_IO_URING_ENTER) and int(call[3], 16) > 0]


def no_idle_ring_counts_as_waiting_for_the_disk(programs, scratch):
    def await_waits(flag, *flags):
        def has_flag():
            return len(found := waits(server)) >= 3 and {each & ENTER_NO_IOWAIT for each in found} == {flag}

        with gyred(programs, scratch, "--num_network_threads=1", *flags) as server:
            calls.wait_until(has_flag, f"all rings to wait with the flag {flag}", seconds=TIMEOUT_S)

    has_feature = tuple(map(int, re.findall(r"\d+", os.uname().release)[:2])) >= (6, 15)
    if has_feature:
        await_waits(ENTER_NO_IOWAIT)
    await_waits(0, "--uring_disable=no_iowait")


def a_ring_with_a_file_operation_counts_as_waiting_for_the_disk(programs, scratch):
    batch, is_done = kafka_wire.batch([(None, b"record")]), threading.Event()

    def produce(connection):
        while not is_done.is_set():
            check_equal(connection.produce("t", 0, batch)[0], 0, "Produce")

    def waits_for_the_disk():
        return producer.done() or any(not flags & ENTER_NO_IOWAIT for flags in waits(server))

    with (gyred(programs, scratch) as server, kafka_wire.Connection(server.port) as connection,
          ThreadPoolExecutor() as threads):
        check_equal(connection.create_topic("t"), 0, "CreateTopics")
        producer = threads.submit(produce, connection)
        try:
            calls.wait_until(waits_for_the_disk, "a ring to wait for the disk", seconds=TIMEOUT_S, pause=0)
        finally:
            is_done.set()
        producer.result()


def limit_ports(first, count):
    Path("/proc/sys/net/ipv4/ip_local_port_range").write_text(f"{first} {first + count - 1}")


def few_free_ports_hide_no_feature_of_the_kernel(programs, scratch):
    def features():
        with gyred(programs, scratch) as server:
            return re.findall(r"io_uring on kernel .*", server.stderr())[-1]  # The log has the earlier starts too.

    enter_own_namespace()
    usual = features()
    for count in range(4, 8):  # Two of the ports are for the listeners.
        limit_ports(10_000 + 10 * count, count)
        check_equal(features(), usual, f"the features with {count} ports")


def the_preflight_gives_its_ports_back(programs, scratch):
    enter_own_namespace()
    limit_ports(10_000, 4)  # The two listeners, and the connection of one preflight.
    # Without a zero-copy trial the client has no unread bytes, so a plain close would send no reset.
    for start, flags in enumerate([[], ["--uring_disable=send_zc"]] * 4):
        with gyred(programs, scratch, *flags) as server:
            sockets = Path("/proc/net/tcp").read_text().splitlines()[1:]
            check_equal(len(sockets), 2, f"the count of sockets after start {start}: {sockets}")
            check_equal(server.stop(), 0, "exit code")  # After a kill, the rings hold the listeners for a while.


def a_start_without_a_free_port_names_the_range(programs, scratch):
    enter_own_namespace()
    limit_ports(10_000, 1)
    with socket.create_server(("127.0.0.1", 10_000)):
        for backend, step in ("auto", "preflight"), ("epoll", "listener"):
            refused(programs.gyred, gyred_flags(scratch, f"--io_backend={backend}"), f"{step}.*ip_local_port_range")


ALL = [the_examples_start_under_a_seccomp_filter, a_takeover_changes_the_back_end,
       gyred_takes_io_uring_unless_the_flag_says_epoll, gyred_starts_under_a_seccomp_filter,
       flags_that_need_io_uring_are_refused_without_it, a_locked_memory_limit_of_64_kib_stops_no_start,
       rings_that_the_locked_memory_limit_refuses_are_replaced, the_usual_locked_memory_limit_keeps_io_uring,
       epoll_makes_no_io_uring_call, the_clients_run_under_a_seccomp_filter, the_flag_of_a_service_reaches_every_ring,
       no_idle_ring_counts_as_waiting_for_the_disk, a_ring_with_a_file_operation_counts_as_waiting_for_the_disk,
       few_free_ports_hide_no_feature_of_the_kernel, the_preflight_gives_its_ports_back,
       a_start_without_a_free_port_names_the_range]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for program in "gyred", "gyre_load", "echo_server":
        parser.add_argument(program)
    parser.add_argument("--only")
    programs = parser.parse_args()
    runner = Runner("io_backend")
    runner.only = programs.only
    for case in ALL:
        runner.start(case.__name__, case, programs)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())

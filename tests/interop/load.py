#!/usr/bin/python3
"""gyre_load as a user runs it: against a gyred, through its kill -9, interrupted, and misled.

  load.py GYRE_LOAD GYRED [--only TEXT] [gyred flags...]

Exit codes (0 valid, 1 invalid, 2 could not run), one line for what cannot run, no hang, and zero
records lost with acks=all when the broker is killed and comes back. Prints one line PASS, FAIL or
SKIP a test.
"""
import argparse
import functools
import http.server
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time

import kafka_wire as wire
from answers import quotas
from brokers import fixed_listener, fixed_port
from calls import create_topic, wait_until
from harness import Gyred, Runner, Skip, check, check_equal, pause, run_command
from held_calls import THREAD_STARTS, HeldCalls
from hosts_file import launcher_with_name
from messages import Client

SHORT = ["--duration=1s", "--warmup=200ms", "--progress=off"]


class Load:
    """The gyre_load under test."""

    def __init__(self, binary, scratch):
        self.binary, self.scratch = binary, scratch

    def command(self, port, *flags):
        return [self.binary, "--brokers=127.0.0.1:%d" % port] + list(flags)

    def run(self, port, *flags, timeout=60):
        return self.run_raw(*self.command(port, *flags)[1:], timeout=timeout)

    def run_raw(self, *flags, timeout=60):
        result = subprocess.run([self.binary] + list(flags), timeout=timeout, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        return result.returncode, result.stdout.decode(), result.stderr.decode()

    def measure(self, port, *flags):
        """A run's exit code and JSON."""
        path = os.path.join(self.scratch, "result.json")
        code, out, err = self.run(port, "--json=" + path, *SHORT, *flags)
        check(code in (0, 1), "exit code %d: %s" % (code, err))
        check_equal(out.strip().splitlines()[-1].split(" ")[0].rstrip(":"),
                    "VALID" if code == 0 else "INVALID", "the last line's verdict")
        with open(path) as file:
            return code, json.load(file)

    def refuses(self, words, *flags):
        """Ends with 2 and one line that holds `words`."""
        code, _, err = self.run_raw(*flags, timeout=30)
        check_equal(code, 2, "exit code (%s)" % err)
        check_equal(len(err.splitlines()), 1, "lines on stderr (%s)" % err)
        check(words in err, "stderr %r does not say %r" % (err, words))


def no_loss(part):
    checks = part["checks"]
    check(checks["done"] and checks["checked"] > 0, "nothing was checked")
    for what in ("lost", "duplicated", "reordered", "corrupted"):
        check_equal(checks[what], 0, what)


def await_records(server, process, count):
    """Waits until the broker holds so many records, in whatever topics, or the load has ended."""
    with wire.Connection(server.port) as connection:
        def stored():
            return sum(max(0, connection.list_offset(topic, partition, -1)[2])
                       for topic, (_, partitions) in connection.metadata(None).items() for partition in partitions)
        wait_until(lambda: process.poll() is not None or stored() >= count, "%d records" % count, pause=0.02)


# ---- against a gyred --------------------------------------------------------------------------


def produces(load, server):
    _, result = load.measure(server.port, "--workload=produce", "--topic=produced", "--rate=500",
                             "--min_rate_percent=50")
    no_loss(result["parts"][0])
    check_equal(result["verdict"], "VALID", "verdict")


def each_codec_end_to_end(load, server):
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        _, result = load.measure(server.port, "--workload=end-to-end", "--topic=codec-" + codec, "--rate=300",
                                 "--min_rate_percent=50", "--compression=" + codec, "--keys=10", "--linger=5ms",
                                 "--duration=500ms", "--record_size=uniform:40:900")
        no_loss(result["parts"][0])
        check_equal(result["verdict"], "VALID", codec)


def the_everyday_load_has_both_latencies(load, server):
    flags = ["--workload=end-to-end", "--rate=2000", "--min_rate_percent=0", "--partitions=40", "--keys=1000000",
             "--linger=5ms", "--batch_records=15", "--request_bytes=1048576"]
    _, result = load.measure(server.port, *flags)
    part = result["parts"][0]
    no_loss(part)
    check_equal(result["verdict"], "VALID", "verdict")
    check(part["checks"]["idempotent"], "the producer was not idempotent")
    check_equal(part["ack_latency_ns"]["count"], part["latency_ns"]["count"], "records acknowledged and consumed")
    check("ack latency" in load.run(server.port, *SHORT, *flags)[1], "the table lacks the acknowledgements")


def a_request_carries_the_batches_that_fit(load, server):
    """No batch fills or ends its linger, so each of the 20 partitions has one batch when the run ends."""
    admin = f"127.0.0.1:{fixed_port()}"

    def request_count(port, request_bytes):
        _, result = load.measure(port, "--workload=produce", "--rate=2000", "--duration=300ms", "--min_rate_percent=0",
                                 "--partitions=20", "--keys=1000", "--record_size=100", "--linger=1h",
                                 f"--request_bytes={request_bytes}", f"--metrics_url=http://{admin}/metrics")
        no_loss(result["parts"][0])
        return sum(change["after"] - change["before"] for change in result["server_metrics"]["changes"]
                   if "requests_total" in change["name"] and '"Produce"' in change["name"])

    with Gyred(server.binary, os.path.join(load.scratch, "counted"), ["--admin_listener=" + admin]) as counted:
        check_equal([request_count(counted.port, size) for size in (0, 1, 1 << 20)], [20, 20, 1], "requests")
        check(1 < request_count(counted.port, 40_000) < 20, "130 kB of batches did not take a few requests of 40 kB")


def shared_requests_lose_nothing_in_a_closed_loop(load, server):
    for flag in ("--acks=all", "--acks=0", "--compression=zstd", "--keys=0"):
        _, result = load.measure(server.port, "--workload=produce", "--topic=shared", "--partitions=20", "--keys=1000",
                                 "--request_bytes=100000", "--duration=100ms", "--warmup=0", "--nokeep_topic", flag)
        no_loss(result["parts"][0])
        check_equal(result["verdict"], "VALID", flag)


def unacknowledged_records_are_read_to_the_end(load, server):
    # The records linger until the run's last turn, and the broker holds each fetch until long after that.
    for flags in (["--workload=produce"], ["--workload=end-to-end"], ["--workload=end-to-end", "--group=no-acks"]):
        _, result = load.measure(server.port, *flags, "--topic=unacknowledged", "--nokeep_topic", "--acks=0",
                                 "--rate=1000", "--duration=100ms", "--warmup=0", "--min_rate_percent=0", "--threads=2",
                                 "--connections=2", "--linger=10s", "--fetch_min_bytes=1000000",
                                 "--fetch_max_wait_ms=3000")
        checks = result["parts"][0]["checks"]
        check_equal((checks["checked"], checks["never_written"], result["verdict"]), (100, 0, "VALID"), " ".join(flags))


def requests_that_the_broker_never_took_are_told(load, server):
    # All records linger, and leave at the end in one request that is larger than the sockets' buffers.
    process = subprocess.Popen(
        load.command(server.port, "--workload=produce", "--topic=unsent", "--acks=0", "--noverify", "--warmup=0",
                     "--rate=100", "--record_size=32000", "--batch_bytes=30000000", "--partitions=1", "--linger=1m",
                     "--duration=5s", "--drain=1s", "--progress=on"),
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        check(any(b"% measure" in line for line in process.stdout), "the run did not begin")
        pause(server.process)
        out = process.communicate(timeout=60)[0].decode()
    finally:
        server.process.send_signal(signal.SIGCONT)
        process.kill()
    check("a longer --drain" in out and "never answered" not in out, out)


def consumes_what_was_produced(load, server):
    _, written = load.measure(server.port, "--workload=produce", "--topic=read", "--connections=2", "--threads=2")
    code, read = load.measure(server.port, "--workload=consume", "--topic=read", "--connections=3", "--warmup=0",
                              "--duration=1m")
    check_equal(code, 0, "exit code")
    no_loss(read["parts"][0])
    check_equal(read["parts"][0]["checks"]["checked"], written["parts"][0]["checks"]["checked"],
                "records read and written")


def the_lines_of_a_file_are_read_as_they_are(load, server):
    """By kcat, whatever the editor did; and their check is whole."""
    path = os.path.join(load.scratch, "lines.txt")
    with open(path, "wb") as file:
        file.write(b"\xef\xbb\xbffirst line\r\n\r\n  {\"a\": 1}  \r\n \r\nlast #3")
    _, result = load.measure(server.port, "--workload=end-to-end", "--topic=lines", "--payload_file=" + path,
                             "--rate=200", "--min_rate_percent=0", "--partitions=1")
    no_loss(result["parts"][0])
    check_equal(result["verdict"], "VALID", "verdict")
    code, again = load.measure(server.port, "--workload=consume", "--topic=lines", "--warmup=0", "--duration=1m")
    no_loss(again["parts"][0])
    check_equal(code, 0, "exit code of reading it again")
    if not shutil.which("kcat"):
        raise Skip("no kcat")
    out = subprocess.run(["kcat", "-b", "127.0.0.1:%d" % server.port, "-t", "lines", "-C", "-e", "-q"],
                         stdout=subprocess.PIPE, check=True, timeout=60).stdout.split(b"\n")
    check_equal(set(out) - {b""}, {b"first line", b"  {\"a\": 1}  ", b"last #3"}, "what consumers read")


def acks_zero_and_one(load, server):
    for acks in ("0", "1"):
        _, result = load.measure(server.port, "--workload=produce", "--topic=acks" + acks, "--acks=" + acks,
                                 "--rate=200", "--min_rate_percent=0")
        no_loss(result["parts"][0])


def a_scenario_runs_its_parts_at_once(load, server):
    path = os.path.join(load.scratch, "scenario")
    with open(path, "w") as file:
        file.write("# both at once\n[writers]\nworkload = produce\nrate=200\nmin_rate_percent=0\ntopic=mixed\n"
                   "[churn]\nworkload=connect\nrate=50\nconnections=8\nmin_rate_percent=0\n")
    code, result = load.measure(server.port, "--workload=mixed", "--scenario=" + path)
    check_equal([part["name"] for part in result["parts"]], ["writers", "churn"], "parts")
    check_equal(code, 0, result["verdict"])
    for part in result["parts"]:
        check(part["operations"] > 0, part["name"] + " did nothing")


def the_highest_rate_is_found(load, server):
    path = os.path.join(load.scratch, "max.json")
    code, out, err = load.run(server.port, "--workload=connect", "--find_max", "--p99_ms=0.000001", "--rate=4",
                              "--step=100ms", "--warmup=0", "--connections=4", "--json=" + path)
    check_equal(code, 1, "exit code when no rate keeps the bound: %s%s" % (out, err))
    # A bound that nothing breaks would double for ever: the search is bounded by the schedule.
    code, out, err = load.run(server.port, "--workload=produce", "--topic=max", "--find_max", "--p99_ms=60000",
                              "--rate=100000", "--step=200ms", "--warmup=0", "--drain=2s", "--buffer_bytes=1000000", "--noverify",
                              "--json=" + path, timeout=150)
    check(code in (0, 1), "exit code %d: %s" % (code, err))
    with open(path) as file:
        search = json.load(file)["find_max"]
    check(search["steps"], "no steps")
    for step in search["steps"]:
        check(not step["kept"] or step["valid"], "an invalid step was kept")
    if code == 0:
        check_equal(search["confirmations"], 3, "confirmations")
        check(any(s["kept"] and s["rate"] == search["found_rate"] for s in search["steps"]), "the found rate")


class Metrics(http.server.BaseHTTPRequestHandler):
    """A /metrics whose counters move."""
    served = 0

    def do_GET(self):
        Metrics.served += 1
        body = ("# HELP x y\nrequests_total{request=\"Produce\"} %d\n"
                "request_time_seconds_sum{request=\"Produce\"} %f\n"
                "request_time_seconds_count{request=\"Produce\"} %d\n" %
                (100 * Metrics.served, 0.5 * Metrics.served, 10 * Metrics.served)).encode()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_): pass


def the_report_shows_the_brokers_metrics(load, server):
    with http.server.HTTPServer(("127.0.0.1", 0), Metrics) as web:
        threading.Thread(target=web.serve_forever, daemon=True).start()
        page = os.path.join(load.scratch, "out.html")
        url = "http://127.0.0.1:%d/metrics" % web.server_port
        code, result = load.measure(server.port, "--workload=produce", "--topic=reported", "--rate=100",
                                    "--min_rate_percent=0", "--report=" + page, "--metrics_url=" + url)
        web.shutdown()
    check_equal(code, 0, result["verdict"])
    means = result["server_metrics"]["means"]
    check_equal([(m["name"], m["count"]) for m in means], [('request_time_seconds{request="Produce"}', 10)], "means")
    check(abs(means[0]["mean"] - 0.05) < 1e-9, "mean %r" % means)
    with open(page) as file:
        text = file.read()
    for words in ("<svg", "50.0 ms", "requests_total", "VALID", "Latency by percentile"):
        check(words in text, "the page lacks %r" % words)
    check("http://" not in text.replace(url, ""), "the page asks for something from elsewhere")


def results_are_compared(load, server):
    paths = []
    for name in ("a", "b"):
        paths.append(os.path.join(load.scratch, name + ".json"))
        code, _, err = load.run(server.port, "--workload=connect", "--rate=100", "--connections=8", "--warmup=0",
                                "--duration=3s", "--progress=off", "--min_rate_percent=0", "--json=" + paths[-1])
        check_equal(code, 0, err)
    code, out, err = load.run_raw("--compare", *paths)
    check_equal(code, 0, err)
    for words in ("throughput", "p99", "B/A"):
        check(words in out, "%r lacks %r" % (out, words))
    load.refuses("is no result", "--compare", paths[0], __file__)


def transactions_process_each_input_once(load, server):
    code, result = load.measure(server.port, "--workload=transactions", "--topic=once", "--connections=3",
                                "--threads=2", "--partitions=4", "--abort_every=2", "--transaction_records=7",
                                "--rate=10", "--duration=3s", "--min_rate_percent=0")
    part = result["parts"][0]
    check_equal((code, part["reasons"]), (0, []), "the verdict")
    no_loss(part)
    check(any("version 2" in note for note in part["notes"]), "a new directory's version: %s" % part["notes"])
    check_equal(part["checks"]["checked"], 7 * part["group"]["commits"], "results")
    reading = ["--workload=consume", "--topic=once", "--warmup=0", "--duration=30s"]
    code, result = load.measure(server.port, *reading, "--read_committed")
    check_equal((code, result["parts"][0]["checks"]["checked"]), (0, part["checks"]["checked"]), "committed results")
    code, result = load.measure(server.port, *reading)
    check(code == 1 and result["parts"][0]["checks"]["duplicated"] > 0, "the aborted results are not in the log")
    return "%d commits" % part["group"]["commits"]


def transactions_stay_exact_through_a_kill(load, server):
    return a_killed_broker_that_returns_loses_nothing(load, server, "--workload=transactions", "--rate=0",
                                                      "--transaction_records=100", "--duration=6s",
                                                      records=10000)


def a_killed_broker_that_returns_loses_nothing(load, server, *flags, records=800):
    """The kill and the restart fall into the measured time; the port stays."""
    path = os.path.join(load.scratch, "killed.json")
    process = subprocess.Popen(
        load.command(server.port, "--workload=produce", "--topic=killed", "--rate=2000", "--acks=all", "--warmup=200ms",
                     "--duration=3s", "--connections=3", "--record_size=300", "--allow_reconnects", "--progress=off",
                     "--min_rate_percent=0", "--json=" + path, *flags),
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        await_records(server, process, records)
        check_equal(process.poll(), None, "exit code before the kill")
        server.kill()
        time.sleep(0.2)
        server.start()
        out = process.communicate(timeout=90)[0].decode()
    finally:
        process.kill()
    check_equal(process.returncode, 0, "exit code: %s" % out)
    with open(path) as file:
        part = json.load(file)["parts"][0]
    no_loss(part)
    check_equal(part["unanswered"], 0, "unanswered")
    check(part["connections_lost"] >= 3, "only %d connections were lost" % part["connections_lost"])
    check("lost" in out, "the lost connections are not in the table")
    check_equal(part["checks"]["duplicated_by_retry"], 0, "records that an idempotent retry stored twice")
    return "%d records, %d sent again" % (part["checks"]["checked"], part["checks"]["sent_again"])


def shared_requests_are_sent_again_after_a_kill(load, server):
    return a_killed_broker_that_returns_loses_nothing(load, server, "--topic=killed-shared", "--partitions=20",
                                                      "--keys=1000", "--linger=5ms", "--request_bytes=1048576")


def a_broker_that_stays_away_is_not_waited_for(load, server):
    process = subprocess.Popen(
        load.command(server.port, "--workload=produce", "--topic=away", "--rate=500", "--warmup=200ms", "--duration=2s",
                     "--drain=1s", "--timeout=2s", "--progress=off"),
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        await_records(server, process, 200)
        server.kill()
        out = process.communicate(timeout=60)[0].decode()
    finally:
        process.kill()
        server.start()
    check_equal(process.returncode, 1, "exit code: %s" % out)
    check("never answered" in out and "INVALID" in out, out[-400:])
    check(" 0 lost" in out and "not read" in out, out[-1000:])


def check_noted(part, words):
    check(any(words in note for note in part["notes"]), f"no note says {words!r}: {part['notes']}")


def records_that_a_throttled_consumer_did_not_reach_are_not_lost(load, server):
    with Client(server.port) as client:
        client.call("AlterClientQuotas", 1, entries=[quotas.entry({"client-id": "gyre_load"}, (quotas.FETCH, 1000))])
    code, result = load.measure(server.port, "--workload=end-to-end", "--rate=500", "--drain=1s")
    checks = result["parts"][0]["checks"]
    check_equal((code, checks["lost"]), (1, 0), "exit code and lost records")
    check(checks["unread"] > 0, "the consumer has read everything")
    check_noted(result["parts"][0], "a broker throttled a fetch")
    check_noted(result["parts"][0], "--drain")


def the_brokers_reason_for_a_refusal_is_shown(load, server):
    with Client(server.port) as client:
        create_topic(client, "strict", 3, {"max.message.bytes": "100"})
    _, result = load.measure(server.port, "--workload=produce", "--topic=strict", "--partitions=5", "--rate=20")
    [part] = result["parts"]
    check_noted(part, "answered a produce with MESSAGE_TOO_LARGE: ")
    check_noted(part, "exists with 3 partitions")


def a_run_is_judged_by_the_operations_that_its_schedule_drew(load, server):
    """The rate stands for 1.9 operations, but only one is due in the measured time."""
    _, result = load.measure(server.port, "--workload=produce", "--rate=0.25", "--duration=7700ms")
    check_equal(result["verdict"], "VALID", "verdict")


def a_closed_loop_sends_unfilled_batches_when_its_buffer_is_full(load, server):
    _, result = load.measure(server.port, "--workload=produce", "--keys=1000", "--partitions=20", "--duration=3s",
                             "--batch_bytes=262144", "--buffer_bytes=100000")
    no_loss(result["parts"][0])
    check(result["parts"][0]["checks"]["checked"] > 200, "the run sent only one buffer, at its end")


def an_interrupted_run_prints_what_it_has(load, server):
    for sign, stored_count in (signal.SIGINT, 300), (signal.SIGTERM, 900):
        process = subprocess.Popen(
            load.command(server.port, "--workload=end-to-end", "--topic=interrupted", "--rate=300", "--warmup=100ms",
                         "--duration=1h", "--progress=off"),
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        try:
            await_records(server, process, stored_count)
            process.send_signal(sign)
            out = process.communicate(timeout=30)[0].decode()
        finally:
            process.kill()
        check_equal(process.returncode, 1, "exit code")
        check("INVALID (interrupted" in out, out[-300:])
        check("p50" in out, "what was measured is not shown: " + out)


def what_cannot_run_ends_with_two(load, server):
    port = server.port
    at = "--brokers=127.0.0.1:%d" % port
    load.refuses("--workload", at)
    load.refuses("no such flag", "--workload=produce", "--speed=9", at)
    load.refuses("expected HOST:PORT", "--workload=produce", "--brokers=nowhere")
    load.refuses("--brokers", "--workload=produce", "--brokers=no.such.host.invalid:9092")
    load.refuses("expected a number", "--workload=produce", "--rate=fast", at)
    load.refuses("INVALID_TOPIC_EXCEPTION", "--workload=produce", "--topic=no/topic", at)
    load.refuses("is not there", "--workload=consume", "--topic=never-made", at)
    load.refuses("is not there", "--workload=produce", "--topic=never-made", "--nocreate_topic", at)
    load.refuses("INVALID_REPLICATION_FACTOR", "--workload=produce", "--topic=three", "--replication_factor=3", at)
    load.refuses("needs --acks=all", "--workload=transactions", "--acks=1", at)
    load.refuses("cannot be written", "--workload=produce", "--json=/no/such/directory/x", at)
    load.refuses("--metrics_url", "--workload=produce", "--metrics_url=http://127.0.0.1:1/metrics", at)
    load.refuses("file descriptors", "--workload=idle", "--connections=4000000", at)
    load.refuses("come after a [name]", "--workload=mixed", "--scenario=" + __file__, at)
    with socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))
        load.refuses("Connection refused", "--workload=echo", "--brokers=127.0.0.1:%d" % silent.getsockname()[1])
        silent.listen(1)  # It connects, and nothing ever comes.
        for workload in ("produce", "connect", "end-to-end"):
            load.refuses("within", "--workload=" + workload, "--timeout=500ms",
                         "--brokers=127.0.0.1:%d" % silent.getsockname()[1])


def a_refused_thread_ends_the_run_with_two(load, server):
    with HeldCalls(*THREAD_STARTS) as held:
        held.refuse("")
        for host, words in ("127.0.0.1", "no thread for one of --threads"), ("localhost", "no thread for the look-up"):
            held.spawn(functools.partial(load.refuses, words, "--workload=produce", f"--brokers={host}:{server.port}"))


def the_load_and_the_doctor_try_each_address(load, server):
    port = fixed_port()
    flags = [f"--listeners=PLAINTEXT://127.0.0.1:0,OTHER://127.0.0.3:{port}",
             f"--advertised_listeners=OTHER://broker.test:{port}"]
    launcher = launcher_with_name(load.scratch, "broker.test", "::1", "127.0.0.1", "127.0.0.3")
    command = [*launcher, load.binary, f"--brokers=broker.test:{port}", "--rate=100", "--min_rate_percent=0", *SHORT]
    with Gyred(server.binary, os.path.join(load.scratch, "named"), flags):
        for workload in ("end-to-end", "connect"):
            run_command([*command, "--workload=" + workload])
        said = run_command([*launcher, server.binary, "--doctor", f"--bootstrap=broker.test:{port}"])[1]
        check("is 127.0.0.1, 127.0.0.3, ::1" in said and f"127.0.0.3:{port} accepts" in said, said)
    code, _, err = run_command([*command, "--workload=produce"], ok=False)
    check_equal(code, 2, "exit code")
    check(f"127.0.0.1:{port}: connect: Connection refused, then 127.0.0.3:" in err, err)


def help_teaches(load, _):
    code, out, _ = load.run_raw("--help")
    check_equal(code, 0, "exit code")
    for words in ("Examples", "--workload=produce", "--find_max", "--compare", "What makes a run valid"):
        check(words in out, "the help lacks %r" % words)


ALL = [produces, each_codec_end_to_end, the_everyday_load_has_both_latencies, a_request_carries_the_batches_that_fit,
       shared_requests_lose_nothing_in_a_closed_loop, unacknowledged_records_are_read_to_the_end,
       requests_that_the_broker_never_took_are_told,
       consumes_what_was_produced,
       the_lines_of_a_file_are_read_as_they_are, acks_zero_and_one,
       a_scenario_runs_its_parts_at_once, the_highest_rate_is_found, the_report_shows_the_brokers_metrics,
       results_are_compared, a_killed_broker_that_returns_loses_nothing, shared_requests_are_sent_again_after_a_kill,
       transactions_process_each_input_once, transactions_stay_exact_through_a_kill,
       a_broker_that_stays_away_is_not_waited_for, an_interrupted_run_prints_what_it_has,
       what_cannot_run_ends_with_two, a_refused_thread_ends_the_run_with_two, the_load_and_the_doctor_try_each_address,
       records_that_a_throttled_consumer_did_not_reach_are_not_lost, the_brokers_reason_for_a_refusal_is_shown,
       a_run_is_judged_by_the_operations_that_its_schedule_drew,
       a_closed_loop_sends_unfilled_batches_when_its_buffer_is_full, help_teaches]


def run_case(test, options, flags, scratch):
    # A restarted broker must be found where it was.
    with Gyred(options.gyred, os.path.join(scratch, "data"), [fixed_listener(), *flags]) as server:
        try:
            return test(Load(options.gyre_load, scratch), server)
        except AssertionError:
            print("---- end of gyred's stderr\n%s\n----" % server.stderr()[-2000:])
            raise


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("gyre_load")
    parser.add_argument("gyred")
    parser.add_argument("--only")
    options, flags = parser.parse_known_args()
    runner = Runner("load")
    runner.only = options.only
    for test in ALL:
        runner.start("load/" + test.__name__, run_case, test, options, flags)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())

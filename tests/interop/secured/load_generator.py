"""gyre_load over TLS and SASL, and the topics that it leaves behind."""
import contextlib
import json
import re
import shutil
import signal
import socket
import subprocess

from calls import wait_until
from harness import Gyred, check, check_equal, run_command
from messages import Client

from secured.harness import check_in
from secured.logins import admin_page
from secured.own_clients import MECHANISMS, PASSWORD, client_config, secured_broker, topics_of, write_token
from secured.sasl_tokens import key_server


def command(site, port, workload, *flags):
    return [site.program("load/gyre_load"), f"--brokers=127.0.0.1:{port}", "--workload=" + workload, "--duration=200ms",
            "--warmup=0", "--min_rate_percent=0", "--partitions=2", "--fetch_max_wait_ms=20", "--timeout=60s", *flags]


def measure(site, port, workload, *flags):
    """Returns the result of a run that must be valid, and must show no password."""
    result, page = site.home / "result.json", site.home / "page.html"
    arguments = command(site, port, workload, f"--json={result}", f"--report={page}", *flags)
    code, out, error = run_command(arguments, ok=False)
    check_equal(code, 0, out + error)
    check(PASSWORD not in out + error + result.read_text() + page.read_text(), "the password is shown")
    return json.loads(result.read_text())["parts"][0]


def check_refused(words, arguments):
    code, _, error = run_command(arguments, ok=False)
    check_equal((code, len(error.splitlines())), (2, 1), error)
    check_in(words, error)


@contextlib.contextmanager
def running(arguments):
    with subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def every_mechanism_carries_records(site):
    with secured_broker(site) as broker:
        for protocol, mechanism in [("SASL_PLAINTEXT", "SCRAM-SHA-256"), *(("SASL_SSL", each) for each in MECHANISMS)]:
            config = client_config(site, protocol, mechanism)
            part = measure(site, broker.ports[protocol], "end-to-end", "--rate=100", config)
            check_equal(part["checks"]["checked"], 20, mechanism)
            check_in(f"connections use {protocol} with {mechanism}", part["notes"])
        check_equal(topics_of(broker), [], "topics")


def large_records_pass_with_a_client_certificate(site):
    alice = site.ca.issue("/CN=alice")
    java = {"ssl.keystore.location": alice.store}
    librdkafka = {"ssl.certificate.location": alice.certificate, "ssl.key.location": alice.key}
    with secured_broker(site) as broker:
        port = broker.ports["SSL"]
        measure(site, port, "produce", "--rate=25", "--record_size=1000000", client_config(site, "SSL", changes=java))
        read = measure(site, port, "consume", "--duration=1m", client_config(site, "SSL", changes=librdkafka))
        check_equal(read["checks"]["checked"], 5, "records read")


def with_short_sessions(site, attempt):
    """Calls attempt(broker, lifetime_ms). A machine that stalls for half a lifetime rightly loses a session, so a
    failure with an expired session is repeated with longer sessions. A client without renewals fails each time."""
    lifetimes_ms = 1600, 8000, 40_000
    for lifetime_ms in lifetimes_ms:
        shutil.rmtree(site.home / "data", ignore_errors=True)
        with secured_broker(site, {"connections.max.reauth.ms": lifetime_ms}) as broker:
            try:
                attempt(broker, lifetime_ms)
                return
            except AssertionError:
                if lifetime_ms == lifetimes_ms[-1] or not has_counted(broker, "expired_sessions_total"):
                    raise


def has_counted(broker, pattern):
    return re.search(rf"^gyre_sasl_{pattern}\S* [1-9]", admin_page(broker, "/metrics"), re.M)


def a_group_outlives_its_sessions(site):
    def attempt(broker, lifetime_ms):
        duration_ms = lifetime_ms + 200
        part = measure(site, broker.ports["SASL_SSL"], "end-to-end", "--rate=100", f"--duration={duration_ms}ms",
                       "--group=g", "--connections=2", "--threads=2", client_config(site, "SASL_SSL", "SCRAM-SHA-512"))
        check_equal((part["checks"]["checked"], part["connections_lost"]), (duration_ms // 10, 0),
                    "records and lost connections")
    with_short_sessions(site, attempt)


def a_renewal_reads_the_token_again(site):
    def attempt(broker, _):
        arguments = command(site, broker.ports["SASL_SSL"], "produce", "--rate=50", "--duration=1h",
                            client_config(site, "SASL_SSL", "OAUTHBEARER"))
        with running(arguments) as load, Client(broker.port) as client:
            wait_until(lambda: load.poll() is not None or client.list_offset("gyre_load", 0, -1)[-1] > 0, "a record")
            check_equal(load.poll(), None, "exit code with the first token")
            write_token(site, seconds=-3600)
            refused = "reauthentications_total.*failure"
            wait_until(lambda: has_counted(broker, f"({refused}|expired_sessions_total)"), "the end of a session")
            check(has_counted(broker, refused), "no renewal sent the expired token")
    with_short_sessions(site, attempt)


def churning_and_idle_connections_log_in(site):
    with secured_broker(site) as broker:
        port = broker.ports["SASL_SSL"]
        for flags in (["connect", "--rate=50"], ["idle", "--connections=20"]):
            measure(site, port, *flags, client_config(site, "SASL_SSL", "SCRAM-SHA-256"))
            wrong = client_config(site, "SASL_SSL", "SCRAM-SHA-256", {"sasl.password": "wrong"})
            check_refused("refuses the login", command(site, port, *flags, wrong))
        check_refused("wants TLS", command(site, port, "connect"))
        check_refused("wants SASL", command(site, port, "produce", client_config(site, "SSL")))


def echoes_pass_over_tls(site):
    with running([site.program("examples/echo_server"), "--tls_certificate=" + site.server.certificate,
                  "--tls_key=" + site.server.key]) as server:
        port = int(server.stdout.readline().rpartition(":")[2])
        part = measure(site, port, "echo", "--rate=500", "--pipeline=8", "--record_size=uniform:40:70000",
                       client_config(site, "SSL"))
        check(part["checks"]["checked"] >= 100, "echoes are missing")
        check_refused("has no SASL", command(site, port, "echo", client_config(site, "SASL_SSL", "PLAIN")))


def a_metrics_page_is_read_over_https(site):
    with Gyred(str(site.binary), str(site.home / "data"), site.flags) as broker, \
            key_server(site.server, (200, "up 1\n")) as page:
        arguments = command(site, broker.port, "connect", "--rate=50", "--metrics_url=" + page.url)
        check_refused("certificate", arguments)
        # The page is no proxy, so a run that heeded this variable would fail.
        trusting = ["env", "SSL_CERT_FILE=" + site.ca.certificate, "no_proxy=", "https_proxy=" + page.url, *arguments]
        check(json.loads(run_command([*trusting, "--json=-"])[1]).get("server_metrics"), "the result has no metrics")
        check_equal(page.request_count, 2, "requests for the page")
        page.answer = (404, "")
        check_refused("HTTP status 404", trusting)
        with_password = "--metrics_url=" + page.url.replace("//", "//me:secret@")
        check_refused("may not hold a password", [*trusting, with_password])
        check_refused("is not http://", [*trusting, with_password.replace("//", "///")])
        check_refused("is not http://", [*trusting, "--metrics_url=http://127.0.0.1:%d?x=1" % broker.port])


def an_interrupted_run_reads_the_metrics_page_again(site):
    with Gyred(str(site.binary), str(site.home / "data"), site.flags) as broker, \
            key_server(site.server, (200, "up 1\n")) as page:
        arguments = command(site, broker.port, "connect", "--rate=50", "--duration=1h", "--metrics_url=" + page.url)
        with subprocess.Popen(["env", "SSL_CERT_FILE=" + site.ca.certificate, *arguments, "--progress=on"],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as run:
            try:
                wait_until(lambda: page.request_count == 1, "the first request for the page")
                run.stdout.readline()  # The first line of progress.
                run.send_signal(signal.SIGINT)
                output = run.communicate(timeout=60)[0]
            finally:
                run.kill()
        check(page.request_count == 2 and "gone after the run" not in output, output[-400:])


def a_silent_handshake_ends_at_the_timeout(site):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        check_refused("within 300 ms in the TLS handshake",
                      command(site, silent.getsockname()[1], "produce", "--timeout=300ms", client_config(site, "SSL")))


def only_a_topic_of_the_run_is_removed(site):
    with Gyred(str(site.binary), str(site.home / "data"), site.flags) as broker:
        for flags, topics in [(["end-to-end"], []),
                              (["produce", "--topic=named", "--nokeep_topic"], []),
                              (["end-to-end", "--keep_topic"], ["gyre_load"]),
                              (["end-to-end", "--nokeep_topic"], ["gyre_load"]),
                              (["end-to-end", "--topic=named"], ["gyre_load", "named"])]:
            measure(site, broker.port, *flags, "--rate=50")
            check_equal(sorted(topics_of(broker)), topics, f"topics after {flags}")


def an_interrupted_or_failed_run_removes_its_topic(site):
    with Gyred(str(site.binary), str(site.home / "data"), site.flags) as broker:
        with running(command(site, broker.port, "end-to-end", "--rate=50", "--duration=1h")) as load:
            wait_until(lambda: topics_of(broker), "the topic")
            load.send_signal(signal.SIGINT)
            check_equal(load.wait(timeout=60), 1, "exit code")
        check_equal(topics_of(broker), [], "topics after the signal")
        check_refused("--metrics_url", command(site, broker.port, "end-to-end", "--metrics_url=no-url"))
        check_equal(topics_of(broker), [], "topics after the failure")


ALL = [every_mechanism_carries_records, large_records_pass_with_a_client_certificate, a_group_outlives_its_sessions,
       a_renewal_reads_the_token_again, churning_and_idle_connections_log_in, echoes_pass_over_tls,
       a_metrics_page_is_read_over_https, a_silent_handshake_ends_at_the_timeout, only_a_topic_of_the_run_is_removed,
       an_interrupted_or_failed_run_removes_its_topic, an_interrupted_run_reads_the_metrics_page_again]

"""Faults that other brokers have had, tried against a whole broker with everything on."""
import base64
import gzip
import re
import select
import signal
import socket
from pathlib import Path

import calls
import kafka_wire as wire
from calls import create_topic, end_offsets, succeeded
from harness import Gyred, check, check_equal, run_command
from messages import Client

from secured import tls_stores
from secured.deployment import LISTENER, Deployment, log_in
from secured.harness import check_in
from secured.logins import PASSWORD, SASL_AUTHENTICATION_FAILED
from secured.own_clients import MECHANISMS
from secured.tls_clients import request
from secured.tls_reloads import alter, check_refused

ADMIN_TOKEN = "S3CRET-of-the-admin-pages"
PAGES = ("/", "/health", "/ready", "/metrics", "/connections", "/flags", "/flags/admin_token", "/version")
JAAS_KEY = "listener.name.sasl_ssl.plain.sasl.jaas.config"


def failed_login(gyred, mechanism, secret, **options):
    with gyred.tls_client(LISTENER) as client:
        answer = log_in(client, mechanism, secret, **options)
        check_equal(answer["error_code"], SASL_AUTHENTICATION_FAILED, f"{mechanism} with {options}")
        check(client.closed_within(60), "a refusal closes the connection")
    return answer


def no_mechanism_lets_a_user_act_as_another(site):
    deployment = Deployment(site)
    with deployment.gyred({"super.users": "User:bob"}) as gyred:
        for mechanism in MECHANISMS:
            answer = failed_login(gyred, mechanism, deployment.secret(mechanism), acting_as="bob")
            check(re.search("authori[sz]ation id", answer["error_message"]), answer)


def tokens_without_a_source_of_keys_refuse_the_start(site):
    code, error = Deployment(site).gyred({"sasl.oauthbearer.jwks.endpoint.url": None}).check_config()
    check_equal(code, 1, "the exit code")
    check_in("sasl.oauthbearer.jwks.endpoint.url", error)


def a_config_call_fetches_no_url(site):
    deployment = Deployment(site)
    with deployment.gyred() as gyred, socket.create_server(("127.0.0.1", 0)) as provider:
        url = f"http://127.0.0.1:{provider.getsockname()[1]}/keys"
        for prefix in "", "listener.name.sasl_ssl.", "listener.name.sasl_ssl.oauthbearer.":
            for node in "1", "":
                check_refused(alter(gyred, {prefix + "sasl.oauthbearer.jwks.endpoint.url": url}, node), "")
        check_equal(gyred.stop(), 0, "the exit code")
        check_equal(select.select([provider], [], [], 0)[0], [], "the provider's visitors")


def a_batch_that_grows_a_thousandfold_stops_at_the_limit(site):
    bomb = wire.batch(gzip.compress(wire.record(0, None, bytes(8 << 20))), count=1, attributes=1)
    with site.gyred() as gyred, gyred.tls_client() as client:
        create_topic(client, "t", configs={"max.decompressed.message.bytes": str(1 << 20)})
        check_equal(client.produce("t", 0, bomb)[0], wire.INVALID_RECORD, "the error")
        check_equal(end_offsets(client, "t", 1), {0: 0}, "the end of the log")
        create_topic(client, "wide")
        check_equal(client.produce("wide", 0, bomb)[0], 0, "the error below the limit")


def a_refusal_tells_nothing_of_another_clients_group(site):
    with Deployment(site).gyred() as gyred, Client(gyred.port) as other, gyred.tls_client(LISTENER) as alice:
        def answers():
            return [alice.call("DescribeGroups", 5, groups=["g"]), alice.call("ListGroups", 4),
                    alice.call("JoinGroup", 5, **calls.join_fields("g", "t")),
                    alice.call("OffsetFetch", 7, group_id="g", topics=None), alice.fetch("t", 0, 0)]

        succeeded(log_in(alice, "PLAIN", PASSWORD))
        before = answers()
        check_equal(before[0]["groups"][0]["error_code"], 30, "the error of DescribeGroups")
        create_topic(other, "t")
        calls.await_coordinator(other)
        calls.commit(other, "t", {0: 7}, **calls.join_alone(other, "g", "t"))
        check_equal(answers(), before, "the refusals, once topic and group exist")


def the_defaults_open_only_a_loopback_listener(site):
    usage = run_command([site.binary, "--help"])[1]
    check_in("\n  --listeners=PLAINTEXT://127.0.0.1:9092\n", usage)
    check_in("\n  --admin_writes=loopback\n", usage)
    with Gyred(site.binary, str(site.home / "data")) as gyred:
        check(b"admin pages" not in gyred.said, "the admin pages are on")


def all_pages(gyred):
    answers = [request(gyred.admin_port, path, headers={"Authorization": "Bearer " + token, "Accept": kind})
               for path in PAGES for token in (ADMIN_TOKEN, ADMIN_TOKEN + "!")
               for kind in ("text/plain", "text/html", "application/json")]
    return "".join(f"{answer.headers}{answer.text}" for answer in answers)


def all_config_answers(gyred, salted_password):
    with Client(gyred.port) as admin:
        user = dict(name="carol", mechanism=2, iterations=4096, salt=b"salt", salted_password=salted_password)
        succeeded(admin.call("AlterUserScramCredentials", 0, upsertions=[user])["results"][0])
        answers = [alter(gyred, {key: PASSWORD}) for key in (
            JAAS_KEY, "listener.name.sasl_ssl.ssl.key.password", "admin.token", "sasl.scram.initial.users")]
        return repr([*answers, succeeded(admin.call("DescribeUserScramCredentials", 0, users=None)),
                     succeeded(admin.call("DescribeConfigs", 4, include_synonyms=True, resources=[
                         dict(resource_type=4, resource_name="1", configuration_keys=None)])["results"][0])])


def everything_shown(gyred, deployment, mechanism, salted_password):
    """Logs in rightly and wrongly, and returns every text that the broker gives out, by its place."""
    secret = deployment.secret(mechanism)
    refusals = [failed_login(gyred, mechanism, deployment.secret(mechanism, right=False)),
                failed_login(gyred, mechanism, secret, acting_as="bob"),
                failed_login(gyred, mechanism, secret, edit=lambda message: f"{message}\0{secret}"),
                failed_login(gyred, mechanism, secret, edit=lambda _: secret)]
    with gyred.tls_client(LISTENER) as client:
        succeeded(log_in(client, mechanism, secret))
        shown = {"config answers": all_config_answers(gyred, salted_password), "pages": all_pages(gyred)}
        refusals.append(log_in(client, mechanism, deployment.secret(mechanism, right=False)))
    check_in("User:alice", shown["pages"])
    shown["process list"] = Path(f"/proc/{gyred.process.pid}/cmdline").read_text()
    for option in "--check_config", "--doctor":
        command = [gyred.binary, "--log_dirs=" + gyred.directory, *gyred.flags, option]
        shown[option] = repr(run_command(command, ok=False))
    gyred.process.send_signal(signal.SIGUSR1)
    check_equal(gyred.stop(), 0, "the exit code")
    check_in(f"mechanism {mechanism}): ", gyred.stderr())
    files = {str(path): path.read_text("latin-1") for path in Path(gyred.directory).rglob("*") if path.is_file()}
    return shown | files | {"refusals": repr(refusals), "log": gyred.stderr(),
                            "output": (gyred.said + gyred.process.stdout.read()).decode()}


def no_secret_reaches_a_log_a_page_an_answer_or_the_disk(site):
    deployment, salted_password = Deployment(site), b"S3CRET-salted".ljust(64, b"!")
    settings = {"admin.token": ADMIN_TOKEN, "ssl.keystore.location": tls_stores.export_pkcs12(site, "store.p12"),
                "ssl.keystore.password": tls_stores.PASSWORD, "connections.max.reauth.ms": 3_600_000}
    # Every password begins with S3CRET. The log cuts long texts, so the search takes the starts of a token's parts.
    secrets = ["S3CRET", b"S3CRET".hex(), base64.b64encode(b"S3CRET").decode(), site.server.key_text.splitlines()[2],
               *(part[:16] for token in (deployment.token, deployment.forged_token) for part in token.split("."))]
    for mechanism in MECHANISMS:  # A single broker would hold back the log lines of the later failures.
        with deployment.gyred(settings, ["--v=9"]) as gyred:
            for place, text in everything_shown(gyred, deployment, mechanism, salted_password).items():
                leaks = [line for line in text.splitlines() if any(secret in line for secret in secrets)]
                check(not leaks, f"{mechanism} leaves a secret in {place}: {leaks}")


ALL = [no_mechanism_lets_a_user_act_as_another, tokens_without_a_source_of_keys_refuse_the_start,
       a_config_call_fetches_no_url, a_batch_that_grows_a_thousandfold_stops_at_the_limit,
       a_refusal_tells_nothing_of_another_clients_group, the_defaults_open_only_a_loopback_listener,
       no_secret_reaches_a_log_a_page_an_answer_or_the_disk]

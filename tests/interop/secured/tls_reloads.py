"""Certificates change while the broker serves, but only to usable ones."""
import os
import ssl
from pathlib import Path

from calls import wait_until
from harness import check, check_equal
from messages import Client
from secured.harness import check_in, write_secret
from secured.tls_clients import metric, request, s_client, served_certificate

PREFIX = "listener.name.ssl."
LOCATION = PREFIX + "ssl.keystore.location"
UNWATCHED = {"ssl.reload.interval.ms": 0}
EXPIRY = 'tls_certificate_expiry_timestamp_seconds{listener="SSL"}'
PASSWORD = "S3CRET-in-a-call"


def alter(broker, configs, node="1", **fields):
    """Returns the error code and the message as one text."""
    edits = [dict(config_operation=0, name=name, value=str(value)) for name, value in configs.items()]
    with Client(broker.port) as client:
        resources = [dict(resource_type=4, resource_name=node, configs=edits)]
        answer = client.call("IncrementalAlterConfigs", 1, resources=resources, **fields)["responses"][0]
    return f"{answer['error_code']} {answer['error_message'] or 'done'}"


def check_refused(answer, reason, code=42):
    check(answer.startswith(f"{code} ") and reason in answer and PASSWORD not in answer, f"not '{reason}': {answer}")


def install(site, certificate):
    os.replace(certificate.store, site.server.store)
    return certificate.text


def a_changed_file_serves_new_connections_and_spares_old_ones(site):
    site.server = site.ca.issue(days=(-1, 10.5))
    with site.gyred(settings={"ssl.reload.interval.ms": 100}) as broker, broker.tls_client() as old:
        broker.await_log("days left: 10")
        expiry = metric(broker, EXPIRY)
        write_secret(site.server.store, site.server.key_text)
        broker.await_log("keeps its old stores")
        check_equal(served_certificate(broker), site.server.text, "certificate")
        renewed = install(site, site.ca.issue(days=(-1, 100.5), rsa=True))
        wait_until(lambda: served_certificate(broker) == renewed, "the new certificate")
        check_equal(round((metric(broker, EXPIRY) - expiry) / 86400), 90, "days gained")
        check_equal(old.api_versions()[0], 0, "error on the old connection")


def a_config_call_reloads_and_stores_nothing(site):
    call = {LOCATION: site.server.store, PREFIX + "ssl.keystore.password": PASSWORD}
    with site.gyred(settings=UNWATCHED, flags=["--v=3"]) as broker:
        renewed = install(site, site.ca.issue("/CN=LOCALHOST", "DNS:more,DNS:localhost,IP:127.0.0.1"))
        check_equal(alter(broker, call, validate_only=True), "0 done", "answer")
        check_refused(alter(broker, call | {"num.io.threads": "many"}), "num.io.threads")
        check_equal(served_certificate(broker), site.server.text, "certificate")
        check_equal(alter(broker, call), "0 done", "answer")
        check_equal(served_certificate(broker), renewed, "certificate")
        shown = request(broker.admin_port, "/flags").text
        check_equal(broker.stop(), 0, "exit code")
        stored = b"".join(path.read_bytes() for path in Path(broker.directory).glob("__cluster_metadata-0/*.log"))
        check(stored and b"ssl.key" not in stored, "the metadata log holds a TLS setting")
        check(PASSWORD not in shown + broker.stderr(), "the password is shown")


def unusable_stores_get_42_and_the_old_certificate_serves(site):
    def issued(*names, **options):
        return Path(site.ca.issue(*names, **options).store).read_text()

    with site.gyred(settings=UNWATCHED) as broker:
        for content, reason in [("junk", "neither PEM"), ("", "empty"),
                                (issued("/CN=other"), "ssl.allow.dn.changes"),
                                (issued(names="DNS:localhost"), "lacks the name IP:127.0.0.1"),
                                (issued(days=(-2, -1)), "has expired"),
                                (site.ca.key_text + site.server.text, "does not belong")]:
            write_secret(site.server.store, content)
            check_refused(alter(broker, {LOCATION: site.server.store}), reason)
            check_equal(served_certificate(broker), site.server.text, "certificate")
        os.remove(site.server.store)
        check_refused(alter(broker, {LOCATION: site.server.store}), "No such file")
        check_equal(metric(broker, 'tls_certificate_reloads_total{listener="SSL",result="refused"}'), 7, "refusals")


def a_config_call_changes_no_other_setting(site):
    store = site.server.store
    with site.gyred(settings=UNWATCHED) as broker:
        install(site, site.ca.issue())
        for configs, reason in [({LOCATION: site.ca.issue().store}, "another path"),
                                ({"ssl.keystore.location": store}, "needs the prefix"),
                                ({LOCATION: store, "listener.name.typo.ssl.keystore.location": store}, "TYPO: no TLS"),
                                ({LOCATION: store, PREFIX + "ssl.client.auth": "required"}, "needs a restart"),
                                ({PREFIX + "ssl.key.password": PASSWORD}, "needs a restart"),
                                ({PREFIX + "ssl.keystore.key": PASSWORD}, "needs a restart")]:
            check_refused(alter(broker, configs), reason)
        check_refused(alter(broker, {LOCATION: store}, node=""), "name broker 1")
        check_equal(served_certificate(broker), site.server.text, "certificate")


def a_call_without_the_right_reads_no_file(site):
    for settings, flags in ({"authorizer.class.name": "StandardAuthorizer"}, []), ({}, ["--admin_writes=none"]):
        with site.gyred(settings=UNWATCHED | settings, flags=flags) as broker:
            before = served_certificate(broker)
            install(site, site.ca.issue())
            check_refused(alter(broker, {LOCATION: site.server.store}), "", code=31)
            check_equal(served_certificate(broker), before, "certificate")


def a_new_trust_store_ends_the_tickets_of_the_old_one(site):
    trust, other = write_secret(site.home / "trust.pem", site.ca.text), site.authority("Other")
    alice, session = site.ca.issue("/CN=alice"), site.home / "session"
    with site.gyred(settings={"ssl.client.auth": "required", "ssl.truststore.location": trust}) as broker:
        s_client(broker, "-cert", alice.store, "-sess_out", session, until="TLS session ticket:")
        write_secret(trust, other.text)
        check_equal(alter(broker, {PREFIX + "ssl.truststore.location": trust}), "0 done", "answer")
        check_in("unknown ca", s_client(broker, "-cert", alice.store, "-sess_in", session))
        served_certificate(broker, certificate=other.issue("/CN=bob"))


def health_fails_until_an_expired_certificate_is_renewed(site):
    for listeners, name, context in (["SSL"], "SSL", None), ([], "ADMIN_PAGES", site.tls_context()):
        site.server = site.ca.issue(days=(-2, -1))
        if context:
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with site.gyred(listeners, {"ssl.reload.interval.ms": 100, "admin.ssl": "true" if context else None}) as broker:
            def health(port=broker.admin_port, context=context):
                return request(port, "/health", context)

            check_equal(health().status, 503, "status")
            check_in(f"listener {name}: the certificate of CN=localhost has expired", health().text)
            check_equal(request(broker.admin_port, "/ready", context).status, 200, "readiness")
            install(site, site.ca.issue())
            wait_until(lambda: health().status == 200, "health after the renewal")


ALL = [health_fails_until_an_expired_certificate_is_renewed,
       a_changed_file_serves_new_connections_and_spares_old_ones, a_config_call_reloads_and_stores_nothing,
       unusable_stores_get_42_and_the_old_certificate_serves, a_config_call_changes_no_other_setting,
       a_call_without_the_right_reads_no_file, a_new_trust_store_ends_the_tickets_of_the_old_one]

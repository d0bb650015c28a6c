"""Real clients over TLS, and the edges of the handshake."""
import contextlib
import json
import socket
import ssl

from calls import create_topic
from harness import check, check_equal
from kafka_wire import Closed
from messages import Client
from secured.harness import check_in
from secured.tls_clients import request, s_client, served_certificate

REQUIRED = {"ssl.client.auth": "required"}


def client_hello(site):
    sent = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        site.tls_context().wrap_bio(ssl.MemoryBIO(), sent, server_hostname="localhost").do_handshake()
    return sent.read()


def read_to_end(client):
    received = b""
    with contextlib.suppress(ConnectionError):
        while part := client.socket.recv(65536):
            received += part
    return received


def kcat_produces_and_consumes_over_both_versions(site):
    alice = site.ca.issue("/CN=alice")
    own = {"ssl.certificate.location": alice.certificate, "ssl.key.location": alice.key}
    settings = REQUIRED | {"listener.security.protocol.map": "SSL:SSL,OLD:SSL,PLAINTEXT:PLAINTEXT",
                           "listener.name.old.ssl.enabled.protocols": "TLSv1.2"}
    lines = "".join(f"{number} {'x' * number * 40}\n" for number in range(300))
    with site.gyred(["SSL", "OLD"], settings) as broker:
        for listener, version in ("SSL", "TLSv1.3"), ("OLD", "TLSv1.2"):
            with broker.tls_client(listener, alice) as client:
                check_equal(client.socket.version(), version, "version")
                create_topic(client, listener)
            secured = own | {"security.protocol": "SSL"}
            broker.kcat(listener, "-P", "-t", listener, settings=secured, stdin=lines.encode())
            check_equal(broker.kcat(listener, "-C", "-t", listener, "-c300", settings=secured)[1], lines, "records")
        check_equal(broker.stop(), 0, "exit code")


def rules_map_a_subject_or_close_the_connection(site):
    rules = {"ssl.principal.mapping.rules": r"RULE:^CN=(\w+),OU=Data$/$1/L"}
    with site.gyred(settings=REQUIRED | rules) as broker:
        with broker.tls_client(certificate=site.ca.issue("/OU=Data/CN=Alice")) as client:
            client.api_versions()
            connections = json.loads(request(broker.admin_port, "/connections").text)["connections"]
            check_equal([each["principal"] for each in connections], ["User:alice"], "principals")
        s_client(broker, "-cert", site.ca.issue("/O=A, B/CN=bob/emailAddress=a@b").store)
        broker.await_log(r"fits the subject '1.2.840.113549.1.9.1=#1603614062,CN=bob,O=A\, B'")


def missing_expired_and_foreign_certificates_get_alerts(site):
    expired, foreign = site.ca.issue(days=(-2, -1)), site.authority("Other").issue()
    with site.gyred(settings=REQUIRED) as broker:
        for options, alert, line in [([], "certificate required", "ssl.client.auth"),
                                     (["-cert", expired.store], "certificate expired", "has expired"),
                                     (["-cert", foreign.store], "unknown ca", "issuer")]:
            check_in("alert " + alert, s_client(broker, *options))
            broker.await_log(line)


def sasl_ssl_asks_for_a_certificate_only_under_its_prefix(site):
    sasl = REQUIRED | {"sasl.enabled.mechanisms": "SCRAM-SHA-256"}
    with site.gyred(["SASL_SSL"], sasl) as broker:
        served_certificate(broker, "SASL_SSL")
    with site.gyred(["SASL_SSL"], sasl | {"listener.name.sasl_ssl.ssl.client.auth": "required"}) as broker:
        check_in("certificate required", s_client(broker, listener="SASL_SSL"))
        with broker.tls_client("SASL_SSL", site.ca.issue("/CN=alice")) as client, contextlib.suppress(Closed):
            check_equal(client.brokers(), None, "the answer to a certificate without a login")


def old_versions_weak_suites_and_renegotiation_are_refused(site):
    with site.gyred() as broker:
        for version in "-tls1", "-tls1_1":
            check_in("alert protocol version", s_client(broker, version, "-cipher", "DEFAULT@SECLEVEL=0"))
        broker.await_log("ssl.enabled.protocols")
        check_in("alert handshake failure", s_client(broker, "-tls1_2", "-cipher", "ECDHE-ECDSA-AES128-SHA"))
        check_in("no renegotiation", s_client(broker, "-tls1_2", typed="R\n"))
        served_certificate(broker)


def clients_on_the_wrong_port_are_explained(site):
    with site.gyred() as broker, Client(broker.ports["SSL"]) as client:
        client.send_raw(client.frame("ApiVersions", 0))
        check_equal(read_to_end(client).hex(), "15030300020250", "the alert that Kafka sends")
        broker.await_log("plaintext on a TLS listener")
        s_client(broker, listener="PLAINTEXT")
        broker.await_log("a TLS handshake on a plaintext port")


def truncated_and_oversized_handshakes_are_closed(site):
    hello = client_hello(site)
    with site.gyred(settings={"authentication.timeout.ms": 600000}) as broker:
        for size in 1, 5, 50, len(hello) - 1, len(hello):
            with Client(broker.ports["SSL"]) as client:
                client.send_raw(hello[:size])
                client.socket.shutdown(socket.SHUT_WR)
                read_to_end(client)
        for long_record_or_message in "160301ffff", "160301000401ffffff":
            with Client(broker.ports["SSL"]) as client:
                client.send_raw(bytes.fromhex(long_record_or_message))
                read_to_end(client)
        served_certificate(broker)
        check_equal(broker.stop(), 0, "exit code")


def slow_handshakes_end_at_the_deadline(site):
    with site.gyred(settings={"authentication.timeout.ms": 300}) as broker:
        with Client(broker.ports["SSL"]) as silent, Client(broker.ports["SSL"]) as slow:
            with contextlib.suppress(Closed):
                closed = (slow.send_raw(bytes([byte])) or slow.closed_within(0.1) for byte in client_hello(site)[:-1])
                check(any(closed), "a byte now and then kept the handshake alive")
            read_to_end(silent)
        broker.await_log("300 ms")


def a_ticket_is_worthless_on_another_listener(site):
    settings = {"listener.security.protocol.map": "SSL:SSL,STRICT:SSL,PLAINTEXT:PLAINTEXT",
                "listener.name.strict.ssl.client.auth": "required"}
    session = site.home / "session"
    with site.gyred(["SSL", "STRICT"], settings) as broker:
        for version, alert in ("-tls1_2", "handshake failure"), ("-tls1_3", "certificate required"):
            s_client(broker, version, "-sess_out", session, until="TLS session ticket:")
            check_in("Reused, ", s_client(broker, version, "-sess_in", session, until="Cipher is"))
            check_in("alert " + alert, s_client(broker, version, "-sess_in", session, listener="STRICT"))


ALL = [kcat_produces_and_consumes_over_both_versions, rules_map_a_subject_or_close_the_connection,
       missing_expired_and_foreign_certificates_get_alerts, sasl_ssl_asks_for_a_certificate_only_under_its_prefix,
       old_versions_weak_suites_and_renegotiation_are_refused, clients_on_the_wrong_port_are_explained,
       truncated_and_oversized_handshakes_are_closed, slow_handshakes_end_at_the_deadline,
       a_ticket_is_worthless_on_another_listener]

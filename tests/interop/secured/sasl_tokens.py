"""OAUTHBEARER with tokens that the openssl program signs, and keys from a file or a local HTTPS server."""
import base64
import contextlib
import functools
import http.server
import json
import ssl
import subprocess
import threading
import time

import kafka
import kafka_wire as wire
from calls import wait_until
from harness import check, check_equal, run_command

from secured.harness import check_in, write_secret
from secured.logins import LISTENER, LOGIN_TIMES, SaslClient, admin_page


def encode(content):
    return base64.urlsafe_b64encode(content).rstrip(b"=").decode()


@functools.cache
def rsa_key(_key_id):
    """The cases share their keys, because the search for primes is slow."""
    return run_command(["openssl", "genrsa", "2048"])[1]


def make_shared_keys():
    """The processes of a Runner's cases inherit the keys that exist before they start."""
    for key_id in ("old", "new"):
        rsa_key(key_id)


class Issuer:
    def __init__(self, site, key_id):
        self.key, self.key_id = write_secret(site.home / f"{key_id}.key", rsa_key(key_id)), key_id
        modulus = run_command(["openssl", "rsa", "-in", self.key, "-noout", "-modulus"])[1].split("=")[1]
        self.jwks = json.dumps({"keys": [dict(kty="RSA", kid=key_id, e="AQAB", n=encode(bytes.fromhex(modulus)))]})

    def token(self):
        claims = dict(sub="alice", iss="idp", aud="kafka", iat=time.time(), exp=time.time() + 3600)
        text = ".".join(encode(json.dumps(part).encode()) for part in (dict(alg="RS256", kid=self.key_id), claims))
        signature = subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", self.key], input=text.encode())
        return f"{text}.{encode(signature)}"

    def outcome(self, gyred):
        with SaslClient(gyred, "OAUTHBEARER") as client:
            try:
                answer = client.token(f"n,,\1auth=Bearer {self.token()}\1\1")
            except wire.Closed:
                return "closed"
        return "accepted" if answer["session_lifetime_ms"] > 0 else json.loads(answer["auth_bytes"])["status"]


class KeyPage(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.request_count += 1
        status, text = self.server.answer
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def key_server(certificate, answer):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate.store)
    with http.server.HTTPServer(("127.0.0.1", 0), KeyPage) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.answer, server.request_count, server.url = answer, 0, f"https://127.0.0.1:{server.server_port}/keys"
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        try:
            yield server
        finally:
            server.shutdown()


def token_gyred(site, url, settings=None):
    own = {"jwks.endpoint.url": url, "expected.issuer": "idp", "expected.audience": "kafka"} | (settings or {})
    return site.gyred([LISTENER], {"sasl.oauthbearer." + key: value for key, value in own.items()} | LOGIN_TIMES | {
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config":
            "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
            f'ssl.truststore.type="PEM" ssl.truststore.location="{site.ca.certificate}";'})


def keys_follow_their_file(site):
    old, new = Issuer(site, "old"), Issuer(site, "new")
    path = write_secret(site.home / "keys.json", old.jwks)
    for party in "issuer", "audience":
        check_in("set sasl.oauthbearer.expected." + party,
                 token_gyred(site, "file:" + path, {"expected." + party: None}).check_config()[1])
    with token_gyred(site, "file:" + path) as gyred:
        producer = kafka.KafkaProducer(
            bootstrap_servers=gyred.address(LISTENER), security_protocol=LISTENER, sasl_mechanism="OAUTHBEARER",
            sasl_oauth_token_provider=old, api_version_auto_timeout_ms=60_000)
        check_equal(producer.send("t", b"signed").get(60).offset, 0, "the record's offset")
        producer.close()
        write_secret(path, new.jwks)
        wait_until(lambda: old.outcome(gyred) == "invalid_token", "the end of the old key")
        check_equal(new.outcome(gyred), "accepted", "a token of the new key")
        check_in("no RS256 key with kid old", gyred.stderr())
        check(old.token()[:30] not in gyred.stderr(), "a token is in the log")


def downloads_outlast_a_failing_provider(site):
    issuer = Issuer(site, "old")
    with key_server(site.server, (503, "")) as server, \
            token_gyred(site, server.url, {"jwks.endpoint.refresh.ms": 200}) as gyred:
        check_equal(issuer.outcome(gyred), "closed", "a login before any key has come")
        server.answer = 200, issuer.jwks
        wait_until(lambda: issuer.outcome(gyred) == "accepted", "the first keys")
        server.answer = 200, "<html>"
        gyred.await_log("the previous keys stay in use")
        check_in("not JSON in UTF-8", gyred.stderr())
        check_equal(issuer.outcome(gyred), "accepted", "a login while the provider fails")
        check_in("gyre_sasl_jwks_load_failures_total", admin_page(gyred, "/metrics"))
        check_equal(gyred.stop(), 0, "the exit code")


def an_unknown_key_causes_an_early_download(site):
    old, new = Issuer(site, "old"), Issuer(site, "new")
    start = time.monotonic()
    with key_server(site.server, (200, old.jwks)) as server, token_gyred(site, server.url) as gyred:
        server.answer = 200, new.jwks
        wait_until(lambda: new.outcome(gyred) == "accepted", "the new key")
        for _ in range(5):
            check_equal(old.outcome(gyred), "invalid_token", "a token of the withdrawn key")
        check(server.request_count <= 2 + (time.monotonic() - start) / 10, "tokens cause too many downloads")


def keys_from_an_unproven_server_are_refused(site):
    issuer = Issuer(site, "old")
    for certificate in site.authority("Other CA").issue(), site.ca.issue("/CN=other", "DNS:other"):
        with key_server(certificate, (200, issuer.jwks)) as server, token_gyred(site, server.url) as gyred:
            check_equal(issuer.outcome(gyred), "closed", "a login")
            check_in(server.url + ": curl error 60", gyred.stderr())


ALL = [keys_follow_their_file, downloads_outlast_a_failing_provider, an_unknown_key_causes_an_early_download,
       keys_from_an_unproven_server_are_refused]

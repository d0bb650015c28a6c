"""A broker with a listener of every kind, and the files of --client_config that fit it."""
import base64
import json
import time

from messages import Client

from secured.harness import write_secret
from secured.logins import LOGIN_TIMES, PASSWORD

MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"]


def secured_broker(site, settings=None):
    """The listener SSL requires a client certificate. The user of both SASL listeners is alice."""
    return site.gyred(["SSL", "SASL_SSL", "SASL_PLAINTEXT"], LOGIN_TIMES | {
        "listener.name.ssl.ssl.client.auth": "required",
        "listener.name.sasl_ssl.sasl.enabled.mechanisms": ",".join(MECHANISMS),
        "listener.name.sasl_plaintext.sasl.enabled.mechanisms": "SCRAM-SHA-256",
        "listener.name.sasl_ssl.plain.sasl.jaas.config":
            f'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="{PASSWORD}";',
        "sasl.scram.initial.users":
            ",".join(f"SCRAM-SHA-{bits}=[name=alice,password={PASSWORD}]" for bits in (256, 512)),
        "sasl.oauthbearer.insecure.accept.unsigned.tokens": "true",
        "group.initial.rebalance.delay.ms": 0,
        "offsets.topic.num.partitions": 1,
        **(settings or {})})


def write_token(site, seconds=3600):
    parts = [{"alg": "none"}, {"sub": "alice", "iat": int(time.time()) - 7200, "exp": int(time.time()) + seconds}]
    token = b"".join(base64.urlsafe_b64encode(json.dumps(part).encode()).rstrip(b"=") + b"." for part in parts)
    return write_secret(site.home / "token", token + b"\r\n")


def client_config(site, protocol, mechanism=None, changes=None):
    """Writes the file, and returns the flag that names it."""
    settings = {"security.protocol": protocol}
    if protocol.endswith("SSL"):
        settings["ssl.ca.location"] = site.ca.certificate
    if mechanism == "OAUTHBEARER":
        settings |= {"sasl.mechanism": mechanism, "sasl.oauthbearer.token.endpoint.url": "file://" + write_token(site)}
    elif mechanism:
        settings |= {"sasl.mechanism": mechanism, "sasl.username": "alice", "sasl.password": PASSWORD}
    text = "".join(f"{key}={value}\n" for key, value in (settings | (changes or {})).items())
    return "--client_config=" + write_secret(site.home / "client.properties", text)


def topics_of(broker):
    with Client(broker.port) as client:
        return [topic["name"] for topic in client.call("Metadata", 9, topics=None)["topics"]]

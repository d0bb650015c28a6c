"""The program of ../../secured/matrix.py with Debian's python3-kafka."""
from contextlib import closing
from types import SimpleNamespace

from attempts import AUTHORITY, BOOTSTRAP, VALUES, run
from kafka import KafkaConsumer, KafkaProducer


def settings(mechanism, secret):
    login = (dict(sasl_oauth_token_provider=SimpleNamespace(token=lambda: secret))
             if mechanism == "OAUTHBEARER" else dict(sasl_plain_username="alice", sasl_plain_password=secret))
    return dict(bootstrap_servers=BOOTSTRAP, security_protocol="SASL_SSL", ssl_cafile=AUTHORITY,
                sasl_mechanism=mechanism, api_version_auto_timeout_ms=60_000, **login)


def produce(mechanism, secret, topic):
    with closing(KafkaProducer(**settings(mechanism, secret))) as producer:
        for future in [producer.send(topic, value.encode()) for value in VALUES]:
            future.get()
    return VALUES


def consume(mechanism, secret, topic):
    consumer = KafkaConsumer(topic, group_id=topic, auto_offset_reset="earliest", **settings(mechanism, secret))
    with closing(consumer):
        return [next(consumer).value.decode() for _ in VALUES]


run(produce=produce, consume=consume)

"""The program of ../../secured/matrix.py with confluent-kafka."""
import time
from contextlib import closing

from attempts import AUTHORITY, BOOTSTRAP, VALUES, run
from confluent_kafka import Consumer, KafkaException, Producer


def raise_first(*errors):
    """Callbacks only note their errors: an exception in a callback can crash the client's C code."""
    for error in filter(None, errors):
        raise KafkaException(error)


def settings(mechanism, secret, errors):
    login = ({"oauth_cb": lambda _: (secret, time.time() + 3600)}
             if mechanism == "OAUTHBEARER" else {"sasl.username": "alice", "sasl.password": secret})
    return {"bootstrap.servers": BOOTSTRAP, "security.protocol": "SASL_SSL", "ssl.ca.location": AUTHORITY,
            "sasl.mechanism": mechanism, "error_cb": errors.append, **login}


def produce(mechanism, secret, topic):
    errors = []
    producer = Producer(settings(mechanism, secret, errors))
    for value in VALUES:
        producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
    while len(producer):
        producer.poll(0.1)
        raise_first(*errors)
    return VALUES


def consume(mechanism, secret, topic):
    errors = []
    consumer = Consumer(settings(mechanism, secret, errors) | {"group.id": topic, "auto.offset.reset": "earliest"})
    with closing(consumer):
        consumer.subscribe([topic])
        for _ in VALUES:
            while (record := consumer.poll(0.1)) is None:
                raise_first(*errors)
            raise_first(*errors, record.error())
            yield record.value().decode()


run(produce=produce, consume=consume)

"""The program of ../../secured/matrix.py with confluent-kafka."""
import time
from contextlib import closing

from attempts import AUTHORITY, BOOTSTRAP, VALUES, run
from confluent_kafka import Consumer, KafkaException, Producer


def raise_if(error, *_):
    if error:
        raise KafkaException(error)


def settings(mechanism, secret):
    login = ({"oauth_cb": lambda _: (secret, time.time() + 3600)}
             if mechanism == "OAUTHBEARER" else {"sasl.username": "alice", "sasl.password": secret})
    return {"bootstrap.servers": BOOTSTRAP, "security.protocol": "SASL_SSL", "ssl.ca.location": AUTHORITY,
            "sasl.mechanism": mechanism, "error_cb": raise_if, **login}


def produce(mechanism, secret, topic):
    producer = Producer(settings(mechanism, secret))
    for value in VALUES:
        producer.produce(topic, value, on_delivery=raise_if)
    while len(producer):
        producer.poll(0.1)
    return VALUES


def consume(mechanism, secret, topic):
    consumer = Consumer(settings(mechanism, secret) | {"group.id": topic, "auto.offset.reset": "earliest"})
    with closing(consumer):
        consumer.subscribe([topic])
        for _ in VALUES:
            record = consumer.poll()
            raise_if(record.error())
            yield record.value().decode()


run(produce=produce, consume=consume)

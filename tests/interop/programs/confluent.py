"""The application of ../applications.py with confluent-kafka."""
import signal
import sys
import threading

from confluent_kafka import Consumer, KafkaException, Producer


def on_delivery(error, _):
    if error:
        raise KafkaException(error)


def produce(bootstrap, topic):
    producer = Producer({"bootstrap.servers": bootstrap})
    for key, value in map(bytes.split, sys.stdin.buffer):
        producer.produce(topic, key=key, value=value, on_delivery=on_delivery)
    producer.flush()


def consume(bootstrap, topic, group):
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while not stopped.is_set():
        record = consumer.poll(0.5)
        if record is None:
            continue
        if record.error():
            raise KafkaException(record.error())
        print(record.value().decode(), flush=True)
    consumer.close()


{"produce": produce, "consume": consume}[sys.argv[1]](*sys.argv[2:])

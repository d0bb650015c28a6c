"""The application of ../applications.py with kafka-python, version 2 or 3."""
import signal
import sys
import threading

from kafka import KafkaConsumer, KafkaProducer


def produce(bootstrap, topic):
    producer = KafkaProducer(bootstrap_servers=bootstrap)
    sent = [producer.send(topic, key=key, value=value) for key, value in map(bytes.split, sys.stdin.buffer)]
    for future in sent:
        future.get()
    producer.close()


def consume(bootstrap, topic, group):
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    consumer = KafkaConsumer(topic, bootstrap_servers=bootstrap, group_id=group, auto_offset_reset="earliest")
    while not stopped.is_set():
        for records in consumer.poll(timeout_ms=500).values():
            for record in records:
                print(record.value.decode(), flush=True)
    consumer.close()


{"produce": produce, "consume": consume}[sys.argv[1]](*sys.argv[2:])

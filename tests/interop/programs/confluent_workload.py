"""The workload of ../cluster/workload.py with confluent-kafka.

The transactions commit no offsets. librdkafka caches the group's coordinator for that call, and waits for ever
once that broker has left the metadata.
"""
import itertools
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

BOOTSTRAP, NAME = sys.argv[1:3]
PLAIN, LEDGER, PARTITIONS = f"{NAME}-plain", f"{NAME}-ledger", range(3)
COMMON = {"bootstrap.servers": BOOTSTRAP, "reconnect.backoff.max.ms": 500, "retry.backoff.max.ms": 500,
          "socket.timeout.ms": 3000, "socket.connection.setup.timeout.ms": 3000, "log_level": 3,
          "topic.metadata.refresh.interval.ms": 2000}
PRODUCER = COMMON | {"enable.idempotence": True, "request.timeout.ms": 2000, "linger.ms": 2}
stop_writing, stop_reading = threading.Event(), threading.Event()


def note(*words):
    os.write(1, " ".join(map(str, words)).replace("\n", " ").encode() + b"\n")


def produce():
    def delivered(error, record):
        if error:
            note("failed", "producer", error)
        else:
            note("acked", record.partition(), record.offset(), record.value().decode())
    producer = Producer(PRODUCER | {"message.timeout.ms": 0})
    for number in itertools.count():
        if stop_writing.wait(0.01):
            break
        producer.produce(PLAIN, str(number), partition=number % len(PARTITIONS), on_delivery=delivered)
        producer.poll(0)
    producer.flush()


def retried(call):
    while True:
        try:
            return call()
        except KafkaException as error:
            if not error.args[0].retriable():
                raise
            time.sleep(0.1)


def transact(name):
    producer = Producer(PRODUCER | {"transactional.id": name, "transaction.timeout.ms": 600_000})
    retried(producer.init_transactions)
    for number in itertools.count(1):
        if stop_writing.wait(0.2):
            break
        try:
            producer.begin_transaction()
            for partition in PARTITIONS:
                producer.produce(LEDGER, f"{name}:{number}", partition=partition)
            if number % 4:
                retried(producer.commit_transaction)
                note("committed", name, number)
                continue
            producer.flush()
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            note("disturbed", name, error)
        retried(producer.abort_transaction)
        note("aborted", name, number)


def consume(group, protocol):
    config = COMMON | {"group.id": group, "group.protocol": protocol, "enable.auto.commit": False,
                       "auto.offset.reset": "earliest", "isolation.level": "read_committed", "fetch.min.bytes": 1000,
                       "fetch.wait.max.ms": 200}
    config |= {"heartbeat.interval.ms": 500, "session.timeout.ms": 10_000} if protocol == "classic" else {}
    consumer = Consumer(config)
    consumer.subscribe([PLAIN, LEDGER])
    unsaved = {}
    while not stop_reading.is_set():
        for record in consumer.consume(1000, 0.3):
            if record.error():
                note("failed" if record.error().fatal() else "retried", group, record.error())
                continue
            note("read", group, record.topic(), record.partition(), record.offset(), record.value().decode())
            unsaved[record.topic(), record.partition()] = record.offset() + 1
        try:
            offsets = [TopicPartition(*place, offset) for place, offset in unsaved.items()]
            for each in consumer.commit(offsets=offsets, asynchronous=False) if offsets else []:
                if not each.error:
                    note("saved", group, each.topic, each.partition, each.offset)
        except KafkaException as error:
            note("retried", group, error)
            if error.args[0].code() == KafkaError._TIMED_OUT:
                for place, offset in unsaved.items():
                    note("unanswered", group, *place, offset)
        unsaved.clear()
    consumer.close()


def start(work, *arguments):
    def run():
        try:
            work(*arguments)
        except Exception as error:
            note("failed", work.__name__, *arguments, repr(error))
    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    return thread


writers = [start(produce), *(start(transact, f"{NAME}-writer-{letter}") for letter in "ABC")]
readers = [start(consume, f"{NAME}-reader-{letter}", protocol)
           for letter, protocol in zip("ABC", ("classic", "consumer", "classic"), strict=True)]
for stop, threads, done in ((stop_writing, writers, "written"), (stop_reading, readers, "closed")):
    if not sys.stdin.readline():
        break
    stop.set()
    for each in threads:
        each.join()
    note(done)
os._exit(0)

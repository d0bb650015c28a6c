"""Obeys the commands of ../coordinators/remote.py with confluent-kafka."""
import collections
import concurrent.futures
import contextlib
import os
import sys
import threading
import time

from confluent_kafka import AcknowledgeType, Consumer, KafkaException, Producer, ShareConsumer

BOOTSTRAP = sys.argv[2]
producers, members = {}, {}


def new_producer(transactional_id, timeout_ms):
    producer = Producer({"bootstrap.servers": BOOTSTRAP, "transactional.id": transactional_id,
                         "transaction.timeout.ms": timeout_ms})
    producer.init_transactions()
    return producer


def new_consumer(protocol, group, subscription, instance=None, commits=True):
    config = {"bootstrap.servers": BOOTSTRAP, "group.protocol": protocol, "group.id": group,
              "auto.offset.reset": "earliest", "enable.auto.commit": commits, "auto.commit.interval.ms": 200}
    config |= {"heartbeat.interval.ms": 200} if protocol == "classic" else {}
    config |= {"group.instance.id": instance} if instance else {}
    consumer = Consumer(config)
    consumer.subscribe([subscription])
    return contextlib.closing(consumer)


def poll(consumer):
    """The values of at most one record."""
    record = consumer.poll(0.2)
    if record is not None and record.error():
        raise KafkaException(record.error())
    return [] if record is None else [record.value().decode()]


class Member:
    def __init__(self, *arguments):
        self.values, self.is_leaving = [], False
        self.task = concurrent.futures.ThreadPoolExecutor(1).submit(self._consume, arguments)

    def _consume(self, arguments):
        with new_consumer(*arguments) as consumer:
            while not self.is_leaving:
                self.values += poll(consumer)

    def received(self):
        if self.task.done():
            self.task.result()
        return " ".join(self.values)

    def leave(self):
        self.is_leaving = True
        self.task.result()


class Worker:
    def __init__(self, group, topic):
        self.events, self.is_leaving, self.is_stalling = collections.deque(), False, False
        self.task = concurrent.futures.ThreadPoolExecutor(1).submit(self._consume, group, topic)

    def _consume(self, group, topic):
        with ShareConsumer({"bootstrap.servers": BOOTSTRAP, "group.id": group, "max.poll.records": 10,
                            "share.acknowledgement.mode": "explicit"}) as consumer:
            consumer.subscribe([topic])
            while not self.is_leaving:
                began = time.monotonic_ns()
                if records := list(consumer.poll(0.2)):
                    self._work(consumer, records, began)

    def _work(self, consumer, records, began):
        if self.is_stalling:
            self.events.extend(f"holds,{record.value().decode()}" for record in records)
            threading.Event().wait()
        self.events.append(f"polled,{began}")
        final = []
        for record in records:
            if record.error():
                raise KafkaException(record.error())
            value = record.value().decode()
            self.events.append(f"got,{value},{record.delivery_count()}")
            if value.startswith("release") and record.delivery_count() == 1:
                consumer.acknowledge(record, AcknowledgeType.RELEASE)
                continue
            consumer.acknowledge(record, AcknowledgeType["REJECT" if value.startswith("reject") else "ACCEPT"])
            final.append((record.partition(), value))
        answered = {each.partition for each, error in consumer.commit_sync().items() if error is None}
        self.events.extend(f"finished,{value},{time.monotonic_ns()}" for where, value in final if where in answered)

    def take_events(self):
        if self.task.done():
            self.task.result()
        return " ".join(self.events.popleft() for _ in range(len(self.events)))

    def stall(self):
        self.is_stalling = True

    def leave(self):
        self.is_leaving = True
        self.task.result()


def send(producer, topic, *values):
    errors = []
    for value in values:
        producer.produce(topic, key=value, value=value, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    for error in filter(None, errors):
        raise KafkaException(error)


def copy(protocol, group, source, target, count, outcome):
    producer, values = new_producer(group, 900_000), []
    with new_consumer(protocol, group, source, commits=False) as consumer:
        while len(values) < int(count):
            values += poll(consumer)
        producer.begin_transaction()
        send(producer, target, *values)
        producer.send_offsets_to_transaction(consumer.position(consumer.assignment()),
                                             consumer.consumer_group_metadata())
        producer.commit_transaction() if outcome == "commit" else producer.abort_transaction()


COMMANDS = {
    "start": lambda name, *arguments: producers.update({name: new_producer(*arguments)}),
    "begin": lambda name: producers[name].begin_transaction(),
    "send": lambda name, *arguments: send(producers[name], *arguments),
    "commit": lambda name: producers[name].commit_transaction(),
    "abort": lambda name: producers[name].abort_transaction(),
    "close": producers.__delitem__,
    "copy": copy,
    "join": lambda name, *arguments: members.update({name: Member(*arguments)}),
    "received": lambda name: members[name].received(),
    "leave": lambda name: members[name].leave(),
    "work": lambda name, *arguments: members.update({name: Worker(*arguments)}),
    "events": lambda name: members[name].take_events(),
    "stall": lambda name: members[name].stall(),
    "retire": lambda name: members[name].leave(),
}

for command, *words in map(str.split, sys.stdin):
    try:
        print("ok", COMMANDS[command](*words) or "", flush=True)
    except (KafkaException, SystemError) as error:  # A fatal error in a callback arrives as a SystemError.
        print("error", repr(error), repr(error.__cause__), flush=True)
os._exit(0)  # Members may still run.

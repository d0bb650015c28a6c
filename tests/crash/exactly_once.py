#!/usr/bin/python3
"""Kills a gyred with SIGKILL again and again under confluent-kafka clients that keep running.

  exactly_once.py GYRED [--rounds N] [--seed N] [gyred flags...]

Idempotent acks=all producers write numbered records and retry over every kill. In the end each
record must be in the log exactly once, in order, at its acknowledged offset. A consumer in a group
commits as fast as it can; no restart may show an offset below an answered commit.
"""
import argparse
import collections
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "interop"))
import calls  # noqa: E402
from brokers import IMPATIENT, fixed_listener  # noqa: E402
from harness import Gyred, Runner, Skip, TemporaryDirectory, check, check_equal  # noqa: E402
from installed import client_home  # noqa: E402
from messages import Client  # noqa: E402

TOPIC, GROUP, PARTITIONS, PRODUCERS = "numbers", "counter", 3, ("a", "b")
# Small batches keep five requests in flight, so a kill finds batches that are written but not answered.
PRODUCER = {"enable.idempotence": True, "acks": "all", "batch.num.messages": 3, "linger.ms": 0}
CONSUMER = {"group.id": GROUP, "enable.auto.commit": False, "auto.offset.reset": "earliest"}
# Small segments roll between the kills, so recovery starts from producer snapshots.
FLAGS = ["--log_segment_bytes=16384", "--group_initial_rebalance_delay_ms=0", "--offsets_topic_num_partitions=3"]


class Load:
    """The clients, each in a thread, and the answers that they got. Use with `with`."""

    def __init__(self, kafka, port):
        self.kafka, self.settings = kafka, IMPATIENT | {"bootstrap.servers": f"127.0.0.1:{port}"}
        self.acknowledged = collections.defaultdict(dict)  # partition: {offset: value}
        self.committed = {}  # partition: offset
        self.sent = {}  # producer: count
        self.answers = dict.fromkeys((*PRODUCERS, GROUP), 0)
        self.stopped = threading.Event()
        self.threads = ThreadPoolExecutor(len(self.answers))
        self.clients = [self.threads.submit(self.produce, name) for name in PRODUCERS]
        self.clients.append(self.threads.submit(self.consume))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self.threads.shutdown()

    def raise_failures(self):
        for client in self.clients:
            if client.done():
                client.result()

    def await_progress(self):
        before = dict(self.answers)

        def all_were_answered():
            self.raise_failures()
            return all(self.answers[name] > count + 10 for name, count in before.items())
        calls.wait_until(all_were_answered, "answers to every client", pause=0.01)

    def produce(self, name):
        def on_delivery(error, record):
            check(error is None, f"producer {name} gave up a record: {error}")
            self.acknowledged[record.partition()][record.offset()] = record.value().decode()
            self.answers[name] += 1

        producer, number = self.kafka.Producer(self.settings | PRODUCER), 0
        while not self.stopped.is_set():
            while len(producer) < 100:
                producer.produce(TOPIC, f"{name}/{number}", partition=number % PARTITIONS, on_delivery=on_delivery)
                number += 1
            producer.poll(0.05)
        check_equal(producer.flush(120), 0, f"records of producer {name} without an answer")
        self.sent[name] = number

    def consume(self):
        consumer = self.kafka.Consumer(self.settings | CONSUMER)
        consumer.subscribe([TOPIC])
        while not self.stopped.is_set():
            record = consumer.poll(0.05)
            if record is None or record.error():
                continue
            check(record.offset() >= self.committed.get(record.partition(), 0), "a committed record came again")
            try:
                [result] = consumer.commit(record, asynchronous=False)
            except self.kafka.KafkaException:
                continue  # A commit that a kill interrupted promises nothing.
            if result.error is None:
                self.committed[result.partition] = result.offset
                self.answers[GROUP] += 1
        consumer.close()


def check_offsets(server, answered):
    with Client(server.port) as client:
        calls.await_coordinator(client)
        kept = calls.committed(client, GROUP)
    check(all(kept.get(partition, -1) >= offset for partition, offset in answered.items()),
          f"the commits {answered} were answered, but the restarted broker has {kept}")


def check_records(server, load):
    stored = calls.stored_values(server.port, TOPIC)
    for partition in range(PARTITIONS):
        for name, count in load.sent.items():
            numbers = [int(value.split("/")[1]) for value in stored[partition] if value.startswith(name)]
            wanted = list(range(partition, count, PARTITIONS))
            check(numbers == wanted, f"producer {name} sent {len(wanted)} records to partition {partition}, which has "
                  f"{len(numbers)} of them, {len(set(numbers))} distinct; in order: {numbers == sorted(numbers)}")
        check(dict(enumerate(stored[partition])) == load.acknowledged[partition],
              f"records of partition {partition} are not at their acknowledged offsets")


def records_and_commits_survive(kafka, options, flags, directory):
    source = random.Random(options.seed)
    flags = FLAGS + flags
    with Gyred(options.gyred, directory, [fixed_listener(), *flags]) as server:
        with Client(server.port) as client:
            calls.create_topic(client, TOPIC, PARTITIONS)
        with Load(kafka, server.port) as load:
            for number in range(options.rounds):
                load.await_progress()
                time.sleep(source.uniform(0, 0.2))
                server.kill()
                answered = dict(load.committed)
                if number % 2:
                    # On another port no new commit can hide a lost one. This gyred is killed, too, so
                    # the producers' retries then meet state that has been recovered twice.
                    with Gyred(options.gyred, directory, flags) as hidden:
                        check_offsets(hidden, answered)
                server.start()
                check_offsets(server, answered)
            load.await_progress()
        load.raise_failures()
        check_records(server, load)
        check_equal(server.stop(), 0, "exit code")
    return f"{options.rounds} kills, {sum(load.sent.values())} records, {load.answers[GROUP]} commits"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("gyred")
    parser.add_argument("--rounds", type=int, default=12)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    options, flags = parser.parse_known_args()
    try:
        sys.path[:0] = map(str, client_home("confluent-kafka").glob("lib/python3*/site-packages"))
    except Skip as reason:
        print(f"SKIP exactly_once: {reason}")
        return 0
    import confluent_kafka
    print(f"seed {options.seed}", flush=True)
    runner = Runner("exactly_once")
    with TemporaryDirectory() as scratch:
        runner.run("exactly_once/records_and_commits_survive", records_and_commits_survive, confluent_kafka, options,
                   flags, f"{scratch}/data")
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())

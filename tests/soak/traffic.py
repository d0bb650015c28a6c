"""The soak's confluent-kafka clients. A single thread drives all clients, and they outlive every restart."""
import functools
import time

import calls
from harness import check, check_equal
from history import Record

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
LARGE_BYTES = 130 << 10  # The broker writes such a batch past the page cache.


def now_ms():
    return time.time_ns() // 1_000_000


def record_of(message):
    return Record.of(message.key(), message.value(), message.timestamp()[1])


class Writers:
    """An idempotent producer for each codec. `histories` maps (topic, partition) to a History."""

    def __init__(self, kafka, settings, histories, source):
        self.histories, self.source = histories, source
        self.producers = [kafka.Producer(settings | {"enable.idempotence": True, "compression.type": codec})
                          for codec in CODECS]

    def send_batch(self):
        source = self.source
        producer, (topic, partition) = source.choice(self.producers), source.choice(list(self.histories))
        for _ in range(source.randint(1, 20)):
            # A few keys change all the time; most keys rest for long enough that their tombstones expire.
            key, value, timestamp = b"key%d" % source.randrange(source.choice((8, 400))), self._value(), now_ms()
            on_delivery = functools.partial(self._on_delivery, Record.of(key, value, timestamp))
            producer.produce(topic, value, key, partition, timestamp=timestamp, on_delivery=on_delivery)

    def flush(self):
        for producer in self.producers:
            check_equal(producer.flush(180), 0, "records without an answer")

    def _value(self):
        chance = self.source.random()
        if chance < 0.004:
            return self.source.randbytes(LARGE_BYTES + self.source.randrange(40_000))
        return None if chance < 0.2 else self.source.randbytes(self.source.randrange(200)) * 4

    def _on_delivery(self, record, error, message):
        check(error is None, f"a producer gave up a record: {error}")
        self.histories[message.topic(), message.partition()].acknowledge(message.offset(), record)


class Consumer:
    def __init__(self, kafka, settings, group, **more):
        self.kafka, self.group = kafka, group
        self.consumer = kafka.Consumer(settings | more | {
            "group.id": group, "enable.auto.commit": False, "auto.offset.reset": "earliest", "check.crcs": True,
            "fetch.wait.max.ms": 100, "fetch.error.backoff.ms": 50})

    def close(self):
        self.consumer.close()


class Member(Consumer):
    """The member of a group that follows one topic's end and commits its progress."""

    def __init__(self, kafka, settings, topic):
        super().__init__(kafka, settings, f"{topic}-readers")
        self.topic, self.unchecked = topic, []
        self.reached, self.committed = {}, {}  # partition: offset
        self.consumer.subscribe([topic])

    def work(self, histories):
        for message in self.consumer.consume(10_000, 0):
            if message.error():
                continue
            partition, offset = message.partition(), message.offset()
            history, reached = histories[self.topic, partition], self.reached.get(partition, 0)
            history.require(history.is_compacted or offset <= reached, f"the group skipped {reached} to {offset}")
            self.reached[partition] = max(reached, offset + 1)
            self.unchecked.append((history, offset, record_of(message)))
        if self.reached == self.committed:
            return
        offsets = [self.kafka.TopicPartition(self.topic, *each) for each in self.reached.items()]
        try:
            results = self.consumer.commit(offsets=offsets, asynchronous=False)
        except self.kafka.KafkaException:
            return  # A failed commit promises nothing, and the next turn repeats the commit.
        self.committed |= {each.partition: each.offset for each in results if each.error is None}

    def check_received(self):
        """A history has forgotten the records that were removed since this member fetched them."""
        for history, offset, record in self.unchecked:
            history.require(offset < history.end and history.records.get(offset, record) == record,
                            f"the group got {record} at offset {offset}")
        self.unchecked.clear()

    def check_commits(self, client):
        kept = calls.committed(client, self.group)
        check(all(kept.get(partition, -1) >= offset for partition, offset in self.committed.items()),
              f"{self.group}: the commits {self.committed} were answered, but the broker has {kept}")


class Auditor(Consumer):
    """Reads partitions from start to end, while retention and compaction go on."""

    def __init__(self, kafka, settings):
        super().__init__(kafka, settings, "auditor", **{"enable.partition.eof": True})

    def read(self, places):
        """{(topic, partition): {offset: Record}}"""
        found, unfinished = {place: {} for place in places}, set(places)

        def has_read_all():
            for message in self.consumer.consume(10_000, 0.02):
                place = message.topic(), message.partition()
                if error := message.error():
                    check(error.code() == self.kafka.KafkaError._PARTITION_EOF, f"reading {place}: {error}")
                    unfinished.discard(place)
                    continue
                check(message.offset() > next(reversed(found[place]), -1), f"{place}: the offsets do not rise")
                found[place][message.offset()] = record_of(message)
            return not unfinished
        self.consumer.assign([self.kafka.TopicPartition(*place, self.kafka.OFFSET_BEGINNING) for place in places])
        calls.wait_until(has_read_all, unfinished, pause=0)
        self.consumer.unassign()
        return found

"""Logs whose files are not simply the producers' batches back to back. changing_hands.py hands them on."""
import random
from pathlib import Path

import calls
import kafka_wire as wire
from clients import CODECS, kcat
from harness import check, check_equal


class CompactedLog:
    """A log with gaps, thinned batches of every codec, tombstones, and a producer's batch without records."""

    CONFIGS = {"cleanup.policy": "compact", "internal.segment.bytes": "2000", "min.cleanable.dirty.ratio": "0"}

    def __init__(self, client, name):
        self.name, self.end, self.newest = name, 0, {}  # key: (offset, value)
        calls.create_topic(client, name, configs=self.CONFIGS)
        self.producer = dict(producer_id=calls.new_producer_id(client), producer_epoch=0, base_sequence=-1)

    def _note(self, records):
        for key, value in records:
            self.newest[key] = self.end, value or "NULL"
            self.end += 1

    def _send(self, client, key, value, **producer):
        batch = wire.batch([(key.encode(), value.encode())], **producer)
        check_equal(client.produce(self.name, 0, batch), (0, self.end), f"{self.name}: the answer to a batch")
        self._note([(key, value)])

    def _read(self, port):
        return kcat(port, "-C", "-Z", "-e", "-t", self.name, "-X", "check.crcs=true", "-X", "fetch.wait.max.ms=10",
                    "-f", "%o %s %k\n")[1].splitlines()

    def _wanted(self):
        return [f"{offset} {value} {key}" for (offset, value), key in sorted((v, k) for k, v in self.newest.items())]

    def work(self, client, port):
        """Replaces some keys of the broker before, and waits until this broker has compacted the log."""
        self.producer["base_sequence"] += 1
        self._send(client, "hot", "first", **self.producer)
        for codec in CODECS:
            value = f"v{self.end}" * 30
            records = [("hot", value), (codec, value), (f"kept{self.end}", value), (f"gone{self.end}", value),
                       (f"gone{self.end}", "")]
            lines = "".join(f"{key}:{value}\n" for key, value in records)
            kcat(port, "-P", "-t", self.name, "-K:", "-Z", "-z", codec, stdin=lines.encode())
            self._note(records)
        self._send(client, f"roll{self.end}", "x" * 1900)
        calls.wait_until(lambda: len(self._read(port)) <= len(self.newest), f"compaction of {self.name}", pause=0.2)
        self.check_kept(client, port)

    def check_kept(self, client, port):
        calls.await_topic(client, self.name, 1)
        check_equal(self._read(port), self._wanted(), f"{self.name}: records")
        batches = client.read_all(self.name, 0)
        check(any(batch.count == 0 for batch in batches), f"{self.name}: the producer's last batch is gone")
        check(any(batch.attributes & 0x40 for batch in batches), f"{self.name}: no batch has a delete horizon")
        check_equal(client.list_offset(self.name, 0, 0)[2], min(self.newest.values())[0], "the oldest record")


class LargeBatches:
    """A log that gyred writes past the page cache, in whole pages."""

    def __init__(self, client, name):
        self.name, self.values = name, []
        calls.create_topic(client, name, configs={"internal.segment.bytes": "400000"})

    def work(self, client, _port):
        for size in (70_001, 5, 70_002, 70_003):
            value = random.Random(len(self.values)).randbytes(size).hex()
            answer = client.produce(self.name, 0, wire.batch([(None, value.encode())]))
            check_equal(answer, (0, len(self.values)), f"{self.name}: the answer to a batch")
            self.values.append(value)

    def check_kept(self, client, port):
        calls.await_topic(client, self.name, 1)
        check_equal(calls.stored_values(port, self.name)[0], self.values, f"{self.name}: records")

    def padding_bytes(self, directories):
        """Of each segment. Every batch ends with a hexadecimal digit and a single zero."""
        segments = [log.read_bytes() for each in directories for log in sorted(Path(each).glob(f"{self.name}-0/*.log"))]
        return [len(segment) - len(segment.rstrip(b"\0")) - 1 for segment in segments if segment]

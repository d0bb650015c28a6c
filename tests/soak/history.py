"""The acknowledged records of a partition, and the rules by which a record may disappear.

The rules only forbid removals that come too early, so a slow machine cannot break a rule.
"""
import zlib
from typing import NamedTuple


class Record(NamedTuple):
    key: bytes
    checksum: int | None  # of the value; None in a tombstone
    timestamp_ms: int

    @classmethod
    def of(cls, key, value, timestamp_ms):
        return cls(key, None if value is None else zlib.crc32(value), timestamp_ms)


class Reading(NamedTuple):
    """A consumer's pass over a partition. The fields are observed in their order."""
    records: dict[int, Record]
    start: int
    end: int
    size_bytes: int
    now_ms: int


class History:
    def __init__(self, name, configs):
        self.name, self.configs = name, configs
        self.is_compacted = "compact" in configs.get("cleanup.policy", "")
        self.records = {}  # by offset, from the log start on
        self.newest = {}  # key: offset
        self.removed_up_to = {}  # key: the highest offset that compaction has removed
        self.start = self.end = 0
        self.deleted_below = 0  # by an answered DeleteRecords
        self.compacted_count = self.expired_tombstone_count = 0

    def require(self, condition, complaint):
        if not condition:
            raise AssertionError(f"{self.name}: {complaint}")

    def acknowledge(self, offset, record):
        self.require(offset >= self.start and offset not in self.records, f"offset {offset} was given twice")
        self.records[offset] = record
        self.newest[record.key] = max(offset, self.newest.get(record.key, -1))
        self.end += 1

    def check(self, reading):
        """Judges a reading that began after every sent record was acknowledged."""
        self.require(reading.end == self.end, f"the log ends at {reading.end} after {self.end} records")
        lowest_start = max(self.start, self.deleted_below)
        self.require(reading.start >= lowest_start, f"the log start fell from {lowest_start} to {reading.start}")
        for offset, record in reading.records.items():
            self.require(offset > self.removed_up_to.get(record.key, -1),
                         f"offset {offset} is readable after compaction removed it or a later record of its key")
            self.require(record == self.records.get(offset),
                         f"offset {offset} holds {record} instead of {self.records.get(offset)}")
        for offset, record in sorted(self.records.items()):
            if offset < reading.start:
                self.require(self._may_delete(offset, reading) or self._may_compact(offset, reading),
                             f"offset {offset}, {record}, was deleted too early, by {reading.now_ms}")
                del self.records[offset]
            elif offset not in reading.records:
                self.require(self._may_compact(offset, reading), f"offset {offset}, {record}, is lost")
                self.removed_up_to[record.key] = max(offset, self.removed_up_to.get(record.key, -1))
                self.compacted_count += 1
                self.expired_tombstone_count += offset == self.newest[record.key]
                del self.records[offset]
        if self.configs.get("cleanup.policy") == "compact":
            self.require(reading.start == 0, f"compaction moved the log start to {reading.start}")
        self.start = reading.start

    def overdue(self):
        """The offsets of the last reading that an idle broker must remove by age or by key."""
        if "retention.ms" in self.configs:
            return sorted(self.records)
        return sorted(offset for offset, record in self.records.items()
                      if self.is_compacted and offset < self.end - 1
                      and (record.checksum is None or offset < self.newest[record.key]))

    def _may_delete(self, offset, reading):
        age_ms = reading.now_ms - self.records[offset].timestamp_ms
        return (offset < self.deleted_below or age_ms > self.configs.get("retention.ms", float("inf"))
                or reading.size_bytes >= self.configs.get("retention.bytes", float("inf")))

    def _may_compact(self, offset, reading):
        record = self.records[offset]
        age_ms = reading.now_ms - record.timestamp_ms
        if not self.is_compacted or age_ms < self.configs.get("min.compaction.lag.ms", 0):
            return False
        if offset == self.end - 1:  # Consumers wait for the last record.
            return False
        is_old_tombstone = record.checksum is None and age_ms >= self.configs["delete.retention.ms"]
        return offset < self.newest[record.key] or is_old_tombstone

"""Checks what the clients of workload.py were told against what the cluster holds in the end.

  acked PARTITION OFFSET VALUE              the idempotent producer got an answer; librdkafka has the offset
                                            None if only the success of a later batch told it the outcome
  committed WRITER NUMBER                   a transaction ended; `aborted` has the same words
  read GROUP TOPIC PARTITION OFFSET VALUE   a consumer got a record
  saved GROUP TOPIC PARTITION OFFSET        a consumer's commit was acknowledged; `unanswered` has the same words, for
                                            a commit that timed out
  retried TEXT                              an error after which an application simply goes on
  disturbed TEXT                            an error forced a transaction to abort
  failed TEXT                               any other error
  written, closed                           the writers have ended; the readers have ended
"""
import collections

from harness import check, check_equal

PARTITIONS = range(3)
# More acknowledged commits than this behind an unanswered one mean a lost log, not a slow connection.
MAX_OVERTAKING_COMMITS = 5


class History:
    def __init__(self, name, writers_commit_offsets=True):
        self._writers_commit_offsets = writers_commit_offsets
        self.plain, self.ledger = f"{name}-plain", f"{name}-ledger"
        self.writers = [f"{name}-writer-{letter}" for letter in "ABC"]
        self.groups = [f"{name}-reader-{letter}" for letter in "ABC"]
        self.counts = collections.Counter()  # of lines, by their first two words
        self.disturbances = []
        self._acked = collections.defaultdict(dict)  # partition: {offset: value}
        self._acked_without_offset = collections.defaultdict(list)  # partition: values
        self._committed = collections.defaultdict(list)  # writer: numbers
        self._read = collections.defaultdict(dict)  # (group, topic, partition): {offset: value}
        self._saved = {}  # (group, topic, partition): offset
        self._unanswered = collections.defaultdict(dict)  # (group, topic, partition): {offset: commits since}

    def actors(self):
        """The keys of `counts` that grow while the cluster works."""
        return ([("acked", str(each)) for each in PARTITIONS] + [("committed", each) for each in self.writers] +
                [("saved", each) for each in self.groups])

    def add(self, line):
        words = line.split()
        self.counts[tuple(words[:2])] += 1
        match words:
            case ["acked", partition, "None", value]:
                self._acked_without_offset[int(partition)].append(value)
            case ["acked", partition, offset, value]:
                acked = self._acked[int(partition)]
                check(int(offset) not in acked, f"two records were acknowledged at one offset: {line}")
                acked[int(offset)] = value
            case ["committed", writer, number]:
                self._committed[writer].append(int(number))
            case ["read", group, topic, partition, offset, value]:
                place = group, topic, int(partition)
                if int(offset) < self._saved.get(place, 0):
                    self._go_back(place, int(offset), line)
                check_equal(self._read[place].setdefault(int(offset), value), value, f"an earlier read before '{line}'")
            case ["saved", group, topic, partition, offset]:
                place = group, topic, int(partition)
                self._saved[place] = int(offset)
                self._unanswered[place] = {each: count + 1 for each, count in self._unanswered[place].items()
                                           if count < MAX_OVERTAKING_COMMITS}
            case ["unanswered", group, topic, partition, offset]:
                self._unanswered[group, topic, int(partition)][int(offset)] = 0
            case ["disturbed", *_]:
                self.disturbances.append(line)
            case ["aborted" | "retried" | "written" | "closed", *_]:
                pass
            case _:
                raise AssertionError(f"a client says: {line}")

    def _go_back(self, place, offset, line):
        """A commit on an abandoned connection may take effect after a later commit, as connections have no order."""
        # Markers and aborted records may lie between a commit and the next record that is read.
        commit = 1 + max((each for each in self._read[place] if each < offset), default=-1)
        check(commit in self._unanswered[place],
              f"a group went back behind its commit of offset {self._saved[place]}: {line}")
        del self._unanswered[place][commit]
        self._saved[place] = commit

    def unread(self, logs):
        """The groups and partitions whose last record has not been read."""
        return [(group, *place) for group in self.groups for place, log in logs.items()
                if log and max(log) not in self._read[group, *place]]

    def verify(self, logs, offsets_of):
        """`logs` is {(topic, partition): {offset: value}} of the committed records."""
        for partition in PARTITIONS:
            log = logs[self.plain, partition]
            offsets = {value: offset for offset, value in log.items()}
            acked = {offsets.get(value, -1): value for value in self._acked_without_offset[partition]}
            check_same(log, acked | self._acked[partition], f"{self.plain}-{partition} and its acknowledgements")
            sent = range(partition, len(log) * len(PARTITIONS), len(PARTITIONS))
            check_same(dict(enumerate(log.values())), dict(enumerate(map(str, sent))),
                       f"{self.plain}-{partition} and the order of sending")
            for writer in self.writers:
                values = [value for value in logs[self.ledger, partition].values() if value.startswith(writer)]
                check_same(dict(enumerate(values)), dict(enumerate(f"{writer}:{n}" for n in self._committed[writer])),
                           f"{self.ledger}-{partition} and the commits of {writer}")
        for writer in self.writers if self._writers_commit_offsets else []:
            check_equal(offsets_of(writer), {(self.plain, 0): self._committed[writer][-1]}, f"the offset of {writer}")
        for group in self.groups:
            offsets = offsets_of(group)
            for place, log in logs.items():
                check_same(log, self._read[group, *place], f"{place} and the reads of {group}")
                saved = self._saved.get((group, *place), -1)
                stored = offsets.get(place, -1)
                check(stored >= saved or stored in self._unanswered[group, *place],
                      f"{group} saved {saved} for {place}, but has {offsets}")

    def summary(self):
        totals = collections.Counter()
        for key, count in self.counts.items():
            totals[key[0]] += count
        return f"{totals['acked']} records, {totals['committed']} commits, {totals['aborted']} aborts"


def check_same(stored, told, what):
    for position in sorted(stored.keys() | told.keys()):
        if stored.get(position) != told.get(position):
            raise AssertionError(f"{what} differ at {position}: {stored.get(position)} and {told.get(position)}")

"""Checks what the clients of workload.py were told against what the cluster holds in the end.

  acked PARTITION OFFSET VALUE              the idempotent producer got an answer
  committed WRITER NUMBER                   a transaction ended; `aborted` has the same words
  read GROUP TOPIC PARTITION OFFSET VALUE   a consumer got a record
  saved GROUP TOPIC PARTITION OFFSET        a consumer's commit was acknowledged
  retried TEXT                              an error after which an application simply goes on
  disturbed TEXT                            an error forced a transaction to abort
  failed TEXT                               any other error
  written, closed                           the writers have ended; the readers have ended
"""
import collections

from harness import check, check_equal

PARTITIONS = range(3)


class History:
    def __init__(self, name):
        self.plain, self.ledger = f"{name}-plain", f"{name}-ledger"
        self.writers = [f"{name}-writer-{letter}" for letter in "ABC"]
        self.groups = [f"{name}-reader-{letter}" for letter in "ABC"]
        self.counts = collections.Counter()  # of lines, by their first two words
        self.disturbances = []
        self._acked = collections.defaultdict(dict)  # partition: {offset: value}
        self._committed = collections.defaultdict(list)  # writer: numbers
        self._read = collections.defaultdict(dict)  # (group, topic, partition): {offset: value}
        self._saved = {}  # (group, topic, partition): offset

    def actors(self):
        """The keys of `counts` that grow while the cluster works."""
        return ([("acked", str(each)) for each in PARTITIONS] + [("committed", each) for each in self.writers] +
                [("saved", each) for each in self.groups])

    def add(self, line):
        words = line.split()
        self.counts[tuple(words[:2])] += 1
        match words:
            case ["acked", partition, offset, value]:
                acked = self._acked[int(partition)]
                check(int(offset) not in acked, f"two records were acknowledged at one offset: {line}")
                acked[int(offset)] = value
            case ["committed", writer, number]:
                self._committed[writer].append(int(number))
            case ["read", group, topic, partition, offset, value]:
                place = group, topic, int(partition)
                saved = self._saved.get(place, 0)
                check(int(offset) >= saved, f"a group went back behind its commit of offset {saved}: {line}")
                check_equal(self._read[place].setdefault(int(offset), value), value, f"an earlier read before '{line}'")
            case ["saved", group, topic, partition, offset]:
                self._saved[group, topic, int(partition)] = int(offset)
            case ["disturbed", *_]:
                self.disturbances.append(line)
            case ["aborted" | "retried" | "written" | "closed", *_]:
                pass
            case _:
                raise AssertionError(f"a client says: {line}")

    def unread(self, logs):
        """The groups and partitions whose last record has not been read."""
        return [(group, *place) for group in self.groups for place, log in logs.items()
                if log and max(log) not in self._read[group, *place]]

    def verify(self, logs, offsets_of):
        """`logs` is {(topic, partition): {offset: value}} of the committed records."""
        for partition in PARTITIONS:
            log = logs[self.plain, partition]
            check_same(log, self._acked[partition], f"{self.plain}-{partition} and its acknowledgements")
            sent = range(partition, len(log) * len(PARTITIONS), len(PARTITIONS))
            check_same(dict(enumerate(log.values())), dict(enumerate(map(str, sent))),
                       f"{self.plain}-{partition} and the order of sending")
            for writer in self.writers:
                values = [value for value in logs[self.ledger, partition].values() if value.startswith(writer)]
                check_same(dict(enumerate(values)), dict(enumerate(f"{writer}:{n}" for n in self._committed[writer])),
                           f"{self.ledger}-{partition} and the commits of {writer}")
        for writer in self.writers:
            check_equal(offsets_of(writer), {(self.plain, 0): self._committed[writer][-1]}, f"the offset of {writer}")
        for group in self.groups:
            offsets = offsets_of(group)
            for place, log in logs.items():
                check_same(log, self._read[group, *place], f"{place} and the reads of {group}")
                saved = self._saved.get((group, *place), -1)
                check(offsets.get(place, -1) >= saved, f"{group} saved {saved} for {place}, but has {offsets}")

    def summary(self):
        totals = collections.Counter()
        for key, count in self.counts.items():
            totals[key[0]] += count
        return f"{totals['acked']} records, {totals['committed']} commits, {totals['aborted']} aborts"


def check_same(stored, told, what):
    for position in sorted(stored.keys() | told.keys()):
        if stored.get(position) != told.get(position):
            raise AssertionError(f"{what} differ at {position}: {stored.get(position)} and {told.get(position)}")


# -- The checker's own test --

def sound_history():
    """The lines of a short run, and the logs and offsets that belong to it."""
    history = History("t")
    logs = {(history.plain, p): {0: str(p), 1: str(p + 3)} for p in PARTITIONS}
    logs |= {(history.ledger, p): {2 * n: f"{writer}:1" for n, writer in enumerate(history.writers)} for p in PARTITIONS}
    lines = [f"acked {p} {offset} {value}" for p in PARTITIONS for offset, value in logs[history.plain, p].items()]
    lines += [f"{outcome} {writer} {n}" for writer in history.writers for outcome, n in (("committed", 1), ("aborted", 2))]
    lines += [f"read {group} {topic} {p} {offset} {value}" for group in history.groups
              for (topic, p), log in logs.items() for offset, value in log.items()]
    lines += ["saved t-reader-A t-plain 0 2"]
    offsets = {writer: {("t-plain", 0): 1} for writer in history.writers} | {"t-reader-A": {("t-plain", 0): 2}}
    return lines, logs, collections.defaultdict(dict, offsets)


def the_checker_finds_every_planted_fault(_):
    def verdict(plant):
        lines, logs, offsets = sound_history()
        plant(lines, logs, offsets)
        history = History("t")
        try:
            for line in lines:
                history.add(line)
            history.verify(logs, offsets.__getitem__)
        except AssertionError as error:
            return str(error)
        return "sound"

    def reorder(lines, logs, _):
        logs["t-plain", 0] = {0: "3", 1: "0"}
        lines[:2] = ["acked 0 1 0", "acked 0 0 3"]
    for finding, plant in [
            ("sound", lambda *_: None),
            ("acknowledgements", lambda _, logs, __: logs["t-plain", 1].pop(1)),
            ("acknowledgements", lambda _, logs, __: logs["t-plain", 1].update({2: "4"})),
            ("order of sending", reorder),
            ("at one offset", lambda lines, *_: lines.append("acked 0 1 6")),
            ("commits of t-writer-A", lambda _, logs, __: logs["t-ledger", 2].pop(0)),
            ("commits of t-writer-B", lambda _, logs, __: logs["t-ledger", 2].update({9: "t-writer-B:2"})),
            ("offset of t-writer-C", lambda _, __, offsets: offsets["t-writer-C"].update({("t-plain", 0): 2})),
            ("reads of t-reader-B", lambda lines, *_: lines.append("read t-reader-B t-plain 0 2 6")),
            ("reads of t-reader-B", lambda lines, *_: lines.remove("read t-reader-B t-plain 0 0 0")),
            ("went back", lambda lines, *_: lines.append("read t-reader-A t-plain 0 1 3")),
            ("saved 2", lambda _, __, offsets: offsets["t-reader-A"].clear()),
            ("a client says", lambda lines, *_: lines.append("failed producer"))]:
        check(finding in verdict(plant), f"the checker says '{verdict(plant)}', without '{finding}'")


def register(suite):
    suite.add(the_checker_finds_every_planted_fault)

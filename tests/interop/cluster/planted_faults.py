"""The checker of history.py fails on a history with a planted fault."""
import collections

from cluster.history import MAX_OVERTAKING_COMMITS, PARTITIONS, History
from harness import check


def sound_history():
    """The lines of a short run, and the logs and offsets that belong to it."""
    history = History("t")
    logs = {(history.plain, p): {0: str(p), 1: str(p + 3)} for p in PARTITIONS}
    for p in PARTITIONS:
        logs[history.ledger, p] = {2 * n: f"{writer}:1" for n, writer in enumerate(history.writers)}
    lines = [f"acked {p} {offset} {value}" for p in PARTITIONS for offset, value in logs[history.plain, p].items()]
    lines += [line for writer in history.writers for line in (f"committed {writer} 1", f"aborted {writer} 2")]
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

    def end_at(offset, overtaking_count):
        def plant(lines, _, offsets):
            lines += late_commit[:1] + late_commit[1:2] * overtaking_count
            offsets["t-reader-A"]["t-plain", 0] = offset
        return plant
    late_commit = ["unanswered t-reader-A t-plain 0 1", "saved t-reader-A t-plain 0 2", "read t-reader-A t-plain 0 1 3"]
    for finding, plant in [
            ("sound", lambda *_: None),
            ("acknowledgements", lambda _, logs, __: logs["t-plain", 1].pop(1)),
            ("acknowledgements", lambda _, logs, __: logs["t-plain", 1].update({2: "4"})),
            ("acknowledgements", lambda lines, *_: lines.append("acked 0 None 6")),
            ("order of sending", reorder),
            ("at one offset", lambda lines, *_: lines.append("acked 0 1 6")),
            ("commits of t-writer-A", lambda _, logs, __: logs["t-ledger", 2].pop(0)),
            ("commits of t-writer-B", lambda _, logs, __: logs["t-ledger", 2].update({9: "t-writer-B:2"})),
            ("offset of t-writer-C", lambda _, __, offsets: offsets["t-writer-C"].update({("t-plain", 0): 2})),
            ("reads of t-reader-B", lambda lines, *_: lines.append("read t-reader-B t-plain 0 2 6")),
            ("reads of t-reader-B", lambda lines, *_: lines.remove("read t-reader-B t-plain 0 0 0")),
            ("went back", lambda lines, *_: lines.append("read t-reader-A t-plain 0 1 3")),
            ("sound", lambda lines, *_: lines.extend(late_commit)),
            ("went back", lambda lines, *_: lines.extend([*late_commit[:2], "read t-reader-A t-plain 0 0 0"])),
            ("went back", lambda lines, *_: lines.extend(late_commit + late_commit[1:])),
            ("sound", end_at(1, MAX_OVERTAKING_COMMITS)),
            ("saved 2", end_at(1, MAX_OVERTAKING_COMMITS + 1)),
            ("saved 2", end_at(0, 1)),
            ("saved 2", lambda _, __, offsets: offsets["t-reader-A"].clear()),
            ("a client says", lambda lines, *_: lines.append("failed producer"))]:
        check(finding in verdict(plant), f"the checker says '{verdict(plant)}', without '{finding}'")


def register(suite):
    suite.add(the_checker_finds_every_planted_fault)

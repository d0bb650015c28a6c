#!/usr/bin/python3
"""Lets Apache Kafka's kafka-dump-log.sh read a data directory that gyred wrote.

  log_dump.py GYRED [gyred flags...]
  log_dump.py --directory DATA    only reads what is there

Segments, their indexes and the metadata log must be read to the end, with exit code 0 and
without a complaint, and the counts must be those of what was written. Skipped where Maven is not reached.
"""
import argparse
import glob
import os
import re
import sys

import kafka_wire as wire
from clients import create, kcat
from harness import Gyred, Runner, Skip, TemporaryDirectory, check, check_equal, run_command
from installed import kafka_tools

COMPLAINTS = ("mismatch", "corrupt", "exception", "invalid", "isvalid: false", "not found", "error", "could not",
              "non-consecutive", "out of order", "is empty.\n")


def complaint_in(text):
    """The first words of COMPLAINTS with their surroundings. A regular expression takes seconds for a dump."""
    text = text.lower() + "\n"
    positions = [text.find(words) for words in COMPLAINTS]
    return next((text[max(0, position - 200):position + 100] for position in positions if position >= 0), None)


def dump(tool, *arguments):
    code, out, err = run_command([tool] + list(arguments), timeout=120, ok=False)
    err = "\n".join(line for line in err.splitlines() if not line.startswith("SLF4J"))
    # Of a segment that does not start at 0 the tool always says that its first offset follows -1.
    err = re.sub(r"Non-consecutive offsets in \S*?0*(\d+)\.log\s+-1 is followed by \1(?!\d)", "", err)
    complaint = complaint_in(re.sub(r"payload: .*", "payload", out))  # A user's words are no complaint.
    check(code == 0 and not complaint and not err.strip(), "kafka-dump-log %s: exit %d, complaint %r, stderr %s" %
          (" ".join(arguments), code, complaint, err[-300:]))
    return out


def dump_each(tool, paths, *flags):
    """The tool's output for each file. One run reads all files, because a JVM starts slowly."""
    _, *parts = re.split(r"(?m)^Dumping (.*)\n", dump(tool, "--files", ",".join(paths), *flags))
    check_equal(parts[::2], paths, "the files that were read")
    return parts[1::2]


def segments_are_read(tool, topic_directory, records=None):
    total = 0
    logs = sorted(glob.glob(os.path.join(topic_directory, "*.log")))
    check(logs, "no segment in " + topic_directory)
    # This flag implies --deep-iteration.
    for path, out in zip(logs, dump_each(tool, logs, "--print-data-log"), strict=True):
        with open(path, "rb") as file:
            batches = list(wire.split_batches(file.read()))
        check_equal(len(re.findall(r"(?m)^baseOffset: .*isvalid: true", out)), len(batches), "valid batches")
        check_equal(out.count("\n| offset: "), sum(b.count for b in batches), "records")
        total += sum(b.count for b in batches)
    if records is not None:
        check_equal(total, records, "records in all segments")
        check(len(logs) > 1, "the log has one segment only")
    return "%d segments, %d records" % (len(logs), total)


def indexes_are_read(tool, topic_directory, entries_wanted):
    indexes = sorted(glob.glob(os.path.join(topic_directory, "*.index")))
    check(indexes, "no index in " + topic_directory)
    for path, out in zip(indexes, dump_each(tool, indexes, "--index-sanity-check"), strict=True):
        check("passed sanity check" in out, "sanity check of %s: %s" % (path, out[-200:]))
    entries = len(re.findall(r"(?m)^offset: \d+ position: \d+", "".join(dump_each(tool, indexes))))
    dump_each(tool, indexes, "--verify-index-only")
    check(entries >= entries_wanted, "%d index entries, %d wanted" % (entries, entries_wanted))
    return "%d indexes, %d entries" % (len(indexes), entries)


def the_metadata_log_is_read(tool, directory, wanted):
    path = os.path.join(directory, "__cluster_metadata-0", "0" * 20 + ".log")
    out = dump(tool, "--cluster-metadata-decoder", "--files", path)
    for pattern in wanted:
        check(re.search(pattern, out), "the metadata log does not hold %s: %s" % (pattern, out[-600:]))
    return "%d records" % len(re.findall(r'"type":"', out))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    subject = parser.add_mutually_exclusive_group(required=True)
    subject.add_argument("gyred", nargs="?")
    subject.add_argument("--directory")
    options, flags = parser.parse_known_args()
    try:
        tool = kafka_tools() / "kafka-dump-log.sh"
    except Skip as reason:
        print(f"SKIP log_dump: {reason}")
        return 0
    runner = Runner("log_dump")
    if directory := options.directory:
        for topic in sorted(glob.glob(os.path.join(directory, "[a-zA-Z]*-[0-9]"))):
            runner.run("log_dump/segments/" + os.path.basename(topic), segments_are_read, tool, topic)
        runner.run("log_dump/metadata", the_metadata_log_is_read, tool, directory, [])
        return runner.finish()

    codecs = ["none", "gzip", "snappy", "lz4", "zstd"]
    # Two segments and a half, however busy the machine is: a last one that just began has an empty
    # index, of which the tool complains.
    lines = b"".join(b"key%d:value %d %s\n" % (n, n, b"z" * (n % 300)) for n in range(10000))
    with TemporaryDirectory() as scratch, Gyred(options.gyred, os.path.join(scratch, "data"), flags) as server:
        create(server.port, "dumped", partitions=1, segment_bytes=1048576, max_message_bytes=2000000)
        create(server.port, "removed")
        for codec in codecs:
            kcat(server.port, "-P", "-t", "dumped", "-p", "0", "-K:", "-z", codec, "-H", "h=1",
                 "-X", "batch.num.messages=50", stdin=lines)
        with wire.Connection(server.port) as connection:
            check_equal(connection.delete_topic("removed"), 0, "DeleteTopics")
            check_equal(connection.list_offset("dumped", 0, -1)[2], 10000 * len(codecs), "end offset")
        topic = os.path.join(server.directory, "dumped-0")
        check_equal(server.stop(), 0, "exit code")
        metadata = ['"type":"TOPIC_RECORD".*"name":"dumped"', '"type":"PARTITION_RECORD"', '"type":"CONFIG_RECORD"',
                    '"type":"REMOVE_TOPIC_RECORD"', '"max.message.bytes"']
        for moment in ("a_clean_end", "a_kill"):
            runner.run("log_dump/segments_after_" + moment, segments_are_read, tool, topic, 10000 * len(codecs))
            runner.run("log_dump/indexes_after_" + moment, indexes_are_read, tool, topic, 20)
            runner.run("log_dump/metadata_after_" + moment, the_metadata_log_is_read, tool, server.directory,
                       metadata)
            if moment == "a_clean_end":
                server.start()
                server.kill()
                server.start()  # Recovery; what it left is read next.
                check_equal(server.stop(), 0, "exit code")
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())

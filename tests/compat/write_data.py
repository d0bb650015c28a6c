#!/usr/bin/python3
"""Has a gyred fill two data directories and packs them for data_format_test.

  write_data.py GYRED RELEASE [OUTPUT_DIRECTORY]

Writes RELEASE-clean.tar.gz (stopped by SIGTERM) and RELEASE-killed.tar.gz (SIGKILL while clients
write) beside data_format_test.cc. Each holds the directory `data` and `expected.txt`, a line per
topic, config, partition, batch and record that every later release must find there; its columns are
in EXPECTED below. Run it with the gyred of a release when that release is made, and commit the two
files; files of earlier releases stay as they are.
"""
import os
import re
import sys
import tarfile
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "interop"))
import kafka_wire as wire  # pylint: disable=wrong-import-position
import released_state  # pylint: disable=wrong-import-position
from harness import Gyred, TemporaryDirectory, check, check_equal, run_command  # pylint: disable=wrong-import-position

# Tab-separated. A size of -1 is a null. A partition that is `open` may hold more than is listed.
EXPECTED = {
    "topic": "name, id, number of partitions",
    "config": "topic, name, value",
    "partition": "topic, number, end offset, closed or open",
    "batch": "topic, partition, first offset, last offset, leader epoch, codec",
    "record": "topic, partition, offset, timestamp, key size, key, value size, value",
    "state": "a group, a producer, a user and an ACL, for tests/interop/released_state.py",
}
CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
SMALL_SEGMENTS = {"internal.segment.bytes": "6000", "index.interval.bytes": "500"}
SMALLER_SEGMENTS = {"internal.segment.bytes": "1000", "index.interval.bytes": "200"}  # for what shrinks
COMPACTED = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.1", "segment.ms": "3600000"}
TOPICS = {"codec-" + codec: (1, SMALL_SEGMENTS if codec == "none" else SMALLER_SEGMENTS) for codec in CODECS}
TOPICS.update({"compacted": (1, {**SMALL_SEGMENTS, **COMPACTED}), "plain": (3, {}), "empty": (2, {}),
               "busy": (1, SMALL_SEGMENTS)})


def kcat(port: int, *arguments: str, stdin: bytes | None = None) -> str:
    return run_command(["kcat", "-b", "127.0.0.1:%d" % port, *arguments], stdin=stdin)[1]


def fill(port: int, life: int) -> None:
    """Records of one life of the server: its lives have different leader epochs after a kill."""
    for codec in CODECS:
        for part in range(4):
            lines = ["key%d:%s record %d of life %d %s" % (i % 7, codec, i, life, "abcdefgh" * 8)
                     for i in range(part * 20, part * 20 + 20)]
            kcat(port, "-P", "-t", "codec-" + codec, "-z", codec, "-K:", stdin="\n".join(lines).encode())
    for i in range(60):
        value = None if i % 10 == 9 else b"%d of life %d" % (i, life) + b"." * 150
        with wire.Connection(port) as connection:
            error, _ = connection.produce("compacted", 0, wire.batch([(b"key%d" % (i % 6), value)]))
        check_equal(error, 0, "produce")
    for partition in range(3):
        kcat(port, "-P", "-t", "plain", "-p", str(partition),
             stdin="\n".join("%d in %d" % (i, partition) for i in range(10)).encode())


def expect_topic(directory: str, topic: str, partitions: int, configs: dict[str, str]) -> list[str]:
    with open(os.path.join(directory, topic + "-0", "partition.metadata"), encoding="ascii") as file:
        topic_id = re.search(r"topic_id: (\S+)", file.read()).group(1)
    lines = ["topic\t%s\t%s\t%d" % (topic, topic_id, partitions)]
    return lines + ["config\t%s\t%s\t%s" % (topic, name, value) for name, value in configs.items()]


def expect_records(port: int, topic: str, partition: int) -> list[str]:
    """What the server itself reads of a partition that nobody writes to."""
    with wire.Connection(port) as connection:
        end = connection.list_offset(topic, partition, -1)[2]
        batches = connection.read_all(topic, partition)
    lines = ["partition\t%s\t%d\t%d\tclosed" % (topic, partition, end)]
    lines += ["batch\t%s\t%d\t%d\t%d\t%d\t%d" %
              (topic, partition, b.base_offset, b.base_offset + b.last_offset_delta, b.leader_epoch, b.codec)
              for b in batches]
    if end > 0:
        lines += kcat(port, "-C", "-q", "-e", "-o", "beginning", "-t", topic, "-p", str(partition), "-f",
                      "record\\t%t\\t%p\\t%o\\t%T\\t%K\\t%k\\t%S\\t%s\\n").splitlines()
    return lines


class BusyWriters:
    """Clients that write to `busy` until the server is killed, and know what was acknowledged."""

    def __init__(self, port: int, count: int = 4) -> None:
        self.lines: list[str] = []
        self.enough = threading.Event()
        self.threads = [threading.Thread(target=self.run, args=(port, i)) for i in range(count)]
        for thread in self.threads:
            thread.start()

    def run(self, port: int, writer: int) -> None:
        try:
            with wire.Connection(port) as connection:
                for i in range(1_000_000):
                    value = b"%d of writer %d" % (i, writer) + b"-" * 100
                    records = wire.batch([(b"busy", value)], timestamp=1_700_000_000_000 + i)
                    error, offset = connection.produce("busy", 0, records)
                    check_equal(error, 0, "produce to busy")
                    self.lines.append("record\tbusy\t0\t%d\t%d\t4\tbusy\t%d\t%s" %
                                      (offset, 1_700_000_000_000 + i, len(value), value.decode()))
                    if len(self.lines) >= 400:
                        self.enough.set()
        except (wire.Closed, ConnectionError):
            self.enough.set()  # It was killed.

    def finish(self) -> list[str]:
        for thread in self.threads:
            thread.join()
        last = max(int(line.split("\t")[3]) for line in self.lines)
        return ["partition\tbusy\t0\t%d\topen" % (last + 1)] + sorted(self.lines)


def write(binary: str, directory: str, killed: bool) -> list[str]:
    """Fills `directory` over two lives of a server; returns the lines of expected.txt."""
    lines: list[str] = []
    with Gyred(binary, directory, released_state.FLAGS) as server:
        with wire.Connection(server.port) as connection:
            for topic, (partitions, configs) in TOPICS.items():
                check_equal(connection.create_topic(topic, partitions, 1, configs), 0, "CreateTopics")
        fill(server.port, 1)
        if killed:
            server.kill()
        else:
            check_equal(server.stop(), 0, "exit code")
        server.start()
        fill(server.port, 2)
        lines.append(released_state.write(server.port))
        for topic, (partitions, configs) in TOPICS.items():
            lines += expect_topic(directory, topic, partitions, configs)
            if topic == "busy":
                continue
            for partition in range(partitions):
                found = expect_records(server.port, topic, partition)
                end = int(found[0].split("\t")[3])
                check_equal(sum(line.startswith("record") for line in found), end, "records of " + topic)
                lines += found
        if killed:
            writers = BusyWriters(server.port)
            writers.enough.wait()
            server.kill()
            lines += writers.finish()
        else:
            lines += expect_records(server.port, "busy", 0)
            check_equal(server.stop(), 0, "exit code")
    return lines


def pack(scratch: str, lines: list[str], path: str) -> None:
    """The directory `data` in `scratch`, and what is expected of it."""
    def entry(info: tarfile.TarInfo) -> tarfile.TarInfo | None:
        info.uid = info.gid = 0
        info.uname = info.gname = ""
        return info
    with open(os.path.join(scratch, "expected.txt"), "w", encoding="ascii") as file:
        file.write("\n".join(lines) + "\n")
    with tarfile.open(path, "w:gz") as archive:
        for name in ("data", "expected.txt"):
            archive.add(os.path.join(scratch, name), name, filter=entry)


def main() -> None:
    if not 3 <= len(sys.argv) <= 4:
        sys.exit(__doc__)
    binary, release = sys.argv[1:3]
    output = sys.argv[3] if len(sys.argv) == 4 else os.path.dirname(os.path.abspath(__file__))
    for name, killed in (("clean", False), ("killed", True)):
        path = os.path.join(output, "%s-%s.tar.gz" % (release, name))
        check(not os.path.exists(path), path + " is there already: what a release wrote is not rewritten")
        with TemporaryDirectory() as scratch:
            lines = write(binary, os.path.join(scratch, "data"), killed)
            pack(scratch, lines, path)
        print("%s: %d bytes, %d lines expected" % (path, os.path.getsize(path), len(lines)))


if __name__ == "__main__":
    main()

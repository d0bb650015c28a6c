"""Real clients that work on a cluster of three brokers without a pause, and write down what they are told.

`PROGRAM BOOTSTRAP NAME` uses the topics NAME-plain and NAME-ledger, of three partitions each:
  - An idempotent producer sends 0, 1, 2, ... to the partitions of NAME-plain in turn.
  - The writers NAME-writer-A to -C run transactions 1, 2, 3, ... and abort every fourth. A transaction writes
    WRITER:NUMBER to every partition of NAME-ledger. The Java client also commits NUMBER as the offset of the
    group WRITER.
  - The groups NAME-reader-A to -C read the committed records of both topics, and commit their offsets.
The names have consecutive hash codes, so every broker is the coordinator of some. The program prints the
lines that history.py reads. A first line of input ends the writing, and a second ends the reading.
"""
import collections
import subprocess
from pathlib import Path

import calls
from cluster.history import PARTITIONS, History
from coordinators.remote import PROGRAMS, java_command
from harness import check, run_command
from installed import client_home

CLIENTS = {
    "confluent-kafka": lambda: [client_home("confluent-kafka") / "bin/python", PROGRAMS / "confluent_workload.py"],
    "java": lambda: java_command("Workload"),
}
INTERNAL_TOPICS = ["__consumer_offsets", "__transaction_state"]
READ_UNCOMMITTED, READ_COMMITTED = 0, 1


class Workload:
    """Use with `with`. The block's end stops the clients and checks their history against the cluster."""

    def __init__(self, cluster, name, client="confluent-kafka"):
        self.cluster, self.name, self._command = cluster, name, CLIENTS[client]()
        self.history = History(name, writers_commit_offsets=client == "java")
        self.plain, self.ledger = self.history.plain, self.history.ledger
        self.topics = [self.plain, self.ledger, *INTERNAL_TOPICS]
        self._journal, self._errors = Path(cluster.home, f"{name}.journal"), Path(cluster.home, f"{name}.err")
        self._position = 0

    def __enter__(self):
        for topic in (self.plain, self.ledger):
            self.cluster.create_topic(topic, [[1, 2, 3], [2, 3, 1], [3, 1, 2]], {"min.insync.replicas": 2})
        with self._journal.open("wb") as journal, self._errors.open("wb") as errors:
            self._process = subprocess.Popen([*self._command, self.cluster.bootstrap(), self.name],
                                             stdin=subprocess.PIPE, stdout=journal, stderr=errors, bufsize=0)
        try:
            self.await_progress()
        except BaseException:
            self._kill()
            raise
        return self

    def __exit__(self, kind, *_):
        try:
            if not kind:
                self._finish()
        finally:
            self._kill()

    def await_progress(self, kinds=("acked", "committed", "saved")):
        """Waits until every partition, writer and group has had two more answers. The first may be old."""
        self._catch_up()
        before = collections.Counter(self.history.counts)
        wanted = [key for key in self.history.actors() if key[0] in kinds]
        self._await(lambda: [key for key in wanted if self.history.counts[key] < before[key] + 2], "progress")

    def _await(self, missing, what):
        def is_done():
            has_ended = self._process.poll() is not None
            self._catch_up()
            check(not has_ended or not missing(), f"the clients ended: {self._errors.read_text()[-500:]}")
            return not missing()
        try:
            calls.wait_until(is_done, what, pause=0.1)
        except AssertionError as error:
            raise AssertionError(f"{error}; missing: {missing()}; {self._errors.read_text()[-300:]}") from None

    def _catch_up(self):
        with self._journal.open("rb") as journal:
            journal.seek(self._position)
            text = journal.read()
        text = text[:text.rfind(b"\n") + 1]
        self._position += len(text)
        for line in text.decode().splitlines():
            self.history.add(line)

    def _end_phase(self, line):
        self._process.stdin.write(b"\n")
        self._await(lambda: not self.history.counts[line,] and line, "the clients to stop")

    def _finish(self):
        self.await_progress()
        self._end_phase("written")
        logs = {(topic, partition): self._committed_records(topic, partition)
                for topic in (self.plain, self.ledger) for partition in PARTITIONS}
        self._await(lambda: self.history.unread(logs), "the groups to read everything")
        self._end_phase("closed")
        self.history.verify(logs, self._offsets_of)
        for topic in self.topics:
            for partition in PARTITIONS:
                size_bytes = self.cluster.await_equal_replicas(topic, partition)
                check(size_bytes or topic in INTERNAL_TOPICS, f"no replica of {topic}-{partition} has a batch")

    def _committed_records(self, topic, partition):
        """{offset: value}. A commit is answered before its markers are written, so open transactions must end."""
        def end(isolation_level):
            topics = [dict(name=topic, partitions=[dict(partition_index=partition, timestamp=-1)])]
            answer = self.cluster.leader(topic, partition).call("ListOffsets", 2, replica_id=-1, topics=topics,
                                                                isolation_level=isolation_level)
            return answer["topics"][0]["partitions"][0]["offset"]
        calls.wait_until(lambda: end(READ_COMMITTED) == end(READ_UNCOMMITTED) > 0,
                         f"the end of all transactions in {topic}-{partition}")
        out = run_command(["kcat", "-b", self.cluster.bootstrap(), "-C", "-q", "-e", "-t", topic, "-p", str(partition),
                           "-X", "isolation.level=read_committed", "-X", "fetch.wait.max.ms=10", "-f", "%o %s\n"])[1]
        return {int(offset): value for offset, value in map(str.split, out.splitlines())}

    def _offsets_of(self, group):
        def fetched():
            [found] = self.cluster.brokers[0].call("FindCoordinator", 4, coordinator_keys=[group])["coordinators"]
            if found["error_code"]:
                return None
            answer = self.cluster[found["node_id"]].call("OffsetFetch", 7, group_id=group, topics=None,
                                                         require_stable=True)
            errors = [each["error_code"] for topic in answer["topics"] for each in topic["partitions"]]
            return not answer["error_code"] and not any(errors) and answer
        return {(topic["name"], each["partition_index"]): each["committed_offset"]
                for topic in calls.wait_until(fetched, f"the offsets of {group}")["topics"]
                for each in topic["partitions"]}

    def _kill(self):
        self._process.kill()
        self._process.communicate()

"""Replicas move between the data directories of a broker that serves. Run by interop.py."""
import contextlib
import os
import random
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event

import calls
import kafka_wire as wire
from admin_pages import AdminGyred, ask
from calls import succeeded, wait_until
from harness import check, check_equal
from messages import Client

RATE = "replica.alter.log.dirs.io.max.bytes.per.second"


def move(client, topic, directory, partition=0):
    """Returns the error."""
    dirs = [dict(path=directory, topics=[dict(name=topic, partitions=[partition])])]
    return client.call("AlterReplicaLogDirs", 2, dirs=dirs)["results"][0]["partitions"][0]["error_code"]


def places(client, topic, partition=0):
    """The directory of the replica, and that of its copy or None."""
    answer = client.call("DescribeLogDirs", 4, topics=[dict(topic=topic, partitions=[partition])])
    found = {each["is_future_key"]: result["log_dir"]
             for result in answer["results"] for listed in result["topics"] for each in listed["partitions"]}
    return found.get(False), found.get(True)


def await_moved(client, topic, directory, partition=0):
    wait_until(lambda: places(client, topic, partition) == (directory, None), f"{topic}-{partition} in {directory}",
               pause=0.01)


def move_to_other(client, topic, directories):
    """Begins a move, and returns its target."""
    [target] = set(directories) - {places(client, topic)[0]}
    check_equal(move(client, topic, target), 0, f"the error of moving {topic}")
    return target


def throttle(client, bytes_per_second):
    """None lifts the throttle."""
    value = None if bytes_per_second is None else str(bytes_per_second)
    resource = dict(resource_type=4, resource_name="1")
    change = dict(name=RATE, config_operation=int(value is None), value=value)
    succeeded(client.call("IncrementalAlterConfigs", 1, resources=[resource | dict(configs=[change])])["responses"][0])

    def is_applied():  # Kafka's controller answers before the broker applies a change.
        answer = client.call("DescribeConfigs", 4, resources=[resource | dict(configuration_keys=[RATE])])
        return value is None or [each["value"] for each in answer["results"][0]["configs"]] == [value]
    wait_until(is_applied, "the throttle")


class Writer:
    """An idempotent producer of `orders` that commits each offset for a group, and accepts no error."""

    def __init__(self, client):
        self.producer_id, self.count, self.committed = calls.new_producer_id(client), 0, 0

    @staticmethod
    def value(sequence):
        """Both small batches, which the write-ahead log takes, and large ones."""
        return (b"%d-" % sequence).ljust(100_000 if sequence % 16 == 0 else 100, b"x")

    def write(self, client):
        batch = wire.batch([(None, self.value(self.count))], producer_id=self.producer_id, producer_epoch=0,
                           base_sequence=self.count)
        check_equal(client.produce("orders", 0, batch), (0, self.count), "error and offset of Produce")
        self.count += 1
        calls.commit(client, "orders", {0: self.count}, group_id="readers")
        self.committed = self.count

    @contextlib.contextmanager
    def running(self, port, pause=0.002):
        """Writes until the block ends, or the broker does."""
        def run():
            with contextlib.suppress(OSError, wire.Closed), Client(port) as client:
                while not is_over.wait(pause):
                    self.write(client)
        is_over = Event()
        with ThreadPoolExecutor(1) as pool:
            writing = pool.submit(run)
            try:
                yield
            finally:
                is_over.set()
            writing.result()

    def check_kept(self, client):
        calls.await_coordinator(client)
        check(calls.committed(client, "readers")[0] >= self.committed, "an answered commit is lost")
        self.write(client)  # repeats a batch that a kill has left unanswered
        values = [value for batch in client.read_all("orders", 0, 0) for _, _, value in batch.records()]
        check(values == [self.value(n) for n in range(self.count)], f"{len(values)} records, not those {self.count}")


class UnfinishedMove:
    """A move that one broker begins and the next broker finishes. For changing_hands.py."""

    def __init__(self, client, name):
        self.name, self.target = name, None
        self.values = [str(n) * 900_000 for n in range(3)]  # Kafka copies a megabyte despite its throttle.
        calls.create_topic(client, name)
        for value in self.values:
            check_equal(client.produce(name, 0, wire.batch([(None, value.encode())]))[0], 0, "the error of Produce")

    def work(self, client, _port):
        throttle(client, 100)
        directories = [each["log_dir"] for each in client.call("DescribeLogDirs", 4, topics=[])["results"]]
        self.target = move_to_other(client, self.name, directories)
        check_equal(places(client, self.name)[1], self.target, "the directory of the copy")

    def check_kept(self, client, port):
        calls.await_topic(client, self.name, 1)
        throttle(client, None)
        await_moved(client, self.name, self.target)
        check(calls.stored_values(port, self.name)[0] == self.values, f"{self.name}: other records after the move")


def metric(server, name):
    return float(re.search(rf"(?m)^{name} (\S+)$", ask(server, "GET", "/metrics")[1])[1])


def a_partition_and_a_coordinators_log_move_under_load_and_through_kills(binary, scratch):
    directories = [os.path.join(scratch, "moving-" + each) for each in "ab"]
    flags = ["--admin_listener=127.0.0.1:0", "--log_dirs=" + ",".join(directories), "--offsets_topic_num_partitions=1"]
    topics = ("orders", "__consumer_offsets")
    with AdminGyred(binary, directories[0], flags) as server:
        with Client(server.port) as client:
            calls.create_topic(client, "orders", configs={"internal.segment.bytes": "300000"})
            calls.await_coordinator(client)
            writer = Writer(client)
            for _ in range(40):
                writer.write(client)
            with writer.running(server.port):
                for topic in topics * 3:
                    await_moved(client, topic, move_to_other(client, topic, directories))
                # The broker counts a move just after clients can see its end.
                wait_until(lambda: metric(server, "gyre_log_moves_finished_total") == 6, "six finished moves")
                throttle(client, 1000)
                targets = {"orders": move_to_other(client, "orders", directories)}
                wait_until(lambda: any(Path(targets["orders"]).glob("orders-0.*-future/*.log")), "the copy to begin")
                check(metric(server, "kafka_server_replicaalterlogdirsmanager_maxlag") > 0, "the copy has no lag")
                server.kill()
        for _ in range(4):
            server.start()
            with Client(server.port) as client:
                throttle(client, None)
                for topic, target in targets.items():
                    await_moved(client, topic, target)
                writer.check_kept(client)
                with writer.running(server.port):
                    targets = {topic: move_to_other(client, topic, directories) for topic in topics}
                    Event().wait(random.random() * 0.1)
                    server.kill()
        server.start()
        with Client(server.port) as client:
            for topic, target in targets.items():
                await_moved(client, topic, target)
            writer.check_kept(client)
        wait_until(lambda: not [path for each in directories for path in Path(each).glob("*-delete")], "the removal")
        check_equal(ask(server, "GET", "/health"), (200, "well\n"), "/health")
        check_equal(server.stop(), 0, "exit code")
    return f"{writer.count} batches"


ALL = [a_partition_and_a_coordinators_log_move_under_load_and_through_kills]

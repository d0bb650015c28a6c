"""A broker whose small appends can be taken out of its segments again, as a power cut would do."""
import contextlib
import os
from pathlib import Path

import calls
import kafka_wire as wire
from admin_pages import AdminGyred
from brokers import as_flags
from harness import check, check_equal
from live_flags import metric
from messages import Client

WAL = ".gyre-wal"
# The partitions are synced at different moments within half a minute. The write-ahead log keeps a request's
# entries, and all later entries, until the last of its partitions is synced.
PARTITIONS = 24
SETTINGS = {"offsets.topic.num.partitions": 3, "admin.listener": "127.0.0.1:0"}


def broker(binary, directories, *flags):
    directories = [str(each) for each in directories]
    return AdminGyred(binary, directories[0], [*as_flags(SETTINGS), "--log_dirs=" + ",".join(directories), *flags])


def await_room(server, directory_count=1):
    """Appends wait for a new write-ahead log until the file has got its first zeros."""
    calls.wait_until(lambda: metric(server, "gyre_log_wal_file_bytes") >= directory_count * (2 << 20),
                     "the write-ahead log to grow", seconds=60)


def is_closed(directory):
    """True when both headers of the write-ahead log say that the file has no entries."""
    with open(Path(directory, WAL), "rb") as file:
        headers = [file.read(4096) for _ in range(2)]
    return all(header[4:12] == b"GYRE-WAL" and header[32:40] == bytes(8) for header in headers)


def aside_files(directory):
    return sorted(Path(directory).glob("wal.*.aside"))


class Orders:
    """A topic of many partitions and a group, with everything that the broker has acknowledged."""

    def __init__(self, server, partitions=PARTITIONS):
        self.partitions, self.values = partitions, []
        with Client(server.port) as client:
            calls.await_coordinator(client)
            calls.create_topic(client, "orders", partitions)

    def produce(self, client, padding=b"", acks=-1):
        """One request adds a record to every partition."""
        value = b"order%d%s" % (len(self.values), padding)
        offsets = calls.produce_to_all(client, "orders", self.partitions, wire.batch([(None, value)]), acks)
        check_equal(offsets, {len(self.values)}, "the offsets of a request")
        self.values.append(value)

    def work(self, server, rounds=3, padding=b""):
        with Client(server.port) as client:
            calls.await_coordinator(client)
            for _ in range(rounds):
                self.produce(client, padding)
                calls.commit(client, "orders", {0: len(self.values)}, group_id="billing")

    def stored(self, server):
        """The values of each partition, and the group's offsets."""
        with Client(server.port) as client:
            calls.await_coordinator(client)
            values = [[value for batch in client.read_all("orders", n) for _, _, value in batch.records()]
                      for n in range(self.partitions)]
            return values, calls.committed(client, "billing")

    def check_kept(self, server):
        values, committed = self.stored(server)
        for partition, found in enumerate(values):
            check_equal(found, self.values, f"the records of orders-{partition}")
        check_equal(committed, {0: len(self.values)}, "the committed offset")


@contextlib.contextmanager
def until_power_cut(server, directories):
    """Kills the broker after the work in the context, and cuts all bytes of that work off the segments."""
    await_room(server, len(directories))
    # The metadata log syncs its own segments.
    sizes = {path: path.stat().st_size for directory in directories for path in Path(directory).glob("*/*.log")
             if path.parent.name != "__cluster_metadata-0"}
    bypassed = metric(server, "gyre_log_wal_overflows_total")
    yield
    check_equal(metric(server, "gyre_log_wal_overflows_total"), bypassed, "appends that found no room")
    server.kill()
    check(any(path.stat().st_size > size for path, size in sizes.items()), "no segment has grown")
    for path, size in sizes.items():
        os.truncate(path, size)


def work_until_power_cut(server, directories, orders, **how):
    with until_power_cut(server, directories):
        orders.work(server, **how)


def prepare(binary, *directories, **how):
    """Returns orders whose first three rounds are in the segments, and the rest in the write-ahead logs alone."""
    with broker(binary, directories) as server:
        orders = Orders(server, PARTITIONS * len(directories))
        orders.work(server)
        check_equal(server.stop(), 0, "exit code")
        server.start()
        work_until_power_cut(server, directories, orders, **how)
    return orders

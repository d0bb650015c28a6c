"""A real client's workers in a share group, and a checker of their deliveries.

The cases get the arguments of those in producers.py.
"""
import collections

import calls
import kafka_wire as wire
import share_clients
from harness import check, check_equal

from coordinators.remote import Remote

CLIENTS = ("java", "confluent-kafka")
PARTITIONS = 2
SETTINGS = {"share.coordinator.state.topic.num.partitions": 3, "group.share.assignment.interval.ms": 0,
            "group.share.heartbeat.interval.ms": 200, "group.share.min.heartbeat.interval.ms": 200}
KINDS = ["accept", "release", "accept", "reject", "accept"]  # A worker does with a record what its value says.
# The record was acquired after `since_ns`. Clients fetch ahead, so that is the start of the poll for the batch before.
Delivery = collections.namedtuple("Delivery", "worker value count since_ns")


class Queue:
    """The records of a topic, and all that the workers of one share group say about them."""

    def __init__(self, name, produce):
        """`produce(partition, values)` appends a batch."""
        self.name, self._produce = name, produce
        self.written, self.deliveries, self.held = set(), [], set()
        self.finished_ns = {}  # The time at which a value's acceptance or rejection was first answered.
        self._workers, self._polls_ns = {}, collections.defaultdict(lambda: [0, 0])

    @staticmethod
    def configure(client, name):
        # No record may reach the limit through the faults alone.
        share_clients.configure(client, name, share_clients.EARLIEST | {"share.delivery.count.limit": 10})

    def add_worker(self, remote, worker):
        remote.do("work", worker, self.name, self.name)
        self._workers[worker] = remote

    def remove_worker(self, worker):
        """Returns the worker's remote."""
        self.collect()
        return self._workers.pop(worker)

    def write(self, batches=1):
        for partition in list(range(PARTITIONS)) * batches:
            values = [f"{kind}-{len(self.written) + index}" for index, kind in enumerate(KINDS)]
            self._produce(partition, [value.encode() for value in values])
            self.written.update(values)

    def collect(self):
        for worker, remote in self._workers.items():
            for event in remote.do("events", worker):
                self._note(worker, *event.split(","))

    def _note(self, worker, kind, subject, number=None):
        if kind == "polled":
            self._polls_ns[worker].append(int(subject))
        elif kind == "finished":
            self.finished_ns[subject] = min(int(number), self.finished_ns.get(subject, int(number)))
        elif kind == "holds":
            self.held.add(subject)
        else:
            self.deliveries.append(Delivery(worker, subject, int(number), self._polls_ns[worker][-2]))

    def write_until(self, condition, what):
        def is_met():
            self.write()
            self.collect()
            return condition()
        calls.wait_until(is_met, what, pause=0.1)

    def keep_all_workers_busy(self):
        """Returns while records are on their way."""
        before = len(self.deliveries)
        self.write_until(lambda: {each.worker for each in self.deliveries[before:]} >= self._workers.keys(),
                         "every worker to get a record")
        self.write(batches=15)

    def unprocessed(self):
        """A worker releases a value of that kind at its first delivery."""
        return self.written - {each.value for each in self.deliveries
                               if each.count > 1 or not each.value.startswith("release")}

    def check_drains(self, client):
        """`client` is connected to the group's coordinator."""
        def has_no_lag():
            self.collect()
            return [lag for _, lag in share_clients.offsets(client, self.name).values()] == [0] * PARTITIONS
        calls.wait_until(has_no_lag, f"{self.name} to finish all records", pause=0.1)
        self.collect()
        check_equal(sorted(self.unprocessed()), [], "lost records")
        check_equal({each.value for each in self.deliveries} - self.written, set(), "records that nobody wrote")
        late = [each for each in self.deliveries if each.since_ns > self.finished_ns.get(each.value, each.since_ns)]
        check_equal(late, [], "deliveries after an answered acknowledgement")
        check(len(self.finished_ns) > len(self.written) / 2, f"only {len(self.finished_ns)} answered acknowledgements")

    def summary(self):
        return f"{len(self.deliveries)} deliveries of {len(self.written)} records"

    def close(self):
        for worker, remote in self._workers.items():
            remote.do("retire", worker)


def three_workers_finish_a_queue_through_kills_of_a_worker_and_the_broker(site, remote, name):
    def produce(partition, values):
        error, _ = site.client.produce(name, partition, wire.batch([(None, value) for value in values]))
        check_equal(error, 0, "the error of Produce")

    def kill_the_broker():
        site.kill_and_restart()
        calls.await_topic(site.client, name, PARTITIONS)

    calls.create_topic(site.client, name, PARTITIONS)
    Queue.configure(site.client, name)
    queue, victim = Queue(name, produce), Remote(site, remote.name, "victim")
    for process, worker in ((remote, "first"), (remote, "second"), (victim, "third")):
        queue.add_worker(process, worker)
    for _ in range(2):
        queue.keep_all_workers_busy()
        kill_the_broker()
    victim.do("stall", "third")
    queue.write_until(lambda: queue.held, "the third worker to hold records")
    queue.remove_worker("third").kill()
    queue.check_drains(site.client)

    settled, before = set(queue.written), len(queue.deliveries)
    kill_the_broker()
    queue.keep_all_workers_busy()
    queue.check_drains(site.client)
    check_equal([each for each in queue.deliveries[before:] if each.value in settled], [], "deliveries of old records")
    queue.close()
    return queue.summary()


ALL = [three_workers_finish_a_queue_through_kills_of_a_worker_and_the_broker]

"""Kafka Streams counts words exactly once, with two instances, through kills."""
import collections
import random
import subprocess

import calls
import kafka_wire as wire
import raw_clients
import share_clients
import streams_clients
from harness import check, check_equal

from coordinators.remote import java_command

GROUP, PARTITIONS = "word-count", 2
WORDS = [f"word{n}" for n in range(16)]


class WordCount:
    def __init__(self, site, protocol):
        self.site, self.counts, self.random = site, collections.Counter(), random.Random(1)
        for topic in ("lines", "counts"):
            calls.create_topic(site.client, topic, PARTITIONS)
        command = [*java_command("WordCount"), site.bootstrap]
        self.instances = [site.run([*command, f"{site.broker.directory}.{name}", protocol], name,
                                   stdin=subprocess.DEVNULL) for name in ("first", "second")]

    def wait(self, condition, what):
        def while_instances_run():
            for process, errors in self.instances:
                check(process.poll() is None, f"an instance ended: {errors.read_text()[:700]}")
            return condition()
        calls.wait_until(while_instances_run, what, pause=0.2)

    def write_lines(self):
        for partition in range(PARTITIONS):
            words = self.random.choices(WORDS, k=10)
            error, _ = self.site.client.produce("lines", partition, wire.batch([(None, " ".join(words).encode())]))
            check_equal(error, 0, "the error of Produce")
            self.counts.update(words)

    def await_open_transactions(self):
        """Writes lines until every instance is in a transaction, and some counts are not committed yet."""
        def are_open():
            self.write_lines()
            client = self.site.client
            ongoing = client.call("ListTransactions", 0, state_filters=["Ongoing"])["transaction_states"]
            ends = calls.end_offsets(client, "counts", PARTITIONS)
            return len(ongoing) >= len(self.instances) and any(
                raw_clients.last_stable_offset(client, "counts", partition) < end for partition, end in ends.items())
        self.wait(are_open, "open transactions")

    def check_exact(self, step):
        self.write_lines()
        self.wait(lambda: len(self.site.stored_values("counts")) >= self.counts.total(), f"the counts ({step})")
        stored = collections.defaultdict(list)
        for values in calls.stored_values(self.site.broker.port, "counts").values():
            for word, count in (value.split("=") for value in values):
                stored[word].append(int(count))
        for word in WORDS:
            check_equal(stored[word], list(range(1, self.counts[word] + 1)), f"the counts of {word} ({step})")


def counts_stay_exact_through_kills_of_the_broker_and_an_instance(site):
    application = WordCount(site, "classic")
    application.await_open_transactions()
    site.kill_and_restart()
    for topic in ("lines", "counts"):
        calls.await_topic(site.client, topic, PARTITIONS)
    application.check_exact("after the broker's kill")
    application.await_open_transactions()
    application.instances.pop()[0].kill()
    application.check_exact("after the instance's kill")
    return f"{application.counts.total()} words"


def a_standby_takes_over_with_the_streams_protocol(site):
    def shares():
        """The active and the standby tasks of each member of a stable group."""
        if streams_clients.describe(site.client, GROUP)["group_state"] != "Stable":
            return []
        return [tasks for _, *tasks in streams_clients.assignments(site.client, GROUP).values()]

    def stores(tasks):
        return [partition for subtopology, partition in tasks if subtopology == "1"]

    def back_each_other_up():
        return sorted((stores(active), stores(standby)) for active, standby in shares()) == [([0], [1]), ([1], [0])]

    def set_session_timeout(ms):
        share_clients.configure(site.client, GROUP, {"streams.session.timeout.ms": ms})

    set_session_timeout(60_000)  # This one ends the killed instance's session if no heartbeat follows the change below.
    application = WordCount(site, "streams")
    application.wait(back_each_other_up, "each instance to run one store and the standby of the other")
    application.await_open_transactions()
    site.kill_and_restart()
    for topic in ("lines", "counts"):
        calls.await_topic(site.client, topic, PARTITIONS)
    application.check_exact("after the broker's kill")
    set_session_timeout(6000)  # Only now: on crowded cores a short session also ends for an instance that lives.
    application.await_open_transactions()
    application.instances.pop()[0].kill()
    application.wait(lambda: [(len(active), standby) for active, standby in shares()] == [(2 * PARTITIONS, [])],
                     "the survivor to run all tasks")
    application.check_exact("after the instance's kill")
    return f"{application.counts.total()} words"

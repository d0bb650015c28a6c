"""All brokers lose the unsynced bytes of their segments at once, and every committed record stays."""
import contextlib

import calls
import kafka_wire as wire
from cluster.leading import NEVER_LAGS
from cluster.scripted_controller import scripted_cluster
from harness import check, check_equal
from power_cut import PARTITIONS, aside_files, await_room, until_power_cut

VALUES = [b"order%d" % number for number in range(4)]


@contextlib.contextmanager
def three_replicas(site):
    """Broker 1 leads every partition."""
    with scripted_cluster(site, "gyred gyred gyred", settings=NEVER_LAGS) as (controller, cluster):
        controller.create_topic("orders", [[1, 2, 3]] * PARTITIONS, {"min.insync.replicas": 2})
        calls.await_end_offsets(cluster[1], "orders", PARTITIONS, 0)
        for broker in cluster.brokers:
            await_room(broker)
        yield controller, cluster


def produce(leader, value, acks=-1):
    calls.produce_to_all(leader, "orders", PARTITIONS, wire.batch([(None, value)]), acks)


def produce_until_power_cut(cluster, leader):
    """Commits VALUES, kills all brokers, and leaves only the first value in their segments."""
    # A follower may get a request's partitions in several answers. The first value holds back the tail of each
    # write-ahead log until all partitions are synced, so the later entries stay whichever partition is synced first.
    produce(leader, VALUES[0])
    with contextlib.ExitStack() as cuts:
        for broker in cluster.brokers:
            cuts.enter_context(until_power_cut(broker, broker.directories()))
        for value in VALUES[1:]:
            produce(leader, value)


def elect(controller, leader, isr):
    for partition in range(PARTITIONS):
        controller.change_partition("orders", partition, leader=leader, isr=isr)


def await_isr(controller, leader, ids):
    calls.wait_until(lambda: all(set(state["isr"]) == ids for state in controller.partitions.values()),
                     f"the ISR {ids} of every partition")
    controller.await_applied(leader)


def check_served(leader, values):
    with leader.client() as client:
        for partition in range(PARTITIONS):
            found = [value for batch in client.read_all("orders", partition) for _, _, value in batch.records()]
            check_equal(found, values, f"the records of orders-{partition} on {leader}")


def check_recovery(controller, cluster, leader, follower, latecomer):
    """`leader` must serve every record from its own disk while `latecomer` is still down."""
    elect(controller, leader.id, [leader.id])
    cluster.start(leader, follower)
    await_isr(controller, leader, {leader.id, follower.id})
    produce(leader, b"after the cut")  # The answer also shows that the high watermark has passed the older records.
    check_served(leader, [*VALUES, b"after the cut"])
    cluster.start(latecomer)
    await_isr(controller, leader, {1, 2, 3})
    for partition in range(PARTITIONS):
        check_equal(len({broker.stored_bytes("orders", partition) for broker in cluster.brokers}), 1,
                    f"the count of different replicas of orders-{partition}")
    for broker in (follower, latecomer):
        check_equal(broker.metric("gyre_follower_truncations_total"), 0, f"the truncations of {broker}")
    for broker in cluster.brokers:
        check_equal(aside_files(broker.directory), [], f"the entries that {broker} could not replay")


def former_follower_serves_all_committed_records(site):
    with three_replicas(site) as (controller, cluster):
        produce_until_power_cut(cluster, cluster[1])
        check_recovery(controller, cluster, leader=cluster[2], follower=cluster[3], latecomer=cluster[1])


def truncated_follower_replays_only_its_new_records(site):
    """Broker 1's write-ahead log has both a dropped record and a committed record for the first offset."""
    with three_replicas(site) as (controller, cluster):
        for broker in (cluster[2], cluster[3]):
            broker.kill()
        produce(cluster[1], b"unreplicated", acks=1)
        elect(controller, 2, [2])
        controller.await_applied(cluster[1])
        cluster.start(cluster[2], cluster[3])
        await_isr(controller, cluster[2], {1, 2, 3})
        check_equal(cluster[1].metric("gyre_follower_truncations_total"), PARTITIONS, "the truncations")
        produce_until_power_cut(cluster, cluster[2])
        check_recovery(controller, cluster, leader=cluster[1], follower=cluster[3], latecomer=cluster[2])


def unclean_election_of_the_last_leader_loses_nothing(site):
    """Kafka's controller trusts no replica that has stopped uncleanly, and falls back on the last leader."""
    with site.cluster("gyred gyred gyred", settings=NEVER_LAGS) as cluster:
        cluster.create_topic("orders", [[1, 2, 3]] * PARTITIONS, {"min.insync.replicas": 2})
        for broker in cluster.brokers:
            await_room(broker)
        produce_until_power_cut(cluster, cluster[1])
        cluster.start()
        for partition in range(PARTITIONS):
            cluster.await_isr("orders", {1, 2, 3}, partition)
            cluster.produce("orders", [b"after the cut"], partition)
            check_equal(cluster.values("orders", partition), [*VALUES, b"after the cut"],
                        f"the records of orders-{partition}")
        check(any("UNCLEAN partition change" in node.log() for node in cluster.controllers), "no unclean election")


def register(suite):
    suite.add(unclean_election_of_the_last_leader_loses_nothing, long=True)
    suite.add(former_follower_serves_all_committed_records, truncated_follower_replays_only_its_new_records)

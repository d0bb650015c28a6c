"""A broker whose disk another program has filled keeps its replicas online, and as a follower still drops records."""
import contextlib

import calls
import kafka_wire as wire
from calls import wait_until
from cluster.formatting import format_directory
from cluster.leading import NEVER_LAGS
from cluster.scripted_controller import ScriptedController
from full_disks import SMALL_BATCH, SmallVolume, produce_until_refused
from harness import check, check_equal

PARTITIONS = 24


@contextlib.contextmanager
def cluster_with_a_small_volume(site):
    """Broker 1 has its data directory on the volume."""
    with SmallVolume(site.scratch, 64, "ext4") as volume, ScriptedController() as controller:
        cluster = site.cluster("gyred gyred", quorum=controller.address(), settings=NEVER_LAGS)
        format_directory(volume.outside("data"), 1)
        cluster[1].gyred = volume.enter(site.gyred)
        cluster[1].settings["log.dirs"] = str(volume.path / "data")
        with cluster:
            yield volume, controller, cluster


def follow_on_the_full_volume(volume, cluster, fill, metric):
    """Starts the leader, broker 2. `metric` counts the logs that broker 1 has changed."""
    def are_changed():
        check("offline" not in cluster[1].log(), "a replica went offline")
        return cluster[1].metric(metric) == PARTITIONS

    fill(volume)
    cluster[1].pause()  # The leader's first answer then names all partitions.
    cluster.start(cluster[2])
    cluster[1].resume()
    wait_until(are_changed, f"{metric} to count all logs")
    volume.give_back()
    for partition in range(PARTITIONS):
        cluster.await_isr("orders", {1, 2}, partition)
    calls.produce_to_all(cluster[2], "orders", PARTITIONS, SMALL_BATCH)
    for partition in range(PARTITIONS):
        check_equal(cluster[1].stored_bytes("orders", partition, [volume.outside("data")]),
                    cluster[2].stored_bytes("orders", partition), f"the follower's batches in partition {partition}")


def check_truncations(site, fill, kept_bytes):
    with cluster_with_a_small_volume(site) as (volume, controller, cluster):
        controller.create_topic("orders", [[1, 2]] * PARTITIONS)
        calls.await_end_offsets(cluster[1], "orders", PARTITIONS, 0)
        calls.produce_to_all(cluster[1], "orders", PARTITIONS, wire.batch([(None, bytes(kept_bytes))]))
        cluster[2].kill()
        calls.produce_to_all(cluster[1], "orders", PARTITIONS, SMALL_BATCH, acks=1)
        for partition in range(PARTITIONS):
            controller.change_partition("orders", partition, leader=2, isr=[2])
        cluster[1].stop()  # A young log has no file of its epochs yet, and would need an inode for good.
        cluster.start(cluster[1])
        follow_on_the_full_volume(volume, cluster, fill, "gyre_follower_truncations_total")


def follower_without_free_blocks_truncates(site):
    """The ballast has no room for a copy of the kept records."""
    check_truncations(site, SmallVolume.take_blocks, kept_bytes=900_000)


def follower_without_free_inodes_truncates(site):
    check_truncations(site, SmallVolume.take_inodes, kept_bytes=100)


def follower_without_free_inodes_skips_to_the_leaders_start(site):
    with cluster_with_a_small_volume(site) as (volume, controller, cluster):
        controller.create_topic("orders", [[2]] * PARTITIONS)
        calls.await_end_offsets(cluster[2], "orders", PARTITIONS, 0)
        calls.produce_to_all(cluster[2], "orders", PARTITIONS, SMALL_BATCH)
        calls.delete_records_of_all(cluster[2], "orders", range(PARTITIONS), 1)
        cluster[2].kill()
        for partition in range(PARTITIONS):
            controller.change_partition("orders", partition, replicas=[2, 1])
        controller.await_applied(cluster[1])
        follow_on_the_full_volume(volume, cluster, SmallVolume.take_inodes, "gyre_follower_log_restarts_total")


def full_leader_refuses_producers_until_its_stop_moves_the_leadership(site):
    with cluster_with_a_small_volume(site) as (volume, controller, cluster):
        controller.create_topic("orders", [[1, 2]])
        calls.await_end_offsets(cluster[1], "orders", 1, 0)
        volume.take_blocks()
        with cluster[1].client() as client:
            produce_until_refused(client, "orders")
        check_equal(controller.partitions["orders", 0]["leader"], 1, "the leader with a full disk")
        cluster[1].process.terminate()  # Its exit code depends on the room for closing the logs.
        check(cluster[1].await_end() in (0, 1), "the broker has crashed")
        check(not any(each.get("offline_log_dirs") for each in controller.requests("BrokerHeartbeat")),
              "the full directory was reported as failed")
        cluster.await_leader("orders", 2)
        cluster.produce("orders", [b"value"])


def register(suite):
    suite.add(follower_without_free_blocks_truncates, follower_without_free_inodes_truncates,
              follower_without_free_inodes_skips_to_the_leaders_start,
              full_leader_refuses_producers_until_its_stop_moves_the_leadership)

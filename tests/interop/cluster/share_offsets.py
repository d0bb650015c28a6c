"""The offsets of a share group whose coordinators and partitions are spread over two gyreds."""
import share_clients
from calls import succeeded, wait_until
from cluster.scripted_controller import scripted_cluster
from harness import check_equal

SETTINGS = {"offsets.topic.num.partitions": 1, "offsets.topic.replication.factor": 2,
            "share.coordinator.state.topic.num.partitions": 2, "share.coordinator.state.topic.min.isr": 1,
            "share.coordinator.state.topic.replication.factor": 2}
STATES = "__share_group_state"
PARTITIONS = range(4)


def lag_is_gathered_from_other_brokers(site):
    with scripted_cluster(site, "gyred gyred", settings=SETTINGS) as (controller, cluster):
        controller.create_topic("__consumer_offsets", [[1, 2]])
        controller.create_topic("jobs", [[1], [2], [1], [2]])
        for partition in PARTITIONS:
            cluster.produce("jobs", [b"job"] * 10, partition)
        coordinator = cluster.leader("__consumer_offsets")
        starts = [dict(topic_name="jobs", partitions=[dict(partition_index=p, start_offset=p) for p in PARTITIONS])]

        def alter():
            answer = coordinator.call("AlterShareGroupOffsets", 0, group_id="workers", topics=starts)
            return not answer["error_code"] and answer["responses"][0]["partitions"]
        for partition in wait_until(alter, "the group's coordinator"):
            succeeded(partition)

        for leader in (1, 2):
            for partition in range(2):
                controller.change_partition(STATES, partition=partition, leader=leader)
                cluster.await_leader(STATES, leader, partition)
            check_equal(share_clients.offsets(coordinator, "workers"),
                        {p: (p, 10 - p) for p in PARTITIONS}, f"the offsets with the state on {leader}")
        deleted = coordinator.call("DeleteShareGroupOffsets", 0, group_id="workers", topics=[dict(topic_name="jobs")])
        succeeded(succeeded(deleted)["responses"][0])
        check_equal(cluster[2].metric("gyre_share_coordinator_share_partitions"), 0, "the stored share-partitions")


def a_paused_coordinators_deletion_spares_the_state_of_its_successor(site):
    settings = share_clients.SETTINGS | SETTINGS | {"share.coordinator.state.topic.num.partitions": 1}
    with scripted_cluster(site, "gyred gyred gyred", settings=settings) as (controller, cluster):
        old, successor, state_leader = cluster.brokers
        controller.create_topic("__consumer_offsets", [[1, 2]])
        controller.create_topic(STATES, [[3]])
        topic_id = controller.create_topic("jobs", [[2]])
        cluster.produce("jobs", [b"job"] * 10)
        with old.client() as admin, successor.client() as client:
            enter(admin, topic_id).leave()
            state_leader.kill()
            retries = old.metric("gyre_share_channel_retries_total")
            answer = admin.begin("DeleteShareGroupOffsets", 0, group_id="workers", topics=[dict(topic_name="jobs")])
            wait_until(lambda: old.metric("gyre_share_channel_retries_total") > retries + 4, "the deletion to wait")
            old.pause()
            state_leader.start()
            controller.change_partition("__consumer_offsets", leader=2, isr=[2])
            # The successor lets the deletion's time pass before it assigns the partition.
            member = enter(client, topic_id)
            wait_until(lambda: member.poll() and share_clients.offsets(client, "workers") == {0: (10, 0)}, "the start")
            old.resume()
            answer()
            old.await_log("could not be reached within")
            check_equal(share_clients.offsets(client, "workers"), {0: (10, 0)}, "the offsets")


def enter(client, topic_id):
    member = share_clients.ShareMember(client, "workers", "member", "jobs", topic_id)
    wait_until(lambda: not member.join()["error_code"], "the group's coordinator")
    return member.await_partitions()


def register(suite):
    suite.add(lag_is_gathered_from_other_brokers, a_paused_coordinators_deletion_spares_the_state_of_its_successor,
              quick=True)

"""A broker loses one of its disks, or the controllers lose their data."""
import re
import shutil
from pathlib import Path

from calls import succeeded, wait_until
from cluster.controllers import check_fails, fall_behind_a_snapshot, one_broker, topics_of
from cluster.joining import status_of
from cluster.scripted_controller import ScriptedController, scripted_cluster
from cluster.scripted_quorum import record
from harness import check, check_equal

UNCLEAN_ELECTION = 1
PARTITIONS = range(4)


def stray_bytes(broker, topic):
    return b"".join(each.read_bytes() for each in Path(broker.directory).glob(f"{topic}-0*-stray/*.log"))


def with_two_disks(cluster):
    """Gives broker 1 a second directory, which holds no metadata."""
    cluster[1].settings["log.dirs"] += f",{cluster[1].directory}-b"
    return cluster


def partitions_in(directory, topic):
    found = [each for each in PARTITIONS if Path(directory, f"{topic}-{each}").exists()]
    check(0 < len(found) < len(PARTITIONS), f"{directory} has the partitions {found} of {topic}")
    return found


def fill(cluster, creator=None, min_insync_replicas=1):
    """Broker 1 leads every partition."""
    configs = {"min.insync.replicas": min_insync_replicas}
    (creator or cluster).create_topic("orders", [[1, 2]] * len(PARTITIONS), configs)
    for partition in PARTITIONS:
        cluster.produce("orders", [b"value"], partition)


def check_whole(cluster):
    for partition in PARTITIONS:
        cluster.await_isr("orders", {1, 2}, partition)
        cluster.await_equal_replicas("orders", partition)
        check_equal(cluster.values("orders", partition), [b"value"], f"the records of partition {partition}")


def give_up(broker, text):
    """Follows the advice in the text."""
    advice = re.search(r"--log_dirs_lost=[\w-]+", text)
    check(advice, f"no directory's id is named: {text}")
    broker.flags.append(advice[0])


# -- disks --

def a_lost_disk_is_refilled_and_the_controller_hears_of_the_loss(site):
    with (ScriptedController() as controller,
          with_two_disks(site.cluster("gyred gyred", quorum=controller.address())) as cluster):
        broker = cluster[1]
        first, second = broker.directories()
        fill(cluster, controller)

        def lose(directory):
            check(list(Path(directory).glob("orders-*")), f"{directory} has no partition")
            broker.stop()
            shutil.rmtree(directory)

        def check_refills():
            broker.start()
            check_equal(controller.requests("BrokerRegistration")[-1]["previous_broker_epoch"], -1, "the clean epoch")
            check_whole(cluster)

        lose(second)
        broker.start()
        give_up(broker, status_of(broker, "/health")[1])
        broker.stop()
        check_refills()

        lose(first)
        broker.launch()
        give_up(broker, check_fails(broker, "no data directory holds __cluster_metadata-0"))
        check_refills()

        broker.stop()
        broker.settings["log.dirs"] = second
        check_refills()


def a_replica_that_was_removed_by_hand_is_copied_anew_and_makes_the_start_unclean(site):
    with scripted_cluster(site, "gyred gyred") as (controller, cluster):
        broker = cluster[1]
        fill(cluster, controller)
        broker.stop()
        shutil.rmtree(Path(broker.directory, "orders-0"))
        checkpoint = Path(broker.directory, "recovery-point-offset-checkpoint")
        entries = [line for line in checkpoint.read_text().splitlines()[2:] if not line.startswith("orders 0 ")]
        checkpoint.write_text("\n".join(["0", str(len(entries)), *entries, ""]))
        broker.start()
        check_equal(controller.requests("BrokerRegistration")[-1]["previous_broker_epoch"], -1, "the clean epoch")
        check_whole(cluster)


def a_disk_whose_last_partition_was_deleted_leaves_the_next_start_clean(site):
    with (ScriptedController() as controller,
          with_two_disks(site.cluster("gyred gyred", quorum=controller.address())) as cluster):
        broker = cluster[1]
        fill(cluster, controller)
        broker.stop()
        broker.start()
        controller.delete_topic("orders")
        wait_until(lambda: not any(Path(broker.directories()[1]).glob("orders-*")), "the deletion")
        broker.stop()
        broker.start()
        check(controller.requests("BrokerRegistration")[-1]["previous_broker_epoch"] >= 0, "the start is unclean")


def an_unclean_election_saves_the_partitions_whose_last_replica_in_sync_is_lost(site):
    with with_two_disks(site.cluster("gyred gyred")) as cluster:
        broker, (kept, lost) = cluster[1], cluster[1].directories()
        fill(cluster, min_insync_replicas=1)
        cluster[2].stop()
        broker.stop()
        orphans = partitions_in(lost, "orders")
        shutil.rmtree(lost)

        # While the directory is offline, no partition begins anew.
        broker.start()
        cluster[2].start()
        cluster.await_leader("orders", -1, orphans[0])
        answer = cluster.ask_controller("ElectLeaders", 2, election_type=UNCLEAN_ELECTION,
                                        topic_partitions=[dict(topic="orders", partitions=orphans)])
        for result in succeeded(answer)["replica_election_results"][0]["partition_result"]:
            succeeded(result)

        broker.stop()
        broker.settings["log.dirs"] = kept
        broker.start()
        check_whole(cluster)


def an_eligible_replica_is_not_elected_without_its_disk(site):
    """Kafka's controller elects a broker that claims a clean stop, whatever that broker has lost."""
    with with_two_disks(site.cluster("gyred gyred")) as cluster:
        broker, (kept, lost) = cluster[1], cluster[1].directories()
        fill(cluster, min_insync_replicas=2)
        cluster[2].stop()
        broker.stop()
        partitions_in(lost, "orders")
        broker.settings["log.dirs"] = kept
        broker.start()
        cluster[2].start()
        check_whole(cluster)


# -- controllers --

def format_anew(controller, batch_count):
    """The new log has the old one's cluster id and epoch."""
    with controller.changed:
        for state in (controller.batches, controller.brokers, controller.topic_ids, controller.partitions):
            state.clear()
        controller.epoch = 0
        controller.elect(controller.leader_id)
        controller.set_features(controller.features)
        for _ in range(batch_count):
            controller.append(record("NoOpRecord"))


def controllers_that_were_formatted_anew_are_refused(site):
    with one_broker(site) as (controller, cluster):
        broker = cluster[1]
        controller.create_topic("orders", [[1]])
        cluster.produce("orders", [b"precious"])
        controller.await_applied(broker)
        copy = broker.stored_bytes("__cluster_metadata")
        with controller.changed:
            controller.take_down()
            format_anew(controller, 50)
            controller.bring_up()
        check_fails(broker, "formatted anew")
        format_anew(controller, 1)
        broker.launch()
        check(broker.await_end() > 0 and "formatted anew" in broker.last_lines(), broker.last_lines())
        check(broker.stored_bytes("__cluster_metadata") == copy, "the copy of the metadata log has changed")

        shutil.move(Path(broker.directory, "__cluster_metadata-0"), cluster.home)
        broker.start()
        check_equal(topics_of(broker), set(), "the topics")
        check(b"precious" in stray_bytes(broker, "orders"), "the records are not kept")


def replicas_that_a_snapshot_or_a_start_lacks_are_kept(site):
    with one_broker(site) as (controller, cluster):
        broker = cluster[1]
        controller.add_broker(2)
        for topic in ("moved", "forgotten"):
            controller.create_topic(topic, [[1]])
            cluster.produce(topic, [b"precious"])
        for owner in (2, 1, 2):
            broker.stop()
            controller.change_partition("moved", replicas=[owner], isr=[owner], leader=owner)
            broker.start()
        check_equal(len(list(Path(broker.directory).glob("moved-0*-stray"))), 2, "the count of kept logs")
        fall_behind_a_snapshot(controller, lambda: format_anew(controller, 50))
        controller.await_applied(broker)
        for topic in ("moved", "forgotten"):
            check(b"precious" in stray_bytes(broker, topic), f"the records of {topic} are not kept")
            broker.await_log(f"{topic}-0: the cluster has no such replica")
        broker.stop()


def register(suite):
    suite.add(a_lost_disk_is_refilled_and_the_controller_hears_of_the_loss,
              a_replica_that_was_removed_by_hand_is_copied_anew_and_makes_the_start_unclean,
              a_disk_whose_last_partition_was_deleted_leaves_the_next_start_clean,
              controllers_that_were_formatted_anew_are_refused, replicas_that_a_snapshot_or_a_start_lacks_are_kept)
    suite.add(an_eligible_replica_is_not_elected_without_its_disk,
              an_unclean_election_saves_the_partitions_whose_last_replica_in_sync_is_lost, long=True)

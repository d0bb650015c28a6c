"""gyred as a follower: it stores its leader's bytes, drops what the leader lacks, and refuses damage."""
import contextlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import calls
import kafka_wire as wire
import raw_clients
import rolls
from calls import succeeded, wait_until
from cluster.leading import NEVER_LAGS
from cluster.rig import BROKER, TOPIC
from cluster.scripted_controller import ScriptedController, scripted_cluster
from cold_fetches import evict_topic
from harness import check, check_equal
from held_calls import HeldCalls

# A Java leader cuts a batch at this limit.
SMALL_FETCHES = {"replica.fetch.max.bytes": 1500}
FAILED_PARTITIONS = "kafka_server_replicafetchermanager_failedpartitionscount"


def last_segment(broker, topic):
    return max(Path(broker.directory, f"{topic}-0").glob("*.log"))


def delete_records(cluster, topic, offset):
    """The leader answers once its followers have raised their log start."""
    check_equal(calls.delete_records(cluster.leader(topic), topic, offset), offset, "the low watermark")


@contextlib.contextmanager
def cluster_with_held_calls(site, node_id, call, settings=None):
    """Two gyred, of which one has that system call watched."""
    with HeldCalls(call) as held, ScriptedController() as controller:
        cluster = site.cluster("gyred gyred", quorum=controller.address(), settings=NEVER_LAGS | (settings or {}))
        cluster.format()
        held.spawn(cluster[node_id].launch)
        with cluster:
            cluster[node_id].await_serving()
            yield controller, cluster, held


def tail_that_a_java_leader_lacks_is_truncated(cluster):
    cluster.create_topic("tail", [[2, 1]])
    cluster.produce("tail", [b"committed"])
    epoch = cluster.state("tail")["leader_epoch"]
    cluster[2].stop()
    cluster.await_leader("tail", 1)
    # A leader that dies leaves such a batch. A paused Java broker could lose its session on crowded cores.
    with last_segment(cluster[2], "tail").open("ab") as segment:
        segment.write(wire.batch([(None, b"unreplicated")] * 2, base_offset=1, leader_epoch=epoch))
    for _ in range(3):
        cluster.produce("tail", [b"later"])
    cluster.start(cluster[2])
    cluster.await_isr("tail", {1, 2})
    cluster.await_equal_replicas("tail")
    cluster[2].await_log("tail-0: truncated from offset 3 to 1")
    check_equal(cluster[2].metric("gyre_follower_truncations_total"), 1, "the truncations")
    cluster.move_leader("tail", 2)
    check_equal(cluster.values("tail"), [b"committed"] + [b"later"] * 3, "the records")


def new_replica_begins_at_the_log_start_of_a_java_leader(cluster):
    cluster.create_topic("late", [[1]])
    for _ in range(12):
        cluster.produce("late", [b"x" * 200] * 3)
    delete_records(cluster, "late", 7)
    cluster.reassign("late", [1, 2])
    cluster.await_isr("late", {1, 2})
    copied = cluster[2].stored_bytes("late")
    check_equal([batch.base_offset for batch in wire.split_batches(copied)], list(range(6, 36, 3)), "the batches")
    check(cluster[1].stored_bytes("late").endswith(copied), "the replica differs from its leader")
    check_equal(cluster[2].metric("gyre_follower_bad_answers_total"), 0, "the refused answers")
    delete_records(cluster, "late", 20)
    check_equal(cluster[2].metric('kafka_log_log_logstartoffset{partition="0",topic="late"}'), 20, "the log start")


def killed_leader_drops_its_unreplicated_tail(site):
    with scripted_cluster(site, "gyred gyred", settings={"replica.lag.time.max.ms": 600_000}) as (controller, cluster):
        controller.create_topic("orders", [[1, 2]])
        cluster.produce("orders", [b"committed"])
        cluster[2].kill()
        cluster.produce("orders", [b"unreplicated"], acks=1)
        cluster[1].kill()
        controller.change_partition("orders", leader=2, isr=[2])
        cluster.start(cluster[2])
        cluster.produce("orders", [b"later"])
        cluster.start(cluster[1])
        cluster.await_isr("orders", {1, 2})
        cluster.await_equal_replicas("orders")
        check_equal(cluster.values("orders"), [b"committed", b"later"], "the records")
        cluster[1].await_log("orders-0: truncated from offset 2 to 1")
        checkpoint = Path(cluster[1].directory, "replication-offset-checkpoint")
        wait_until(lambda: checkpoint.exists() and "orders 0 2\n" in checkpoint.read_text(), "the high watermark")


def follow_an_unclean_leader(site, later_count, kept_count=0, has_epochs=True):
    """Broker 1 starts at offset 5, and the log of its new leader differs from offset 1 on."""
    with scripted_cluster(site, "gyred gyred", settings=NEVER_LAGS) as (controller, cluster):
        controller.create_topic("orders", [[1, 2]])
        cluster.produce("orders", [b"common"])
        cluster[2].kill()
        controller.fence(2)
        controller.change_partition("orders", isr=[1])
        controller.await_applied(cluster[1])
        cluster.produce("orders", [b"lost"] * (4 + kept_count))
        delete_records(cluster, "orders", 5)
        cluster[1].kill()
        if not has_epochs:
            Path(cluster[1].directory, "orders-0", "leader-epoch-checkpoint").unlink()
        controller.change_partition("orders", leader=2, isr=[2])
        cluster.start(cluster[2])
        for _ in range(later_count):
            cluster.produce("orders", [b"later"])
        cluster.start(cluster[1])
        cluster.await_isr("orders", {1, 2})
        check_equal(cluster[1].stored_bytes("orders"), cluster[2].stored_bytes("orders"), "the follower's batches")


def empty_log_beyond_an_unclean_leaders_end_copies_that_leaders_records(site):
    follow_an_unclean_leader(site, later_count=1, has_epochs=False)


def empty_log_that_an_unclean_leader_has_passed_copies_that_leaders_records(site):
    follow_an_unclean_leader(site, later_count=7)


def log_that_diverges_below_its_start_copies_all_of_the_leaders_records(site):
    follow_an_unclean_leader(site, later_count=1, kept_count=2)


def await_overlap(held, first, thread):
    """Waits for two held calls from `first` on under one name."""
    wait_until(lambda: held.most_calls_of_a_name(thread, first) > 1, f"a {thread} to work on two logs at once")


def follow_with_overlapping_calls(controller, cluster, held, partitions):
    """Starts the leader, broker 2. Without further threads, the fetcher of broker 1 would stop at one held call."""
    controller.await_applied(cluster[1])
    cluster[1].pause()  # The leader's first answer then names all partitions.
    cluster.start(cluster[2])
    held.hold("fetcher")
    first = len(held.callers)
    cluster[1].resume()
    await_overlap(held, first, "fetcher-0")
    held.release()
    for partition in range(partitions):
        cluster.await_isr("orders", {1, 2}, partition)


def truncations_overlap_and_no_start_replays_their_records(site):
    """Each truncation begins with a read."""
    count = 20
    with (cluster_with_held_calls(site, 1, "pread64") as (controller, cluster, reads),
          cluster[1].client() as client):
        controller.create_topic("orders", [[1, 2]] * count)
        calls.await_end_offsets(client, "orders", count, 0)
        calls.produce_to_all(client, "orders", count, wire.batch([(None, b"committed")]))
        cluster[2].kill()
        calls.produce_to_all(client, "orders", count, wire.batch([(None, b"unreplicated")]), acks=1)
        for partition in range(count):
            controller.change_partition("orders", partition, leader=2, isr=[2])
        follow_with_overlapping_calls(controller, cluster, reads, count)
        check_equal(cluster[1].metric("gyre_follower_truncations_total"), count, "the truncations")
        cluster[2].kill()
        cluster[1].kill()
        cluster.start(cluster[1])
        for partition in range(count):
            check_equal(cluster[1].stored_bytes("orders", partition), cluster[2].stored_bytes("orders", partition),
                        f"the batches of partition {partition}")


def new_replicas_begin_at_the_leaders_start_several_at_once(site):
    count = 20
    with cluster_with_held_calls(site, 1, "fsync") as (controller, cluster, syncs), cluster[2].client() as client:
        controller.create_topic("orders", [[2]] * count)
        calls.await_end_offsets(client, "orders", count, 0)
        for value in b"deleted", b"kept":
            calls.produce_to_all(client, "orders", count, wire.batch([(None, value)]))
        calls.delete_records_of_all(client, "orders", range(count), 1)
        cluster[2].kill()
        for partition in range(count):
            controller.change_partition("orders", partition, replicas=[2, 1])
        follow_with_overlapping_calls(controller, cluster, syncs, count)
        check_equal(cluster[1].metric("gyre_follower_log_restarts_total"), count, "the logs that began anew")
        check_equal(cluster[1].metric("gyre_follower_truncations_total"), 0, "the truncations")
        starts = Path(cluster[1].directory, "log-start-offset-checkpoint").read_text().splitlines()[2:]
        check_equal(set(starts), {f"orders {partition} 1" for partition in range(count)}, "the log starts")


def catch_up(cluster, held, partitions):
    """Starts the follower, broker 1, and lets it catch up."""
    held.spawn(cluster[1].launch)
    for partition in range(partitions):
        cluster.await_equal_replicas("orders", partition)


def follower_reads_the_uncached_ends_of_several_logs_at_once(site):
    count, batch = 40, wire.batch([(None, b"value")])
    with cluster_with_held_calls(site, 1, "pread64") as (controller, cluster, reads):
        controller.create_topic("orders", [[2, 1]] * count)
        calls.await_end_offsets(cluster[2], "orders", count, 0)
        calls.produce_to_all(cluster[2], "orders", count, batch)
        cluster[1].stop()
        calls.produce_to_all(cluster[2], "orders", count, batch, acks=1)
        evict_topic(cluster[1].directory, "orders")
        reads.run_with_overlap(catch_up, cluster, reads, count, prefix="fetcher")


def follower_rolls_logs_on_up_to_four_times_the_threads(site):
    count, settings = 48, {"num.recovery.threads.per.data.dir": 2, "log.max.open.files": 512}
    with cluster_with_held_calls(site, 1, "fsync", settings) as (controller, cluster, syncs):
        controller.create_topic("orders", [[2, 1]] * count, rolls.FOR_EVER)
        calls.await_end_offsets(cluster[2], "orders", count, 0)
        calls.produce_to_all(cluster[2], "orders", count, rolls.batch(size=10, days_ago=8))
        cluster[1].stop()
        calls.produce_to_all(cluster[2], "orders", count, rolls.batch(size=10), acks=1)
        peak = syncs.peak_on_a_slow_disk(lambda: catch_up(cluster, syncs, count), prefix="fetcher")
        check(4 < peak <= 8, f"{peak} syncs at once")
        check_equal(len(list(Path(cluster[1].directory).glob("orders-*/*.log"))), 2 * count, "the segments")


def deletions_of_records_overlap_on_a_leader_and_on_a_follower(site):
    """Broker 1 has both roles. Records that only the WAL has made durable need a sync before their deletion."""
    count, batch = 40, wire.batch([(None, b"deleted"), (None, b"kept")])
    with ThreadPoolExecutor(1) as pool, cluster_with_held_calls(site, 1, "fdatasync") as (controller, cluster, syncs):
        def fill(topic, replicas):
            controller.create_topic(topic, [replicas] * count)
            calls.await_end_offsets(cluster[replicas[0]], topic, count, 0)
            calls.produce_to_all(cluster[replicas[0]], topic, count, batch)

        @contextlib.contextmanager
        def deleting(topic, leader, thread):
            syncs.hold(thread)
            first = len(syncs.callers)
            starts = pool.submit(calls.delete_records_of_all, leader, topic, range(count), 1)
            yield
            await_overlap(syncs, first, thread)
            check(not starts.done(), "the answer came before the syncs")
            syncs.release()
            check_equal(starts.result(), [1] * count, "the low watermarks")

        fill("followed", [2, 1])
        # This produce ends the waiting fetch, so the next fetch brings all new starts together.
        cluster[1].pause()
        calls.produce_to_all(cluster[2], "followed", count, batch, acks=1)
        with deleting("followed", cluster[2], "fetcher"):
            checkpoint = Path(cluster[2].directory, "log-start-offset-checkpoint")
            wait_until(lambda: checkpoint.exists() and "followed" in checkpoint.read_text(), "the leader's deletion")
            cluster[1].resume()
        fill("led", [1, 2])
        with deleting("led", cluster[1], "handler"):
            syncs.await_held()


def leader_changes_wait_for_no_sync_and_their_epochs_outlast_a_kill(site):
    """Broker 1 follows, leads and follows again. Only directories are synced with fsync."""
    with cluster_with_held_calls(site, 1, "fsync") as (controller, cluster, syncs):
        controller.create_topic("orders", [[2, 1]])
        cluster.produce("orders", [b"in epoch 0"])
        syncs.hold()
        for leader in 1, 2:
            controller.change_partition("orders", leader=leader)
            cluster.await_leader("orders", leader)
            cluster.produce("orders", [b"in a new epoch"])
        cluster[1].kill()
        syncs.release()
        cluster.start(cluster[1])
        cluster.await_isr("orders", {1, 2})
        controller.change_partition("orders", leader=1)
        cluster.await_leader("orders", 1)
        check_equal(cluster.end_offset("orders"), 3, "the end offset")
        check_equal([calls.epoch_end(cluster[1], "orders", epoch) for epoch in range(3)],
                    [(0, 1), (1, 2), (2, 3)], "the ends of the epochs")


def fetch_after_a_truncation_gets_no_dropped_batch_from_the_window(site):
    """The successor has the dropped batch's position and size, and arrives in a run too large for the window."""
    with (scripted_cluster(site, "gyred gyred", settings=NEVER_LAGS) as (controller, cluster),
          cluster[1].client() as client):
        controller.create_topic("orders", [[1, 2]])
        cluster.produce("orders", [b"committed"])
        cluster[2].kill()
        cluster.produce("orders", [b"lost"], acks=1)
        cluster[1].pause()
        controller.change_partition("orders", leader=2, isr=[2])
        cluster.start(cluster[2])
        cluster.produce("orders", [b"kept"])
        cluster.produce("orders", [b"x" * 10_000])
        cluster[1].resume()
        cluster.await_isr("orders", {1, 2})
        cluster.produce("orders", [b"small, so the segment uses the window again"])
        controller.change_partition("orders", leader=1)
        cluster.await_leader("orders", 1)
        wait_until(lambda: cluster.end_offset("orders") == 4, "the new leader's high watermark")
        [batch] = wire.split_batches(client.fetch("orders", 0, 1, max_bytes=1)[2])
        check_equal([value for _, _, value in batch.records()], [b"kept"], "the records at offset 1")


def begin_transaction(controller, cluster, client):
    """Writes offset 0 of orders-0, which broker 2 leads and broker 1 follows. Returns the fields of an abort."""
    controller.create_topic("__transaction_state", [[2]], {"cleanup.policy": "compact"})
    controller.create_topic("orders", [[2, 1]])
    controller.await_applied(*cluster.brokers)
    raw_clients.await_transaction_coordinator(client)
    producer = raw_clients.Producer(client, "writer").start()
    producer.write("orders")
    return dict(producer_id=producer.id, producer_epoch=producer.epoch, transaction_result=False,
                topics=[dict(name="orders", partition_indexes=[0])])


def begin_committed_read(client):
    """Returns a function that waits for the last stable offset, the batches' offsets and the aborts' first offsets."""
    topics = [dict(topic="orders", partitions=[dict(partition=0, fetch_offset=0, partition_max_bytes=1 << 20)])]
    answer = client.begin("Fetch", 12, isolation_level=1, rack_id="near", topics=topics)

    def result():
        read = succeeded(answer()["responses"][0]["partitions"][0])
        return (read["last_stable_offset"], [batch.base_offset for batch in wire.split_batches(read["records"])],
                [each["first_offset"] for each in read["aborted_transactions"]])
    return result


def abort_without_a_commit(controller, cluster, client):
    """Both brokers get the marker at offset 1. The request waits on `client`."""
    abort = begin_transaction(controller, cluster, client)
    controller.add_broker(3)  # This replica never fetches, so the high watermark stays at 1.
    controller.change_partition("orders", replicas=[2, 1, 3], isr=[2, 1, 3])
    controller.await_applied(*cluster.brokers)
    client.begin("WriteTxnMarkers", 1, markers=[abort])
    wait_until(lambda: len(list(wire.split_batches(cluster[1].stored_bytes("orders")))) == 2, "the marker's copy")


def restarted_follower_tells_of_an_abort_above_the_high_watermark(site):
    with (scripted_cluster(site, "gyred gyred", settings=NEVER_LAGS) as (controller, cluster),
          cluster[2].client() as marking):
        abort_without_a_commit(controller, cluster, marking)
        cluster[1].kill()
        cluster.start(cluster[1])
        controller.await_applied(cluster[1])
        with cluster[1].client() as client:
            wait_until(lambda: begin_committed_read(client)()[0] > 0, "the follower to learn the high watermark")
            check_equal(begin_committed_read(client)(), (1, [0], [0]), "the follower's answer")


def marker_that_outlasts_a_truncation_still_awaits_its_commit(site):
    with (scripted_cluster(site, "gyred gyred", settings=NEVER_LAGS) as (controller, cluster),
          cluster[2].client() as client, cluster[2].client() as marking):
        abort_without_a_commit(controller, cluster, marking)
        cluster[1].kill()
        cluster.produce("orders", [b"unreplicated"], acks=1)
        controller.change_partition("orders", leader=-1)
        cluster.start(cluster[1])
        controller.change_partition("orders", leader=1, isr=[1, 2, 3])
        cluster[2].await_log("orders-0: truncated from offset 3 to 2")
        check_equal(begin_committed_read(client)(), (0, [], []), "the follower's answer before the commit")
        controller.change_partition("orders", isr=[1, 2])
        wait_until(lambda: begin_committed_read(client)() == (2, [0, 1], [0]), "the follower to tell of the abort")


def read_that_a_truncation_overtakes_shows_no_aborted_record(site):
    """An unclean election takes a committed abort back, while the consumer's fetch waits for the disk."""
    with (cluster_with_held_calls(site, 2, "pread64") as (controller, cluster, reads),
          cluster[2].client() as client):
        abort = begin_transaction(controller, cluster, client)
        cluster[1].kill()
        controller.change_partition("orders", isr=[2])
        client.call("WriteTxnMarkers", 1, markers=[abort])
        controller.change_partition("orders", leader=1, isr=[1])
        controller.await_applied(cluster[2])
        reads.hold()
        overtaken = begin_committed_read(client)
        reads.await_held()
        reads.pass_later_calls()
        cluster.start(cluster[1])
        cluster[2].await_log("orders-0: truncated from offset 2 to 1")
        reads.release()
        check_equal(overtaken(), (0, [], []), "the answer to the overtaken fetch")

        cluster.await_isr("orders", {1, 2})
        cluster[1].call("WriteTxnMarkers", 1, markers=[abort | dict(transaction_result=True)])
        wait_until(lambda: begin_committed_read(client)() == (2, [0, 1], []), "the follower to forget the abort")


def damaged_batch_stops_only_its_partition(site):
    with scripted_cluster(site, "gyred gyred", flags=["--replica_ack=memory"]) as (controller, cluster):
        controller.create_topic("damaged", [[1]])
        controller.create_topic("sound", [[1, 2]], {"min.insync.replicas": 2})
        cluster.produce("damaged", [b"value"])
        segment = last_segment(cluster[1], "damaged")
        intact = segment.read_bytes()
        with segment.open("r+b", buffering=0) as file:
            file.write(intact.replace(b"value", b"VALUE"))
            controller.change_partition("damaged", replicas=[1, 2], leader=1)
            cluster[2].await_log("damaged-0 cannot follow broker 1: .*CRC.*check the leader's files")
            wait_until(lambda: cluster[2].metric(FAILED_PARTITIONS) == 1, "a failed partition")
            check(cluster[2].metric("gyre_follower_bad_answers_total") > 0, "no answer counts as bad")
            cluster.produce("sound", [b"value"])
            check_equal(cluster[2].stored_bytes("damaged"), b"", "the replica")
            file.seek(0)
            file.write(intact)
        cluster.await_isr("damaged", {1, 2})
        check_equal(cluster[2].metric(FAILED_PARTITIONS), 0, "the failed partitions")


def throttle_holds_a_new_replica_back_until_it_is_lifted(site):
    with scripted_cluster(site, "gyred gyred", settings=SMALL_FETCHES) as (controller, cluster):
        controller.set_configs(BROKER, 2, {"follower.replication.throttled.rate": 1})
        controller.create_topic("moved", [[1]], {"follower.replication.throttled.replicas": "0:2"})
        for _ in range(5):
            cluster.produce("moved", [b"x" * 1000])
        controller.change_partition("moved", replicas=[1, 2], leader=1)
        wait_until(lambda: cluster[2].metric("kafka_server_replicafetchermanager_maxlag") == 4, "a lag of 4")
        controller.create_topic("other", [[1, 2]], {"min.insync.replicas": 2})
        cluster.produce("other", [b"value"])
        check_equal(len(list(wire.split_batches(cluster[2].stored_bytes("moved")))), 1, "the copied batches")
        controller.set_configs(TOPIC, "moved", {"follower.replication.throttled.replicas": None})
        cluster.await_isr("moved", {1, 2})
        cluster.await_equal_replicas("moved")


def register(suite):
    suite.share(lambda site: site.cluster("java gyred", settings=SMALL_FETCHES),
                [tail_that_a_java_leader_lacks_is_truncated, new_replica_begins_at_the_log_start_of_a_java_leader])
    suite.add(killed_leader_drops_its_unreplicated_tail, damaged_batch_stops_only_its_partition,
              truncations_overlap_and_no_start_replays_their_records,
              new_replicas_begin_at_the_leaders_start_several_at_once,
              follower_reads_the_uncached_ends_of_several_logs_at_once,
              follower_rolls_logs_on_up_to_four_times_the_threads,
              deletions_of_records_overlap_on_a_leader_and_on_a_follower,
              empty_log_beyond_an_unclean_leaders_end_copies_that_leaders_records,
              empty_log_that_an_unclean_leader_has_passed_copies_that_leaders_records,
              log_that_diverges_below_its_start_copies_all_of_the_leaders_records,
              leader_changes_wait_for_no_sync_and_their_epochs_outlast_a_kill,
              fetch_after_a_truncation_gets_no_dropped_batch_from_the_window,
              restarted_follower_tells_of_an_abort_above_the_high_watermark,
              marker_that_outlasts_a_truncation_still_awaits_its_commit,
              read_that_a_truncation_overtakes_shows_no_aborted_record,
              throttle_holds_a_new_replica_back_until_it_is_lifted)

"""A gyred leads: for followers that the test plays, for other gyred, and for a Java broker."""
import contextlib

import kafka_wire as wire
from calls import succeeded, wait_until
from cluster.rig import BROKER, NOT_LEADER_OR_FOLLOWER, TOPIC
from cluster.scripted_controller import STALE_BROKER_EPOCH, scripted_cluster
from cluster.scripted_quorum import record
from coordinators.remote import PROGRAMS
from harness import check, check_equal, run_command
from installed import client_home

OFFSET_OUT_OF_RANGE, REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND = 1, 7, 19, 20
TOPIC_AUTHORIZATION_FAILED, UNKNOWN_LEADER_EPOCH, LEADER_NOT_AVAILABLE = 29, 75, 5
NEVER_LAGS = {"replica.lag.time.max.ms": 3_600_000}
REPLICA_MANAGER = "kafka_server_replicamanager_"
THROTTLED_BYTES = "kafka_server_leaderreplication_bytes_total"
BYTES_TO_CONSUMERS = 'kafka_server_brokertopicmetrics_bytesout_total{topic="orders"}'


class PlayedFollower:
    """Broker 2, whose fetches the test sends to the leader of orders-0."""

    def __init__(self, controller, client):
        self.controller, self.client = controller, client
        self.epoch = controller.add_broker(2)

    def fetch(self, offset, max_wait_ms=0, replica_id=2, broker_epoch=None, **fields):
        asked = dict(partition=0, fetch_offset=offset, partition_max_bytes=1 << 20, log_start_offset=0,
                     current_leader_epoch=self.controller.partitions["orders", 0]["leader_epoch"]) | fields
        self.answer = self.client.call(
            "Fetch", 18, replica_state=dict(replica_id=replica_id, replica_epoch=broker_epoch or self.epoch),
            max_wait_ms=max_wait_ms, min_bytes=1,
            topics=[dict(topic_id=self.controller.topic_ids["orders"], partitions=[asked])])
        return succeeded(self.answer)["responses"][0]["partitions"][0]


@contextlib.contextmanager
def played_follower(site, settings):
    with scripted_cluster(site, "gyred", settings=settings) as (controller, cluster), cluster[1].client() as client:
        follower = PlayedFollower(controller, client)
        controller.create_topic("orders", [[1, 2]])
        controller.await_applied(cluster[1])
        yield controller, cluster, follower


def begin_produce(client, timeout_ms=120_000):
    """Sends a record to orders-0 with acks=all. Returns a function that waits for the whole answer."""
    topics = [dict(name="orders", partition_data=[dict(index=0, records=wire.batch([(None, b"value")]))])]
    return client.begin("Produce", 12, acks=-1, timeout_ms=timeout_ms, topic_data=topics)


def produced(answer):
    return answer["responses"][0]["partition_responses"][0]


def acks_all_waits_for_the_follower_and_a_deposed_leader_names_its_successor(site):
    with played_follower(site, NEVER_LAGS) as (controller, cluster, follower), cluster[1].client() as producer:
        check_equal(produced(begin_produce(producer, 50)())["error_code"], REQUEST_TIMED_OUT, "the first error")
        check_equal(follower.fetch(0)["records"], cluster[1].stored_bytes("orders"), "the fetched bytes")
        check_equal(cluster.end_offset("orders"), 0, "the high watermark")
        answer = begin_produce(producer)
        check(follower.fetch(1, 120_000)["records"], "the waiting fetch got no records")
        follower.fetch(2)
        check_equal(succeeded(produced(answer()))["base_offset"], 1, "the acknowledged offset")

        answer = begin_produce(producer)
        follower.fetch(2, 120_000)
        controller.change_partition("orders", leader=2)
        refusal = answer()
        check_equal(produced(refusal)["error_code"], NOT_LEADER_OR_FOLLOWER, "the error of the deposed leader")
        check_equal(produced(refusal)["current_leader"]["leader_id"], 2, "the named leader")
        check_equal([node["node_id"] for node in refusal["node_endpoints"]], [2], "the named endpoints")

        controller.change_partition("orders", leader=1)
        controller.await_applied(cluster[1])
        check_equal(producer.list_offset("orders", 0, -1)[0], LEADER_NOT_AVAILABLE, "the new leader's answer")
        follower.fetch(3)
        check_equal(cluster.end_offset("orders"), 3, "the high watermark")


def false_claims_of_followers_move_nothing(site):
    with played_follower(site, NEVER_LAGS) as (controller, cluster, follower):
        cluster.produce("orders", [b"value"], acks=1)
        stranger_epoch = controller.add_broker(3)
        controller.await_applied(cluster[1])
        for reason, fields, error, line in (
                ("impossible_offset", dict(offset=2), OFFSET_OUT_OF_RANGE, "broker 2 claims the records below"),
                ("old_broker_epoch", dict(offset=1, broker_epoch=follower.epoch - 1), NOT_LEADER_OR_FOLLOWER,
                 "broker 2 fetches with broker epoch"),
                ("no_replica", dict(offset=1, replica_id=3, broker_epoch=stranger_epoch), UNKNOWN_LEADER_EPOCH,
                 "broker 3 has no replica")):
            check_equal(follower.fetch(**fields)["error_code"], error, f"the error for {reason}")
            check(cluster[1].metric(f'gyre_follower_fetches_refused_total{{reason="{reason}"}}'), reason)
            cluster[1].await_log(line)
        check_equal(cluster.end_offset("orders"), 0, "the high watermark")


def delete_first_record(leader, topic, timeout_ms):
    topics = [dict(name=topic, partitions=[dict(partition_index=0, offset=1)])]
    return leader.call("DeleteRecords", 2, topics=topics, timeout_ms=timeout_ms)["topics"][0]["partitions"][0]


def delete_records_waits_for_the_log_start_of_the_follower(site):
    with played_follower(site, NEVER_LAGS) as (_, cluster, follower):
        cluster.produce("orders", [b"value"], acks=1)
        wait_until(lambda: follower.fetch(1)["high_watermark"] == 1, "the commit")
        check_equal(delete_first_record(cluster[1], "orders", 50)["error_code"], REQUEST_TIMED_OUT, "the first error")
        check_equal(follower.fetch(1, log_start_offset=1)["log_start_offset"], 1, "the leader's log start")
        check_equal(succeeded(delete_first_record(cluster[1], "orders", 50))["low_watermark"], 1, "the low watermark")


def a_silent_follower_leaves_the_isr_although_the_controller_refuses_at_first(site):
    settings = {"replica.lag.time.max.ms": 400, "replica.fetch.wait.max.ms": 100}
    with played_follower(site, settings) as (controller, cluster, follower):
        leader = cluster[1]
        controller.change_partition("orders", isr=[1])  # The follower may have lagged already.
        wait_until(lambda: follower.fetch(0) and controller.partitions["orders", 0]["isr"] == [1, 2], "a full ISR")
        controller.set_configs(BROKER, "", {"min.insync.replicas": 2})
        controller.refuse("AlterPartition", STALE_BROKER_EPOCH)
        controller.await_applied(leader)
        with leader.client() as producer:
            answer = begin_produce(producer)
            leader.await_log(r"ISR from \[1,2\] to \[1\] was refused with STALE_BROKER_EPOCH")
            controller.intercept("AlterPartition", None)
            check_equal(produced(answer())["error_code"], NOT_ENOUGH_REPLICAS_AFTER_APPEND, "the first error")
            check_equal(produced(begin_produce(producer)())["error_code"], NOT_ENOUGH_REPLICAS, "the next error")
        cluster.await_isr("orders", {1})
        check_equal(cluster.end_offset("orders"), 0, "the high watermark")
        for name in ("underreplicatedpartitions", "underminisrpartitioncount", "isrshrinks_total",
                     "failedisrupdates_total"):
            check(leader.metric(REPLICA_MANAGER + name), f"{name} is 0")
        wait_until(lambda: follower.fetch(1)["high_watermark"] == 1, "the follower's return")
        [_, joined] = controller.requests("AlterPartition")[-1]["topics"][0]["partitions"][0]["new_isr_with_epochs"]
        check_equal(joined["broker_epoch"], follower.epoch, "the follower's epoch in AlterPartition")


def a_follower_needs_cluster_action_and_has_no_client_quota(site):
    settings = NEVER_LAGS | {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}

    def allow(resource_type, name, operation):
        controller.append(record("AccessControlEntryRecord", id=bytes([resource_type]) * 16, permission_type=3,
                                 resource_type=resource_type, resource_name=name, pattern_type=3,
                                 principal="User:ANONYMOUS", host="*", operation=operation))
        controller.await_applied(cluster[1])
    with played_follower(site, settings) as (controller, cluster, follower):
        allow(2, "orders", 2)  # everything on the topic
        cluster.produce("orders", [bytes(100_000)], acks=1)
        check_equal(follower.fetch(1)["error_code"], TOPIC_AUTHORIZATION_FAILED, "the error without the right")
        check_equal(cluster.end_offset("orders"), 0, "the high watermark")
        controller.append(record("ClientQuotaRecord", entity=[dict(entity_type="client-id", entity_name=None)],
                                 key="consumer_byte_rate", value=100.0))
        allow(4, "kafka-cluster", 9)  # CLUSTER_ACTION
        check(len(follower.fetch(0)["records"]) > 100_000, "the follower got no records")
        check_equal(follower.answer["throttle_time_ms"], 0, "the follower's throttle time")


def a_consumer_reads_from_the_replica_in_its_rack(site):
    # Only the leader's notice of the high watermark can end so long a wait of the follower in time.
    settings = NEVER_LAGS | {"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector",
                             "replica.fetch.wait.max.ms": 600_000, "replica.socket.timeout.ms": 900_000}
    with scripted_cluster(site, "gyred", settings=settings) as (controller, cluster):
        cluster.start(cluster.add_broker("gyred", {"broker.rack": "near"}))
        controller.create_topic("orders", [[1, 2]])
        for value in (b"one", b"two"):
            cluster.produce("orders", [value])
        _, out, _ = run_command([client_home("confluent-kafka") / "bin/python", PROGRAMS / "confluent_rack.py",
                                 cluster[1].address, "near", "orders", "2"])
        check_equal(out.split(), ["one", "two"], "the consumed values")
        check_equal(cluster[1].metric(BYTES_TO_CONSUMERS), 0, "the bytes that the leader gave to consumers")
        check(cluster[2].metric(BYTES_TO_CONSUMERS), "the follower served nothing")


# -- with Kafka's controller: brokers 1 and 3 are gyred, and broker 2 is Java --


def a_paused_java_follower_leaves_the_isr_and_returns(cluster):
    cluster.create_topic("paused", [[1, 2]])
    cluster.produce("paused", [b"copied"])
    cluster[2].pause()
    try:
        cluster.produce("paused", [b"acknowledged without the follower"])
        cluster.await_isr("paused", {1})
    finally:
        cluster[2].resume()
    cluster.await_isr("paused", {1, 2})
    cluster.await_equal_replicas("paused")
    check(cluster[1].metric(REPLICA_MANAGER + "isrexpands_total"), "no expansion was counted")


def both_kinds_of_followers_delete_records(cluster):
    cluster.create_topic("trimmed", [[1, 2, 3]])
    for value in (b"deleted", b"kept"):
        cluster.produce("trimmed", [value])
    check_equal(succeeded(delete_first_record(cluster.leader("trimmed"), "trimmed", 100_000))["low_watermark"], 1,
                "the low watermark")
    for follower in (cluster[2], cluster[3]):
        def has_deleted(follower=follower):
            topics = [dict(name="trimmed", partitions=[dict(partition_index=0, timestamp=-2)])]
            [topic] = follower.call("ListOffsets", 7, replica_id=-2, topics=topics)["topics"]
            return topic["partitions"][0]["offset"] == 1
        wait_until(has_deleted, f"{follower} to raise its log start")
        answer = follower.call("DescribeProducers", 0, topics=[dict(name="trimmed", partition_indexes=[0])])
        succeeded(answer["topics"][0]["partitions"][0])


def a_throttled_reassignment_ends_when_the_throttle_is_lifted(cluster):
    leader, batch_bytes = cluster[1], 100_000
    cluster.create_topic("moved", [[1]], {"leader.replication.throttled.replicas": "0:1"})
    for _ in range(5):
        cluster.produce("moved", [bytes(batch_bytes)])
    cluster.set_configs(BROKER, 1, {"leader.replication.throttled.rate": 100})
    leader.await_log("leader.replication.throttled.rate is now 100 bytes")
    cluster.reassign("moved", [3, 2])
    wait_until(lambda: leader.metric(THROTTLED_BYTES), "the first throttled batch")
    cluster.create_topic("unthrottled", [[1, 2, 3]])
    cluster.produce("unthrottled", [bytes(batch_bytes)])
    check(leader.metric(THROTTLED_BYTES) < 3 * batch_bytes, "the throttle held nothing back")
    check_equal(leader.metric(REPLICA_MANAGER + "reassigningpartitions"), 1, "the reassigning partitions")
    cluster.set_configs(BROKER, 1, {"leader.replication.throttled.rate": None})
    cluster.await_partition("moved", lambda state: state["replica_nodes"] == [3, 2], "its new replicas")
    wait_until(lambda: not leader.stored_bytes("moved"), "the old replica to go")
    cluster.reassign("moved", [1, 2])
    cluster.await_partition("moved", lambda state: state["replica_nodes"] == [1, 2], "its old leader back")
    cluster.await_equal_replicas("moved")
    check_equal(len(cluster.values("moved")), 5, "the count of records")


def an_eligible_replica_takes_over_and_an_unclean_leader_is_followed(cluster):
    cluster.create_topic("eligible", [[1, 3]], {"min.insync.replicas": 2})
    cluster.create_topic("unclean", [[1, 3]])
    for topic in ("eligible", "unclean"):
        cluster.produce(topic, [b"on both"])
    cluster[3].stop()
    for topic in ("eligible", "unclean"):
        cluster.await_isr(topic, {1})
        cluster.produce(topic, [b"on broker 1 alone"], acks=1)
    check_equal(cluster.values("eligible"), [b"on both"], "the visible records below min.insync.replicas")
    cluster[1].stop()
    cluster.set_configs(TOPIC, "unclean", {"unclean.leader.election.enable": "true"})
    cluster.start(cluster[3])
    for topic in ("eligible", "unclean"):
        cluster.await_leader(topic, 3)
        cluster.produce(topic, [b"on broker 3"], acks=1)
    cluster.start(cluster[1])
    for topic in ("eligible", "unclean"):
        cluster.await_isr(topic, {1, 3})
        cluster.await_equal_replicas(topic)
        wait_until(lambda topic=topic: cluster.values(topic) == [b"on both", b"on broker 3"], f"the records of {topic}")


def register(suite):
    suite.add(acks_all_waits_for_the_follower_and_a_deposed_leader_names_its_successor, quick=True)
    suite.add(false_claims_of_followers_move_nothing, delete_records_waits_for_the_log_start_of_the_follower,
              a_silent_follower_leaves_the_isr_although_the_controller_refuses_at_first,
              a_follower_needs_cluster_action_and_has_no_client_quota, a_consumer_reads_from_the_replica_in_its_rack)
    suite.share(lambda site: site.cluster("gyred java gyred"),
                [both_kinds_of_followers_delete_records,
                 a_throttled_reassignment_ends_when_the_throttle_is_lifted,
                 a_paused_java_follower_leaves_the_isr_and_returns,
                 an_eligible_replica_takes_over_and_an_unclean_leader_is_followed])

"""The meaning of the newest API versions. beside_kafka.py compares the same answers with Kafka's, but needs Java."""
import calls
import kafka_wire as wire
from harness import Gyred, check, check_equal
from messages import Client

INVALID_REQUEST, GROUP_ID_NOT_FOUND, UNKNOWN_TOPIC_ID, REBOOTSTRAP_REQUIRED = 42, 69, 100, 129


def commit(client, topic_id, offset):
    topics = [dict(topic_id=topic_id, partitions=[dict(committed_offset=offset)])]
    [topic] = client.call("OffsetCommit", 10, group_id="g", topics=topics)["topics"]
    return topic["topic_id"], topic["partitions"][0]["error_code"]


def committed(client, topic_id=None):
    """{topic id: (offset, error)} of one topic, or of all."""
    topics = topic_id and [dict(topic_id=topic_id, partition_indexes=[0])]
    [group] = client.call("OffsetFetch", 10, groups=[dict(group_id="g", topics=topics)])["groups"]
    return {topic["topic_id"]: (each["committed_offset"], each["error_code"])
            for topic in group["topics"] for each in topic["partitions"]}


def offsets_by_id_do_not_pass_to_a_new_topic_of_the_same_name(binary: str, scratch: str) -> None:
    with Gyred(binary, f"{scratch}/offsets-by-id") as server, Client(server.port) as client:
        old = calls.create_topic(client, "orders")
        calls.await_coordinator(client)
        check_equal(commit(client, old, 7), (old, 0), "the commit")
        check_equal(calls.committed(client, "g"), {0: 7}, "the offset by name")
        for wanted in (old, None):
            check_equal(committed(client, wanted), {old: (7, 0)}, "the offset by id")
        calls.succeeded(client.call("DeleteTopics", 5, topic_names=["orders"])["responses"][0])
        new = calls.create_topic(client, "orders")
        check_equal(commit(client, old, 8), (old, UNKNOWN_TOPIC_ID), "a commit for the deleted topic")
        check_equal(committed(client, old), {old: (-1, UNKNOWN_TOPIC_ID)}, "the offset of the deleted topic")
        check_equal(committed(client, new), {new: (-1, 0)}, "the offset of the new topic")
        check_equal(committed(client), {}, "all offsets")
        [result] = client.call("DeleteGroups", 3, groups_names=["absent"])["results"]
        check_equal(result["error_code"], GROUP_ID_NOT_FOUND, "the deletion of an unknown group")
        check(result["error_message"], "the refusal has no message")


def records_are_read_and_none_waits_for_an_upload(binary: str, scratch: str) -> None:
    with Gyred(binary, f"{scratch}/newest-reads") as server, Client(server.port) as client:
        topic_id = calls.create_topic(client, "orders")
        client.produce("orders", 0, wire.batch([(b"k", b"v")]))
        wanted = dict(topic_id=topic_id, partitions=[dict(partition_max_bytes=1000, high_watermark=0)])
        read = client.call("Fetch", 18, replica_state=dict(replica_id=-2), topics=[wanted])
        [batch] = wire.split_batches(read["responses"][0]["partitions"][0]["records"])
        check_equal(list(batch.records()), [(0, b"k", b"v")], "the fetched records")
        for version, error in ((10, wire.UNSUPPORTED_VERSION), (11, 0)):
            listed = client.call("ListOffsets", version, topics=[dict(name="orders", partitions=[dict(timestamp=-6)])])
            [partition] = listed["topics"][0]["partitions"]
            check_equal((partition["error_code"], partition["offset"]), (error, -1), f"ListOffsets {version}")


def a_client_that_expects_another_broker_is_sent_to_bootstrap(binary: str, scratch: str) -> None:
    with Gyred(binary, f"{scratch}/misrouted") as server, Client(server.port) as client:
        own = client.call("Metadata", 2)["cluster_id"]
        for cluster_id, node_id, error in ((None, -1, 0), (own, 1, 0), (own, 2, REBOOTSTRAP_REQUIRED),
                                           ("other", 1, REBOOTSTRAP_REQUIRED), (own, -1, INVALID_REQUEST),
                                           (None, 1, INVALID_REQUEST)):
            answer = client.call("ApiVersions", 5, client_software_name="test", client_software_version="1",
                                 cluster_id=cluster_id, node_id=node_id)
            check_equal((answer["error_code"], bool(answer["api_keys"])), (error, not error),
                        f"the answer for node {node_id} of cluster {cluster_id}")


ALL = [offsets_by_id_do_not_pass_to_a_new_topic_of_the_same_name, records_are_read_and_none_waits_for_an_upload,
       a_client_that_expects_another_broker_is_sent_to_bootstrap]

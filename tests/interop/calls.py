"""Requests that several tests and benchmarks send through a messages.Client."""
import collections
import subprocess
import time

import kafka_wire as wire
from messages import Codec

MEMBER_ID_REQUIRED = 79
LONG_TIMEOUT_MS = 1_800_000  # The longest session that a broker allows by default.


def wait_until(condition, what, seconds=180, pause=0.05):
    """Returns the first true result of `condition`. The limit only ends a test that hangs."""
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {seconds} s for {what}")
        time.sleep(pause)
    return result


def succeeded(answer):
    if answer["error_code"]:
        raise AssertionError(f"the broker refused a request: {answer}")
    return answer


def await_topic(client, topic, partitions):
    wait_until(lambda: not any(client.list_offset(topic, p, -1)[0] for p in range(partitions)), f"leaders of {topic}")


def create_topic(client, topic, partitions=1, configs=None):
    """Returns the topic's id once the partitions are served."""
    request = dict(name=topic, num_partitions=partitions, replication_factor=1,
                   configs=[dict(name=name, value=value) for name, value in (configs or {}).items()])
    created = succeeded(client.call("CreateTopics", 7, topics=[request])["topics"][0])
    await_topic(client, topic, partitions)
    return created["topic_id"]


def try_produce_to_all(client, topic, partitions, batch, acks=-1):
    """One request with `batch` for every partition. Returns the partitions' answers."""
    data = dict(name=topic, partition_data=[dict(index=n, records=batch) for n in range(partitions)])
    answer = client.call("Produce", 9, transactional_id=None, acks=acks, timeout_ms=60000, topic_data=[data])
    return answer["responses"][0]["partition_responses"]


def produce_to_all(client, topic, partitions, batch, acks=-1):
    """Returns the set of the base offsets."""
    return {succeeded(each)["base_offset"] for each in try_produce_to_all(client, topic, partitions, batch, acks)}


def end_offsets(client, topic, partitions):
    return offsets_at(client, topic, partitions, time_ms=-1)


def offsets_at(client, topic, partitions, time_ms):
    """A partition that the broker does not serve has the offset -1."""
    wanted = dict(name=topic, partitions=[dict(partition_index=n, timestamp=time_ms) for n in range(partitions)])
    answer = client.call("ListOffsets", 1, replica_id=-1, topics=[wanted])
    return dict(sorted((each["partition_index"], each["offset"]) for each in answer["topics"][0]["partitions"]))


def await_end_offsets(client, topic, partitions, offset):
    wait_until(lambda: set(end_offsets(client, topic, partitions).values()) == {offset},
               f"every partition of {topic} to end at {offset}", pause=0.01)


def epoch_end(client, topic, epoch, partition=0):
    """The highest leader epoch up to `epoch` that the leader knows, and the offset at which that epoch ends."""
    wanted = dict(topic=topic, partitions=[dict(partition=partition, current_leader_epoch=-1, leader_epoch=epoch)])
    answer = client.call("OffsetForLeaderEpoch", 4, replica_id=-1, topics=[wanted])
    found = succeeded(answer["topics"][0]["partitions"][0])
    return found["leader_epoch"], found["end_offset"]


def stored_values(port, topic):
    """The values of each partition, which must be single words. kcat reads them, since it knows every codec."""
    values = collections.defaultdict(list)
    command = ["kcat", "-b", f"127.0.0.1:{port}", "-C", "-q", "-e", "-t", topic, "-f", "%p %s\n"]
    for partition, value in map(str.split, subprocess.check_output(command, text=True, timeout=180).splitlines()):
        values[int(partition)].append(value)
    return values


def delete_records(client, topic, offset=-1, partition=0):
    """Deletes the records below `offset`, by default all. Returns the log's new start."""
    return delete_records_of_all(client, topic, [partition], offset)[0]


def delete_records_of_all(client, topic, indexes, offset):
    wanted = dict(name=topic, partitions=[dict(partition_index=index, offset=offset) for index in indexes])
    answer = client.call("DeleteRecords", 2, timeout_ms=60_000, topics=[wanted])
    return [succeeded(each)["low_watermark"] for each in answer["topics"][0]["partitions"]]


def await_coordinator(client):
    """Waits until every partition of __consumer_offsets is loaded, if there are no more than 50."""
    groups = [chr(ord("A") + n) for n in range(50)]  # Their hash codes are consecutive.

    def loaded():
        found = client.call("FindCoordinator", 4, coordinator_keys=groups)["coordinators"]
        fetched = client.call("OffsetFetch", 8, groups=[dict(group_id=group) for group in groups])["groups"]
        return not any(each["error_code"] for each in found + fetched)
    wait_until(loaded, "the group coordinator", pause=0.01)


def new_producer_id(client):
    def granted():  # Kafka refuses while it reserves a block of ids.
        answer = client.call("InitProducerId", 4, transactional_id=None)
        return answer["error_code"] == 0 and answer
    return wait_until(granted, "a producer id")["producer_id"]


def subscription(*topics):
    return wire.int16(0) + Codec("ConsumerProtocolSubscription", 0).encode(dict(topics=topics))


def assignment(topic, partitions):
    assigned = [dict(topic=topic, partitions=partitions)]
    return wire.int16(0) + Codec("ConsumerProtocolAssignment", 0).encode(dict(assigned_partitions=assigned))


def assigned_partitions(member):
    """The partitions of a member in an answer to DescribeGroups."""
    reader = wire.Reader(member["member_assignment"])
    topics = Codec("ConsumerProtocolAssignment", reader.int16()).decode(reader)["assigned_partitions"]
    return sorted(partition for topic in topics for partition in topic["partitions"])


def describe_group(client, group):
    return client.call("DescribeGroups", 5, groups=[group])["groups"][0]


def join_fields(group, topic, **changes):
    """A consumer's JoinGroup, with timeouts that never end during a test."""
    return dict(group_id=group, session_timeout_ms=LONG_TIMEOUT_MS, rebalance_timeout_ms=LONG_TIMEOUT_MS,
                protocol_type="consumer", protocols=[dict(name="range", metadata=subscription(topic))]) | changes


def membership(group, joined):
    """The fields that name a member in SyncGroup and Heartbeat, from the answer to its JoinGroup."""
    return dict(group_id=group, member_id=joined["member_id"], generation_id=joined["generation_id"])


def join_alone(client, group, topic, **changes):
    """Makes a stable group whose only member owns partition 0; returns the membership."""
    request = join_fields(group, topic, **changes)
    joined = client.call("JoinGroup", 5, **request)
    if joined["error_code"] == MEMBER_ID_REQUIRED:
        joined = client.call("JoinGroup", 5, **request, member_id=joined["member_id"])
    member = membership(group, succeeded(joined))
    share = dict(member_id=member["member_id"], assignment=assignment(topic, [0]))
    succeeded(client.call("SyncGroup", 3, **member, assignments=[share]))
    return member


def commit_fields(topic, offsets, group_id, generation_id=-1, metadata="", leader_epoch=-1, **others):
    """An OffsetCommit of {partition: offset}; a membership fits as keyword arguments."""
    partitions = [dict(partition_index=partition, committed_offset=offset, committed_metadata=metadata,
                       committed_leader_epoch=leader_epoch) for partition, offset in offsets.items()]
    return dict(group_id=group_id, generation_id_or_member_epoch=generation_id,
                topics=[dict(name=topic, partitions=partitions)], **others)


def commit(client, topic, offsets, **fields):
    answer = client.call("OffsetCommit", 8, **commit_fields(topic, offsets, **fields))
    for partition in answer["topics"][0]["partitions"]:
        succeeded(partition)


def committed(client, group):
    """{partition: offset} of a group that reads one topic."""
    topics = succeeded(client.call("OffsetFetch", 7, group_id=group, topics=None))["topics"]
    return {each["partition_index"]: each["committed_offset"] for topic in topics for each in topic["partitions"]}

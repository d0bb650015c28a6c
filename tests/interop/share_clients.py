"""A member of a share group that sends one request at a time, in the manner of raw_clients.py."""
import base64

import calls
import kafka_wire as wire
from raw_clients import LEAVE, TIME_MS

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)  # types of acknowledgements
OPEN, CLOSE = 0, -1  # session epochs
BATCH_OPTIMIZED, RECORD_LIMIT = 0, 1  # acquire modes
GROUP_MAX_SIZE_REACHED, INVALID_RECORD_STATE = 81, 121
SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH, SHARE_SESSION_LIMIT_REACHED = 122, 123, 133
GROUP_RESOURCE, SHARE_KEYS = 32, 2
EARLIEST = {"share.auto.offset.reset": "earliest"}
NO_RECORDS = dict(max_wait_ms=0, min_bytes=0, max_bytes=0, max_records=0)
SHORTEST_LOCK_MS, LONGEST_LOCK_MS = 1000, 3_600_000
# Broker settings for members that never heartbeat unasked: only a group's own config lets a lock end.
SETTINGS = {"share.coordinator.state.topic.num.partitions": 3, "group.share.assignment.interval.ms": 0,
            "group.share.session.timeout.ms": calls.LONG_TIMEOUT_MS,
            "group.share.max.session.timeout.ms": calls.LONG_TIMEOUT_MS,
            "group.share.record.lock.duration.ms": LONGEST_LOCK_MS,
            "group.share.max.record.lock.duration.ms": LONGEST_LOCK_MS,
            "group.share.min.record.lock.duration.ms": SHORTEST_LOCK_MS}


def state_key(group, topic_id, partition):
    """The key for FindCoordinator."""
    return f"{group}:{base64.urlsafe_b64encode(topic_id).decode().rstrip('=')}:{partition}"


def await_share_coordinator(client):
    """Waits until every partition of __share_group_state is loaded, if there are no more than 10."""
    [topic, *_] = client.call("Metadata", 12, topics=None)["topics"]
    wanted = [dict(topic_id=topic["topic_id"], partitions=[dict(partition=0)])]

    def is_loaded(group):
        key = state_key(group, topic["topic_id"], 0)
        found = client.call("FindCoordinator", 6, key_type=SHARE_KEYS, coordinator_keys=[key])
        if found["coordinators"][0]["error_code"]:
            return False
        [result] = client.call("ReadShareGroupStateSummary", 1, group_id=group, topics=wanted)["results"]
        return not result["partitions"][0]["error_code"]
    calls.wait_until(lambda: all(map(is_loaded, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")), "the share coordinator", pause=0.02)


def configure(client, group, configs):
    """Returns once the broker has applied the configs."""
    resource = dict(resource_type=GROUP_RESOURCE, resource_name=group)
    wanted = {name: str(value) for name, value in configs.items()}
    change = resource | dict(configs=[dict(name=name, value=value) for name, value in wanted.items()])
    calls.succeeded(client.call("IncrementalAlterConfigs", 1, resources=[change])["responses"][0])

    def is_applied():
        [result] = client.call("DescribeConfigs", 4, resources=[resource | dict(configuration_keys=None)])["results"]
        return wanted.items() <= {each["name"]: each["value"] for each in result["configs"]}.items()
    calls.wait_until(is_applied, f"the configs of {group}", pause=0.005)


def append(client, topic, *counts, partition=0):
    """Appends a batch of each count of records. A record's value is its offset."""
    for count in counts:
        first = client.list_offset(topic, partition, -1)[2]
        batch = wire.batch([(b"key", b"%d" % offset) for offset in range(first, first + count)], timestamp=TIME_MS)
        if (answer := client.produce(topic, partition, batch)) != (0, first):
            raise AssertionError(f"Produce to {topic} at {first} was answered with {answer}")


def describe(client, group):
    return client.call("ShareGroupDescribe", 1, group_ids=[group])["groups"][0]


def offsets(client, group):
    """{partition: (start offset, lag)} of a group that reads one topic."""
    [answer] = client.call("DescribeShareGroupOffsets", 1, groups=[dict(group_id=group, topics=None)])["groups"]
    return {each["partition_index"]: (each["start_offset"], each["lag"])
            for topic in answer["topics"] for each in topic["partitions"]}


def partitions_of(answer):
    return [each for topic in calls.succeeded(answer)["responses"] for each in topic["partitions"]]


def acquired(answer):
    """{offset: delivery count} in a ShareFetch's answer for one partition."""
    return {offset: each["delivery_count"] for partition in partitions_of(answer)
            for each in calls.succeeded(partition)["acquired_records"]
            for offset in range(each["first_offset"], each["last_offset"] + 1)}


class ShareMember:
    """Reads one topic. A range to acknowledge is (first offset, last offset, type...)."""

    def __init__(self, client, group, name, topic, topic_id, ask=None):
        self.client, self.group, self.name, self.topic, self.topic_id = client, group, name, topic, topic_id
        self._recording_ask = ask
        self.epoch, self.session_epoch, self.assigned = 0, OPEN, []

    def ask(self, api, version, **fields):
        fields = dict(group_id=self.group, member_id=self.name) | fields
        return (self._recording_ask or self.client.call)(api, version, **fields)

    def unrecorded(self, method, *arguments, **changes):
        """Runs a step whose count or answers depend on timing."""
        ask, self._recording_ask = self._recording_ask, None
        try:
            return method(*arguments, **changes)
        finally:
            self._recording_ask = ask

    def partitions(self):
        return sorted(partition for topic in self.assigned for partition in topic["partitions"])

    def heartbeat(self, **changes):
        answer = self.ask("ShareGroupHeartbeat", 1, **dict(member_epoch=self.epoch) | changes)
        if not answer["error_code"]:
            self.epoch = answer["member_epoch"]
            if answer["assignment"] is not None:
                self.assigned = answer["assignment"]["topic_partitions"]
        return answer

    def join(self, **changes):
        return self.heartbeat(**dict(member_epoch=0, subscribed_topic_names=[self.topic]) | changes)

    def leave(self):
        return self.heartbeat(member_epoch=LEAVE)

    def await_partitions(self, count=1):
        """A partition is assigned only after the share coordinator has stored its state."""
        calls.wait_until(lambda: calls.succeeded(self.unrecorded(self.heartbeat)) and len(self.partitions()) == count,
                         f"{count} partitions for {self.name} of {self.group}", pause=0.01)
        return self

    def enter(self, count=1):
        calls.succeeded(self.unrecorded(self.join))
        return self.await_partitions(count)

    def topics(self, ranges=(), partitions=(0,)):
        batches = [dict(first_offset=first, last_offset=last, acknowledge_types=types)
                   for first, last, *types in ranges]
        return [dict(topic_id=self.topic_id,
                     partitions=[dict(partition_index=each, acknowledgement_batches=batches) for each in partitions])]

    def _ask_in_session(self, api, version, fields):
        fields = dict(share_session_epoch=self.session_epoch) | fields
        answer = self.ask(api, version, **fields)
        if not answer["error_code"]:
            self.session_epoch = fields["share_session_epoch"] + 1
        return answer

    def fetch(self, *ranges, version=2, partitions=(0,), **changes):
        """Waits for records."""
        fields = dict(max_wait_ms=60_000, min_bytes=1, max_records=500, batch_size=500,
                      topics=self.topics(ranges, partitions))
        return self._ask_in_session("ShareFetch", version, fields | changes)

    def poll(self, *ranges, **changes):
        """A fetch that expects no records."""
        return self.fetch(*ranges, max_wait_ms=0, **changes)

    def acknowledge(self, *ranges, version=2, partitions=(0,), **changes):
        return self._ask_in_session("ShareAcknowledge", version, dict(topics=self.topics(ranges, partitions)) | changes)

    def close(self, *ranges):
        return self.acknowledge(*ranges, share_session_epoch=CLOSE, **({} if ranges else dict(topics=[])))

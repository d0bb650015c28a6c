"""Conversations about the streams groups of KIP-1071: topologies, their topics, and the tasks of members."""
import calls
import kafka_wire as wire
import raw_clients
from raw_clients import LEAVE, LEAVE_FOR_A_WHILE
from streams_clients import MISSING_INTERNAL_TOPICS, ROLES, StreamsMember, counting_topology, tasks_in

from answers import configs, groups
from answers.consumer_groups import GROUP, SAFE_DOWNGRADE, UPGRADE
from answers.offsets import delete_offsets

NO_TASKS = dict.fromkeys(ROLES)
AT_ONCE = {"initial.rebalance.delay.ms": 0, "assignment.interval.ms": 0, "num.standby.replicas": 0}


def comparable(value, field=""):
    """Two assignors may give a member different tasks, but must give it as many."""
    if field in ROLES and value is not None:
        return len(tasks_in(value))
    if field in ("active_partitions", "standby_partitions"):
        return sorted((each["topic"], len(each["partitions"])) for each in value)
    if field in ("partitions_by_user_endpoint", "client_tags", "task_offsets", "task_end_offsets") and value:
        return sorted((comparable(each) for each in value), key=str)
    if isinstance(value, dict):
        return {name: comparable(each, name) for name, each in value.items() if name != "endpoint_information_epoch"}
    return [comparable(each) for each in value] if isinstance(value, list) else value


class RecordingClient:
    """Records one member's heartbeats, and returns the broker's epoch of endpoints, which only the broker reads."""

    def __init__(self, talk, version, fields):
        self.talk, self.version, self.fields = talk, version, fields

    def call(self, api, _, **fields):
        answer = self.talk.client.call(api, self.version, **self.fields | fields)
        self.talk.note(api, self.version, comparable(answer))
        if not answer["error_code"]:
            self.fields["endpoint_information_epoch"] = answer["endpoint_information_epoch"]
        return answer


def configure(talk, settings=None, group=None):
    changes = [(configs.SET, f"streams.{name}", str(value)) for name, value in (AT_ONCE | (settings or {})).items()]
    configs.alter(talk, configs.resource(GROUP, group or talk.name), *changes)


def reading(topic, **fields):
    return dict(subtopologies=[dict(subtopology_id="0", source_topics=[topic]) | fields])


def new_member(talk, name, topology=None, group=None, version=1, **fields):
    """Every heartbeat of the member has `fields`."""
    return StreamsMember(RecordingClient(talk, version, fields), group or talk.name, name,
                         topology or reading(talk.name))


def describe(talk, *names, version=1):
    answer = talk.client.call("StreamsGroupDescribe", version, group_ids=names or [talk.name],
                              include_authorized_operations=True, include_topology_description=True)
    talk.note("StreamsGroupDescribe", version, comparable(answer))


def take_turns(talk, *members):
    for member in members * 3:
        member.heartbeat()
    describe(talk)


def a_streams_member_in_every_version(talk):
    talk.topic(partitions=3)
    for version in range(2):
        member = new_member(talk, "a", group=f"{talk.name}-{version}", version=version)
        configure(talk, {"rack.aware.assignment.tags": "zone,row", "acceptable.recovery.lag": 7}, member.group)
        member.join(rack_id="north", client_tags=[dict(key="zone", value="1"), dict(key="hall", value="2")])
        position = [dict(subtopology_id="0", partition=1, offset=5)]
        member.heartbeat(task_offsets=position, task_end_offsets=position)
        member.heartbeat(task_offsets=[], **NO_TASKS)
        describe(talk, member.group, version=version)
        groups.describe(talk, member.group)
        talk.ask("ConsumerGroupDescribe", 1, group_ids=[member.group])
        talk.ask("StreamsGroupTopologyDescriptionUpdate", 0, group_id=member.group, member_id="a")
        for types in (["streams"], ["consumer"]):
            talk.ask_for_own("ListGroups", 5, "groups", "group_id", types_filter=types)
        talk.ask("DeleteGroups", 2, groups_names=[member.group])
        for _ in range(2):
            member.heartbeat(member_epoch=LEAVE)
        describe(talk, member.group, version=version)
        talk.ask("DeleteGroups", 2, groups_names=[member.group])
        describe(talk, member.group, "", version=version)


def refused_streams_heartbeats(talk):
    topic, _ = talk.topic()
    configure(talk)

    def task(subtopology, partition):
        return [dict(subtopology_id=subtopology, partitions=[partition])]
    for wrong in (dict(group_id=""), dict(member_id=""), dict(instance_id=""), dict(rack_id=" "), dict(member_epoch=1),
                  dict(rebalance_timeout_ms=-1), dict(topology=None), dict(standby_tasks=None),
                  dict(active_tasks=task("0", 0))):
        new_member(talk, "a").join(**wrong)
    for wrong in (reading("__consumer_offsets"), reading("no name"), reading(topic, source_topic_regex=["a.*"]),
                  reading(topic, state_changelog_topics=[dict(name=f"{topic}-log", partitions=1)]),
                  reading(topic, repartition_source_topics=[dict(name=f"{topic}-unwritten")]),
                  reading(topic, source_topics=[])):
        new_member(talk, "a", wrong).join()
    for epoch in (1, LEAVE, LEAVE_FOR_A_WHILE, -3):
        new_member(talk, "a").heartbeat(member_epoch=epoch)
    describe(talk)
    member = new_member(talk, "a")
    member.join()
    for wrong in (dict(member_id="stranger"), dict(member_epoch=member.epoch + 1), dict(member_epoch=member.epoch - 1),
                  dict(instance_id="stranger"), dict(member_id="stranger", member_epoch=LEAVE),
                  dict(topology=member.topology), dict(warmup_tasks=None), dict(active_tasks=task("0", 1)),
                  dict(standby_tasks=task("0", -1)), dict(warmup_tasks=task("1", 0))):
        member.heartbeat(**wrong)
    for name in "bcd":  # The last member finds the group full.
        new_member(talk, name).join()
    describe(talk)


def a_topology_cannot_change(talk):
    topic, _ = talk.topic()
    configure(talk)
    first = new_member(talk, "a", reading(topic) | dict(epoch=2))
    first.join()
    for epoch in (3, 2, 1):
        new_member(talk, "b", reading("other") | dict(epoch=epoch)).join()
    describe(talk)
    for name in "ab":
        first.heartbeat(member_id=name, member_epoch=LEAVE)
    first.join(topology=reading(topic) | dict(epoch=3))
    talk.ask("DeleteGroups", 2, groups_names=[talk.name])
    first.join(topology=reading(topic) | dict(epoch=3))


def a_streams_group_follows_its_topics(talk):
    configure(talk)
    member = new_member(talk, "a", counting_topology(talk.name))
    member.join()
    describe(talk)
    topic, _ = talk.topic(partitions=2)
    member.heartbeat()
    assert MISSING_INTERNAL_TOPICS in member.status
    internal = [dict(name=f"{topic}-{kind}") for kind in ("repartition", "changelog")]
    calls.wait_until(lambda: not any(each["error_code"] for each in talk.client.call(
        "Metadata", 12, topics=internal, allow_auto_topic_creation=False)["topics"]), "the internal topics")
    talk.settle()
    configs.describe(talk, configs.resource(configs.TOPIC, f"{topic}-changelog"), ["cleanup.policy"])
    take_turns(talk, member)
    talk.change("CreatePartitions", 3, timeout_ms=60000, topics=[dict(name=topic, count=3, assignments=None)])
    take_turns(talk, member)
    talk.change("DeleteTopics", 5, topic_names=[topic], timeout_ms=60000)
    take_turns(talk, member)


def tasks_move_between_members(talk):
    (topic, _), (log, _) = talk.topic(partitions=6), talk.topic("-log", partitions=6)
    configure(talk)
    first, second, third = (new_member(talk, name, reading(topic, state_changelog_topics=[dict(name=log)]))
                            for name in "abc")
    first.join()
    everything = first.tasks
    second.join()
    describe(talk)
    first.heartbeat()
    second.heartbeat()
    first.heartbeat(**everything)  # The member has not let go yet.
    first.heartbeat(**NO_TASKS)
    describe(talk)
    previous = first.epoch
    first.heartbeat()
    for tasks in (first.tasks, NO_TASKS, everything):  # The answer was lost.
        first.heartbeat(member_epoch=previous, **tasks)
    take_turns(talk, second, first)
    configure(talk, {"num.standby.replicas": 1})
    take_turns(talk, first, second)
    first.join()
    second.heartbeat(member_epoch=LEAVE)
    take_turns(talk, first)
    third.join(process_id="a")  # One process has no use for a standby task.
    take_turns(talk, first, third)
    third.heartbeat(process_id="c")
    take_turns(talk, first, third)


def assignments_are_put_off(talk):
    talk.topic(partitions=2)
    for group, settings in ((talk.name, {"initial.rebalance.delay.ms": 600000}),
                            (f"{talk.name}-interval", {"assignment.interval.ms": 15000})):
        configure(talk, settings, group)
        for name in "ab":
            new_member(talk, name, group=group).join()
        describe(talk, group)


def members_learn_of_endpoints(talk):
    (topic, _), (small, _) = talk.topic(partitions=2), talk.topic("-small")
    configure(talk)
    first, second = (new_member(talk, name, reading(topic, source_topics=[topic, small])) for name in "ab")
    first.join(user_endpoint=dict(host="one", port=50000))
    first.heartbeat(user_endpoint=dict(host="one", port=80))
    first.heartbeat()
    first.heartbeat(endpoint_information_epoch=-1)
    describe(talk)
    first.join()
    second.join()


def a_member_shuts_the_application_down(talk):
    talk.topic(partitions=2)
    configure(talk)
    first, second = new_member(talk, "a"), new_member(talk, "b")
    first.join()
    second.join()
    first.heartbeat(member_epoch=LEAVE, shutdown_application=True)
    second.heartbeat()
    second.heartbeat(member_epoch=LEAVE)
    first.join()
    first.heartbeat(shutdown_application=True)


def static_streams_members(talk):
    talk.topic(partitions=2)
    configure(talk)
    old, other, new = (new_member(talk, name, instance_id=host) for name, host in ("a1", "b2", "c1"))
    old.join()
    other.join()
    take_turns(talk, old, other)
    new.join()
    for epoch in (old.epoch, LEAVE, LEAVE_FOR_A_WHILE):
        new.heartbeat(member_epoch=epoch)
    epoch = old.epoch
    old.heartbeat(member_epoch=LEAVE_FOR_A_WHILE)
    take_turns(talk, other)
    new.join(process_id="a", rebalance_timeout_ms=70000)
    old.heartbeat(member_epoch=epoch)
    take_turns(talk, new, other)
    new.heartbeat(rack_id="south")
    new.heartbeat(member_epoch=LEAVE)
    take_turns(talk, other)


def offsets_of_tasks(talk):
    (topic, _), (idle, _) = talk.topic(partitions=2), talk.topic("-idle")
    configure(talk)
    first, second = new_member(talk, "a"), new_member(talk, "b")
    first.join()
    second.join()
    take_turns(talk, first, second)
    (_, kept), (_, moved) = (tasks_in(member.tasks["active_tasks"])[0] for member in (first, second))
    for member_id, epoch in (("a", first.epoch), ("a", first.epoch - 1), ("a", first.epoch + 1), ("b", first.epoch - 1),
                             ("stranger", first.epoch), ("", -1)):
        for version, name, partition in ((8, topic, kept), (9, topic, kept), (9, topic, moved), (9, idle, 0)):
            fields = calls.commit_fields(name, {partition: 1}, talk.name, epoch, member_id=member_id)
            answer = talk.client.call("OffsetCommit", version, **fields)["topics"][0]["partitions"][0]
            talk.note("OffsetCommit", version, dict(error_code=answer["error_code"]))
        talk.ask("OffsetFetch", 9,
                 groups=[dict(group_id=talk.name, member_id=member_id or None, member_epoch=epoch, topics=None)])
    delete_offsets(talk, talk.name, {topic: [0], idle: [0]})


def streams_and_classic_groups_replace_each_other_when_empty(talk):
    topic, _ = talk.topic()
    configure(talk)
    member, consumer = new_member(talk, "a"), raw_clients.Member(talk.client, talk.name, "c", talk.ask,
                                                                 subscribed_topic_names=[topic])
    classic = calls.join_alone(talk.client, talk.name, topic)
    calls.commit(talk.client, topic, {0: 1}, **classic)
    member.join()
    describe(talk)
    talk.ask("LeaveGroup", 2, group_id=talk.name, member_id=classic["member_id"])
    member.join()
    groups.join(talk, talk.name)
    talk.ask("Heartbeat", 4, **classic)
    consumer.join()
    member.heartbeat(member_epoch=LEAVE)
    consumer.join()
    calls.join_alone(talk.client, talk.name, topic)
    talk.ask_for_own("ListGroups", 5, "groups", "group_id")
    talk.ask("OffsetFetch", 7, group_id=talk.name, topics=None)


def note_stored_records(talk):
    """Records the bytes of the latest value of each of the group's keys, without the hash of topics and the time."""
    topic = talk.client.call("Metadata", 12, topics=[dict(name="__consumer_offsets")])["topics"][0]
    java_hash = sum(byte * 31 ** power for power, byte in enumerate(reversed(talk.name.encode())))
    partition = abs((java_hash + 2 ** 31) % 2 ** 32 - 2 ** 31) % len(topic["partitions"])
    query = dict(topic=topic["name"], partitions=[dict(partition=partition, partition_max_bytes=1 << 26)])
    stored = talk.client.call("Fetch", 12, topics=[query])["responses"][0]["partitions"][0]["records"]
    group, latest = wire.int16(len(talk.name)) + talk.name.encode(), {}
    for _, key, value in (each for batch in wire.split_batches(stored) for each in batch.records()):
        if key[2:].startswith(group):
            compared = value and {17: value[:6] + value[14:], 20: value[:6]}.get(key[1], value)
            latest[f"record {key[1]} {key[2 + len(group):]}"] = compared
    assert len(latest) >= 6, latest
    talk.note("Fetch", 12, latest)


def streams_records_have_the_same_bytes(talk):
    (topic, _), (log, _) = talk.topic(partitions=2), talk.topic("-log", partitions=2)
    configure(talk, {"num.standby.replicas": 1, "rack.aware.assignment.tags": "zone"})
    changelog = dict(name=log, replication_factor=1, topic_configs=[dict(key="segment.ms", value="60000")])
    topology = reading(topic, state_changelog_topics=[changelog], copartition_groups=[dict(source_topics=[0])])
    first, second = new_member(talk, "a", topology, instance_id="host"), new_member(talk, "b", topology)
    first.join(rack_id="north", client_tags=[dict(key="zone", value="1"), dict(key="hall", value="2")],
               user_endpoint=dict(host="one", port=50000))
    note_stored_records(talk)
    second.join(endpoint_information_epoch=-1)
    first.heartbeat()
    note_stored_records(talk)
    first.heartbeat(member_epoch=LEAVE_FOR_A_WHILE)
    second.heartbeat(member_epoch=LEAVE)
    note_stored_records(talk)
    first.heartbeat(member_epoch=LEAVE)
    talk.ask("DeleteGroups", 2, groups_names=[talk.name])
    note_stored_records(talk)


def streams_groups_are_switched_off(talk):
    def update(level, kind):
        talk.change("UpdateFeatures", 2,
                    feature_updates=[dict(feature="streams.version", max_version_level=level, upgrade_type=kind)])
    try:
        update(0, SAFE_DOWNGRADE)
        new_member(talk, "a").join()
        describe(talk)
    finally:
        update(1, UPGRADE)


ALL = [a_streams_member_in_every_version, refused_streams_heartbeats, a_topology_cannot_change,
       a_streams_group_follows_its_topics, tasks_move_between_members, assignments_are_put_off,
       members_learn_of_endpoints, a_member_shuts_the_application_down, static_streams_members, offsets_of_tasks,
       streams_and_classic_groups_replace_each_other_when_empty, streams_records_have_the_same_bytes,
       streams_groups_are_switched_off]

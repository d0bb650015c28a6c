"""Conversations about the members of share groups, and the administration of their offsets."""
import time

import calls
import raw_clients
import share_clients
from brokers import ApacheKafka
from messages import Client
from raw_clients import LEAVE
from share_clients import ACCEPT, EARLIEST, RELEASE, ShareMember, append

from answers import configs, groups
from answers.offsets import delete_offsets


def has_met_a_lock(api, fields, answer):
    """Kafka may still hold a partition's lock for a fetch that it has answered. A fetch without a wait then leaves
    the partition out, even from the first answer of a session."""
    return (api == "ShareFetch" and fields["share_session_epoch"] == share_clients.OPEN and fields["max_wait_ms"] == 0
            and fields["topics"] and not answer["error_code"] and not answer["responses"])


def new_member(talk, name, topic, group=None):
    """`topic` is a name and an id. A session ends with its connection, so each member has its own."""
    client = talk.enter_context(Client(talk.broker.port))

    def ask(api, version, **fields):
        answer = client.call(api, version, **fields)
        for _ in range(100 if isinstance(talk.broker, ApacheKafka) else 0):
            if not has_met_a_lock(api, fields, answer):
                break
            time.sleep(0.02)
            answer = client.call(api, version, **fields)
        return talk.note(api, version, answer)
    return ShareMember(client, group or talk.name, name, *topic, ask)


def configure(talk, settings=None, group=None):
    share_clients.configure(talk.client, group or talk.name, EARLIEST | (settings or {}))
    talk.settle()


def describe(talk, *names):
    talk.ask("ShareGroupDescribe", 1, group_ids=names or [talk.name], include_authorized_operations=True)


def describe_offsets(talk, partitions=None, group=None, version=1):
    """`partitions` is {topic: [partition]}."""
    topics = partitions and [dict(topic_name=name, partitions=each) for name, each in partitions.items()]
    talk.ask("DescribeShareGroupOffsets", version,
             groups=[dict(group_id=talk.name if group is None else group, topics=topics)])


def alter_offsets(talk, offsets, group=None):
    """`offsets` is {topic: {partition: start offset}}."""
    topics = [dict(topic_name=name, partitions=[dict(partition_index=p, start_offset=at) for p, at in each.items()])
              for name, each in offsets.items()]
    talk.ask("AlterShareGroupOffsets", 0, group_id=talk.name if group is None else group, topics=topics)


def delete_share_offsets(talk, *topics, group=None):
    talk.ask("DeleteShareGroupOffsets", 0, group_id=talk.name if group is None else group,
             topics=[dict(topic_name=name) for name in topics])


def a_share_group_lives_and_is_deleted(talk):
    member = new_member(talk, "a", talk.topic(partitions=3))
    member.join(rack_id="north")
    member.await_partitions(3)
    member.heartbeat()
    member.heartbeat(member_epoch=member.epoch - 1)
    member.heartbeat(subscribed_topic_names=[talk.name])
    member.heartbeat(rack_id="south")
    member.join()
    describe(talk)
    for wanted in (dict(types_filter=["share"]), dict(types_filter=["consumer"]), dict(states_filter=["Stable"])):
        talk.ask_for_own("ListGroups", 5, "groups", "group_id", **wanted)
    talk.ask("DeleteGroups", 2, groups_names=[talk.name])
    for _ in range(2):
        member.leave()
    describe(talk)
    describe_offsets(talk)
    talk.ask("DeleteGroups", 2, groups_names=[talk.name])
    describe(talk, talk.name, "")
    describe_offsets(talk, {talk.name: [0]})


def refused_share_heartbeats(talk):
    topic = talk.topic()
    for wrong in (dict(group_id=""), dict(group_id=" "), dict(member_id=""), dict(member_id="m" * 37),
                  dict(rack_id=""), dict(member_epoch=-2), dict(member_epoch=LEAVE), dict(member_epoch=1),
                  dict(subscribed_topic_names=None), dict(subscribed_topic_names=[])):
        new_member(talk, "a", topic).join(**wrong)
    describe(talk)
    member = new_member(talk, "m" * 36, topic).enter()
    for wrong in (dict(member_id="stranger"), dict(member_epoch=member.epoch + 1), dict(member_epoch=member.epoch - 2),
                  dict(member_id="stranger", member_epoch=LEAVE)):
        member.heartbeat(**wrong)
    for name in "bcd":  # The last member finds the group full.
        new_member(talk, name, topic).join()
    member.join()
    describe(talk)


def share_subscriptions_and_topics_change(talk):
    topic, (other, _) = talk.topic(), talk.topic("-other", partitions=2)
    first, second = new_member(talk, "a", topic).enter(), new_member(talk, "b", topic)
    second.join()
    describe(talk)
    first.heartbeat()
    first.heartbeat(subscribed_topic_names=[other, "absent"])
    first.await_partitions(2)
    second.heartbeat()
    describe(talk)
    talk.change("CreatePartitions", 3, timeout_ms=60000, topics=[dict(name=other, count=3, assignments=None)])
    first.await_partitions(3)
    describe_offsets(talk)  # The new partition starts at 0, and the others are undecided.
    talk.change("DeleteTopics", 5, topic_names=[other], timeout_ms=60000)
    first.await_partitions(0)
    second.heartbeat(subscribed_topic_names=[])
    describe_offsets(talk)
    describe(talk)


def share_groups_and_other_groups_do_not_mix(talk):
    topic = talk.topic()
    classic, consumer, simple = (f"{talk.name}-{kind}" for kind in ("classic", "consumer", "simple"))
    calls.join_alone(talk.client, classic, talk.name)
    raw_clients.Member(talk.client, consumer, "a", subscribed_topic_names=[talk.name]).join()
    calls.commit(talk.client, talk.name, {0: 1}, group_id=simple)
    for group in (classic, consumer, simple):
        new_member(talk, "a", topic, group).join()
        describe(talk, group)
        describe_offsets(talk, group=group)
        describe_offsets(talk, {talk.name: [0]}, group)
        alter_offsets(talk, {talk.name: {0: 0}}, group)
        delete_share_offsets(talk, talk.name, group=group)
    member = new_member(talk, "a", topic).enter()
    for _ in ("with its member", "empty"):
        groups.join(talk, talk.name)
        talk.ask("Heartbeat", 4, group_id=talk.name, member_id="a")
        talk.ask("SyncGroup", 5, group_id=talk.name, member_id="a")
        talk.ask("LeaveGroup", 5, group_id=talk.name, members=[dict(member_id="a")])
        raw_clients.Member(talk.client, talk.name, "b", talk.ask, subscribed_topic_names=[talk.name]).join()
        talk.ask("ConsumerGroupDescribe", 1, group_ids=[talk.name])
        groups.describe(talk, talk.name)
        talk.ask("OffsetCommit", 9, **calls.commit_fields(talk.name, {0: 1}, talk.name))
        talk.ask("OffsetFetch", 9, groups=[dict(group_id=talk.name, topics=None)])
        delete_offsets(talk, talk.name, {talk.name: [0]})
        member.leave()


def share_offsets_and_lag(talk):
    topic = talk.topic(partitions=2)
    configure(talk)
    append(talk.client, talk.name, 10)
    member = new_member(talk, "a", topic).enter(2)
    describe_offsets(talk)
    member.fetch()
    for finished in ((5, 6, ACCEPT), (0, 1, ACCEPT), (2, 2, RELEASE), (7, 9, ACCEPT)):
        member.acknowledge(finished)
        describe_offsets(talk, {talk.name: [0]})
    for version in (0, 1):
        describe_offsets(talk, {talk.name: [0, 1], "absent": [0]}, version=version)
    for group in ("", talk.name + "-absent"):
        describe_offsets(talk, group=group)
    describe_offsets(talk, {talk.name: [0]}, talk.name + "-absent")


def share_offsets_are_altered_and_deleted(talk):
    topic, (other, _) = talk.topic(partitions=2), talk.topic("-other")
    append(talk.client, talk.name, 5, 5)
    delete_share_offsets(talk, talk.name)
    alter_offsets(talk, {talk.name: {0: 7}})  # This makes the group.
    describe(talk)
    describe_offsets(talk)
    member = new_member(talk, "a", topic).enter(2)
    member.fetch()
    alter_offsets(talk, {talk.name: {0: 0}})
    delete_share_offsets(talk, talk.name)
    member.close((7, 9, ACCEPT))
    member.leave()
    for offsets in ({talk.name: {0: 2, 1: 99}}, {talk.name: {0: 3, 2: 0}, "absent": {0: 0}}, {talk.name: {}}, {}):
        alter_offsets(talk, offsets)
        describe_offsets(talk)
    alter_offsets(talk, {talk.name: {0: 0}}, "")
    delete_share_offsets(talk, talk.name, group="")
    delete_share_offsets(talk)
    for _ in range(2):
        delete_share_offsets(talk, talk.name, other, "absent")
        describe_offsets(talk)
    describe(talk)


def share_group_configs(talk):
    group = configs.resource(share_clients.GROUP_RESOURCE, talk.name)
    values = {"share.auto.offset.reset": ["none", "by_duration:1h", "by_duration:PT1H"],
              "share.isolation.level": ["serial", "read_committed"],
              "share.record.lock.duration.ms": ["999", "3600001", "20000"],
              "share.delivery.count.limit": ["1", "11", "3"],
              "share.partition.max.record.locks": ["99", "4001", "100"],
              "share.renew.acknowledge.enable": ["maybe", "false"],
              "share.heartbeat.interval.ms": ["4999", "15001", "6000"],
              "share.session.timeout.ms": ["44999", "50000"],
              "errors.deadletterqueue.topic.name": ["__letters", "dlq.letters"],
              "errors.deadletterqueue.copy.record.enable": ["true"]}
    configs.describe(talk, group, list(values), include_synonyms=True)
    for name, candidates in values.items():
        for value in candidates:
            configs.alter(talk, group, (configs.SET, name, value))
    configs.describe(talk, group, list(values), include_synonyms=True)
    member = new_member(talk, "a", talk.topic())
    member.join()
    member.await_partitions().poll(topics=[])  # The answer has the lock's duration.


ALL = [a_share_group_lives_and_is_deleted, refused_share_heartbeats, share_subscriptions_and_topics_change,
       share_groups_and_other_groups_do_not_mix, share_offsets_and_lag, share_offsets_are_altered_and_deleted,
       share_group_configs]

"""Conversations about committed offsets."""
import calls
from calls import commit_fields

from answers.records import UNKNOWN_ID


def fetch_offsets(talk, version, group, partitions=None):
    """`partitions` is {topic: [partition]}, or None for all."""
    topics = None if partitions is None else [dict(name=t, partition_indexes=p) for t, p in partitions.items()]
    talk.ask("OffsetFetch", version, group_id=group, topics=topics, groups=[dict(group_id=group, topics=topics)])


def delete_offsets(talk, group, partitions):
    topics = [dict(name=t, partitions=[dict(partition_index=n) for n in p]) for t, p in partitions.items()]
    talk.ask("OffsetDelete", 0, group_id=group, topics=topics)


def offsets_in_every_version(talk):
    topic, _ = talk.topic(partitions=3)
    for version in range(2, 10):
        talk.ask("OffsetCommit", version,
                 **commit_fields(topic, {0: version, 1: 1 << 40}, talk.name, metadata="é", leader_epoch=7))
        fetch_offsets(talk, version, talk.name)
        fetch_offsets(talk, version, "absent")
    for version in range(1, 10):
        fetch_offsets(talk, version, talk.name, {topic: [0, 2, 9, -1], "absent": [0]})
        fetch_offsets(talk, version, "absent", {topic: [0]})
        fetch_offsets(talk, version, talk.name, {})
    talk.ask("OffsetFetch", 9, groups=[dict(group_id=group, topics=None) for group in (talk.name, "absent", "")],
             require_stable=True)


def offsets_by_topic_id(talk):
    def commit(topic_ids, **fields):
        partitions = [dict(partition_index=n, committed_offset=5, committed_metadata="é") for n in (0, 9)]
        talk.ask("OffsetCommit", 10, topics=[dict(topic_id=each, partitions=partitions) for each in topic_ids],
                 **dict(group_id=talk.name) | fields)

    def fetch(topic_ids):
        topics = topic_ids and [dict(topic_id=each, partition_indexes=[0, 1, 9]) for each in topic_ids]
        talk.ask("OffsetFetch", 10, groups=[dict(group_id=group, topics=topics) for group in (talk.name, "absent")])

    (topic, topic_id), (other, other_id) = talk.topic(partitions=2), talk.topic("-other")
    mixed = [UNKNOWN_ID, topic_id, bytes(16)]
    commit(mixed)
    commit([UNKNOWN_ID])
    commit(mixed, group_id="absent", generation_id_or_member_epoch=3)
    calls.commit(talk.client, other, {0: 2}, group_id=talk.name)
    for topic_ids in (mixed, [other_id], [], None):
        fetch(topic_ids)
    fetch_offsets(talk, 9, talk.name)
    talk.change("DeleteTopics", 5, topic_names=[topic], timeout_ms=60000)
    _, new_id = talk.topic()
    commit([topic_id])
    fetch([topic_id, new_id])


def odd_commits(talk):
    topic, _ = talk.topic()
    for request in (commit_fields(topic, {0: 5, 1: 5, -1: 5}, talk.name), commit_fields("absent", {0: 6}, talk.name),
                    commit_fields(topic, {}, talk.name), commit_fields(topic, {0: -7}, talk.name, metadata=None),
                    commit_fields(topic, {0: 8}, talk.name, metadata="m" * 4096),
                    commit_fields(topic, {0: 9}, talk.name, metadata="m" * 4097)):
        talk.ask("OffsetCommit", 9, **request)
        fetch_offsets(talk, 9, talk.name)


def commits_of_wrong_members(talk):
    topic, _ = talk.topic()
    member = calls.join_alone(talk.client, talk.name, topic)
    for version in (2, 8, 9):
        for wrong in (dict(group_id="absent"), dict(member_id="stranger"), dict(member_id=""), dict(generation_id=2),
                      dict(generation_id=-1), dict(member_id="", generation_id=-1)):
            talk.ask("OffsetCommit", version, **commit_fields(topic, {0: 1}, **member | wrong))
    fetch_offsets(talk, 9, talk.name)


def offset_delete(talk):
    (read, _), (idle, _) = talk.topic("-read"), talk.topic("-idle", partitions=2)
    member = calls.join_alone(talk.client, talk.name, read)
    calls.join_alone(talk.client, talk.name + "-connect", read, protocol_type="connect")
    for topic in (read, idle):
        calls.commit(talk.client, topic, {0: 1}, **member)
    for group in ("", "absent", talk.name + "-connect", talk.name):
        delete_offsets(talk, group, {read: [0], idle: [0, 1, 2], "absent": [0]})
    fetch_offsets(talk, 9, talk.name)
    talk.ask("LeaveGroup", 0, group_id=talk.name, member_id=member["member_id"])
    delete_offsets(talk, talk.name, {read: [0]})
    fetch_offsets(talk, 9, talk.name)


def a_deleted_topic_loses_its_offsets(talk):
    topic, _ = talk.topic()
    calls.commit(talk.client, topic, {0: 1}, group_id=talk.name)
    talk.change("DeleteTopics", 5, topic_names=[topic], timeout_ms=60000)
    calls.wait_until(lambda: not calls.committed(talk.client, talk.name), "the offsets to go")
    talk.topic()
    fetch_offsets(talk, 9, talk.name, {topic: [0]})


ALL = [offsets_in_every_version, offsets_by_topic_id, odd_commits, commits_of_wrong_members, offset_delete,
       a_deleted_topic_loses_its_offsets]

"""The requests of a client that may only read the group "open" and the topics whose names begin with "open".

The client may also write with the transactional id "open".
"""
import calls
import kafka_wire as wire
from raw_clients import TRANSACTIONAL

FORBIDDEN = ["hidden", "absent"]
UNKNOWN_ID = b"no topic has it!"


def each(names, key="name", **fields):
    return [{key: name, **fields} for name in names]


def ask_about_records(talk, ids):
    batch = [dict(index=0, records=wire.batch([(None, b"x")]))]
    talk.ask("Produce", 9, transactional_id=None, acks=1, topic_data=each(["open", *FORBIDDEN], partition_data=batch))
    talk.ask("Fetch", 12, topics=each(FORBIDDEN, "topic", partitions=[{}]))
    talk.ask("Fetch", 12, replica_id=2, topics=each(["open"], "topic", partitions=[{}]))
    for topic_id in (ids["hidden"], UNKNOWN_ID):
        talk.ask("Fetch", 17, topics=each([topic_id], "topic_id", partitions=[{}]))
    talk.ask("ListOffsets", 7, replica_id=-1, topics=each(FORBIDDEN, partitions=[{}]))
    talk.ask("DeleteRecords", 2, topics=each(["open", *FORBIDDEN], partitions=[{}]))
    talk.ask("OffsetForLeaderEpoch", 4, topics=each(FORBIDDEN, "topic", partitions=[{}]))
    for transactional_id in (None, "x"):
        talk.ask("InitProducerId", 4, transactional_id=transactional_id)


def ask_about_topics(talk, ids):
    talk.ask("Metadata", 1, topics=None)
    talk.ask("Metadata", 10, topics=each([*FORBIDDEN, "open-new"]), include_cluster_authorized_operations=True,
             include_topic_authorized_operations=True)
    talk.ask("Metadata", 10, topics=each(["open-new"]), allow_auto_topic_creation=False,
             include_topic_authorized_operations=True)
    talk.ask("Metadata", 12, topics=each([ids["hidden"]], "topic_id", name=None))
    talk.ask("DescribeTopicPartitions", 0, topics=each(FORBIDDEN))
    talk.ask("CreateTopics", 7, timeout_ms=60000, topics=each([*FORBIDDEN, "no name"]))
    talk.ask("CreatePartitions", 3, timeout_ms=60000, topics=each(FORBIDDEN, count=2))
    talk.ask("DeleteTopics", 6, timeout_ms=60000, topics=each(["open", "open-new", *FORBIDDEN]))
    talk.ask("DeleteTopics", 6, timeout_ms=60000, topics=each([*ids.values(), UNKNOWN_ID], "topic_id"))


def ask_about_groups(talk, ids):
    talk.ask("FindCoordinator", 3, key="hidden")
    for key_type in range(3):
        talk.ask("FindCoordinator", 6, key_type=key_type, coordinator_keys=["open", "hidden"])
    talk.ask("JoinGroup", 9, **calls.join_fields("hidden", "open"))
    for api in ("SyncGroup", "Heartbeat", "LeaveGroup"):
        talk.ask(api, 4, group_id="hidden")
    for group in ("open", "hidden"):
        talk.ask("OffsetCommit", 8, group_id=group, topics=each(["open", *FORBIDDEN], partitions=[{}]))
        talk.ask("OffsetFetch", 1, group_id=group, topics=each(["open", *FORBIDDEN], partition_indexes=[0]))
        talk.ask("OffsetFetch", 8, groups=[dict(group_id=group, topics=None)])
        by_id = [*ids.values(), UNKNOWN_ID]
        talk.ask("OffsetCommit", 10, group_id=group, topics=each(by_id, "topic_id", partitions=[{}]))
        for topics in (each(by_id, "topic_id", partition_indexes=[0]), None):
            talk.ask("OffsetFetch", 10, groups=[dict(group_id=group, topics=topics)])
    talk.ask("OffsetDelete", 0, group_id="open", topics=each(["open"], partitions=[{}]))
    talk.ask("ListGroups", 5)
    talk.ask("DescribeGroups", 5, groups=["open", *FORBIDDEN], include_authorized_operations=True)
    talk.ask("DeleteGroups", 3, groups_names=["open", *FORBIDDEN])


def ask_about_consumer_groups(talk):
    for group, topic in (("hidden", "open"), ("open", "hidden"), ("open", "absent")):
        talk.ask("ConsumerGroupHeartbeat", 1, group_id=group, member_id="a", rebalance_timeout_ms=1000,
                 subscribed_topic_names=["open", topic], topic_partitions=[])
    talk.ask("ConsumerGroupDescribe", 1, group_ids=["open", *FORBIDDEN], include_authorized_operations=True)


def ask_about_share_groups(talk, ids):
    for group, topic in (("hidden", "open"), ("open", "hidden"), ("open", "absent")):
        talk.ask("ShareGroupHeartbeat", 1, group_id=group, member_id="a", subscribed_topic_names=["open", topic])
    talk.ask("ShareGroupDescribe", 1, group_ids=["open", *FORBIDDEN], include_authorized_operations=True)
    accepted = [dict(acknowledgement_batches=[dict(acknowledge_types=[1])])]
    for group in ("open", "hidden"):
        session = dict(group_id=group, member_id="a")
        talk.ask("ShareFetch", 2, **session, max_records=1, topics=each([ids["hidden"]], "topic_id", partitions=[{}]))
        for epoch, api in enumerate(("ShareFetch", "ShareAcknowledge"), start=1):
            talk.ask(api, 2, **session, share_session_epoch=epoch,
                     topics=each([ids["hidden"]], "topic_id", partitions=accepted))
        talk.ask("DescribeShareGroupOffsets", 1,
                 groups=[dict(group_id=group, topics=each(FORBIDDEN, "topic_name", partitions=[0]))])
        talk.ask("AlterShareGroupOffsets", 0, group_id=group, topics=each(FORBIDDEN, "topic_name", partitions=[{}]))
        talk.ask("DeleteShareGroupOffsets", 0, group_id=group, topics=each(["open"], "topic_name"))


def ask_about_transactions(talk):
    batch = [dict(records=wire.batch([(None, b"x")], attributes=TRANSACTIONAL, producer_id=1, producer_epoch=0,
                                     base_sequence=0))]
    for name in ("open", "hidden"):
        talk.ask("Produce", 12, transactional_id=name, acks=-1, topic_data=each(["open"], partition_data=batch))
        talk.ask("AddPartitionsToTxn", 3, v3_and_below_transactional_id=name,
                 v3_and_below_topics=each(["open", *FORBIDDEN], partitions=[0]))
        talk.ask("AddOffsetsToTxn", 4, transactional_id=name, group_id="hidden")
        for group in ("open", "hidden"):
            talk.ask("TxnOffsetCommit", 4, transactional_id=name, group_id=group,
                     topics=each(FORBIDDEN, partitions=[{}]))
        talk.ask("EndTxn", 5, transactional_id=name)
    talk.ask("AddPartitionsToTxn", 5, transactions=each(["open"], "transactional_id"))
    talk.ask("WriteTxnMarkers", 1, markers=[dict(topics=each(["open"], partition_indexes=[0]))])
    talk.ask("DescribeTransactions", 0, transactional_ids=["open", *FORBIDDEN])
    talk.ask("ListTransactions", 2)
    talk.ask("DescribeProducers", 0, topics=each(["open", *FORBIDDEN], partition_indexes=[0]))


def ask_about_the_cluster(talk, acl_filter):
    resources = [dict(resource_type=kind, resource_name=name) for kind, name in ((2, "open"), (4, ""), (32, "open"))]
    for api in ("DescribeConfigs", "AlterConfigs", "IncrementalAlterConfigs"):
        talk.ask(api, 1, resources=resources)
    for api, version in (("ListConfigResources", 1), ("DescribeClientQuotas", 1), ("DescribeLogDirs", 4),
                         ("DescribeQuorum", 2), ("ListPartitionReassignments", 0), ("AlterPartitionReassignments", 0),
                         ("DescribeUserScramCredentials", 0), ("UpdateFeatures", 2)):
        talk.ask(api, version)
    talk.ask("DescribeCluster", 1, include_cluster_authorized_operations=True)
    talk.ask("ElectLeaders", 2, topic_partitions=each(["open"], "topic", partitions=[0]))
    talk.ask("AlterClientQuotas", 1, entries=[dict(entity=[dict(entity_type="user", entity_name="a")])])
    talk.ask("AlterUserScramCredentials", 0, deletions=each(["a"], mechanism=1))
    talk.ask("DescribeAcls", 3, **acl_filter)
    talk.ask("DeleteAcls", 3, filters=[acl_filter])


def ask_beyond_rights(talk, ids, acl_filter):
    ask_about_records(talk, ids)
    ask_about_topics(talk, ids)
    ask_about_groups(talk, ids)
    ask_about_consumer_groups(talk)
    ask_about_share_groups(talk, ids)
    ask_about_transactions(talk)
    ask_about_the_cluster(talk, acl_filter)

"""Conversations about topics, their replicas and the cluster."""
from answers.records import UNKNOWN_ID, filled_topic


def metadata(talk):
    topic, topic_id = talk.topic(partitions=2)
    for version in range(14):
        talk.ask("Metadata", version, topics=[dict(name=topic), dict(name="__consumer_offsets")],
                 include_cluster_authorized_operations=True, include_topic_authorized_operations=True)
    for version in range(4, 14):
        talk.ask("Metadata", version, topics=[dict(name="absent"), dict(name="no name")],
                 allow_auto_topic_creation=False)
    for version in (12, 13):
        talk.ask("Metadata", version, topics=[dict(name=None, topic_id=each) for each in (topic_id, UNKNOWN_ID)])
    talk.ask_for_own("Metadata", 13, "topics", "name", topics=None)


def api_versions_for_another_broker(talk):
    own = talk.client.call("Metadata", 2)["cluster_id"]
    for cluster_id, node_id in ((own, 2), ("other", 1), ("", 1), (own, -2), (own, -1), (None, 1)):
        talk.ask("ApiVersions", 5, client_software_name="test", client_software_version="1", cluster_id=cluster_id,
                 node_id=node_id)


def create_partitions(talk):
    topic, _ = talk.topic()

    def grow(count, replicas=None, names=(topic,), version=3, **fields):
        assignments = None if replicas is None else [dict(broker_ids=each) for each in replicas]
        talk.change("CreatePartitions", version, timeout_ms=60000, **fields,
                    topics=[dict(name=name, count=count, assignments=assignments) for name in names])
        talk.ask("Metadata", 12, topics=[dict(name=topic)])

    for version in range(4):
        grow(2 + version, version=version)
    for count in (5, 4, 0, -1):
        grow(count)
    grow(6, validate_only=True)
    grow(6, names=["absent"])
    grow(6, names=[topic, topic])
    for replicas in ([], [[]], [[2]], [[1, 1]], [[1], [1]], [[1]]):
        grow(6, replicas)


def describe_topic_partitions(talk):
    first, second = (talk.topic(suffix, partitions=3)[0] for suffix in ("-a", "-b"))
    both = [dict(name=second), dict(name=first)]
    talk.ask("DescribeTopicPartitions", 0, topics=both + [dict(name="absent"), dict(name="no name")])
    talk.ask_for_own("DescribeTopicPartitions", 0, "topics", "name")
    for limit in (0, 2, 3, 4, 6):
        talk.ask("DescribeTopicPartitions", 0, topics=both, response_partition_limit=limit)
    for name, partition in ((first, 2), (second, 1), (first, 3), (first, -1), ("absent", 0)):
        talk.ask("DescribeTopicPartitions", 0, topics=both, response_partition_limit=2,
                 cursor=dict(topic_name=name, partition_index=partition))


def describe_log_dirs(talk):
    topic, _ = filled_topic(talk)
    for version in range(1, 6):
        talk.ask("DescribeLogDirs", version, topics=[dict(topic=t, partitions=[0, 1, 2]) for t in (topic, "absent")])
    talk.ask("DescribeLogDirs", 5, topics=[])


def alter_replica_log_dirs(talk):
    """Each broker has one directory, so nothing moves."""
    topic, _ = talk.topic()
    own = talk.broker.directory
    topics = [dict(name=name, partitions=[0, 1, -1]) for name in (topic, "absent", "", "__cluster_metadata")]
    topics += [dict(name="n" * 213, partitions=[9, 10]), dict(name="without-partitions", partitions=[])]
    for version in (1, 2):
        for path in (own, own + "/", own + "-absent", "relative", ""):
            talk.ask("AlterReplicaLogDirs", version, dirs=[dict(path=path, topics=topics)])
    for paths in ((own, "/absent"), ("/absent", own), ()):
        talk.ask("AlterReplicaLogDirs", 2, dirs=[dict(path=path, topics=topics[:1]) for path in paths])


def elect_leaders(talk):
    topic, _ = talk.topic()
    partitions = [dict(topic=name, partitions=[0, 1]) for name in (topic, "absent")]
    for version, kind in ((0, 0), (1, 0), (2, 0), (2, 1), (2, 9)):
        talk.ask("ElectLeaders", version, election_type=kind, topic_partitions=partitions)
    talk.ask_for_own("ElectLeaders", 2, "replica_election_results", "topic", topic_partitions=None)


def reassignments(talk):
    topic, _ = talk.topic()
    for version in (0, 1):
        for replicas in ([1], None, [], [2], [1, 1], [1, 2], [-1]):
            partitions = [dict(partition_index=p, replicas=replicas) for p in (0, 1)]
            talk.ask("AlterPartitionReassignments", version, allow_replication_factor_change=False,
                     topics=[dict(name=name, partitions=partitions) for name in (topic, "absent")])
    talk.ask("ListPartitionReassignments", 0)
    talk.ask("ListPartitionReassignments", 0, topics=[dict(name=t, partition_indexes=[0]) for t in (topic, "absent")])


def describe_quorum(talk):
    for version in range(3):
        for name, partition in (("__cluster_metadata", 0), ("__cluster_metadata", 1), ("absent", 0)):
            talk.ask("DescribeQuorum", version,
                     topics=[dict(topic_name=name, partitions=[dict(partition_index=partition)])])
    talk.ask("DescribeQuorum", 2, topics=[])


ALL = [metadata, create_partitions, describe_topic_partitions, describe_log_dirs, alter_replica_log_dirs,
       elect_leaders, reassignments, describe_quorum, api_versions_for_another_broker]

"""Kafka's admin scripts, pointed at a cluster whose brokers are all gyred."""
import json
from pathlib import Path

import calls
from harness import check_equal
from installed import kafka_tools
from kafka_scripts import Scripts

SETTINGS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS"}


def scripts_of(cluster):
    return Scripts(kafka_tools(), cluster[1])


def topics_are_created_grown_described_and_deleted(cluster):
    expect, topic = scripts_of(cluster).expect, "kafka-topics.sh --topic made"
    expect(f"{topic} --create --replica-assignment 2:3:1 --config retention.ms=86400000", "Created topic made")
    expect(f"{topic} --alter --partitions 3")
    cluster.state("made", 2)
    expect(f"{topic} --describe", "PartitionCount: 3 ReplicationFactor: 3", "retention.ms=86400000",
           "Partition: 0 Leader: 2 Replicas: 2,3,1 Isr: 2,3,1")
    expect("kafka-topics.sh --topic wide --create --replication-factor 4", "InvalidReplicationFactor", refused=True)
    expect(f"{topic} --delete")
    calls.wait_until(lambda: not list(Path(cluster.home).glob("node-?/made-?")), "the replicas to go")


def configs_quotas_users_and_acls_are_changed_and_described(cluster):
    expect = scripts_of(cluster).expect
    cluster.create_topic("configured", [[3, 1]])
    for entity, change, shown in (
            ("topics --entity-name configured", "max.message.bytes=1000", "TOPIC_CONFIG:max.message.bytes=1000"),
            ("brokers --entity-name 2", "max.connections=500", "DYNAMIC_BROKER_CONFIG:max.connections=500"),
            ("brokers --entity-default", "log.retention.ms=9900000", "DEFAULT_BROKER_CONFIG:log.retention.ms=9900000"),
            ("clients --entity-name slow", "producer_byte_rate=1000", "producer_byte_rate=1000.0"),
            ("users --entity-name alice", "SCRAM-SHA-256=[password=secret]", "SCRAM-SHA-256=iterations=4096")):
        expect(f"kafka-configs.sh --entity-type {entity} --alter --add-config {change}", "Completed")
        expect(f"kafka-configs.sh --entity-type {entity} --describe", shown)
    expect("kafka-acls.sh --add --allow-principal User:alice --operation Read --topic configured")
    expect("kafka-acls.sh --list", "name=configured", "principal=User:alice")


def the_quorum_the_brokers_and_the_features_are_described(cluster):
    expect = scripts_of(cluster).expect
    expect("kafka-metadata-quorum.sh describe --status", "LeaderId: 100", *(f'"id": {each},' for each in (1, 2, 3)))
    expect("kafka-features.sh describe", r"metadata.version .*FinalizedVersionLevel: 4\.4")
    expect("kafka-features.sh upgrade --feature share.version=3", "does not support|only supports", refused=True)
    expect("BrokerApiVersionsCommand", *(f"{each.address} .id: {each.id} " for each in cluster.brokers))


def a_partition_is_reassigned_and_its_leader_elected(cluster):
    expect = scripts_of(cluster).expect
    cluster.create_topic("moved", [[1, 2]])
    cluster.produce("moved", [b"value"] * 10)
    plan = Path(cluster.home, "plan.json")
    plan.write_text(json.dumps(dict(version=1, partitions=[dict(topic="moved", partition=0, replicas=[3, 1])])))
    tool = f"kafka-reassign-partitions.sh --reassignment-json-file {plan}"
    expect(f"{tool} --execute --throttle 50000", "Successfully started")
    cluster.await_isr("moved", {1, 3})
    expect(f"{tool} --verify", "moved-0 is completed", "Clearing broker-level throttles")
    expect("kafka-leader-election.sh --election-type preferred --topic moved --partition 0", "Successfully completed")
    cluster.await_leader("moved", 3)
    expect("kafka-get-offsets.sh --topic moved", "moved:0:10")
    brokers = json.loads(expect("kafka-log-dirs.sh --describe --topic-list moved").splitlines()[-1])["brokers"]
    size_bytes = cluster.await_equal_replicas("moved")
    check_equal({each["broker"]: [replica["size"] for replica in each["logDirs"][0]["partitions"]] for each in brokers},
                {1: [size_bytes], 2: [], 3: [size_bytes]}, "the sizes of the replicas")


def a_group_is_reset_described_and_deleted(cluster):
    expect, group = scripts_of(cluster).expect, "kafka-consumer-groups.sh --group billing"
    cluster.create_topic("billed", [[2, 3]])
    cluster.produce("billed", [b"value"] * 10)
    expect(f"{group} --reset-offsets --topic billed --to-offset 4 --execute", "billing billed 0 4")
    expect(f"{group} --describe", "billing billed 0 4 10 6")
    expect("kafka-consumer-groups.sh --list", "billing")
    expect(f"{group} --delete", "was successful")


def register(suite):
    cases = [topics_are_created_grown_described_and_deleted, configs_quotas_users_and_acls_are_changed_and_described,
             the_quorum_the_brokers_and_the_features_are_described, a_partition_is_reassigned_and_its_leader_elected,
             a_group_is_reset_described_and_deleted]
    suite.share(lambda site: site.cluster("gyred gyred gyred", settings=SETTINGS, controller_settings=SETTINGS), cases,
                long=cases)

"""Apache Kafka and gyred read each other's logs, groups, offsets, producers and transactions.

Run by beside_kafka.py.
"""
import json
import re
from pathlib import Path

import calls
import kafka_wire as wire
import share_clients
import streams_clients
from brokers import ApacheKafka, as_flags
from handed_coordinators import ConsumerGroup, OpenTransactions, ShareGroup
from handed_logs import CompactedLog, LargeBatches
from handed_streams import StreamsGroup
from harness import Gyred, check, check_equal
from log_dump import dump
from messages import Client
from moving_replicas import UnfinishedMove
from padded_segments import BusyLog
from power_cut import aside_files, is_closed

SETTINGS = {"offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
            "group.initial.rebalance.delay.ms": 0}
# No member expires during a test, and every change of a group is assigned at once.
CONSUMER_GROUPS = {"group.consumer.session.timeout.ms": calls.LONG_TIMEOUT_MS,
                   "group.consumer.max.session.timeout.ms": calls.LONG_TIMEOUT_MS,
                   "group.consumer.assignment.interval.ms": 0}
CLEANING = (SETTINGS | CONSUMER_GROUPS | share_clients.SETTINGS | streams_clients.SETTINGS |
            {"log.cleaner.backoff.ms": 200})
SMALL_CLEANER = {"log.cleaner.dedupe.buffer.size": 4 << 20}  # Kafka clears the whole buffer for each cleaning.
# A busy disk must not send the large batches through the page cache.
DIRECT = {"log.io": "direct", "log.direct.patience.ms": 60000}
OUT_OF_ORDER_SEQUENCE_NUMBER = 45
UPGRADE, DOWNGRADE = 1, 2
OFFSET, CLASSIC_GROUP, CONSUMER, CURRENT_ASSIGNMENT, REGULAR_EXPRESSION = 1, 2, 5, 8, 16  # types of records


class Tenant:
    """An application's state in a broker: a topic, an idempotent producer, a group and its offsets."""

    def __init__(self, client, name):
        self.name, self.values = name, []
        calls.create_topic(client, name, configs={"retention.ms": "86400000"})
        self.producer_id = calls.new_producer_id(client)
        self.member = calls.join_alone(client, name, name, group_instance_id="host-1")
        self.group = calls.describe_group(client, name)
        calls.commit(client, name, {0: 1}, group_id=name + "-deleted")
        calls.succeeded(client.call("DeleteGroups", 2, groups_names=[name + "-deleted"])["results"][0])
        self.work(client)
        client.call("DeleteRecords", 2, timeout_ms=60000, topics=[dict(name=name, partitions=[dict(offset=1)])])

    def send(self, client, sequence):
        batch = wire.batch([(None, b"%d" % sequence)], producer_id=self.producer_id, producer_epoch=0,
                           base_sequence=sequence)
        return client.produce(self.name, 0, batch)

    def work(self, client):
        for sequence in range(len(self.values), len(self.values) + 3):
            check_equal(self.send(client, sequence), (0, sequence), f"{self.name}: the answer to a new batch")
            self.values.append(str(sequence))
        calls.commit(client, self.name, {0: len(self.values)}, **self.member)

    def check_kept(self, client, port):
        name, last = self.name, len(self.values) - 1
        calls.await_topic(client, name, 1)
        check_equal(self.send(client, last), (0, last), f"{name}: the answer to a repeated batch")
        check_equal(self.send(client, last + 2)[0], OUT_OF_ORDER_SEQUENCE_NUMBER, f"{name}: the answer to a gap")
        check_equal(calls.stored_values(port, name)[0], self.values[1:], f"{name}: records")
        ends = {batch.leader_epoch: batch.base_offset + 1 for batch in client.read_all(name, 0, 1)}
        check_equal(dict(calls.epoch_end(client, name, epoch) for epoch in ends), ends, f"{name}: leader epochs")
        check_equal(calls.committed(client, name), {0: last + 1}, f"{name}: committed offsets")
        check_equal(calls.describe_group(client, name), self.group, f"{name}: the group")
        check_equal(client.call("Heartbeat", 4, **self.member)["error_code"], 0, f"{name}: the member's heartbeat")
        check_equal(calls.describe_group(client, name + "-deleted")["group_state"], "Dead", f"{name}: deleted group")
        query = dict(resource_type=2, resource_name=name, configuration_keys=["retention.ms"])
        [config] = client.call("DescribeConfigs", 4, resources=[query])["results"][0]["configs"]
        check_equal(config["value"], "86400000", f"{name}: retention.ms")


def end_turn(broker, large, is_killed):
    if is_killed:
        broker.kill()
    else:
        check_equal(broker.stop(), 0, "exit code")
    directories = with_second_disk(broker.directory)["log.dirs"].split(",")
    if isinstance(broker, Gyred):
        # The next broker finds the write-ahead log: closed after a stop, and with entries after a kill.
        check_equal(is_closed(broker.directory), not is_killed, "the write-ahead log is closed")
        check_equal([path for each in directories for path in aside_files(each)], [], "records set aside")
    *finished, last = large.padding_bytes(directories)
    # Kafka would take padding in a finished segment for the end of the log.
    check(not any(finished), f"finished segments have {finished} bytes of padding")
    check(last < (4096 if is_killed else 1), f"the last segment has {last} bytes of padding")
    if is_killed:
        print(f"  the kill left {last} bytes of padding")  # 0 on a file system without direct I/O.


def take_turns(*brokers, killed=None):
    """Each broker continues the work of all earlier brokers, and adds a tenant. `killed` gets no clean stop."""
    tenants, logs = [], []
    for turn, broker in enumerate(brokers):
        try:
            with broker, Client(broker.port) as client:
                calls.await_coordinator(client)
                for tenant in tenants:
                    tenant.check_kept(client, broker.port)
                    tenant.work(client)
                tenants.append(Tenant(client, f"tenant{turn}"))
                for log in logs:
                    log.check_kept(client, broker.port)
                logs = logs or [OpenTransactions(client, "payments"), ConsumerGroup(client, "modern"),
                                ShareGroup(client, "queue"), StreamsGroup(client, "counter"),
                                CompactedLog(client, "compacted"),
                                *([UnfinishedMove(client, "moving")] if len(brokers) > 1 else []),
                                LargeBatches(client, "large")]
                for log in logs:
                    log.work(client, broker.port)
                end_turn(broker, logs[-1], broker is killed)
        except AssertionError as error:
            raise AssertionError(f"{type(broker).__name__} in turn {turn}: {error}") from error
    check_equal(len({tenant.producer_id for tenant in tenants}), len(tenants), "distinct producer ids")
    return tenants


def with_second_disk(directory):
    return CLEANING | {"log.dirs": f"{directory},{directory}-second"}


def a_directory_of_gyred_goes_to_kafka_and_back(binary, tools, directory):
    settings = with_second_disk(directory)
    gyred = Gyred(binary, directory, as_flags(settings | DIRECT))
    take_turns(gyred, ApacheKafka(tools, directory, settings | SMALL_CLEANER), gyred)


def a_directory_of_kafka_goes_to_gyred_and_back_after_a_kill(binary, tools, directory):
    settings = with_second_disk(directory)
    kafka = ApacheKafka(tools, directory, settings | SMALL_CLEANER)
    gyred = Gyred(binary, directory, as_flags(settings | DIRECT))
    # The last broker meets the entries of the killed broker, in logs that Kafka has continued and compacted.
    take_turns(kafka, gyred, kafka, Gyred(binary, directory, gyred.flags), killed=gyred)


def kafka_continues_a_padded_segment_after_a_kill(binary, tools, directory):
    with Gyred(binary, directory) as gyred:
        log = BusyLog(gyred)
        log.add_until_padded(gyred)
        gyred.kill()
    for broker in ApacheKafka(tools, directory, SMALL_CLEANER), gyred:
        with broker:
            log.check_kept(broker)
            log.add(broker, 1)
            check_equal(broker.stop(), 0, "exit code")


def set_level(client, feature, level, upgrade_type):
    update = dict(feature=feature, max_version_level=level, upgrade_type=upgrade_type)
    calls.succeeded(client.call("UpdateFeatures", 2, timeout_ms=60_000, feature_updates=[update]))


def check_kafka_serves_a_topic_of_gyred(kafka, gyred, work=lambda client: None):
    with gyred, Client(gyred.port) as client:
        calls.create_topic(client, "orders")
        calls.produce_to_all(client, "orders", 1, wire.batch([(None, b"value")]))
        work(client)
        check_equal(gyred.stop(), 0, "exit code")
    with kafka, Client(kafka.port) as client:
        calls.await_topic(client, "orders", 1)
        check_equal(calls.stored_values(kafka.port, "orders")[0], ["value"], "records")


def a_directory_with_an_old_metadata_version_returns_to_kafka(binary, tools, directory):
    kafka = ApacheKafka(tools, directory, SMALL_CLEANER)
    kafka.format("--release-version", "3.6")
    with kafka:
        check_equal(kafka.stop(), 0, "exit code")
    check_kafka_serves_a_topic_of_gyred(kafka, Gyred(binary, directory))
    with Gyred(binary, directory, [f"--log_dirs={directory},{directory}-second"]) as gyred:
        check("records no partition's directory" in gyred.stderr(), "no warning of the old level")
        with Client(gyred.port) as client:
            calls.create_topic(client, "second")
            set_level(client, "metadata.version", 21, UPGRADE)
        check_equal(gyred.stop(), 0, "exit code")
        gyred.start()
    with Gyred(binary, directory) as gyred, Client(gyred.port) as client:
        check(client.produce("second", 0, wire.batch([(None, b"value")]))[0] != 0, "the partition began anew")


def a_lowered_level_is_in_a_snapshot_after_the_stop(binary, _, directory):
    """An older Kafka stops at the first record of a level that it does not know."""
    with Gyred(binary, directory) as gyred, Client(gyred.port) as client:
        set_level(client, "share.version", 0, DOWNGRADE)
        check_equal(gyred.stop(), 0, "exit code")
    [snapshot] = Path(directory).glob("__cluster_metadata-0/*.checkpoint")
    check(b"share.version\0\2" not in snapshot.read_bytes(), "the snapshot has the old level")


def a_directory_that_kafka_only_formatted_keeps_its_voters_and_users(binary, tools, directory):
    def work(client):
        users = client.call("DescribeUserScramCredentials", 0, users=None)["results"]
        check_equal([each["user"] for each in users], ["admin"], "users")

    kafka = ApacheKafka(tools, directory, SMALL_CLEANER)
    kafka.properties.write_text(kafka.properties.read_text().replace("quorum.voters=1@", "quorum.bootstrap.servers="))
    kafka.format("--standalone", "--add-scram", "SCRAM-SHA-256=[name=admin,password=secret]")
    # gyred's snapshot replaces the file that held the voters.
    flags = ["--metadata_log_max_record_bytes_between_snapshots=1", "--metadata_max_retention_bytes=0"]
    check_kafka_serves_a_topic_of_gyred(kafka, Gyred(binary, directory, flags), work)


def decoded_records(tools, directory, topic, decoder):
    """(type, key, value) of each record, in the order of its partition. A tombstone's value is None."""
    logs = ",".join(str(log) for log in sorted(Path(directory).glob(f"{topic}-*/*.log")))
    out = dump(tools / "kafka-dump-log.sh", decoder, "--files", logs)
    return [(int(json.loads(key)["type"]), tuple(json.loads(key)["data"].values()),
             None if value == "<DELETE>" else json.loads(value)["data"])
            for key, value in re.findall(r"(?m) key: (.*) payload: (.*)$", out)]


def offsets_and_groups_are_read(tools, directory, tenant):
    records = decoded_records(tools, directory, "__consumer_offsets", "--offsets-decoder")
    latest = {(kind, *key): value for kind, key, value in records}
    name = tenant.name
    check_equal(latest[OFFSET, name, name, 0]["offset"], 3, "the committed offset")
    check_equal(latest[OFFSET, name + "-deleted", name, 0], None, "the offset of the deleted group")
    [member] = latest[CLASSIC_GROUP, name]["members"]
    check_equal((member["memberId"], member["groupInstanceId"], member["subscription"]["topics"]),
                (tenant.member["member_id"], "host-1", [name]), "the member")
    check_equal(latest[OFFSET, "payments-1-True", "payments", 0]["offset"], 8, "the pending offset")
    check_equal(latest[CONSUMER, "modern", "member0"]["instanceId"], "member0", "the consumer's instance")
    check_equal(latest[REGULAR_EXPRESSION, "modern", "modern$"]["topics"], ["modern"], "the matching topics")
    check_equal(sorted(latest[CURRENT_ASSIGNMENT, "modern", "member0"]["assignedPartitions"][0]["partitions"]),
                list(range(ConsumerGroup.PARTITIONS)), "the consumer's partitions")


def transactions_are_read(tools, directory):
    records = decoded_records(tools, directory, "__transaction_state", "--transaction-log-decoder")
    # The second transaction of version 2 lists both of its partitions in its first record.
    for name, end, epoch, count in (("payments-1-True", "Commit", 0, 2), ("payments-2-False", "Abort", 1, 1)):
        steps = [("Empty", 0), *[("Ongoing", 0)] * 2, ("Prepare" + end, epoch), ("Complete" + end, epoch),
                 *[("Ongoing", epoch)] * count]
        stored = [(value["transactionStatus"], value["producerEpoch"]) for _, key, value in records if key == (name,)]
        check_equal(stored, steps, f"states and epochs of {name}")
    out = dump(tools / "kafka-dump-log.sh", "--files", f"{directory}/payments-0/{0:020}.txnindex")
    check_equal(re.findall(r"firstOffset: (\d+) lastOffset: (\d+) lastStableOffset: (\d+)", out),
                [("1", "5", "2"), ("3", "7", "8")], "the aborted transactions")


def producer_snapshots_are_read(tools, directory, tenant):
    files = f"{directory}/{tenant.name}-0/{3:020}.snapshot,{directory}/payments-0/{12:020}.snapshot"
    out = dump(tools / "kafka-dump-log.sh", "--files", files)
    for wanted in (f"producerId: {tenant.producer_id} producerEpoch: 0 .* lastSequence: 2 lastOffset: 2 ",
                   r"producerEpoch: 1 coordinatorEpoch: 0 currentTxnFirstOffset: OptionalLong\[11\]"):
        check(re.search(wanted, out), f"the snapshots do not hold '{wanted}': {out}")


def kafka_dump_log_reads_groups_producers_and_transactions(binary, tools, directory):
    [tenant] = take_turns(Gyred(binary, directory, as_flags(CLEANING)))
    offsets_and_groups_are_read(tools, directory, tenant)
    transactions_are_read(tools, directory)
    producer_snapshots_are_read(tools, directory, tenant)


ALL = [a_directory_of_gyred_goes_to_kafka_and_back, a_directory_of_kafka_goes_to_gyred_and_back_after_a_kill,
       kafka_continues_a_padded_segment_after_a_kill, kafka_dump_log_reads_groups_producers_and_transactions,
       a_directory_with_an_old_metadata_version_returns_to_kafka, a_lowered_level_is_in_a_snapshot_after_the_stop,
       a_directory_that_kafka_only_formatted_keeps_its_voters_and_users]

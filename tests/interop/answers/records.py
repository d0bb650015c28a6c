"""Conversations about the records of a partition: idempotent producers, offsets, fetches and their sessions."""
import calls
import kafka_wire as wire

TIME_MS = 1_700_000_000_000
KEPT_FOREVER = {"retention.ms": "-1"}  # Kafka would otherwise delete records of that time.
UNKNOWN_ID = b"no topic has it."


def produce(talk, topic, partition=0, count=2, timestamp=TIME_MS, **header):
    batch = wire.batch([(b"key", b"value")] * count, timestamp=timestamp, **header)
    talk.ask("Produce", 9, acks=-1, timeout_ms=60000,
             topic_data=[dict(name=topic, partition_data=[dict(index=partition, records=batch)])])


def filled_topic(talk, partitions=2):
    """Partition 0 gets three batches of two records; the second batch has the latest time."""
    topic = talk.topic(partitions=partitions, configs=KEPT_FOREVER)
    for later_ms in (0, 2000, 1000):
        produce(talk, topic[0], timestamp=TIME_MS + later_ms)
    return topic


def new_producer(talk):
    """Returns a function that sends a batch of a new producer to the conversation's topic."""
    producer_id = calls.new_producer_id(talk.client)
    return lambda epoch, sequence, count=2: produce(talk, talk.name, count=count, producer_id=producer_id,
                                                    producer_epoch=epoch, base_sequence=sequence)


def list_offset(talk, version, topic, timestamp, partition=0, **fields):
    wanted = dict(partition_index=partition, timestamp=timestamp, **fields)
    talk.ask("ListOffsets", version, replica_id=-1, timeout_ms=60000, topics=[dict(name=topic, partitions=[wanted])])


def fetch(talk, version, topic, offsets, forget=(), each=None, **fields):
    """`topic` is (name, id), `offsets` is {partition: offset}, `each` holds further fields of the partitions."""
    named = dict(topic=topic[0], topic_id=topic[1])
    partitions = [dict(partition=p, fetch_offset=o, partition_max_bytes=1 << 20) | (each or {})
                  for p, o in offsets.items()]
    return talk.ask("Fetch", version, topics=[named | dict(partitions=partitions)] if offsets else [],
                    forgotten_topics_data=[named | dict(partitions=forget)] if forget else [], **fields)


def init_producer_id(talk):
    known = calls.new_producer_id(talk.client)
    for version in range(5):
        talk.ask("InitProducerId", version, transactional_id=None)
    talk.ask("InitProducerId", 4, transactional_id=None, producer_id=known, producer_epoch=0)
    talk.ask("InitProducerId", 4, transactional_id=None, producer_id=known)
    talk.ask("InitProducerId", 4, transactional_id=None, producer_epoch=0)
    talk.ask("InitProducerId", 4, transactional_id="")


def sequences_and_epochs(talk):
    talk.topic(configs=KEPT_FOREVER)
    send = new_producer(talk)
    for sequence in 2 * list(range(0, 12, 2)):  # The last five batches are known again.
        send(0, sequence)
    send(0, 13)
    send(0, 11)
    send(0, 10, count=1)
    send(0, -1)
    send(1, 12)
    send(1, 0)
    send(0, 12)
    send(0, 10)
    send(1, 0)
    list_offset(talk, 7, talk.name, -1)


def unknown_producers_and_wrapping_sequences(talk):
    talk.topic(configs=KEPT_FOREVER)
    new_producer(talk)(0, 5)
    produce(talk, talk.name)
    new_producer(talk)(3, 5)
    for count in (2, 4):
        send = new_producer(talk)
        send(0, 2**31 - 2, count)
        send(0, count - 2)
        send(0, 2**31 - 2, count)


def list_offsets(talk):
    topic, _ = filled_topic(talk)
    for version in range(1, 12):
        for timestamp in (-1, -2, -3, -4, -5, -6, -100, 0, TIME_MS + 1, TIME_MS + 2001):
            list_offset(talk, version, topic, timestamp)
            list_offset(talk, version, topic, timestamp, partition=1)
        list_offset(talk, version, topic, -1, partition=2)
        list_offset(talk, version, "absent", -1)
        list_offset(talk, version, topic, -1, current_leader_epoch=1)
    talk.ask("ListOffsets", 10, replica_id=-1, topics=[dict(name=topic, partitions=[dict(timestamp=-1)] * 2)])


def offset_for_leader_epoch(talk):
    topic, _ = filled_topic(talk)
    for version in range(2, 5):
        for current, wanted in ((-1, 0), (0, 0), (1, 0), (-2, 0), (0, 1), (0, -1)):
            partitions = [dict(partition=p, current_leader_epoch=current, leader_epoch=wanted) for p in range(3)]
            talk.ask("OffsetForLeaderEpoch", version, replica_id=-1,
                     topics=[dict(topic=name, partitions=partitions) for name in (topic, "absent")])


def delete_records(talk):
    def delete(version, name, offset, partition=0):
        talk.ask("DeleteRecords", version, timeout_ms=60000,
                 topics=[dict(name=name, partitions=[dict(partition_index=partition, offset=offset)])])

    topic = filled_topic(talk)
    for step, offset in enumerate((0, 3, 1, 7, -2, -1)):
        delete(step % 3, topic[0], offset)
        list_offset(talk, 7, topic[0], -2)
        list_offset(talk, 7, topic[0], 0)
        fetch(talk, 12, topic, {0: 2})
        fetch(talk, 12, topic, {0: 3})
    produce(talk, topic[0])
    delete(2, topic[0], 0, partition=2)
    delete(2, "absent", 0)
    delete(2, "__consumer_offsets", 0)
    delete(2, talk.topic("-compact", configs={"cleanup.policy": "compact"})[0], 0)


def fetch_in_every_version(talk):
    topic = filled_topic(talk)
    for version in range(4, 19):
        fetch(talk, version, topic, {0: 3, 1: 0, 2: 0})
        fetch(talk, version, topic, {0: 7, 1: -1})
        fetch(talk, version, topic, {0: 0}, max_bytes=1, isolation_level=1)
        fetch(talk, version, topic, {0: 0}, each=dict(current_leader_epoch=1))
        fetch(talk, version, topic, {0: 0}, each=dict(current_leader_epoch=-2))
        fetch(talk, version, topic, {0: 7}, each=dict(last_fetched_epoch=0))
        fetch(talk, version, ("absent", UNKNOWN_ID), {0: 0})
    for high_watermark in (-1, 0, 6):  # Only the replicas of the metadata log give the field a meaning.
        fetch(talk, 18, topic, {0: 6}, each=dict(high_watermark=high_watermark))
    fetch(talk, 18, topic, {0: 0}, replica_state=dict(replica_id=-2))  # as ReplicaVerificationTool asks


def fetch_sessions(talk):
    for version in (7, 12, 13, 17):
        topic = talk.topic(version, partitions=3, configs=KEPT_FOREVER)
        session = fetch(talk, version, topic, {0: 0, 1: 0}, session_epoch=0)["session_id"]
        fetch(talk, version, topic, {}, session_id=session, session_epoch=1)
        produce(talk, topic[0], 1)
        fetch(talk, version, topic, {}, session_id=session, session_epoch=2)
        fetch(talk, version, topic, {1: 2, 2: 0}, session_id=session, session_epoch=3)
        produce(talk, topic[0], 0)
        fetch(talk, version, topic, {}, forget=[0], session_id=session, session_epoch=4)
        fetch(talk, version, topic, {}, session_id=session, session_epoch=4)
        fetch(talk, version, topic, {}, session_id=session ^ 0x5555, session_epoch=1)
        fetch(talk, 12 if version > 12 else 13, topic, {}, session_id=session, session_epoch=5)
        fetch(talk, version, topic, {0: 0}, session_id=session, session_epoch=-1)
        fetch(talk, version, topic, {}, session_id=session, session_epoch=5)
        fetch(talk, version, topic, {}, session_epoch=0)


def a_session_serves_its_partitions_in_turn(talk):
    topic = filled_topic(talk, partitions=3)
    for partition in (1, 2):
        produce(talk, topic[0], partition)
    session = fetch(talk, 17, topic, {0: 0, 1: 0, 2: 0}, max_bytes=1, session_epoch=0)["session_id"]
    for epoch in range(1, 6):
        fetch(talk, 17, topic, {}, max_bytes=1, session_id=session, session_epoch=epoch)
    fetch(talk, 17, topic, {}, forget=[0, 1, 2], session_id=session, session_epoch=6)


ALL = [init_producer_id, sequences_and_epochs, unknown_producers_and_wrapping_sequences, list_offsets,
       offset_for_leader_epoch, delete_records, fetch_in_every_version, fetch_sessions,
       a_session_serves_its_partitions_in_turn]

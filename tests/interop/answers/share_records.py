"""Conversations in which members of share groups acquire and acknowledge records."""
import calls
import kafka_wire as wire
import raw_clients
import share_clients
from share_clients import (
    ACCEPT,
    CLOSE,
    GAP,
    NO_RECORDS,
    OPEN,
    RECORD_LIMIT,
    REJECT,
    RELEASE,
    RENEW,
    acquired,
    append,
    partitions_of,
)

from answers.share_groups import configure, describe_offsets, new_member

UNKNOWN_ID = bytes(range(16))


def two_members(talk, *batches, settings=None, partitions=1):
    """A partition's leader does not ask for membership, so only the first member joins."""
    topic = talk.topic(partitions=partitions)
    configure(talk, settings)
    append(talk.client, talk.name, *batches)
    return new_member(talk, "a", topic).enter(partitions), new_member(talk, "b", topic)


def fetch_until(talk, member, count):
    """Notes the delivery counts of `count` records. A release in the background wakes no fetch in Kafka."""
    def has_all():
        counts.update(acquired(member.unrecorded(member.fetch, max_wait_ms=50)))
        return len(counts) >= count

    counts = {}
    calls.wait_until(has_all, f"{count} records for {member.group}", pause=0)
    talk.note("ShareFetch", 2, {"delivery_counts": sorted(counts.items())})


def share_sessions(talk):
    member, _ = two_members(talk, 3)
    for wrong in (dict(group_id=None), dict(member_id=None), dict(member_id=""), dict(member_id="m" * 37),
                  dict(share_session_epoch=1), dict(share_session_epoch=CLOSE), dict(share_session_epoch=-2)):
        member.poll(**wrong)
        member.acknowledge(**dict(share_session_epoch=1) | wrong)
    member.poll((0, 0, ACCEPT))
    member.acknowledge()
    for version in (1, 2):
        member.fetch(version=version, share_session_epoch=OPEN)
        member.poll(version=version)
        member.poll(version=version, topics=[])
        for epoch in (member.session_epoch - 1, member.session_epoch + 1):
            member.poll(version=version, share_session_epoch=epoch)
            member.acknowledge((0, 0, ACCEPT), version=version, share_session_epoch=epoch)
        member.acknowledge(version=version, topics=[])
        member.acknowledge(version=version)
        member.poll(version=version, share_session_epoch=OPEN)  # The member keeps its records.
        member.acknowledge((0, 2, RELEASE), version=version)
    member.fetch()
    member.poll((0, 0, ACCEPT), share_session_epoch=CLOSE)
    member.poll(share_session_epoch=1)
    member.close()


def partitions_enter_and_leave_a_share_session(talk):
    member, _ = two_members(talk, 2, partitions=2)
    member.fetch()
    append(talk.client, talk.name, 2, partition=1)
    member.poll()
    member.fetch(partitions=[1])
    forgotten = [dict(topic_id=member.topic_id, partitions=[1])]
    member.poll(topics=[], forgotten_topics_data=forgotten)
    append(talk.client, talk.name, 2, partition=1)
    member.poll(topics=[])
    member.acknowledge((0, 0, ACCEPT), partitions=[0, 1, 2])
    member.fetch(partitions=[1])
    unknown = [member.topics([(0, 0, ACCEPT)])[0] | dict(topic_id=UNKNOWN_ID)]
    member.acknowledge(topics=unknown)
    member.poll(topics=unknown)
    member.poll(topics=[])
    member.poll(topics=[], forgotten_topics_data=[dict(topic_id=UNKNOWN_ID, partitions=[0])])
    member.poll(partitions=[2])


def a_share_fetch_without_state(talk):
    topic = talk.topic()
    append(talk.client, talk.name, 1)
    member = new_member(talk, "a", topic)

    def refusal():
        return any(each["error_code"] for each in partitions_of(member.unrecorded(member.fetch, max_wait_ms=50)))
    calls.wait_until(refusal, "the load to fail")
    member.acknowledge((0, 0, ACCEPT))


def whole_batches_are_acquired(talk):
    first, second = two_members(talk, *[4] * 12)
    first.fetch(max_records=1)
    second.fetch(max_records=5)
    first.fetch(max_records=16, batch_size=5)
    first.fetch(max_bytes=1)
    first.fetch(max_records=8, batch_size=1)
    for nothing in (dict(max_records=0), dict(max_bytes=0)):
        first.fetch(**nothing)
    first.acknowledge((1, 2, RELEASE), (12, 27, RELEASE))
    second.fetch(max_records=1)
    second.fetch(batch_size=5)
    second.poll()


def a_record_limit_splits_batches(talk):
    def fetch(member, count):
        """gyred joins neighbouring ranges in this mode, so the offsets are compared."""
        answer = member.unrecorded(member.fetch, share_acquire_mode=RECORD_LIMIT, max_records=count, batch_size=1)
        [partition] = partitions_of(answer)
        talk.note("ShareFetch", 2, partition | dict(acquired_records=sorted(acquired(answer).items())))

    first, second = two_members(talk, 4, 4, 4)
    for member, count in ((first, 1), (second, 2), (first, 6)):
        fetch(member, count)
    first.acknowledge((0, 0, RELEASE), (3, 8, RELEASE))
    fetch(second, 2)
    fetch(second, 100)


def every_type_of_acknowledgement(talk):
    first, second = two_members(talk, 5, 5)
    first.fetch()
    first.acknowledge((0, 3, ACCEPT, RELEASE, REJECT, GAP), (6, 7, RELEASE))
    second.fetch()
    first.acknowledge((4, 5, RENEW), is_renew_ack=True)
    first.fetch((4, 5, RENEW, ACCEPT), is_renew_ack=True, **NO_RECORDS)
    first.fetch((4, 4, RENEW), is_renew_ack=True)
    first.poll((8, 9, ACCEPT))
    second.close((1, 1, ACCEPT))
    fetch_until(talk, first, 2)
    describe_offsets(talk)


def refused_acknowledgements(talk):
    first, second = two_members(talk, 5, 5, 5, settings={"share.renew.acknowledge.enable": "false"})
    first.fetch(max_records=10)
    second.fetch()
    first.acknowledge((0, 1, ACCEPT), (4, 4, ACCEPT))
    for ranges in ([(3, 2, ACCEPT)], [(5, 7, ACCEPT), (6, 8, ACCEPT)], [(5, 6, ACCEPT), (6, 7, ACCEPT)], [(2, 3)],
                   [(5, 7, ACCEPT, ACCEPT)], [(2, 2, 5)], [(2, 2, -1)], [(2, 2, RENEW)], [(0, 1, REJECT)],
                   [(4, 4, ACCEPT)], [(2, 4, ACCEPT)], [(10, 10, ACCEPT)], [(9, 10, ACCEPT)], [(15, 15, ACCEPT)],
                   [(9, 20, ACCEPT)], [(2, 2, ACCEPT), (12, 12, ACCEPT)]):
        first.acknowledge(*ranges)
        first.poll(*ranges)
    first.acknowledge((2, 2, RENEW), version=1)
    first.acknowledge((2, 2, RENEW), is_renew_ack=True)
    second.acknowledge((0, 1, ACCEPT))
    first.acknowledge((1, 3, RELEASE), (5, 9, RELEASE))  # No refusal has changed a record.
    second.fetch()


def suspects_travel_in_smaller_company(talk):
    member, _ = two_members(talk, 8)
    deliveries = 0
    while deliveries < 8 * 5:
        [partition] = partitions_of(member.fetch())
        ranges = [(each["first_offset"], each["last_offset"], RELEASE) for each in partition["acquired_records"]]
        member.acknowledge(*ranges)
        deliveries += sum(last - first + 1 for first, last, _ in ranges)
    member.poll()
    describe_offsets(talk)


def a_stuck_record_closes_the_window(talk):
    first, second = two_members(talk, 60, 60, 60, 60, settings={"share.partition.max.record.locks": 100})
    first.fetch()
    second.unrecorded(second.poll)  # Kafka does not name a new partition whose window is closed.
    second.poll()
    first.poll((1, 119, ACCEPT))
    first.acknowledge((0, 0, RELEASE))
    second.fetch()
    second.fetch((0, 0, ACCEPT), share_acquire_mode=RECORD_LIMIT)


def locks_end(talk):
    settings = {"share.record.lock.duration.ms": share_clients.SHORTEST_LOCK_MS, "share.delivery.count.limit": 2}
    first, second = two_members(talk, 1, settings=settings)
    first.fetch()
    second.fetch()  # This waits for the end of the lock.
    calls.wait_until(lambda: share_clients.offsets(talk.client, talk.name)[0][1] == 0, "the last lock to end")
    second.poll()


def records_of_a_lost_connection_return(talk):
    first, second = two_members(talk, 3)
    first.fetch()
    second.poll()
    first.client.close()
    fetch_until(talk, second, 3)
    new_member(talk, "a", (first.topic, first.topic_id)).poll(share_session_epoch=first.session_epoch)


def share_groups_start_where_their_config_says(talk):
    topic = talk.topic()
    for age_ms in (7_200_000, 0):
        talk.client.produce(talk.name, 0, wire.batch([(None, b"value")] * 2, timestamp=raw_clients.TIME_MS - age_ms))
    recent, latest = (new_member(talk, "a", topic, f"{talk.name}-{name}") for name in ("recent", "latest"))
    configure(talk, {"share.auto.offset.reset": "by_duration:PT1H"}, recent.group)
    recent.enter().fetch()
    latest.enter().unrecorded(latest.poll)

    def is_loaded():  # An offset below the start may be acknowledged by anybody.
        [result] = partitions_of(latest.unrecorded(latest.acknowledge, (0, 0, ACCEPT)))
        return not result["error_code"]
    calls.wait_until(is_loaded, "the start offset")
    append(talk.client, talk.name, 1)
    latest.fetch()


def the_log_start_passes_a_share_group(talk):
    member, _ = two_members(talk, 4, 4, 4)
    member.fetch(max_records=4)
    talk.client.call("DeleteRecords", 2, timeout_ms=60000, topics=[dict(name=talk.name, partitions=[dict(offset=8)])])
    fetch_until(talk, member, 4)
    member.acknowledge((0, 3, ACCEPT), (8, 11, ACCEPT))
    describe_offsets(talk)


def share_groups_and_transactions(talk):
    topic = talk.topic()
    producer = raw_clients.Producer(talk.client, talk.name).start()
    for commits in (True, False, True):
        producer.write(talk.name)
        calls.succeeded(producer.end(commits))
    producer.write(talk.name)
    members = [new_member(talk, "a", topic, f"{talk.name}-{level}") for level in ("uncommitted", "committed")]
    for member, level in zip(members, ("read_uncommitted", "read_committed"), strict=True):
        configure(talk, {"share.isolation.level": level}, member.group)
        member.enter().fetch()
        member.poll((0, 1, ACCEPT, GAP), (4, 5, ACCEPT, GAP))
    calls.succeeded(producer.end(True))
    for member in members:
        member.fetch()


def dead_letters(talk):
    def letters():
        """The checksums would cover the time of the letters."""
        calls.wait_until(lambda: talk.client.list_offset(queue, 0, -1)[2] == 2, "two dead letters")
        return {"letters": [(key, value, headers) for batch in talk.client.read_all(queue, 0)
                            for _, key, value, headers in batch.records_with_headers()]}

    topic = talk.topic()
    append(talk.client, talk.name, 3)
    for copies in ("true", "false"):
        queue, member = f"dlq.{talk.name}-{copies}", new_member(talk, "a", topic, f"{talk.name}-{copies}")
        calls.create_topic(talk.client, queue, configs={"errors.deadletterqueue.group.enable": "true"})
        configure(talk, {"errors.deadletterqueue.topic.name": queue, "share.delivery.count.limit": 2,
                         "errors.deadletterqueue.copy.record.enable": copies}, member.group)
        member.enter().fetch()
        member.acknowledge((0, 2, ACCEPT, REJECT, RELEASE))
        calls.wait_until(lambda queue=queue: talk.client.list_offset(queue, 0, -1)[2], "the first dead letter")
        member.fetch()
        member.acknowledge((2, 2, RELEASE))
        talk.note("Fetch", 4, letters())
        calls.wait_until(lambda member=member: share_clients.offsets(talk.client, member.group)[0][1] == 0, "no lag")


ALL = [share_sessions, partitions_enter_and_leave_a_share_session, a_share_fetch_without_state,
       whole_batches_are_acquired, a_record_limit_splits_batches, every_type_of_acknowledgement,
       refused_acknowledgements, suspects_travel_in_smaller_company, a_stuck_record_closes_the_window, locks_end,
       records_of_a_lost_connection_return, share_groups_start_where_their_config_says,
       the_log_start_passes_a_share_group, share_groups_and_transactions, dead_letters]

"""Transactions and KIP-848 groups survive a kill, and keep their bounds. run_coordinators.py has the real clients."""
import os

import calls
import kafka_wire as wire
import raw_clients
import streams_clients
from brokers import as_flags
from changing_hands import CONSUMER_GROUPS, SETTINGS
from handed_acls import ALL_OPERATIONS, AUTHORIZING, CLUSTER, GUEST, PREFIXED, READ, allow
from handed_acls import TOPIC as TOPIC_RESOURCE
from handed_coordinators import ConsumerGroup, OpenTransactions
from handed_streams import StreamsGroup
from harness import Gyred, check, check_equal
from limited import LimitedGyred
from messages import Client
from raw_clients import LEAVE, LONGEST_TRANSACTION_MS, Member, Producer
from streams_clients import MISSING_INTERNAL_TOPICS, MISSING_SOURCE_TOPICS, WRONG_PARTITION_COUNTS, StreamsMember

FLAGS = as_flags(SETTINGS | CONSUMER_GROUPS | streams_clients.SETTINGS)
POLICY_VIOLATION, INVALID_TRANSACTION_TIMEOUT, GROUP_MAX_SIZE_REACHED, INVALID_REGULAR_EXPRESSION = 44, 50, 81, 128
TOPIC_AUTHORIZATION_FAILED = 29
ALTER = 7  # an operation of ACLs
TOPIC = "t"
LONG_NAME_BYTES = 30_000


def check_kept_through_kills(kind, binary, scratch):
    state = None
    for _ in range(3):
        with Gyred(binary, os.path.join(scratch, "killed"), FLAGS) as server, Client(server.port) as client:
            raw_clients.await_coordinators(client)
            if state:
                state.check_kept(client, server.port)
            state = state or kind(client, TOPIC)
            state.work(client, server.port)


def open_transactions_are_ended_after_a_kill(binary, scratch):
    check_kept_through_kills(OpenTransactions, binary, scratch)


def expected_partitions_join_without_a_record_and_end_after_a_kill(binary, scratch):
    def ends(topic=TOPIC, partitions=4):
        return list(calls.end_offsets(client, topic, partitions).values())

    with Gyred(binary, os.path.join(scratch, "expected"), FLAGS) as server:
        with Client(server.port) as client:
            raw_clients.await_coordinators(client)
            calls.create_topic(client, TOPIC, 4)
            producer = Producer(client, "id").start()
            for count in 4, 3:
                for partition in range(count):
                    producer.write(TOPIC, partition=partition)
                calls.succeeded(producer.end(True))
            check_equal(ends(), [4, 4, 4, 2], "the ends, of which an unused partition's has no further marker")
            producer.write(TOPIC)
            recorded = ends("__transaction_state", 50)
            producer.write(TOPIC, partition=1)
            check_equal(ends("__transaction_state", 50), recorded, "the coordinator's records")
        server.kill()
        server.start()
        with Client(server.port) as client:
            raw_clients.await_coordinators(client)
            producer.client = client
            calls.succeeded(producer.end(True))
            check_equal([raw_clients.last_stable_offset(client, TOPIC, n) for n in range(4)], [6, 6, 5, 2],
                        "the last stable offsets")


def consumers_keep_their_partitions_through_a_kill(binary, scratch):
    check_kept_through_kills(ConsumerGroup, binary, scratch)


def streams_keep_their_tasks_through_a_kill(binary, scratch):
    check_kept_through_kills(StreamsGroup, binary, scratch)


def the_status_of_a_streams_group_says_why_its_topics_are_not_ready(binary, scratch):
    def join(name, **changelog):
        member = StreamsMember(client, name, "member", streams_clients.counting_topology(name, **changelog))
        calls.succeeded(member.join())
        return member

    flags = as_flags(AUTHORIZING | streams_clients.SETTINGS)
    with Gyred(binary, os.path.join(scratch, "topology"), flags) as server, Client(server.port) as client:
        calls.await_coordinator(client)
        member = join("copied", replication_factor=3)
        member.await_status(MISSING_SOURCE_TOPICS, "copied")
        for topic in ("copied", "guarded"):
            calls.create_topic(client, topic, 2)
        member.await_status(MISSING_INTERNAL_TOPICS, "The creation of copied-changelog has failed")

        # The two missing topics are too large for one request, and only the second is too large by itself.
        member = StreamsMember(client, "wide", "member", streams_clients.counting_topology("copied", name="narrow"))
        member.topology["subtopologies"].append(
            dict(subtopology_id="2", repartition_source_topics=[dict(name="wide", partitions=10_001)]))
        calls.succeeded(member.join())
        member.await_status(MISSING_INTERNAL_TOPICS, "The creation of wide has failed")
        calls.await_topic(client, "narrow", 2)

        allow(client, "127.0.0.1", READ, TOPIC_RESOURCE, "guarded-", PREFIXED)
        allow(client, "127.0.0.1", ALTER, CLUSTER, "kafka-cluster")
        member = join("guarded")
        member.await_status(MISSING_INTERNAL_TOPICS, "grant it CREATE")
        allow(client, "127.0.0.1", ALL_OPERATIONS, TOPIC_RESOURCE, "guarded-", PREFIXED)
        streams_clients.reconcile([member], 4)
        changelog = dict(resource_type=2, resource_name="guarded-changelog", configuration_keys=["cleanup.policy"])
        [policy] = client.call("DescribeConfigs", 4, resources=[changelog])["results"][0]["configs"]
        check_equal(policy["value"], "compact", "the changelog's policy")

        grown = client.call("CreatePartitions", 3, topics=[dict(name="guarded", count=3, assignments=None)])
        calls.succeeded(grown["results"][0])
        member.await_status(WRONG_PARTITION_COUNTS, "expected 3, found 2")

        allow(client, GUEST, READ, TOPIC_RESOURCE, "guarded")  # The first ACL of a topic excludes all other hosts.
        hidden = streams_clients.describe(client, "guarded")
        check_equal((hidden["error_code"], hidden["topology"], hidden["members"]),
                    (TOPIC_AUTHORIZATION_FAILED, None, []), "a group with a topic that the client may not describe")


def prepare(client):
    calls.create_topic(client, TOPIC, 2)
    raw_clients.await_coordinators(client)
    calls.new_producer_id(client)


def init_error(client, name, timeout_ms=LONGEST_TRANSACTION_MS):
    return client.call("InitProducerId", 5, transactional_id=name, transaction_timeout_ms=timeout_ms)["error_code"]


def a_waiting_fetch_is_answered_by_the_commit(binary, scratch):
    with (Gyred(binary, os.path.join(scratch, "waiting"), FLAGS) as server, Client(server.port) as client,
          Client(server.port) as reader):
        prepare(client)
        producer = Producer(client, "writer").start()
        producer.write(TOPIC)
        answer = reader.begin("Fetch", 12, isolation_level=1, max_wait_ms=600_000, min_bytes=1,
                              topics=[dict(topic=TOPIC, partitions=[dict(partition_max_bytes=1000)])])
        producer.write(TOPIC)
        calls.succeeded(producer.end(True))
        [partition] = answer()["responses"][0]["partitions"]
        check_equal((partition["last_stable_offset"], len(list(wire.split_batches(partition["records"])))), (3, 3),
                    "the last stable offset and the count of batches")
        check_equal(server.stop(), 0, "exit code")


def ids_timeouts_and_regular_expressions_are_bounded(binary, scratch):
    def join(name, regex):
        return Member(client, "g", name, subscribed_topic_regex=regex).join()

    with Gyred(binary, os.path.join(scratch, "bounds"), FLAGS) as server, Client(server.port) as client:
        prepare(client)
        check_equal([init_error(client, "i" * size) for size in (32_767, 0)], [0, wire.INVALID_REQUEST], "long ids")
        check_equal(init_error(client, "slow", LONGEST_TRANSACTION_MS + 1), INVALID_TRANSACTION_TIMEOUT, "the timeout")
        check("transaction_max_timeout_ms" in server.stderr(), "the log does not name the flag")
        calls.succeeded(join("longest", "r" * 4096))
        for n in range(255):
            calls.succeeded(join(f"m{n}", f"topic{n}"))
        for regex, bound in (("r" * 4097, "4096"), (r"\pL{900}", "5000"), ("another", "256")):
            refusal = join("refused", regex)
            check_equal(refusal["error_code"], INVALID_REGULAR_EXPRESSION, f"the error for {regex[:10]}")
            check(bound in refusal["error_message"], f"the refusal does not name the bound {bound}: {refusal}")
        calls.succeeded(join("sharing", "topic0"))
        pattern = client.call("ListTransactions", 2, transactional_id_pattern="p" * 1025)
        check_equal(pattern["error_code"], INVALID_REGULAR_EXPRESSION, "the error for a long pattern of ids")
        check_equal(server.stop(), 0, "exit code")


def new_transactional_ids_are_refused_while_old_ids_go_on(binary, scratch):
    with (LimitedGyred(binary, os.path.join(scratch, "ids"), [*FLAGS, "--log_flush=none"]) as server,
          Client(server.port) as client):
        prepare(client)
        old = Producer(client, "old").start()
        count = next((n for n in range(2_000) if init_error(client, str(n).ljust(LONG_NAME_BYTES, "i"))), None)
        check(count, "2,000 long ids were not refused")
        check_equal(init_error(client, "new"), POLICY_VIOLATION, "a new id")
        calls.wait_until(lambda: "is refused, because" in server.stderr(), "the log's line about the refusal")
        old.start().write(TOPIC, "kept")
        calls.succeeded(old.end(True))
        check_equal(calls.stored_values(server.port, TOPIC)[0], ["kept"], "the values of an old id")
        return f"{count} ids, " + server.check_peak("transactional ids")


def new_consumers_are_refused_while_old_consumers_go_on(binary, scratch):
    def large_member(n):
        return Member(client, "g", f"m{n}", subscribed_topic_names=[TOPIC], rack_id="r" * LONG_NAME_BYTES)

    with (LimitedGyred(binary, os.path.join(scratch, "members"), [*FLAGS, "--log_flush=none"]) as server,
          Client(server.port) as client):
        prepare(client)
        old = Member(client, "old", "a", subscribed_topic_names=[TOPIC])
        calls.succeeded(old.join())
        count = next((n for n in range(2_000) if large_member(n).join()["error_code"]), None)
        check(count, "2,000 large members were not refused")
        refusal = large_member(count).join()
        check_equal(refusal["error_code"], GROUP_MAX_SIZE_REACHED, "a new member")
        check("memory_limit_bytes" in refusal["error_message"], f"the refusal does not name the limit: {refusal}")
        raw_clients.reconcile([old], 2)
        for n in range(2):
            calls.succeeded(large_member(n).heartbeat(member_epoch=LEAVE))
        calls.succeeded(large_member(count).join())
        return f"{count} members, " + server.check_peak("members")


ALL = [new_transactional_ids_are_refused_while_old_ids_go_on, new_consumers_are_refused_while_old_consumers_go_on,
       ids_timeouts_and_regular_expressions_are_bounded, open_transactions_are_ended_after_a_kill,
       expected_partitions_join_without_a_record_and_end_after_a_kill,
       consumers_keep_their_partitions_through_a_kill, a_waiting_fetch_is_answered_by_the_commit,
       streams_keep_their_tasks_through_a_kill, the_status_of_a_streams_group_says_why_its_topics_are_not_ready]

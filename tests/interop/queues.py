"""Share groups through the real program, without Java: kills, stops, bounds, memory and an earlier release."""
import contextlib

import calls
import kafka_wire as wire
import raw_clients
import released_state
import share_clients
from admin_pages import AdminGyred
from brokers import as_flags
from harness import Gyred, check, check_equal
from limited import LimitedGyred
from live_flags import metric, metrics
from messages import Client
from share_clients import (ACCEPT, EARLIEST, GROUP_MAX_SIZE_REACHED, REJECT, RELEASE, SHARE_SESSION_LIMIT_REACHED,
                           ShareMember, acquired, append, partitions_of)

FLAGS = as_flags(share_clients.SETTINGS | {"offsets.topic.num.partitions": 3})
ADMIN_FLAGS = [*FLAGS, "--admin_listener=127.0.0.1:0"]


def new_queue(client, partitions=1, configs=None):
    """Makes the topic `jobs` and the group `workers`; returns the group's first member."""
    topic_id = calls.create_topic(client, "jobs", partitions)
    calls.await_coordinator(client)
    share_clients.configure(client, "workers", EARLIEST | (configs or {}))
    return ShareMember(client, "workers", "first", "jobs", topic_id).enter(partitions)


def colleague(member, client, name):
    return ShareMember(client, member.group, name, member.topic, member.topic_id)


def acknowledge(member, *ranges):
    [result] = partitions_of(member.acknowledge(*ranges))
    calls.succeeded(result)


def answered_acknowledgements_and_dead_letters_outlast_a_kill(binary, scratch):
    with Gyred(binary, f"{scratch}/data", FLAGS) as server:
        with Client(server.port) as client:
            calls.create_topic(client, "dlq.jobs", configs={"errors.deadletterqueue.group.enable": "true"})
            member = new_queue(client, configs={"errors.deadletterqueue.topic.name": "dlq.jobs",
                                                "errors.deadletterqueue.copy.record.enable": "true"})
            append(client, "jobs", 4, 4)
            check_equal(acquired(member.fetch()), dict.fromkeys(range(8), 1), "the first deliveries")
            acknowledge(member, (0, 0, ACCEPT), (3, 6, ACCEPT, RELEASE, REJECT, ACCEPT))
            server.kill()
        server.start()
        with Client(server.port) as client:
            calls.await_topic(client, "jobs", 1)
            calls.await_coordinator(client)
            member.client, member.session_epoch = client, share_clients.OPEN
            calls.succeeded(member.heartbeat())
            check_equal(acquired(member.fetch()), {1: 1, 2: 1, 4: 2, 7: 1}, "the deliveries after the kill")
            acknowledge(member, (1, 2, ACCEPT), (4, 4, ACCEPT), (7, 7, ACCEPT))
            calls.wait_until(lambda: share_clients.offsets(client, "workers") == {0: (8, 0)}, "the start to move")
            letters = {value for batch in client.read_all("dlq.jobs", 0) for _, _, value in batch.records()}
            check_equal(letters, {b"5"}, "the dead letters")
        check_equal(server.stop(), 0, "exit code")


def records_are_finished_although_their_dead_letters_are_lost(binary, scratch):
    with AdminGyred(binary, f"{scratch}/data", ADMIN_FLAGS) as server, Client(server.port) as client:
        member = new_queue(client, configs={"errors.deadletterqueue.topic.name": "dlq.absent",
                                            "share.delivery.count.limit": 2})
        append(client, "jobs", 2)
        check_equal(acquired(member.fetch()), {0: 1, 1: 1}, "the first deliveries")
        check_equal(acquired(member.fetch((0, 1, REJECT, RELEASE))), {1: 2}, "the last delivery")
        acknowledge(member, (1, 1, RELEASE))
        calls.wait_until(lambda: share_clients.offsets(client, "workers") == {0: (2, 0)}, "the start to move")
        check_equal(metrics(server, "gyre_share_dead_letters_lost_total", "gyre_share_records_exhausted_total"),
                    [2, 1], "the lost letters and the exhausted records")
        check_equal(server.stop(), 0, "exit code")


def a_waiting_fetch_wakes_for_records_releases_lost_members_and_a_stop(binary, scratch):
    def begin_fetch(member):
        """Returns once the broker has the request, which would wait for longer than the connection does."""
        def count_sessions():
            return metric(server, "kafka_server_sharesessioncache_sharesessionscount")

        before, member.session_epoch = count_sessions(), 1
        waiting = member.client.begin("ShareFetch", 2, group_id=member.group, member_id=member.name, min_bytes=1,
                                      share_session_epoch=share_clients.OPEN, max_wait_ms=600_000, max_records=10,
                                      batch_size=10, topics=member.topics())
        calls.wait_until(lambda: count_sessions() > before, f"the session of {member.name}")
        return waiting

    with AdminGyred(binary, f"{scratch}/data", ADMIN_FLAGS) as server, contextlib.ExitStack() as connections:
        client, *others = (connections.enter_context(Client(server.port)) for _ in range(4))
        founder = new_queue(client)
        first, second, third = (colleague(founder, other, name) for other, name in zip(others, "abc", strict=True))
        waiting = begin_fetch(first)
        append(client, "jobs", 1)
        check_equal(acquired(waiting()), {0: 1}, "the new record")
        waiting = begin_fetch(second)
        acknowledge(first, (0, 0, RELEASE))
        check_equal(acquired(waiting()), {0: 2}, "the released record")
        waiting = begin_fetch(third)
        second.client.close()
        check_equal(acquired(waiting()), {0: 3}, "the record of the lost member")
        begin_fetch(founder)
        check_equal(server.stop(), 0, "exit code")


def members_and_sessions_are_bounded(binary, scratch):
    flags = [*FLAGS, "--group_share_max_size=2", "--group_share_max_share_sessions=2"]
    with Gyred(binary, f"{scratch}/data", flags) as server, Client(server.port) as client:
        first = new_queue(client)
        second, third = (colleague(first, client, name) for name in ("second", "third"))
        calls.succeeded(second.join())
        for member in (first, second):
            calls.succeeded(member.poll())
        for answer, error, flag in ((third.join(), GROUP_MAX_SIZE_REACHED, "group_share_max_size"),
                                    (third.poll(), SHARE_SESSION_LIMIT_REACHED, "group_share_max_share_sessions")):
            check_equal(answer["error_code"], error, f"the error beyond --{flag}")
            check(flag in answer["error_message"].replace(".", "_"), f"no remedy in: {answer['error_message']}")
        for answer in (second.close(), second.leave(), third.join(), third.poll()):
            calls.succeeded(answer)


def sessions_stay_within_the_memory_limit(binary, scratch):
    """Each session names many partitions that do not exist."""
    with LimitedGyred(binary, f"{scratch}/data", FLAGS) as server, Client(server.port) as client:
        honest = new_queue(client)
        append(client, "jobs", 1)
        check_equal(acquired(honest.fetch()), {0: 1}, "the delivery before the flood")
        with Client(server.port) as flood:
            fields = dict(group_id="flood", member_id="0" * 8, topics=honest.topics(partitions=range(1, 5000)))
            request = flood.frame("ShareFetch", 2, **fields)
            for number in range(2000):
                flood.send_raw(request.replace(b"0" * 8, b"%08d" % number))
                answer = flood.receive()[1]
                if answer.rest() < 1000:
                    break
            refusal = flood.decode("ShareFetch", 2, answer)
            check_equal(refusal["error_code"], SHARE_SESSION_LIMIT_REACHED, "the error of the last session")
            check("memory" in refusal["error_message"], f"no reason in: {refusal['error_message']}")
            acknowledge(honest, (0, 0, ACCEPT))
        calls.wait_until(lambda: not colleague(honest, client, "late").poll()["error_code"], "room for a session")
        return f"{number} sessions, " + server.check_peak("the sessions")


def a_directory_of_an_earlier_release_serves_queues_once_the_feature_is_raised(binary, scratch):
    released_state.unpack("gyre-2-clean.tar.gz", scratch)
    with (Gyred(binary, f"{scratch}/data", FLAGS + as_flags(released_state.SETTINGS)) as server,
          Client(server.port) as client):
        early = ShareMember(client, "workers", "early", "jobs", bytes(range(16)))
        for answer in (early.join(), early.poll(), early.acknowledge()):
            check_equal(answer["error_code"], wire.UNSUPPORTED_VERSION, "the error before the upgrade")
            check("share.version" in answer["error_message"], f"no remedy in: {answer['error_message']}")
        update = dict(feature="share.version", max_version_level=2, upgrade_type=1)
        calls.succeeded(client.call("UpdateFeatures", 2, feature_updates=[update]))
        check_equal(raw_clients.feature_levels(client)["share.version"], 2, "the level")
        member = new_queue(client)
        append(client, "jobs", 2)
        check_equal(acquired(member.fetch()), {0: 1, 1: 1}, "the deliveries")
        acknowledge(member, (0, 1, ACCEPT))


ALL = [answered_acknowledgements_and_dead_letters_outlast_a_kill,
       records_are_finished_although_their_dead_letters_are_lost,
       a_waiting_fetch_wakes_for_records_releases_lost_members_and_a_stop, members_and_sessions_are_bounded,
       sessions_stay_within_the_memory_limit,
       a_directory_of_an_earlier_release_serves_queues_once_the_feature_is_raised]

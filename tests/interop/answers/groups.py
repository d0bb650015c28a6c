"""Conversations about the membership and the administration of groups."""
import calls
from calls import join_fields, membership


def begin_join(talk, group, version=9, **changes):
    """Fetches a member id and starts the JoinGroup that waits for the other members."""
    request = join_fields(group, "orders", **changes)
    member_id = talk.ask("JoinGroup", version, **request)["member_id"]
    answer = talk.begin("JoinGroup", version, **request, member_id=member_id)
    calls.wait_until(lambda: member_id in str(calls.describe_group(talk.client, group)), "a member to join")
    return answer


def join(talk, group, version=9, **changes):
    return talk.ask("JoinGroup", version, **join_fields(group, "orders", **changes))


def sync_fields(member, *assigned):
    shares = [dict(member_id=each["member_id"], assignment=calls.assignment("orders", [partition]))
              for partition, each in enumerate(assigned)]
    return member | dict(protocol_type="consumer", protocol_name="range", assignments=shares)


def leave(talk, member, version=5):
    talk.ask("LeaveGroup", version, group_id=member["group_id"], member_id=member["member_id"],
             members=[dict(member_id=member["member_id"])])


def describe(talk, *groups, version=6):
    talk.ask("DescribeGroups", version, groups=groups, include_authorized_operations=True)


def find_coordinator(talk):
    for version in range(7):
        talk.ask("FindCoordinator", version, key="a", coordinator_keys=["a", "b", "é"])
        talk.ask("FindCoordinator", version, key="", coordinator_keys=[""])
    talk.ask("FindCoordinator", 6, coordinator_keys=[])
    talk.ask("FindCoordinator", 6, coordinator_keys=["a", "a"])
    talk.ask("FindCoordinator", 3, key="a", key_type=9)
    talk.ask("FindCoordinator", 6, coordinator_keys=["a"], key_type=9)


def a_member_in_every_version(talk):
    for version in range(10):
        group = f"{talk.name}-{version}"
        member = membership(group, join(talk, group, version) if version < 4 else begin_join(talk, group, version)())
        describe(talk, group, version=version % 7)
        talk.ask("SyncGroup", version % 6, **sync_fields(member, member))
        talk.ask("Heartbeat", version % 5, **member)
        describe(talk, group, version=version % 7)
        leave(talk, member, version % 6)
        leave(talk, member, version % 6)
        describe(talk, group, version=version % 7)
        talk.ask("DeleteGroups", version % 4, groups_names=[group])
        describe(talk, group, version=version % 7)


def refused_joins(talk):
    calls.join_alone(talk.client, talk.name, "orders")
    for version in (1, 5, 9):
        join(talk, "", version)
        for group in (talk.name, talk.name + "-new"):
            join(talk, group, version, session_timeout_ms=5999)
            join(talk, group, version, session_timeout_ms=calls.LONG_TIMEOUT_MS + 1)
            join(talk, group, version, member_id="stranger")
            join(talk, group, version, protocol_type="")
            join(talk, group, version, protocols=[])
        join(talk, talk.name, version, protocol_type="connect")
        join(talk, talk.name, version, protocols=[dict(name="other")])
    describe(talk, talk.name)


def wrong_groups_members_and_generations(talk):
    member = calls.join_alone(talk.client, talk.name, "orders")
    for wrong in (dict(group_id=""), dict(group_id="absent"), dict(member_id=""), dict(member_id="stranger")):
        talk.ask("Heartbeat", 4, **member | wrong)
        talk.ask("SyncGroup", 5, **sync_fields(member | wrong))
        leave(talk, member | wrong, 2)
        leave(talk, member | wrong, 5)
    for wrong in (dict(generation_id=-1), dict(generation_id=2), dict(group_instance_id="stranger")):
        talk.ask("Heartbeat", 4, **member | wrong)
        talk.ask("SyncGroup", 5, **sync_fields(member | wrong))
    for wrong in (dict(protocol_type="connect"), dict(protocol_name="other"), dict(protocol_name=None)):
        talk.ask("SyncGroup", 5, **sync_fields(member) | wrong)
    talk.ask("LeaveGroup", 5, group_id=talk.name, members=[])
    describe(talk, talk.name, "absent", "")


def two_members_rebalance(talk):
    group, _ = talk.topic()

    def probe(member):
        talk.ask("Heartbeat", 4, **member)
        talk.ask("OffsetCommit", 9, **calls.commit_fields(talk.name, {0: 1}, **member))
        talk.ask("DeleteGroups", 2, groups_names=[group])
        describe(talk, group)

    old = calls.join_alone(talk.client, group, "orders")
    joining = begin_join(talk, group)
    probe(old)
    talk.ask("SyncGroup", 5, **sync_fields(old))
    leader = membership(group, join(talk, group, member_id=old["member_id"]))
    follower = membership(group, joining())
    probe(old)
    probe(leader)
    join(talk, group, member_id=leader["member_id"])  # A lost answer is repeated.
    syncing = talk.begin("SyncGroup", 5, **sync_fields(follower))
    talk.ask("SyncGroup", 5, **sync_fields(leader, follower))  # The leader leaves itself out.
    syncing()
    join(talk, group, member_id=follower["member_id"])  # An unchanged follower starts no rebalance.
    probe(follower)
    leave(talk, leader)
    probe(follower)
    join(talk, group, member_id=follower["member_id"])


def a_changed_subscription_starts_a_rebalance(talk):
    """The second round of a cooperative rebalance begins in this way."""
    group = talk.name
    both = [dict(name=name, metadata=calls.subscription("orders")) for name in ("sticky", "range")]
    first = calls.join_alone(talk.client, group, "orders", protocols=both)
    joining = begin_join(talk, group)
    leader = membership(group, join(talk, group, member_id=first["member_id"], protocols=both))
    follower = membership(group, joining())
    talk.ask("SyncGroup", 5, **sync_fields(leader, leader, follower))
    joining = talk.begin("JoinGroup", 9, **join_fields(group, "refunds", member_id=follower["member_id"]))
    calls.wait_until(lambda: talk.client.call("Heartbeat", 4, **leader)["error_code"], "a rebalance")
    join(talk, group, member_id=leader["member_id"], protocols=both)
    joining()


def a_full_group(talk):
    first = calls.join_alone(talk.client, talk.name, "orders")
    joining = [begin_join(talk, talk.name) for _ in range(2)]
    join(talk, talk.name, member_id=first["member_id"])
    for answer in joining:
        answer()
    for version in (3, 9):
        join(talk, talk.name, version)


def static_members(talk):
    topic, _ = talk.topic()
    for version in (5, 8, 9):
        group, instance = f"{talk.name}-{version}", dict(group_instance_id="host-1")
        old = membership(group, join(talk, group, version, **instance)) | instance
        talk.ask("SyncGroup", 5, **sync_fields(old, old))
        new = membership(group, join(talk, group, version, **instance)) | instance
        for member in (old, new):
            talk.ask("SyncGroup", 5, **sync_fields(member))
            talk.ask("Heartbeat", 4, **member)
            talk.ask("OffsetCommit", 9, **calls.commit_fields(topic, {0: 1}, **member))
        join(talk, group, version, member_id=old["member_id"], **instance)
        join(talk, group, version, member_id=new["member_id"], group_instance_id="host-2")
        for leaving in (instance | dict(member_id=old["member_id"]), dict(group_instance_id="host-2"), instance):
            talk.ask("LeaveGroup", 5, group_id=group, members=[leaving])
            describe(talk, group)


def list_and_delete_groups(talk):
    topic, _ = talk.topic()
    stable, simple = talk.name + "-stable", talk.name + "-simple"
    calls.join_alone(talk.client, stable, topic)
    calls.commit(talk.client, topic, {0: 1}, group_id=simple)
    for version in range(6):
        talk.ask_for_own("ListGroups", version, "groups", "group_id")
    for states in (["Stable"], ["empty", "STABLE"], ["Dead"], ["nonsense"]):
        talk.ask_for_own("ListGroups", 5, "groups", "group_id", states_filter=states)
    for types in (["classic"], ["Classic"], ["consumer"], ["nonsense"]):
        talk.ask_for_own("ListGroups", 5, "groups", "group_id", types_filter=types)
    describe(talk, simple, simple)
    talk.ask("DeleteGroups", 3, groups_names=[stable, simple, simple, "absent", ""])
    talk.ask("OffsetFetch", 7, group_id=simple, topics=None)
    talk.ask_for_own("ListGroups", 5, "groups", "group_id")


ALL = [find_coordinator, a_member_in_every_version, refused_joins, wrong_groups_members_and_generations,
       two_members_rebalance, a_changed_subscription_starts_a_rebalance, a_full_group, static_members,
       list_and_delete_groups]

"""Members of streams groups (KIP-1071) that send single requests through a messages.Client."""
import calls

MISSING_SOURCE_TOPICS, WRONG_PARTITION_COUNTS, MISSING_INTERNAL_TOPICS = 1, 2, 3  # codes of a heartbeat's status
# No member expires during a test, and every change of a group is assigned at once.
SETTINGS = {"group.streams.session.timeout.ms": calls.LONG_TIMEOUT_MS,
            "group.streams.max.session.timeout.ms": calls.LONG_TIMEOUT_MS, "group.streams.min.session.timeout.ms": 6000,
            "group.streams.min.heartbeat.interval.ms": 200, "group.streams.heartbeat.interval.ms": 200,
            "group.streams.assignment.interval.ms": 0, "group.streams.initial.rebalance.delay.ms": 0,
            "group.streams.num.standby.replicas": 1}
ROLES = ("active_tasks", "standby_tasks", "warmup_tasks")


def counting_topology(source, **changelog):
    """Subtopology 0 repartitions `source`, and subtopology 1 keeps a store. `changelog` holds further fields."""
    keyed, compacted = f"{source}-repartition", [dict(key="cleanup.policy", value="compact")]
    return dict(subtopologies=[
        dict(subtopology_id="0", source_topics=[source], repartition_sink_topics=[keyed]),
        dict(subtopology_id="1", repartition_source_topics=[dict(name=keyed)],
             state_changelog_topics=[dict(name=f"{source}-changelog", topic_configs=compacted) | changelog])])


def tasks_in(entries):
    return sorted((each["subtopology_id"], partition) for each in entries for partition in each["partitions"])


def describe(client, group):
    return client.call("StreamsGroupDescribe", 0, group_ids=[group])["groups"][0]


def assignments(client, group):
    """The epoch, the active tasks and the standby tasks of each member."""
    return {each["member_id"]: (each["member_epoch"], *(tasks_in(each["assignment"][role]) for role in ROLES[:2]))
            for each in calls.succeeded(describe(client, group))["members"]}


class StreamsMember:
    """A member in a process of its own."""

    def __init__(self, client, group, name, topology):
        self.client, self.group, self.name, self.topology = client, group, name, topology
        self.epoch, self.tasks, self.status = 0, dict.fromkeys(ROLES, []), {}

    def heartbeat(self, **changes):
        """Says that the member runs exactly the tasks that it was last given."""
        fields = dict(group_id=self.group, member_id=self.name, member_epoch=self.epoch, **self.tasks)
        answer = self.client.call("StreamsGroupHeartbeat", 0, **fields | changes)
        if not answer["error_code"]:
            self.epoch = answer["member_epoch"]
            self.status = {each["status_code"]: each["status_detail"] for each in answer["status"] or []}
            if answer["active_tasks"] is not None:
                self.tasks = {role: answer[role] for role in ROLES}
        return answer

    def join(self, **changes):
        self.epoch, self.tasks = 0, dict.fromkeys(ROLES, [])
        fields = dict(rebalance_timeout_ms=calls.LONG_TIMEOUT_MS, topology=self.topology, process_id=self.name)
        return self.heartbeat(**fields | changes)

    def commit(self, topic, offsets):
        fields = calls.commit_fields(topic, offsets, self.group, self.epoch, member_id=self.name)
        for partition in self.client.call("OffsetCommit", 9, **fields)["topics"][0]["partitions"]:
            calls.succeeded(partition)

    def await_status(self, code, text=""):
        def has_status():
            calls.succeeded(self.heartbeat())
            return code in self.status and text in self.status[code]
        calls.wait_until(has_status, f"the status {code} with '{text}'")


def reconcile(members, task_count):
    """Sends heartbeats until the members run `task_count` active tasks in a stable group."""
    def is_stable():
        for member in members:
            calls.succeeded(member.heartbeat())
        active = [task for member in members for task in tasks_in(member.tasks["active_tasks"])]
        return describe(members[0].client, members[0].group)["group_state"] == "Stable" and len(active) == task_count
    calls.wait_until(is_stable, f"{members[0].group} to share {task_count} tasks", pause=0.02)

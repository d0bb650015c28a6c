"""A streams group that goes from one coordinator to the next: in a directory, through a kill, or in a cluster."""
import calls
import streams_clients
from harness import check_equal
from streams_clients import StreamsMember, tasks_in


class StreamsGroup:
    """A group with internal topics and standbys. Every coordinator adds a member, which commits an offset."""

    PARTITIONS = 6

    def __init__(self, client, name, creates_source=True):
        self.name, self.members = name, []
        if creates_source:
            calls.create_topic(client, name, self.PARTITIONS)

    def _described(self, client):
        group = streams_clients.describe(client, self.name)
        # Kafka describes the derived partition counts only after a heartbeat.
        changelogs = sorted((each["subtopology_id"], [topic["name"] for topic in each["state_changelog_topics"]])
                            for each in group["topology"]["subtopologies"])
        return group["group_state"], group["group_epoch"], changelogs, streams_clients.assignments(client, self.name)

    def work(self, client, _port=None):
        member = StreamsMember(client, self.name, f"member{len(self.members)}",
                               streams_clients.counting_topology(self.name))
        self.members.append(member)
        calls.succeeded(member.join())
        streams_clients.reconcile(self.members, 2 * self.PARTITIONS)
        check_equal({len(tasks_in(each.tasks["active_tasks"])) for each in self.members},
                    {2 * self.PARTITIONS // len(self.members)}, f"{self.name}: the active tasks of a member")
        check_equal(sum(len(tasks_in(each.tasks["standby_tasks"])) for each in self.members),
                    self.PARTITIONS if len(self.members) > 1 else 0, f"{self.name}: the standby tasks")
        member.commit(self.name, {0: len(self.members)})
        self.description = self._described(client)

    def check_kept(self, client, _port=None):
        def active_tasks():
            return [tasks_in(member.tasks["active_tasks"]) for member in self.members]

        check_equal(self._described(client), self.description, f"{self.name}: the group")
        check_equal(calls.committed(client, self.name), {0: len(self.members)}, f"{self.name}: the offsets")
        before = active_tasks()
        for member in self.members:
            member.client = client
        streams_clients.reconcile(self.members, 2 * self.PARTITIONS)
        check_equal(active_tasks(), before, f"{self.name}: the active tasks")
        check_equal(self._described(client), self.description, f"{self.name}: the group after its heartbeats")

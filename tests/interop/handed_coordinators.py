"""Open transactions, a KIP-848 group and a share group, which changing_hands.py hands from broker to broker."""
import calls
import raw_clients
import share_clients
from harness import check_equal
from raw_clients import UNSTABLE_OFFSET_COMMIT, Member, Producer
from share_clients import ACCEPT, REJECT, RELEASE, ShareMember


class OpenTransactions:
    """Every broker ends the transactions that the broker before left open, and opens new transactions.

    Both protocols commit and abort. Each transaction holds a record, and an offset of a group of its own.
    """

    def __init__(self, client, name):
        self.name, self.committed_values, self.open = name, [], {}  # producer: (value, offset)
        calls.create_topic(client, name)
        raw_clients.await_transaction_coordinator(client)
        self.commits = {Producer(client, f"{name}-{protocol}-{commits}", protocol).start(): commits
                        for protocol in (1, 2) for commits in (True, False)}

    def _begin(self, client):
        for producer in self.commits:
            value = f"at{client.list_offset(self.name, 0, -1)[2]}"
            offset = producer.write(self.name, value)
            producer.write_offset(producer.name, self.name, offset)
            self.open[producer] = value, offset

    def _end(self, client):
        for producer, (value, offset) in self.open.items():
            commits = self.commits[producer]
            calls.succeeded(producer.end(commits))
            check_equal(raw_clients.stable_offset(client, producer.name, self.name), (0, offset if commits else -1),
                        f"{producer.name}: the offset after the end")
            self.committed_values += [value] * commits
        self.open = {}

    def work(self, client, port):
        for _ in range(2):  # The first round ends the transactions of the broker before.
            self._end(client)
            self._begin(client)
        self.check_kept(client, port)

    def check_kept(self, client, port):
        calls.await_topic(client, self.name, 1)
        raw_clients.await_transaction_coordinator(client)
        for producer in self.open:
            producer.client = client
            state = raw_clients.describe_transaction(client, producer.name)
            check_equal((state["transaction_state"], state["producer_id"], state["producer_epoch"]),
                        ("Ongoing", producer.id, producer.epoch), f"{producer.name}: the transaction")
            check_equal(raw_clients.stable_offset(client, producer.name, self.name)[0], UNSTABLE_OFFSET_COMMIT,
                        f"{producer.name}: the pending offset")
        check_equal(raw_clients.last_stable_offset(client, self.name), min(at for _, at in self.open.values()),
                    f"{self.name}: the last stable offset")
        check_equal(calls.stored_values(port, self.name)[0], self.committed_values, f"{self.name}: committed records")


class ConsumerGroup:
    """A group with a config of its own. Every broker adds a static member with a regular expression."""

    PARTITIONS, HEARTBEAT_INTERVAL_MS = 12, 7000

    def __init__(self, client, name):
        self.name, self.members = name, []
        calls.create_topic(client, name, self.PARTITIONS)
        share_clients.configure(client, name, {"consumer.heartbeat.interval.ms": self.HEARTBEAT_INTERVAL_MS})

    def _described(self, client):
        group = raw_clients.describe_consumer_group(client, self.name)
        for member in group["members"]:
            for topic in member["assignment"]["topic_partitions"] + member["target_assignment"]["topic_partitions"]:
                topic["partitions"].sort()
        return group | dict(members={member["member_id"]: member for member in group["members"]})

    def work(self, client, _port):
        name = f"member{len(self.members)}"
        self.members.append(Member(client, self.name, name, instance_id=name, subscribed_topic_regex=self.name + "$"))
        calls.succeeded(self.members[-1].join())
        raw_clients.reconcile(self.members, self.PARTITIONS)
        check_equal({len(member.partitions()) for member in self.members}, {self.PARTITIONS // len(self.members)},
                    f"{self.name}: the sizes of the shares")
        self.description = self._described(client)

    def check_kept(self, client, _port):
        check_equal(self._described(client), self.description, f"{self.name}: the group")
        for member in self.members:
            member.client, before = client, member.partitions()
            answer = calls.succeeded(member.acknowledge())
            check_equal((member.partitions(), answer["heartbeat_interval_ms"]), (before, self.HEARTBEAT_INTERVAL_MS),
                        f"{self.name}: partitions and heartbeat interval of {member.name}")


class ShareGroup:
    """Every broker adds a member, which finishes the records that the member before released, and releases others."""

    def __init__(self, client, name):
        self.name, self.members, self.released = name, [], []
        self.topic_id = calls.create_topic(client, name)
        share_clients.configure(client, name, share_clients.EARLIEST)

    def _described(self, client):
        group = share_clients.describe(client, self.name)
        return group | dict(members={member["member_id"]: member for member in group["members"]})

    def work(self, client, port):
        member = ShareMember(client, self.name, f"member{len(self.members)}", self.name, self.topic_id).enter()
        self.members.append(member)
        first = client.list_offset(self.name, 0, -1)[2]
        share_clients.append(client, self.name, 6)
        check_equal(share_clients.acquired(member.fetch()),
                    dict.fromkeys(self.released, 2) | dict.fromkeys(range(first, first + 6), 1),
                    f"{self.name}: the delivery counts")
        old = [(offset, offset, ACCEPT) for offset in self.released]
        new = first, first + 5, ACCEPT, RELEASE, REJECT, ACCEPT, RELEASE, ACCEPT
        calls.succeeded(*share_clients.partitions_of(member.close(*old, new)))
        self.released = [first + 1, first + 4]
        self.description = self._described(client)
        self.check_kept(client, port)

    def check_kept(self, client, _port):
        calls.await_topic(client, self.name, 1)
        share_clients.await_share_coordinator(client)
        check_equal(self._described(client), self.description, f"{self.name}: the group")
        check_equal(share_clients.offsets(client, self.name)[0][1], len(self.released), f"{self.name}: the lag")

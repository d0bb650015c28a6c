"""Coordinators and partition leaders on different brokers, coordinators that move, and brokers that fail them.

In the cluster that the cases share, broker 1 is Java and broker 2 is gyred.
"""
import base64
import collections
import contextlib
import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import calls
import kafka_wire as wire
import raw_clients
import share_clients
import streams_clients
from calls import succeeded, wait_until
from cluster.rig import TOPIC
from cluster.scripted_controller import scripted_cluster
from coordinators import shares
from coordinators.remote import Remote, java_command
from handed_streams import StreamsGroup
from harness import check, check_equal

JAVA, GYRED = 1, 2
GROUPS, TRANSACTIONS, SHARES = 0, 1, 2  # key types of FindCoordinator
TOPICS = {GROUPS: "__consumer_offsets", TRANSACTIONS: "__transaction_state", SHARES: "__share_group_state"}
COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR, INVALID_REQUEST, TRANSACTION_ABORTABLE = 15, 16, 42, 120
NOT_ENOUGH_REPLICAS, INVALID_TXN_STATE, INVALID_PRODUCER_ID_MAPPING, PRODUCER_FENCED = 19, 48, 49, 90
SHARE_STATE_PARTITIONS = 2
SHARE_STATE_APIS = {"InitializeShareGroupState", "ReadShareGroupState", "WriteShareGroupState",
                    "DeleteShareGroupState", "ReadShareGroupStateSummary"}
SETTINGS = {**shares.SETTINGS, **streams_clients.SETTINGS,
            "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1,
            "share.coordinator.state.topic.num.partitions": SHARE_STATE_PARTITIONS,
            "share.coordinator.state.topic.min.isr": 1, "share.coordinator.state.topic.replication.factor": 2,
            "log.cleaner.backoff.ms": 500,
            "group.consumer.heartbeat.interval.ms": 300, "group.consumer.min.heartbeat.interval.ms": 300}


class Clients(contextlib.ExitStack):
    """The site of a Remote, and a raw connection to each broker."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster, self.bootstrap = cluster, cluster.bootstrap()
        self.raw = {broker.id: self.enter_context(broker.client()) for broker in cluster.brokers}

    def run(self, command, name, **streams):
        errors = Path(tempfile.mkdtemp(dir=self.cluster.home), f"{name}.err")
        with errors.open("wb") as file:
            process = self.enter_context(subprocess.Popen(command, stderr=file, text=True, **streams))
        self.callback(process.kill)
        return process, errors

    def find(self, broker_id, key_type, *keys):
        return self.raw[broker_id].call("FindCoordinator", 6, key_type=key_type, coordinator_keys=keys)["coordinators"]

    def place(self, key_type, broker_id):
        """Makes a broker the coordinator of all keys, and waits for its load. gyred creates a missing topic."""
        wait_until(lambda: not self.find(GYRED, key_type, "key")[0]["error_code"], f"{TOPICS[key_type]} to exist")
        self.cluster.move_leader(TOPICS[key_type], broker_id)
        loaded = await_groups if key_type == GROUPS else raw_clients.await_transaction_coordinator
        loaded(self.raw[broker_id])
        for viewer in self.raw:
            wait_until(lambda viewer=viewer: self.find(viewer, key_type, "key")[0]["node_id"] == broker_id,
                       f"broker {viewer} to name the coordinator {broker_id}")

    def committed_values(self, topic):
        """Waits until no transaction is open, and reads with read_committed."""
        leader = self.cluster.leader(topic)
        wait_until(lambda: raw_clients.last_stable_offset(self.raw[leader.id], topic) == self.cluster.end_offset(topic),
                   f"the markers of {topic}")
        return calls.stored_values(leader.port, topic)[0]

    def stable_offset(self, broker_id, group, topic):
        def answered():
            error, offset = raw_clients.stable_offset(self.raw[broker_id], group, topic)
            return not error and [offset]
        return wait_until(answered, f"a stable offset of {group}")[0]


def commit_error(client, topic, offset, **fields):
    answer = client.call("OffsetCommit", 9, **calls.commit_fields(topic, {0: offset}, **fields))
    return answer["topics"][0]["partitions"][0]["error_code"]


def await_groups(client):
    """Waits for a new group coordinator, and makes it write.

    Java's coordinator misses a high watermark that moves at the very end of its load. Heartbeats then time out until
    the next write.
    """
    calls.await_coordinator(client)
    wait_until(lambda: not commit_error(client, TOPICS[GROUPS], 0, group_id="first-write"), "the first write")


def other_than(broker_id):
    return JAVA + GYRED - broker_id


def copy_in_transactions(cluster, coordinator, client="confluent-kafka"):
    """The records and the offsets of the transactions lie on the broker that is not their coordinator."""
    leader, name = other_than(coordinator), f"copy-{client}-{coordinator}"
    source, target = f"{name}-source", f"{name}-target"
    with Clients(cluster) as clients:
        clients.place(TRANSACTIONS, coordinator)
        clients.place(GROUPS, leader)
        for topic in (source, target):
            cluster.create_topic(topic, [[leader, coordinator]])
        remote, copied = Remote(clients, client), []
        for fresh in (["a", "b"], ["c", "d"]):
            cluster.produce(source, [value.encode() for value in fresh])
            for outcome in ("abort", "commit"):
                remote.do("copy", "classic", name, source, target, len(fresh), outcome)
                copied += fresh if outcome == "commit" else []
                check_equal(clients.committed_values(target), copied, f"the records after the {outcome}")
                check_equal(clients.stable_offset(leader, name, source), len(copied) or -1, "the group's offset")
        cluster.await_equal_replicas(target)


def java_coordinates_transactions_on_gyreds_partitions(cluster):
    copy_in_transactions(cluster, JAVA)


def gyred_coordinates_transactions_on_javas_partitions(cluster):
    copy_in_transactions(cluster, GYRED)


def the_java_client_copies_across_the_brokers(cluster):
    for coordinator in (JAVA, GYRED):
        copy_in_transactions(cluster, coordinator, "java")


def split_producer(clients, name, protocol, coordinator):
    """A raw producer whose records and offsets go to the broker that is not its coordinator."""
    def ask(api, version, **fields):
        broker_id = other_than(coordinator) if api in ("Produce", "TxnOffsetCommit") else coordinator
        return clients.raw[broker_id].call(api, version, **fields)
    return raw_clients.Producer(clients.raw[coordinator], name, protocol, ask).start()


def leaders_ask_the_coordinator_on_the_other_broker(cluster):
    """librdkafka speaks only version 1 of transactions, and never writes outside of its transaction."""
    for coordinator in (JAVA, GYRED):
        leader, name = other_than(coordinator), f"asked-{coordinator}"
        with Clients(cluster) as clients:
            clients.place(TRANSACTIONS, coordinator)
            clients.place(GROUPS, leader)
            cluster.create_topic(name, [[leader, coordinator]])
            stray = split_producer(clients, f"{name}-stray", 1, coordinator)
            check_equal(stray.produce(name)["error_code"], TRANSACTION_ABORTABLE, "a write outside of a transaction")
            check_equal(stray.commit_offset(name, name, 1)["error_code"], TRANSACTION_ABORTABLE, "such an offset")
            producer = split_producer(clients, name, 2, coordinator)
            for number, commits in enumerate((True, False, True, False)):
                producer.write(name, str(number))
                producer.write_offset(name, name, number)
                succeeded(producer.end(commits))
            check_equal(clients.committed_values(name), ["0", "2"], f"the records of coordinator {coordinator}")
            check_equal(clients.stable_offset(leader, name, name), 2, "the group's offset")


def a_transaction_ends_although_its_partitions_move_or_go(cluster):
    with Clients(cluster) as clients:
        clients.place(TRANSACTIONS, GYRED)
        for topic in ("moves", "goes"):
            cluster.create_topic(topic, [[JAVA, GYRED]])
        producer = split_producer(clients, "moved", 2, GYRED)
        for topic in ("moves", "goes"):
            producer.write(topic)
        cluster.move_leader("moves", GYRED)
        cluster.delete_topic("goes")
        succeeded(producer.end(True))
        check_equal(clients.committed_values("moves"), ["value"], "the records")


def stable_memberships(client):
    """None while a group rebalances."""
    groups = [calls.describe_group(client, "classic"), raw_clients.describe_consumer_group(client, "consumer")]
    if any(group["group_state"] != "Stable" for group in groups):
        return None
    return [(group.get("group_epoch"), [member["member_id"] for member in group["members"]]) for group in groups]


def group_epoch_after(member, request):
    """Repeats a request of the member until its coordinator has loaded the group."""
    wait_until(lambda: not request()["error_code"], f"a heartbeat in the group {member.group}")
    return raw_clients.describe_consumer_group(member.client, member.group)["group_epoch"]


def a_move_of_the_coordinator_begins_no_epoch(cluster):
    """Both brokers must compute the same hash of the topics and their racks."""
    with Clients(cluster) as clients:
        cluster.create_topic("hashed-b", [[GYRED, JAVA], [JAVA, GYRED]])
        cluster.create_topic("hashed-a", [[GYRED]])
        clients.place(GROUPS, GYRED)
        member = raw_clients.Member(clients.raw[GYRED], "hashed", "member",
                                    subscribed_topic_names=["hashed-b", "hashed-missing", "hashed-a"])
        first = group_epoch_after(member, member.join)
        for coordinator in (JAVA, GYRED):
            clients.place(GROUPS, coordinator)
            member.client = clients.raw[coordinator]
            check_equal(group_epoch_after(member, member.heartbeat), first,
                        f"the group's epoch at broker {coordinator}")
        succeeded(member.heartbeat(member_epoch=-1))


def a_new_rack_of_a_replica_begins_an_epoch(site):
    with scripted_cluster(site, "gyred gyred") as (controller, cluster), cluster[1].client() as client:
        controller.create_topic(TOPICS[GROUPS], [[1]], {"cleanup.policy": "compact"})
        controller.create_topic("orders", [[1, 2]])
        controller.await_applied(*cluster.brokers)
        member = raw_clients.Member(client, "racks", "member", subscribed_topic_names=["orders"])
        first = group_epoch_after(member, member.join)
        cluster[2].stop()
        controller.await_applied(cluster[1])
        check_equal(group_epoch_after(member, member.heartbeat), first, "the epoch after a broker's stop")
        cluster[2].settings["broker.rack"] = "bern"
        cluster[2].start()
        controller.await_applied(cluster[1])
        check_equal(group_epoch_after(member, member.heartbeat), first + 1, "the epoch with the new rack")


def groups_and_an_open_transaction_move_from_java_to_gyred_and_back(cluster):
    with Clients(cluster) as clients:
        for key_type in (GROUPS, TRANSACTIONS):
            clients.place(key_type, JAVA)
        cluster.create_topic("read", [[GYRED, JAVA]])
        cluster.create_topic("open", [[GYRED, JAVA]])
        remote, values, first = Remote(clients, "confluent-kafka"), [], None
        for protocol in ("classic", "consumer"):
            remote.do("join", protocol, protocol, protocol, "read")
        remote.do("start", "writer", "travels", raw_clients.LONGEST_TRANSACTION_MS)
        remote.do("begin", "writer")
        for coordinator in (JAVA, GYRED, JAVA):
            for key_type in (GROUPS, TRANSACTIONS):
                clients.place(key_type, coordinator)
            client, deposed = clients.raw[coordinator], clients.raw[other_than(coordinator)]
            values.append(f"{len(values)}-under-{coordinator}")
            remote.do("send", "writer", "open", values[-1])
            cluster.produce("read", [values[-1].encode()])
            for group in ("classic", "consumer"):
                wait_until(lambda client=client, group=group: calls.committed(client, group) == {0: len(values)},
                           f"the {group} group to commit at broker {coordinator}")
                check_equal(remote.do("received", group), values, f"the records of the {group} group")
            members = wait_until(lambda client=client: stable_memberships(client), f"stable groups at {coordinator}")
            first = first or members
            check_equal(members, first, f"the epochs and members at broker {coordinator}")
            check_equal(calls.describe_group(deposed, "classic")["error_code"], NOT_COORDINATOR, "the other's answer")
            state = raw_clients.describe_transaction(client, "travels")["transaction_state"]
            check_equal(state, "Ongoing", f"the transaction at broker {coordinator}")
        check_equal(raw_clients.last_stable_offset(clients.raw[GYRED], "open"), 0, "the last stable offset")
        remote.do("commit", "writer")
        check_equal(clients.committed_values("open"), values, "the records of the transaction")
        for group in ("classic", "consumer"):
            remote.do("leave", group)
        for key_type in (GROUPS, TRANSACTIONS):
            cluster.await_equal_replicas(TOPICS[key_type])


def both_brokers_name_the_same_share_coordinators(cluster):
    with Clients(cluster) as clients:
        topic_id = base64.urlsafe_b64encode(bytes(range(16))).decode().rstrip("=")
        keys = [f"a:group:{topic_id}:{partition}" for partition in (0, 1, 2, 3, "+007")]

        def coordinators(broker_id):
            found = clients.find(broker_id, SHARES, *keys)
            return all(not each["error_code"] for each in found) and [each["node_id"] for each in found]
        named = wait_until(lambda: coordinators(GYRED), "gyred to create the topic")
        check_equal(set(named), {JAVA, GYRED}, "the coordinators")
        check_equal(wait_until(lambda: coordinators(JAVA), "Java to know the topic"), named, "Java's coordinators")
        for key in ("group", f" :{topic_id}:0", f"group:{topic_id}:x"):
            check_equal(clients.find(GYRED, SHARES, key)[0]["error_code"], INVALID_REQUEST, f"the error of '{key}'")


def idempotent_producer(clients, topic):
    """Returns `produce(partition, values)`, which stores a batch once although its leader moves."""
    producer_id, sequences = calls.new_producer_id(clients.raw[GYRED]), collections.Counter()

    def produce(partition, values):
        batch = wire.batch([(None, value) for value in values], producer_id=producer_id, producer_epoch=0,
                           base_sequence=sequences[partition])
        wait_until(lambda: any(not client.produce(topic, partition, batch)[0] for client in clients.raw.values()),
                   f"a leader of {topic}-{partition}")
        sequences[partition] += len(values)
    return produce


def share_state_requests(gyred):
    counts = collections.Counter()
    for api, count in re.findall(r'_requestmetrics_requests_total{request="(\w+)".*} (\S+)', gyred.page("/metrics")):
        counts[api] += float(count) if api in SHARE_STATE_APIS else 0
    return counts


def a_queue_is_finished_while_its_coordinators_and_leaders_move(cluster):
    """The group coordinator, the share coordinator and the leader take all eight places on the two brokers."""
    def move(topic):
        places[topic] = other_than(places[topic])
        for partition in range(partitions[topic]):
            cluster.move_leader(topic, places[topic], partition)
        if topic == groups:
            with cluster[places[topic]].client() as client:
                await_groups(client)

    groups, states = TOPICS[GROUPS], TOPICS[SHARES]
    partitions = {groups: 1, states: SHARE_STATE_PARTITIONS, "queue": shares.PARTITIONS}
    places = {groups: JAVA, states: JAVA, "queue": JAVA}
    with Clients(cluster) as clients, ThreadPoolExecutor(1) as pool:
        topic_id = cluster.create_topic("queue", [[JAVA, GYRED]] * shares.PARTITIONS)
        clients.place(GROUPS, JAVA)
        key = share_clients.state_key("queue", topic_id, 0)
        wait_until(lambda: not clients.find(GYRED, SHARES, key)[0]["error_code"], f"{states} to exist")
        move(states)
        before = share_state_requests(cluster[GYRED])
        shares.Queue.configure(clients.raw[JAVA], "queue")
        queue, remote = shares.Queue("queue", idempotent_producer(clients, "queue")), Remote(clients, "java")
        for worker in ("first", "second", "third"):
            queue.add_worker(remote, worker)
        queue.keep_all_workers_busy()
        members = {each["member_id"] for each in share_clients.describe(clients.raw[JAVA], "queue")["members"]}
        for topic in (states, "queue", states, groups, states, "queue", states, groups):
            moved = pool.submit(move, topic)
            queue.write_until(moved.done, f"{topic} to move")
            moved.result()
            queue.keep_all_workers_busy()
            queue.check_drains(clients.raw[places[groups]])
        check_equal({each["member_id"] for each in share_clients.describe(clients.raw[JAVA], "queue")["members"]},
                    members, "the members after the moves")
        queue.close()
        wait_until(lambda: not share_clients.describe(clients.raw[JAVA], "queue")["members"], "the workers to leave")
        deleted = clients.raw[JAVA].call("DeleteShareGroupOffsets", 0, group_id="queue",
                                         topics=[dict(topic_name="queue")])
        succeeded(succeeded(deleted)["responses"][0])
        check_equal(set(share_state_requests(cluster[GYRED]) - before), SHARE_STATE_APIS, "Java's requests to gyred")
        for partition in range(SHARE_STATE_PARTITIONS):
            cluster.await_equal_replicas(states, partition)
        return queue.summary()


def a_streams_group_moves_from_gyred_to_java_and_back(cluster):
    with Clients(cluster) as clients:
        cluster.create_topic("counter", [[JAVA]] * StreamsGroup.PARTITIONS)
        group = StreamsGroup(None, "counter", creates_source=False)
        for coordinator in (GYRED, JAVA, GYRED):
            clients.place(GROUPS, coordinator)
            if group.members:
                group.check_kept(clients.raw[coordinator])
            group.work(clients.raw[coordinator])
        refused = streams_clients.StreamsMember(clients.raw[GYRED], "refused", "member",
                                                streams_clients.counting_topology("counter"))
        refused.topology["subtopologies"][1]["state_changelog_topics"] = [dict(name="copied", replication_factor=9)]
        succeeded(refused.join())
        refused.await_status(streams_clients.MISSING_INTERNAL_TOPICS, "its replication factor is 9")


def kafka_streams_counts_on_while_its_coordinator_moves(cluster):
    def write():
        cluster.produce("lines", [b"word"])
        counts.append(f"word={len(counts) + 1}")

    counts, members = [], set()
    with Clients(cluster) as clients, ThreadPoolExecutor(1) as pool:
        for topic in ("lines", "counts"):
            cluster.create_topic(topic, [[GYRED, JAVA]])
        clients.place(GROUPS, JAVA)
        clients.run([*java_command("WordCount"), clients.bootstrap, Path(cluster.home, "word-count"), "streams"],
                    "word-count", stdin=subprocess.DEVNULL)
        for coordinator in (JAVA, GYRED, JAVA):
            moved = pool.submit(clients.place, GROUPS, coordinator)
            wait_until(lambda moved=moved: write() or moved.done(), "the coordinator to move", pause=0.2)
            moved.result()
            write()
            wait_until(lambda: len(calls.stored_values(cluster[GYRED].port, "counts")[0]) >= len(counts),
                       f"the counts under broker {coordinator}", pause=0.5)
            check_equal(calls.stored_values(cluster[GYRED].port, "counts")[0], counts, "the counts")
            members |= streams_clients.assignments(clients.raw[coordinator], "word-count").keys()
        check_equal(len(members), 1, "the members under all coordinators")


def gyred_leads_with_the_offsets_that_it_compacted_as_a_follower(cluster):
    """The replicas of __consumer_offsets differ afterwards, so this case comes last."""
    with Clients(cluster) as clients:
        clients.place(GROUPS, JAVA)
        clients.place(TRANSACTIONS, GYRED)
        cluster.create_topic("compacted", [[JAVA]])
        cluster.set_configs(TOPIC, TOPICS[GROUPS], {"segment.ms": 100, "min.cleanable.dirty.ratio": 0})
        first = cluster.end_offset(TOPICS[GROUPS])
        producer = split_producer(clients, "compacts", 2, GYRED)
        for offset, commits in ((1, True), (2, True), (3, False)):
            producer.write_offset("transactional", "compacted", offset)
            succeeded(producer.end(commits))

        def has_dropped_the_first_commit():
            calls.commit(clients.raw[JAVA], "compacted", {0: 7}, group_id="plain")  # Only a record ends a segment.
            with contextlib.suppress(FileNotFoundError):  # The cleaner replaces segments.
                batches = wire.split_batches(cluster[GYRED].stored_bytes(TOPICS[GROUPS]))
                return not any(batch.base_offset == first and list(batch.records()) for batch in batches)
        wait_until(has_dropped_the_first_commit, "gyred to compact", pause=0.2)
        producer.write_offset("pending", "compacted", 9)
        clients.place(GROUPS, GYRED)
        check_equal(clients.stable_offset(GYRED, "transactional", "compacted"), 2, "the committed offset")
        check_equal(clients.stable_offset(GYRED, "plain", "compacted"), 7, "the plain offset")
        error, _ = raw_clients.stable_offset(clients.raw[GYRED], "pending", "compacted")
        check_equal(error, raw_clients.UNSTABLE_OFFSET_COMMIT, "the answer for the pending offset")
        succeeded(producer.end(True))
        check_equal(clients.stable_offset(GYRED, "pending", "compacted"), 9, "the offset after its commit")


def a_group_outlasts_a_lack_of_replicas(site):
    with scripted_cluster(site, "gyred gyred") as (controller, cluster), cluster[1].client() as client:
        controller.create_topic(TOPICS[GROUPS], [[1, 2]], {"min.insync.replicas": 2, "cleanup.policy": "compact"})
        controller.create_topic("orders", [[1]])
        controller.await_applied(*cluster.brokers)
        calls.await_coordinator(client)
        member = calls.join_alone(client, "group", "orders")
        calls.commit(client, "orders", {0: 1}, **member)
        cluster[2].stop()
        cluster.await_isr(TOPICS[GROUPS], {1})
        check_equal(commit_error(client, "orders", 2, **member), COORDINATOR_NOT_AVAILABLE, "the commit")
        cluster[1].await_log("its coordinator takes no changes")
        succeeded(client.call("Heartbeat", 4, **member))
        check_equal(calls.committed(client, "group"), {0: 1}, "the offsets")
        cluster.start(cluster[2])
        cluster.await_isr(TOPICS[GROUPS], {1, 2})
        check_equal(commit_error(client, "orders", 3, **member), 0, "the commit with both replicas")


def a_leader_that_hangs_holds_up_only_its_own_markers(site):
    with scripted_cluster(site, "gyred gyred gyred") as (controller, cluster), Clients(cluster) as clients:
        controller.create_topic(TOPICS[TRANSACTIONS], [[1]], {"cleanup.policy": "compact"})
        controller.create_topic("living", [[2]])
        controller.create_topic("hanging", [[3, 2]])
        controller.await_applied(*cluster.brokers)
        raw_clients.await_transaction_coordinator(clients.raw[1])
        producer = raw_clients.Producer(clients.raw[1], "writer").start()
        for topic, leader in (("living", 2), ("hanging", 3)):
            writer = raw_clients.Producer(clients.raw[leader], "writer")
            writer.id, writer.epoch = producer.id, producer.epoch
            writer.write(topic)
        cluster[3].pause()
        succeeded(producer.ask("EndTxn", None, committed=True, **producer.identity()))
        wait_until(lambda: raw_clients.last_stable_offset(clients.raw[2], "living") == 2, "the living leader's marker")
        state = raw_clients.describe_transaction(clients.raw[1], "writer")["transaction_state"]
        check_equal(state, "PrepareCommit", "the state while a leader hangs")
        controller.fence(3)
        producer.await_markers()
        check_equal(raw_clients.last_stable_offset(clients.raw[2], "hanging"), 2, "the next leader's stable offset")


def a_deposed_coordinator_cannot_end_a_transaction(site):
    """The old coordinator wakes up to an abort of the transaction that its successor has committed."""
    with (scripted_cluster(site, "gyred gyred") as (controller, cluster), Clients(cluster) as clients,
          ThreadPoolExecutor(1) as pool):
        controller.create_topic(TOPICS[TRANSACTIONS], [[1, 2]], {"cleanup.policy": "compact"})
        controller.create_topic("orders", [[2]])
        controller.await_applied(*cluster.brokers)
        raw_clients.await_transaction_coordinator(clients.raw[1])
        producer = split_producer(clients, "writer", 2, 1)
        producer.write("orders")
        identity = producer.identity()
        cluster[1].pause()
        try:
            aborted = pool.submit(clients.raw[1].call, "EndTxn", 5, committed=False, **identity)
            controller.change_partition(TOPICS[TRANSACTIONS], leader=2, isr=[2])
            raw_clients.await_transaction_coordinator(clients.raw[2])
            succeeded(clients.raw[2].call("EndTxn", 5, committed=True, **identity))
        finally:
            cluster[1].resume()
        check(aborted.result()["error_code"] in (NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE), "the abort is refused")
        cluster.await_isr(TOPICS[TRANSACTIONS], {1, 2})
        check_equal(clients.committed_values("orders"), ["value"], "the records")
        check_equal(cluster.end_offset("orders"), 2, "the end behind the record and its marker")
        cluster.await_equal_replicas(TOPICS[TRANSACTIONS])


def only_a_coordinator_that_still_commits_refuses_a_producer(site):
    """A follower that has stopped fetching may be the successor, and may know the producer's transaction."""
    def end(**changes):
        with cluster[1].client() as own:
            return own.call("EndTxn", 5, committed=True, **producer.identity() | changes)["error_code"]

    def write_without_adding():
        with cluster[1].client() as own:
            writer = raw_clients.Producer(own, "writer", protocol=1)
            writer.id, writer.epoch = producer.id, producer.epoch
            return writer.produce("orders")["error_code"]

    def ask_wrongly():
        return [pool.submit(end), pool.submit(end, producer_epoch=producer.epoch + 1),
                pool.submit(end, transactional_id="unknown"), pool.submit(write_without_adding)]

    with (scripted_cluster(site, "gyred gyred", settings={"replica.lag.time.max.ms": 600_000}) as (controller, cluster),
          cluster[1].client() as client, ThreadPoolExecutor(4) as pool):
        controller.create_topic(TOPICS[TRANSACTIONS], [[1, 2]], {"cleanup.policy": "compact"})
        controller.create_topic("orders", [[1]])
        controller.await_applied(*cluster.brokers)
        raw_clients.await_transaction_coordinator(client)
        producer = raw_clients.Producer(client, "writer").start()
        check_equal([error.result() for error in ask_wrongly()],
                    [INVALID_TXN_STATE, PRODUCER_FENCED, INVALID_PRODUCER_ID_MAPPING, TRANSACTION_ABORTABLE],
                    "the errors of the true coordinator")
        committed = cluster[1].stored_bytes(TOPICS[TRANSACTIONS])
        cluster[2].pause()
        try:
            errors = ask_wrongly()
            wait_until(lambda: cluster[1].stored_bytes(TOPICS[TRANSACTIONS]) != committed or errors[0].done(),
                       "a request")
            controller.change_partition(TOPICS[TRANSACTIONS], leader=2, isr=[2])
            check_equal([error.result() for error in errors], [NOT_COORDINATOR] * 3 + [NOT_ENOUGH_REPLICAS],
                        "the errors of the deposed coordinator")
        finally:
            cluster[2].resume()


def register(suite):
    def make(site):
        cluster = site.cluster("java gyred", settings=SETTINGS)
        cluster[JAVA].settings["broker.rack"] = r"z\u00fcrich"
        cluster[GYRED].settings["broker.rack"] = "bern"
        return cluster
    suite.share(make, [java_coordinates_transactions_on_gyreds_partitions,
                       gyred_coordinates_transactions_on_javas_partitions,
                       leaders_ask_the_coordinator_on_the_other_broker,
                       a_transaction_ends_although_its_partitions_move_or_go,
                       groups_and_an_open_transaction_move_from_java_to_gyred_and_back,
                       a_move_of_the_coordinator_begins_no_epoch,
                       both_brokers_name_the_same_share_coordinators,
                       a_queue_is_finished_while_its_coordinators_and_leaders_move,
                       a_streams_group_moves_from_gyred_to_java_and_back,
                       kafka_streams_counts_on_while_its_coordinator_moves,
                       the_java_client_copies_across_the_brokers,
                       gyred_leads_with_the_offsets_that_it_compacted_as_a_follower],
                quick=[leaders_ask_the_coordinator_on_the_other_broker],
                long=[java_coordinates_transactions_on_gyreds_partitions,
                      gyred_coordinates_transactions_on_javas_partitions,
                      the_java_client_copies_across_the_brokers,
                      kafka_streams_counts_on_while_its_coordinator_moves,
                      gyred_leads_with_the_offsets_that_it_compacted_as_a_follower])
    suite.add(a_new_rack_of_a_replica_begins_an_epoch)
    suite.add(a_group_outlasts_a_lack_of_replicas, a_leader_that_hangs_holds_up_only_its_own_markers,
              a_deposed_coordinator_cannot_end_a_transaction,
              only_a_coordinator_that_still_commits_refuses_a_producer, quick=True)

"""A KRaft cluster for tests and benchmarks: Apache Kafka's controllers, with Java brokers and gyred.

    with Cluster(scratch, gyred, "java gyred gyred") as cluster:      # brokers 1, 2, 3; controller 100
        cluster.create_topic("orders", [[2, 1, 3]])                   # the replicas of each partition
        cluster.produce("orders", [b"value"])
        cluster[3].kill()
        cluster.await_isr("orders", {1, 2})

Changes go straight to the active controller, so they need no broker that forwards.
"""
import contextlib
import itertools
import sys
from pathlib import Path

import kafka_wire as wire
from calls import end_offsets, succeeded, wait_until
from cluster.formatting import CONTROL_BATCH, RELEASES, format_controller, format_directory
from cluster.nodes import GYRED, JAVA, SMALL_JVM, UNREACHABLE, Broker, Controller
from harness import check

FIRST_CONTROLLER_ID = 100
TOPIC, BROKER = 2, 4  # types of config resources
NOT_LEADER_OR_FOLLOWER, ELECTION_NOT_NEEDED = 6, 84
# Errors of Produce that say that nothing was appended, and that end when the metadata has spread.
NOT_YET_LEADER = (wire.UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER)

# Faults show soon, and an idle JVM does little. The timeouts still hold on crowded cores.
QUICK_NODE = {"num.network.threads": 2, "num.io.threads": 2, "broker.heartbeat.interval.ms": 500}
QUICK_CONTROLLER = QUICK_NODE | {"broker.session.timeout.ms": 5000, "metadata.max.idle.interval.ms": 0,
                                 "auto.leader.rebalance.enable": "false", "controller.quorum.append.linger.ms": 2}
QUICK_BROKER = QUICK_NODE | {"replica.lag.time.max.ms": 6000, "replica.fetch.backoff.ms": 200,
                             "offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3,
                             "group.initial.rebalance.delay.ms": 0, "log.cleaner.dedupe.buffer.size": 4 << 20,
                             "initial.broker.registration.timeout.ms": 180_000}


class Cluster:
    """Use with `with`, which starts all nodes and kills them at the end.

    brokers         the kinds of the brokers 1, 2, ...: "java gyred gyred"
    settings        lines for every broker's server.properties; None removes a line
    controller_settings   the same for the controllers
    flags           further flags for every gyred
    features        the feature levels at which the controllers are formatted
    static_voters   controller.quorum.voters (kraft.version 0) in place of bootstrap servers
    quorum          the addresses of controllers that the caller runs; the cluster then starts none
    quick           False keeps Kafka's default timeouts, thread counts and heap
    launcher        words in front of every node's command
    network         a Network, which gives every node a namespace
    ports           {node id: port}; other nodes get a free port

    The constructor starts nothing, so `node.settings` and `broker.flags` can still change.
    """

    def __init__(self, home, gyred, brokers, *, controllers=1, settings=None, controller_settings=None, flags=(),
                 features=RELEASES["4.4"], static_voters=False, quorum=None, quick=True, launcher=(), network=None,
                 ports=None):
        self.home, self.gyred, self.network = home, gyred, network
        self._features, self._static_voters, self._flags, self._ports = features, static_voters, flags, ports or {}
        self._launcher = [*(["env", f"JDK_JAVA_OPTIONS={SMALL_JVM}"] if quick else []), *launcher]
        ids = range(FIRST_CONTROLLER_ID, FIRST_CONTROLLER_ID + (0 if quorum else controllers))
        self.controllers = [Controller(each, home, self._host(each), self._ports.get(each)) for each in ids]
        common = {"controller.listener.names": "CONTROLLER",
                  "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT"}
        if static_voters:
            common["controller.quorum.voters"] = ",".join(f"{each.id}@{each.address}" for each in self.controllers)
        else:
            common["controller.quorum.bootstrap.servers"] = quorum or ",".join(c.address for c in self.controllers)
        for controller in self.controllers:
            self._configure(controller, common | (QUICK_CONTROLLER if quick else {}) | (controller_settings or {}))
        factor = max(1, min(3, len(brokers.split())))
        factors = {"offsets.topic.replication.factor": factor, "transaction.state.log.replication.factor": factor,
                   "transaction.state.log.min.isr": max(1, factor - 1)}
        self._broker_settings = common | factors | (QUICK_BROKER if quick else {}) | (settings or {})
        self.brokers = []
        for kind in brokers.split():
            self.add_broker(kind)

    def __getitem__(self, node_id):
        return {node.id: node for node in self.nodes()}[node_id]

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, kind, *_):
        for node in self.nodes():
            node.kill()
        if kind and issubclass(kind, Exception):
            self.print_logs()

    # -- nodes --

    def nodes(self):
        return self.controllers + self.brokers

    def running_brokers(self):
        return [broker for broker in self.brokers if broker.alive()]

    def bootstrap(self):
        return ",".join(broker.address for broker in self.brokers)

    def add_broker(self, kind, settings=None):
        """Returns a broker with the next id. `cluster.start(broker)` starts it."""
        check(kind in (JAVA, GYRED), f"a broker is '{JAVA}' or '{GYRED}', not '{kind}'")
        node_id = len(self.brokers) + 1
        broker = Broker(node_id, self.home, self._host(node_id), kind, self.gyred, self._ports.get(node_id))
        self._configure(broker, self._broker_settings | (settings or {}))
        broker.flags += self._flags
        self.brokers.append(broker)
        return broker

    def format(self):
        """Formats the directories that have no meta.properties."""
        for controller in self.controllers:
            if not is_formatted(controller.directory):
                format_controller(controller, self._features, [] if self._static_voters else self.controllers)
        for broker in self.brokers:
            for directory in broker.directories():
                if not is_formatted(directory):
                    format_directory(directory, broker.id)

    def start(self, *nodes):
        """Starts the nodes, by default all that do not run, and waits until they serve and know each other."""
        nodes = nodes or [node for node in self.nodes() if not node.alive()]
        self.format()
        brokers = [node for node in nodes if isinstance(node, Broker)]
        # A Java broker that starts during the first elections sometimes never registers.
        for group in ([node for node in nodes if node not in brokers], brokers):
            for node in group:
                node.launch()
            for node in group:
                node.await_serving()
        for broker in brokers:
            self.await_brokers(broker, {each.id for each in brokers})

    @staticmethod
    def await_brokers(viewer, ids):
        wait_until(lambda: ids <= {each["node_id"] for each in viewer.call("Metadata", 12)["brokers"]},
                   f"{viewer} to list the brokers {ids}")

    def active_controller(self):
        return wait_until(lambda: next((each for each in self.controllers if each.alive() and each.is_active()), None),
                          "an active controller")

    def print_logs(self):
        """The scratch directory is gone when somebody reads of a failure."""
        for node in self.nodes():
            tail = node.tail(12 if node.kind == GYRED else 4)
            print("".join(f"  {node}: {line[:400]}\n" for line in tail), end="", flush=True)

    def _host(self, node_id):
        return self.network.add_host(node_id) if self.network else "127.0.0.1"

    def _configure(self, node, settings):
        node.settings |= settings
        node.launcher = [*(self.network.launcher(node.id) if self.network else []), *self._launcher]

    # -- changes --

    def ask_controller(self, api, version, **fields):
        return self.active_controller().call(api, version, **fields)

    def create_topic(self, topic, replicas, configs=None):
        """`replicas` has a list of broker ids for each partition. Returns the topic's id once it is served."""
        request = dict(name=topic, num_partitions=-1, replication_factor=-1,
                       assignments=[dict(partition_index=index, broker_ids=ids) for index, ids in enumerate(replicas)],
                       configs=[dict(name=name, value=str(value)) for name, value in (configs or {}).items()])
        created = succeeded(self.ask_controller("CreateTopics", 7, topics=[request])["topics"][0])
        # One request for each leader spares most partitions a wait of their own.
        waiting = set(range(len(replicas)))
        while waiting:
            partition = waiting.pop()
            self.end_offset(topic, partition)
            with self.leader(topic, partition).client() as client:
                waiting -= {index for index, end in end_offsets(client, topic, len(replicas)).items() if end >= 0}
        return created["topic_id"]

    def delete_topic(self, topic):
        succeeded(self.ask_controller("DeleteTopics", 5, topic_names=[topic], timeout_ms=60_000)["responses"][0])

    def set_configs(self, resource_type, name, configs):
        """A value of None deletes the config. The broker "" stands for all brokers."""
        changes = [dict(name=key, config_operation=int(value is None), value=None if value is None else str(value))
                   for key, value in configs.items()]
        resource = dict(resource_type=resource_type, resource_name=str(name), configs=changes)
        succeeded(self.ask_controller("IncrementalAlterConfigs", 1, resources=[resource])["responses"][0])

    def reassign(self, topic, replicas, partition=0):
        """Begins a reassignment. `await_partition` can wait for its end."""
        self.reassign_all(topic, replicas, [partition])

    def reassign_all(self, topic, replicas, indexes):
        topics = [dict(name=topic, partitions=[dict(partition_index=index, replicas=replicas) for index in indexes])]
        answer = succeeded(self.ask_controller("AlterPartitionReassignments", 0, topics=topics))
        for each in answer["responses"][0]["partitions"]:
            succeeded(each)

    def move_leader(self, topic, leader, partition=0):
        """Makes a replica the preferred leader, and elects it once it is in sync."""
        state = self.await_partition(topic, lambda state: leader in state["isr_nodes"], f"{leader} in sync", partition)
        self.reassign(topic, [leader, *(each for each in state["replica_nodes"] if each != leader)], partition)
        answer = self.ask_controller("ElectLeaders", 2, topic_partitions=[dict(topic=topic, partitions=[partition])])
        [result] = succeeded(answer)["replica_election_results"][0]["partition_result"]
        check(result["error_code"] in (0, ELECTION_NOT_NEEDED), f"the election failed: {result}")
        self.await_leader(topic, leader, partition)

    # -- partitions --

    def views(self, topic, partition=0):
        """The partition's entry in the Metadata of every broker that answers; None where a broker lacks it."""
        views = {}
        for broker in self.running_brokers():
            with contextlib.suppress(*UNREACHABLE):
                if not is_stopped(broker.pid):
                    with broker.client(timeout=10) as client:
                        answer = client.call("Metadata", 12, topics=[dict(name=topic)], allow_auto_topic_creation=False)
                    entries = {each["partition_index"]: each for each in answer["topics"][0]["partitions"]}
                    views[broker.id] = entries.get(partition)
        return views

    def await_partition(self, topic, condition, what, partition=0):
        """Waits until the entries of all brokers that answer meet the condition; returns the newest entry."""
        views = {}

        def is_met():
            nonlocal views
            views = self.views(topic, partition)
            return views and all(view and condition(view) for view in views.values())
        try:
            wait_until(is_met, f"{topic}-{partition} to have {what}", pause=0.1)
        except AssertionError as error:
            raise AssertionError(f"{error}; the brokers say {views}") from None
        return max(views.values(), key=lambda view: view["leader_epoch"])

    def state(self, topic, partition=0):
        """leader_id, leader_epoch, replica_nodes, isr_nodes and offline_replicas."""
        return self.await_partition(topic, lambda _: True, "an entry", partition)

    def await_isr(self, topic, ids, partition=0):
        return self.await_partition(topic, lambda state: set(state["isr_nodes"]) == set(ids), f"the ISR {ids}",
                                    partition)

    def await_leader(self, topic, node_id, partition=0):
        return self.await_partition(topic, lambda state: state["leader_id"] == node_id, f"the leader {node_id}",
                                    partition)

    def leader(self, topic, partition=0):
        """Waits for a leader that runs, and returns that broker."""
        def runs(state):
            return state["leader_id"] in (broker.id for broker in self.running_brokers())
        return self[self.await_partition(topic, runs, "a leader", partition)["leader_id"]]

    # -- records --

    def produce(self, topic, values, partition=0, acks=-1, timeout_ms=60_000):
        """Sends one batch to the leader, and returns its first offset."""
        def appended():
            with self.leader(topic, partition).client() as client:
                answer = client.produce(topic, partition, wire.batch([(None, value) for value in values]), acks,
                                        timeout_ms=timeout_ms)
            return answer[0] not in NOT_YET_LEADER and answer
        error, offset = wait_until(appended, f"the leader of {topic}-{partition} to take a batch")
        check(error == 0, f"Produce to {topic}-{partition} got the error {error}")
        return offset

    def end_offset(self, topic, partition=0):
        """The high watermark, once a leader tells it."""
        def answered():
            with self.leader(topic, partition).client() as client:
                error, _, offset = client.list_offset(topic, partition, -1)
            return not error and [offset]
        return wait_until(answered, f"the end offset of {topic}-{partition}")[0]

    def values(self, topic, partition=0, start=0):
        """The values below the high watermark, of batches without compression."""
        self.end_offset(topic, partition)
        with self.leader(topic, partition).client() as client:
            batches = client.read_all(topic, partition, start)
        return [value for batch in batches if not batch.attributes & CONTROL_BATCH for _, _, value in batch.records()]

    def await_equal_replicas(self, topic, partition=0):
        """Waits until the segments of all replicas hold the same bytes, and returns their count."""
        replicas, contents = [self[each] for each in self.state(topic, partition)["replica_nodes"]], {}

        def are_equal():
            with contextlib.suppress(FileNotFoundError):  # A truncation removes segments.
                contents.update({broker: broker.stored_bytes(topic, partition) for broker in replicas})
                return len(set(contents.values())) == 1
        try:
            wait_until(are_equal, f"equal replicas of {topic}-{partition}", seconds=90, pause=0.2)
        except AssertionError as error:
            raise AssertionError(f"{error}: {first_difference(contents)}") from None
        return len(contents[replicas[0]])


def is_formatted(directory):
    return Path(directory, "meta.properties").exists()


def is_stopped(pid):
    """Whether SIGSTOP holds the process."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "T"


def first_difference(contents):
    """Describes, for {broker: bytes}, the first batch in which the replicas differ."""
    def headers(content):
        return [f"offset {each.base_offset}, epoch {each.leader_epoch}, CRC {each.crc:08x}"
                for each in wire.split_batches(content)]
    for row in itertools.zip_longest(*map(headers, contents.values()), fillvalue="no batch"):
        if len(set(row)) > 1:
            return dict(zip(contents, row, strict=True))
    return {broker: f"{len(content)} bytes" for broker, content in contents.items()}

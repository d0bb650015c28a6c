"""A controller in the test's process, for cases that need no JVM or a controller that misbehaves.

    with scripted_cluster(site, "gyred gyred") as (controller, cluster):
        controller.create_topic("orders", [[1, 2]], {"min.insync.replicas": 2})
        cluster.produce("orders", [b"value"])
        controller.change_partition("orders", leader=2, isr=[2])
        controller.refuse("AlterPartition", 77, count=1)

Each change returns when it is in the log; `await_applied` waits for the brokers. Registrations, heartbeats,
AlterPartition, AllocateProducerIds, AssignReplicasToDirs and CreateTopics, also in an Envelope, follow Kafka's
rules. But no session ever ends: `fence` fences a broker, and a new process replaces the old one at once. There
are no eligible leader replicas. ScriptedQuorum has the calls for faults, elections and snapshots.
"""
import contextlib
import os
import socket

from calls import wait_until
from cluster.formatting import RELEASES
from cluster.scripted_quorum import HOST, INCONSISTENT_CLUSTER_ID, NOT_CONTROLLER, ScriptedQuorum, record

TOPIC, BROKER = 2, 4  # types of config resources
UNKNOWN_TOPIC_OR_PARTITION, UNSUPPORTED_VERSION, TOPIC_ALREADY_EXISTS, INVALID_REPLICATION_FACTOR = 3, 35, 36, 38
INVALID_REQUEST, FENCED_LEADER_EPOCH, STALE_BROKER_EPOCH, INVALID_UPDATE_VERSION = 42, 74, 77, 95
UNKNOWN_TOPIC_ID, INELIGIBLE_REPLICA = 100, 107
UNASSIGNED_DIRECTORY = bytes(15) + b"\1"
PRODUCER_ID_BLOCK = 1000


@contextlib.contextmanager
def scripted_cluster(site, brokers, features=RELEASES["4.4"], node_count=1, **options):
    """Yields a ScriptedController and the started Cluster of its brokers."""
    with (ScriptedController(features, node_count) as controller,
          site.cluster(brokers, quorum=controller.address(), **options) as cluster):
        yield controller, cluster


class ScriptedController(ScriptedQuorum):
    """
    brokers     {id: the fields of its RegisterBrokerRecord, as they are now}
    topic_ids   {name: id}
    partitions  {(topic, index): the fields of its PartitionRecord, as they are now}
    """

    def __init__(self, features=RELEASES["4.4"], node_count=1):
        super().__init__(node_count)
        self.versions |= {"BrokerRegistration": (0, 4), "BrokerHeartbeat": (0, 2), "AlterPartition": (2, 3),
                          "AllocateProducerIds": (0, 0), "AssignReplicasToDirs": (0, 0), "CreateTopics": (2, 7),
                          "DescribeAcls": (1, 3), "Envelope": (0, 0)}
        self.features, self.brokers, self.topic_ids, self.partitions = {}, {}, {}, {}
        self._next_producer_id = 0
        self._silent_listener = socket.create_server((HOST, 0))
        self.set_features(features)

    def __exit__(self, *details):
        self._silent_listener.close()
        super().__exit__(*details)

    # -- changes --

    def set_features(self, levels):
        self.features |= levels
        self.append(*(record("FeatureLevelRecord", name=name, feature_level=level) for name, level in levels.items()))

    def create_topic(self, topic, replicas, configs=None):
        """`replicas` has a list of broker ids for each partition; the first leads. Returns the topic's id."""
        with self.changed:
            topic_id = self.topic_ids[topic] = b"\x40" + os.urandom(15)
            records = [record("TopicRecord", name=topic, topic_id=topic_id),
                       *config_records(TOPIC, topic, configs or {})]
            for index, ids in enumerate(replicas):
                state = self.partitions[topic, index] = dict(
                    partition_id=index, topic_id=topic_id, replicas=list(ids), isr=list(ids), leader=ids[0],
                    leader_epoch=0, partition_epoch=0, directories=[self._first_directory(each) for each in ids])
                records.append(record("PartitionRecord", 2, **state))
            self.append(*records)
            return topic_id

    def delete_topic(self, topic):
        with self.changed:
            self.partitions = {key: state for key, state in self.partitions.items() if key[0] != topic}
            self.append(record("RemoveTopicRecord", topic_id=self.topic_ids.pop(topic)))

    def change_partition(self, topic, partition=0, **fields):
        """Takes the fields of a PartitionChangeRecord: leader (-1: none), isr, replicas, adding_replicas, ..."""
        with self.changed:
            self.append(self._change(self.partitions[topic, partition], **fields))

    def set_configs(self, resource_type, name, configs):
        """A value of None deletes the config. The broker "" stands for all brokers."""
        self.append(*config_records(resource_type, name, configs))

    def add_broker(self, broker_id, port=None, host=HOST):
        """Registers an unfenced broker that the test itself plays, and returns its epoch.

        Without a port the broker never answers.
        """
        port = port or self._silent_listener.getsockname()[1]
        with self.changed:
            epoch = self._register(broker_id, os.urandom(16), [dict(name="PLAINTEXT", host=host, port=port)])
            self.append(self._change_broker(broker_id, fenced=-1))
            return epoch

    def fence(self, broker_id):
        """Moves the broker's leaderships. A broker that still runs is unfenced at its next heartbeat."""
        with self.changed:
            self.append(*self._withdraw(broker_id), self._change_broker(broker_id, fenced=1))

    def unregister(self, broker_id):
        with self.changed:
            self.append(*self._withdraw(broker_id), record("UnregisterBrokerRecord", broker_id=broker_id,
                                                           broker_epoch=self.brokers.pop(broker_id)["broker_epoch"]))

    def await_applied(self, *brokers):
        """Waits until each gyred has applied all that is committed now."""
        offset = self.high_watermark - 1
        for broker in brokers:
            def has_applied(broker=broker):
                broker.check_alive()
                return broker.metric("kafka_server_broker_metadata_metrics_last_applied_record_offset") >= offset
            wait_until(has_applied, f"{broker} to apply offset {offset}")

    def _first_directory(self, broker_id):
        directories = self.brokers.get(broker_id, {}).get("log_dirs", [])
        return directories[0] if len(directories) == 1 else UNASSIGNED_DIRECTORY

    def _change(self, state, **fields):
        if "replicas" in fields and "directories" not in fields:
            kept = dict(zip(state["replicas"], state["directories"], strict=True))
            fields["directories"] = [kept.get(each, self._first_directory(each)) for each in fields["replicas"]]
        state |= fields
        state["partition_epoch"] += 1
        state["leader_epoch"] += "leader" in fields
        return record("PartitionChangeRecord", 2, partition_id=state["partition_id"], topic_id=state["topic_id"],
                      **fields)

    def _change_broker(self, broker_id, **fields):
        broker = self.brokers[broker_id]
        broker |= {name: value > 0 if isinstance(value, int) else value for name, value in fields.items()}
        return record("BrokerRegistrationChangeRecord", 2, broker_id=broker_id, broker_epoch=broker["broker_epoch"],
                      **fields)

    def _is_eligible(self, broker_id):
        broker = self.brokers.get(broker_id)
        return broker is not None and not broker["fenced"] and not broker["in_controlled_shutdown"]

    def _withdraw(self, broker_id, directories=None):
        """The records that take the broker out of the ISRs. The last member of an ISR stays in it."""
        records = []
        for state in self.partitions.values():
            if broker_id not in state["isr"] or (
                    directories and state["directories"][state["replicas"].index(broker_id)] not in directories):
                continue
            others = [each for each in state["isr"] if each != broker_id]
            fields = dict(isr=others) if others else {}
            if state["leader"] == broker_id:
                fields["leader"] = next(filter(self._is_eligible, others), -1)
            if fields:
                records.append(self._change(state, **fields))
        return records

    def _register(self, broker_id, incarnation_id, listeners, **fields):
        records = self._withdraw(broker_id) if broker_id in self.brokers else []
        self.brokers[broker_id] = dict(broker_id=broker_id, incarnation_id=incarnation_id, end_points=listeners,
                                       broker_epoch=self.end_offset(), fenced=True, in_controlled_shutdown=False,
                                       **(dict(rack=None) | fields))
        self.append(*records, record("RegisterBrokerRecord", 3, **self.brokers[broker_id]))
        return self.brokers[broker_id]["broker_epoch"]

    # -- requests --

    def _is_stale(self, request):
        return self.brokers.get(request["broker_id"], {}).get("broker_epoch") != request["broker_epoch"]

    def _find(self, topic_id, index):
        return next((state for state in self.partitions.values()
                     if (state["topic_id"], state["partition_id"]) == (topic_id, index)), None)

    def on_broker_registration(self, request):
        if request["cluster_id"] != self.cluster_id:
            return dict(error_code=INCONSISTENT_CLUSTER_ID)
        ranges = {each["name"]: range(each["min_supported_version"], each["max_supported_version"] + 1)
                  for each in request["features"]}
        if any(level not in ranges.get(name, [0]) for name, level in self.features.items()):
            return dict(error_code=UNSUPPORTED_VERSION)
        known = self.brokers.get(request["broker_id"])
        if known and known["incarnation_id"] == request["incarnation_id"]:
            return dict(broker_epoch=known["broker_epoch"])
        return dict(broker_epoch=self._register(request["broker_id"], request["incarnation_id"], request["listeners"],
                                                features=request["features"], rack=request["rack"],
                                                log_dirs=request.get("log_dirs", [])))

    def on_broker_heartbeat(self, request):
        if self._is_stale(request):
            return dict(error_code=STALE_BROKER_EPOCH)
        broker_id = request["broker_id"]
        broker = self.brokers[broker_id]
        is_caught_up = request["current_metadata_offset"] >= broker["broker_epoch"]
        if failed := set(request.get("offline_log_dirs", [])) & set(broker["log_dirs"]):
            self.append(*self._withdraw(broker_id, failed),
                        self._change_broker(broker_id, log_dirs=[d for d in broker["log_dirs"] if d not in failed]))
        leads = any(state["leader"] == broker_id for state in self.partitions.values())
        if request["want_shut_down"] and leads:
            self.append(self._change_broker(broker_id, in_controlled_shutdown=1), *self._withdraw(broker_id))
            return dict(is_caught_up=True, is_fenced=False)
        if request["want_shut_down"] or request["want_fence"]:
            if not broker["fenced"]:
                self.fence(broker_id)
        elif broker["fenced"] and is_caught_up:
            orphans = [state for state in self.partitions.values()
                       if state["leader"] < 0 and state["isr"] == [broker_id]]
            self.append(self._change_broker(broker_id, fenced=-1),
                        *(self._change(state, leader=broker_id) for state in orphans))
        return dict(is_caught_up=is_caught_up, is_fenced=broker["fenced"], should_shut_down=request["want_shut_down"])

    def on_alter_partition(self, request):
        if self._is_stale(request):
            return dict(error_code=STALE_BROKER_EPOCH)
        return dict(topics=[dict(topic_id=topic["topic_id"], partitions=[
            dict(partition_index=asked["partition_index"],
                 **self._alter(request["broker_id"], topic["topic_id"], asked))
            for asked in topic["partitions"]]) for topic in request["topics"]])

    def _alter(self, broker_id, topic_id, asked):
        state = self._find(topic_id, asked["partition_index"])
        if state is None:
            is_known = topic_id in self.topic_ids.values()
            return dict(error_code=UNKNOWN_TOPIC_OR_PARTITION if is_known else UNKNOWN_TOPIC_ID)
        epochs = {each["broker_id"]: each["broker_epoch"] for each in asked.get("new_isr_with_epochs", [])}
        isr = asked.get("new_isr", list(epochs))
        refusals = [
            (asked["leader_epoch"] > state["leader_epoch"] or asked["partition_epoch"] > state["partition_epoch"],
             NOT_CONTROLLER),
            (asked["leader_epoch"] < state["leader_epoch"], FENCED_LEADER_EPOCH),
            (broker_id != state["leader"], INVALID_REQUEST),
            (asked["partition_epoch"] < state["partition_epoch"], INVALID_UPDATE_VERSION),
            (broker_id not in isr or not set(isr) <= set(state["replicas"]), INVALID_REQUEST),
            (any(not self._is_eligible(each) or epochs.get(each, -1) not in (-1, self.brokers[each]["broker_epoch"])
                 for each in isr), INELIGIBLE_REPLICA)]
        if error := next((error for applies, error in refusals if applies), 0):
            return dict(error_code=error)
        if (isr, asked["leader_recovery_state"]) != (state["isr"], state.get("leader_recovery_state", 0)):
            self.append(self._change(state, isr=isr, leader_recovery_state=asked["leader_recovery_state"]))
        return dict(leader_id=state["leader"], leader_epoch=state["leader_epoch"], isr=state["isr"],
                    partition_epoch=state["partition_epoch"])

    def on_allocate_producer_ids(self, request):
        if self._is_stale(request):
            return dict(error_code=STALE_BROKER_EPOCH)
        self._next_producer_id += PRODUCER_ID_BLOCK
        self.append(record("ProducerIdsRecord", broker_id=request["broker_id"], broker_epoch=request["broker_epoch"],
                           next_producer_id=self._next_producer_id))
        return dict(producer_id_start=self._next_producer_id - PRODUCER_ID_BLOCK, producer_id_len=PRODUCER_ID_BLOCK)

    def on_assign_replicas_to_dirs(self, request):
        if self._is_stale(request):
            return dict(error_code=STALE_BROKER_EPOCH)
        for directory in request["directories"]:
            for topic in directory["topics"]:
                for asked in topic["partitions"]:
                    state = self._find(topic["topic_id"], asked["partition_index"])
                    if state and request["broker_id"] in state["replicas"]:
                        directories = [directory["id"] if each == request["broker_id"] else old
                                       for each, old in zip(state["replicas"], state["directories"], strict=True)]
                        if directories != state["directories"]:
                            self.append(self._change(state, directories=directories))
        return dict(directories=request["directories"])

    def on_create_topics(self, request):
        return dict(topics=[dict(name=topic["name"], **self._create(topic)) for topic in request["topics"]])

    def _create(self, topic):
        if topic["name"] in self.topic_ids:
            return dict(error_code=TOPIC_ALREADY_EXISTS)
        ids, factor = sorted(filter(self._is_eligible, self.brokers)), max(topic["replication_factor"], 1)
        if factor > len(ids):
            return dict(error_code=INVALID_REPLICATION_FACTOR)
        replicas = [each["broker_ids"] for each in topic["assignments"]] or [
            [ids[(index + i) % len(ids)] for i in range(factor)] for index in range(max(topic["num_partitions"], 1))]
        configs = {each["name"]: each["value"] for each in topic["configs"]}
        topic_id = self.create_topic(topic["name"], replicas, configs)
        return dict(topic_id=topic_id, num_partitions=len(replicas), replication_factor=len(replicas[0]))

    def on_describe_acls(self, _request):
        return {}

    def on_envelope(self, request):
        return dict(response_data=self.answer_frame(request["node_id"], request["request_data"]))


def config_records(resource_type, name, configs):
    return [record("ConfigRecord", resource_type=resource_type, resource_name=str(name), name=key,
                   value=None if value is None else str(value)) for key, value in configs.items()]

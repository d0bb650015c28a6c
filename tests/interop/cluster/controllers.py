"""A broker follows the metadata log and keeps its registration, whatever the controllers do."""
import contextlib
import json
import re
from pathlib import Path

import kafka_wire as wire
from calls import succeeded, wait_until
from cluster.formatting import CLUSTER_ID, RELEASES, format_directory
from cluster.joining import status_of
from cluster.nodes import GYRED, JAVA
from cluster.scripted_controller import BROKER, ScriptedController, scripted_cluster
from cluster.scripted_quorum import record
from harness import Gyred, check, check_equal
from held_calls import THREAD_STARTS, HeldCalls
from live_flags import threads
from moving_replicas import move
from volumes import Volume

FAULTS = 'gyre_quorum_fetch_faults_total{fault="%s"}'
FAILED_CALLS = 'gyre_quorum_failed_calls_total{call="%s"}'
RAFT = "kafka_server_raft_metrics_"
# The cases count requests, so no request may time out on crowded cores.
QUICK_HEARTBEATS = {"broker.heartbeat.interval.ms": 100, "controller.quorum.request.timeout.ms": 60_000}
SNAPSHOT_AT_STOP = {"metadata.log.max.record.bytes.between.snapshots": 1}
CLUSTER_AUTHORIZATION_FAILED, NOT_CONTROLLER, DUPLICATE_REGISTRATION, INVALID_REGISTRATION = 31, 41, 101, 119


def one_broker(site, settings=None, **options):
    return scripted_cluster(site, "gyred", settings=QUICK_HEARTBEATS | (settings or {}), **options)


@contextlib.contextmanager
def unstarted_broker(site, quorum, settings=None):
    cluster = site.cluster("gyred", quorum=quorum, settings=QUICK_HEARTBEATS | (settings or {}))
    cluster.format()
    try:
        yield cluster[1]
    finally:
        cluster[1].kill()


def topics_of(broker):
    return {each["name"] for each in broker.call("Metadata", 12, topics=None)["topics"]}


def metadata_files(node, pattern):
    return sorted(Path(node.directory, "__cluster_metadata-0").glob(pattern))


def check_fails(broker, *texts):
    """Returns the end of the log."""
    check(broker.await_end() > 0, f"{broker} ended with {broker.process.returncode}: {broker.last_lines()}")
    tail = "\n".join(broker.log().splitlines()[-12:])
    for text in texts:
        check(text in tail, f"the end of the log lacks '{text}': {tail}")
    return tail


def await_fault(broker, fault, pattern):
    before = broker.metric(FAULTS % fault)
    wait_until(lambda: broker.metric(FAULTS % fault) > before, f"the fault {fault}")
    broker.await_log(pattern)


def await_heartbeat(controller, condition=lambda request: True):
    return controller.await_request("BrokerHeartbeat", condition, len(controller.requests("BrokerHeartbeat")))


def edit_partition(key, edit):
    """An interceptor that lets `edit(request's partition, answer's partition)` change the regular answer."""
    def interceptor(request, serve):
        answer = serve()
        edit(request["topics"][0]["partitions"][0], answer[key][0]["partitions"][0])
        return answer
    return interceptor


# -- membership --

def broker_registers_reports_and_leaves_in_kafkas_order(site):
    with one_broker(site, {"broker.rack": "east"}) as (controller, cluster):
        broker = cluster[1]
        check("replica_state" not in controller.requests("Fetch")[0], "the first Fetch names an id")
        controller.await_request("Fetch", lambda request: request.get("replica_state", {}).get("replica_id") == 1)
        [first] = controller.requests("BrokerRegistration")
        check_equal((first["rack"], first["previous_broker_epoch"], [each["port"] for each in first["listeners"]]),
                    ("east", -1, [broker.port]), "the registration")
        wishes = [each["want_fence"] for each in controller.requests("BrokerHeartbeat")]
        check(wishes[0] and wishes == sorted(wishes, reverse=True), f"want_fence was {wishes}")

        offset = controller.append(record("NoOpRecord"))
        controller.await_request("BrokerHeartbeat", lambda request: request["current_metadata_offset"] >= offset)
        controller.create_topic("orders", [[1]])
        cluster.produce("orders", [b"value"])
        epoch = controller.brokers[1]["broker_epoch"]
        broker.stop()
        check_equal(controller.partitions["orders", 0]["leader"], -1, "the leader")
        # The first of these heartbeats moved the leadership, and the second got the permission.
        check_equal(sum(each["want_shut_down"] for each in controller.requests("BrokerHeartbeat")), 2, "the requests")
        check_equal(json.loads(Path(broker.directory, ".kafka_cleanshutdown").read_text())["brokerEpoch"], epoch,
                    "the marker's epoch")

        broker.start()
        broker.kill()
        broker.start()
        check_equal([each["previous_broker_epoch"] for each in controller.requests("BrokerRegistration")],
                    [-1, epoch, -1], "the previous epochs")
        check_equal(cluster.values("orders"), [b"value"], "the records")


def broker_rejoins_when_it_is_fenced_or_forgotten(site):
    with one_broker(site) as (controller, cluster):
        broker = cluster[1]
        controller.intercept("BrokerHeartbeat", lambda _request, _serve: dict(is_caught_up=True, is_fenced=True))
        broker.await_log("has fenced this broker")
        check_equal(broker.metric('gyre_quorum_membership_phase{phase="fenced"}'), 1, "the phase")
        controller.refuse("BrokerHeartbeat", NOT_CONTROLLER, count=3)
        wait_until(lambda: broker.metric('gyre_quorum_membership_phase{phase="running"}'), "the phase running")
        check_equal(broker.metric(FAILED_CALLS % "heartbeat"), 3, "the failed heartbeats")

        epoch = controller.brokers[1]["broker_epoch"]
        controller.unregister(1)
        wait_until(lambda: broker.metric("gyre_quorum_broker_epoch") > epoch, "a new registration")
        broker.await_serving()

        controller.refuse("BrokerRegistration", DUPLICATE_REGISTRATION)
        controller.unregister(1)
        check_fails(broker, "another process has registered as broker 1")


def registration_waits_for_the_old_session_and_for_its_rights(site):
    with ScriptedController() as controller, unstarted_broker(site, controller.address()) as broker:
        controller.refuse("Fetch", CLUSTER_AUTHORIZATION_FAILED)
        controller.refuse("BrokerRegistration", DUPLICATE_REGISTRATION)
        broker.launch()
        broker.await_log("denies this broker the metadata log.*ClusterAction")
        controller.intercept("Fetch", None)
        broker.await_log("still counts an earlier process as broker 1")
        controller.intercept("BrokerRegistration", None)
        broker.await_serving()
        check(broker.metric(FAULTS % "unauthorized") and broker.metric(FAILED_CALLS % "registration"), "no metric")
        check_equal(len({each["incarnation_id"] for each in controller.requests("BrokerRegistration")}), 1,
                    "the count of incarnations")


def stop_without_a_controller_keeps_the_clean_marker(site):
    with one_broker(site) as (controller, cluster):
        broker, epoch = cluster[1], controller.brokers[1]["broker_epoch"]
        broker.stop()
        controller.take_down()
        broker.launch()
        broker.await_log("metadata: .*check that a controller listens")
        broker.stop()
        check("cannot be fetched" not in broker.log(), "the failure is logged twice")
        controller.bring_up()
        broker.start()
        check_equal(controller.requests("BrokerRegistration")[-1]["previous_broker_epoch"], epoch, "the previous epoch")


def start_that_cannot_succeed_ends_with_its_remedy(site):
    def fails(prepare, *texts, **settings):
        with ScriptedController() as controller, unstarted_broker(site, controller.address(), settings) as broker:
            prepare(controller, broker)
            broker.launch()
            check_fails(broker, *texts)
            return controller.requests("BrokerRegistration"), controller.requests("Fetch")

    def take_voters_id(_controller, broker):
        broker.settings["node.id"] = 100
        format_directory(broker.directory, 100)

    short = {"initial.broker.registration.timeout.ms": 1500}
    fails(lambda controller, _: setattr(controller, "cluster_id", "b3RoZXJvdGhlcm90aGVyMQ"), "another cluster")
    fails(lambda controller, _: controller.refuse("BrokerRegistration", INVALID_REGISTRATION), "directory.id")
    fails(lambda controller, _: controller.take_down(), "was not registered within 1500 ms", **short)
    fails(lambda controller, _: controller.set_features({"metadata.version": 99}), "metadata.version=99", "newer")
    registrations, fetches = fails(take_voters_id, "node id 100 belongs to a controller")
    check(not registrations and not any("replica_state" in each for each in fetches), "the voter's id was used")


def registration_that_harms_a_controller_is_never_sent(site):
    """An empty host makes Kafka's active controller resign."""
    with ScriptedController() as controller, unstarted_broker(site, controller.address()) as broker:
        broker.settings["advertised.listeners"] = f"PLAINTEXT://:{broker.port}"
        broker.start()
        broker.stop()
        meta = Path(broker.directory, "meta.properties")
        meta.write_text(re.sub("directory.id=.*", "directory.id=AAAAAAAAAAAAAAAAAAAAAQ", meta.read_text()))
        broker.launch()
        check_fails(broker, "directory.id")
        [registration] = controller.requests("BrokerRegistration")
        check(registration["listeners"][0]["host"], "the registered host is empty")


def level_that_gyred_lacks_is_refused_with_the_command_that_lowers_it(site):
    with (ScriptedController(RELEASES["4.4"] | {"share.version": 3}) as controller,
          unstarted_broker(site, controller.address()) as broker):
        broker.launch()
        check_fails(broker, "share.version=3",
                    f"kafka-features.sh --bootstrap-controller {controller.address()} downgrade "
                    "--feature share.version=2")
        controller.set_features({"share.version": 2})
        broker.start()
        controller.set_features({"group.version": 2})
        check_fails(broker, "group.version=2 (this broker has 0 to 1)")


def thread_count_that_the_machine_refuses_acts_at_the_next_start(site):
    with (HeldCalls(*THREAD_STARTS) as starts, ScriptedController() as controller,
          unstarted_broker(site, controller.address()) as broker):
        starts.spawn(broker.launch)
        broker.await_serving()
        wait_until(lambda: threads(broker, "handler") == 2, "the handlers to name themselves")
        starts.refuse("")
        controller.set_configs(BROKER, 1, {"num.io.threads": 3})
        broker.await_log("a broker config of the cluster is not applied: .*TasksMax")
        check_equal(threads(broker, "handler"), 2, "handlers at the limit")
        broker.kill()
        broker.start()
        wait_until(lambda: threads(broker, "handler") == 3, "the stored count of handlers")


def broker_configs_and_cordons_of_the_first_image_take_effect(site):
    with ScriptedController() as controller, unstarted_broker(site, controller.address()) as broker:
        controller.set_configs(BROKER, "", {"num.io.threads": 3, "config.of.a.later.release": "x"})
        controller.set_configs(BROKER, 1, {"cordoned.log.dirs": broker.directory})
        broker.start()
        broker.await_log("num.io.threads replaces --num_io_threads")
        directories = controller.brokers[1]["log_dirs"]
        await_heartbeat(controller, lambda request: request.get("cordoned_log_dirs") == directories)
        with broker.client() as client:
            check_equal(move(client, "any", broker.directory), 39, "the error of a move: INVALID_REPLICA_ASSIGNMENT")
            check(client.call("DescribeLogDirs", 5, topics=[])["results"][0]["is_cordoned"], "no cordon is shown")
        controller.set_configs(BROKER, 1, {"cordoned.log.dirs": None})
        await_heartbeat(controller, lambda request: request.get("cordoned_log_dirs") == [])


# -- finding the controller --

def broker_follows_elections_at_every_version(site):
    """Before version 17 no Fetch names the leader's address, and the broker knows only one controller."""
    for version in (13, 16, 18):
        with ScriptedController(node_count=3) as controller, unstarted_broker(site, controller.address(100)) as broker:
            controller.versions |= {"Fetch": (12, version), "BrokerRegistration": (0, 3), "BrokerHeartbeat": (0, 1)}
            controller.set_features(dict.fromkeys(controller.features, 0) | RELEASES["3.9"])
            controller.elect(101)
            broker.start()
            controller.take_down(101)
            controller.elect(102)
            controller.create_topic("orders", [[1]])
            controller.await_applied(broker)
            await_heartbeat(controller, lambda request: request["node_id"] == 102)
            check_equal((broker.metric(RAFT + "current_leader"), broker.metric(RAFT + "current_epoch")), (102, 3),
                        "the leader and its epoch")
            [registration] = [each for each in controller.requests("BrokerRegistration") if each["node_id"] == 101]
            check(all(each["min_supported_version"] for each in registration["features"]), "a range begins with 0")


def broker_leaves_a_shared_address_for_the_leaders_own(site):
    """A restart knows the epoch, so a first connection that reaches the leader gets no redirection."""
    next_nodes = []
    with (ScriptedController(node_count=2) as controller,
          controller.shared_address(lambda: next_nodes.pop() if next_nodes else 101) as address,
          unstarted_broker(site, address, {"initial.broker.registration.timeout.ms": 30_000}) as broker):
        broker.start()
        broker.stop()
        next_nodes.append(controller.leader_id)
        broker.start()


def broker_serves_while_the_controller_is_gone_silent_or_strange(site):
    with one_broker(site, {"controller.quorum.request.timeout.ms": 300}) as (controller, cluster):
        broker, cluster_id = cluster[1], controller.cluster_id
        controller.create_topic("orders", [[1]])
        cluster.produce("orders", [b"before"])
        controller.intercept("Fetch", lambda _request, _serve: None)
        await_fault(broker, "unreachable", "metadata: .*no answer to .*check the load")
        controller.intercept("Fetch", None)
        controller.cluster_id = "b3RoZXJvdGhlcm90aGVyMQ"
        await_fault(broker, "other_cluster", "belongs to another cluster")
        controller.cluster_id, controller.leader_id = cluster_id, -1
        await_fault(broker, "no_leader", "a majority of the controllers")
        check_equal(broker.metric(RAFT + "current_leader"), -1, "the leader")
        controller.versions["Fetch"] = (4, 12)
        controller.take_down()
        await_fault(broker, "unreachable", "metadata: ")
        controller.bring_up()
        await_fault(broker, "unsupported_version", "is too old")
        check_equal(cluster.produce("orders", [b"meanwhile"]), 1, "the offset")
        controller.versions["Fetch"] = (13, 18)
        controller.take_down()
        controller.bring_up()
        controller.elect(100)
        controller.await_applied(broker)


def disk_that_hangs_in_a_publish_stops_neither_heartbeats_nor_the_search(site):
    with (HeldCalls("fsync", "fdatasync") as syncs, ScriptedController(node_count=2) as controller,
          unstarted_broker(site, controller.address()) as broker):
        syncs.spawn(broker.launch)
        broker.await_serving()
        sync_count = syncs.callers.count("metadata")
        for _ in range(5):
            controller.append(record("NoOpRecord"))
            controller.await_applied(broker)
        check_equal(syncs.callers.count("metadata"), sync_count, "the count of syncs after NoOp records")

        syncs.hold()
        offset = controller.high_watermark - 1
        controller.create_topic("orders", [[1]])
        syncs.await_held()
        controller.elect(101)
        heartbeat = await_heartbeat(controller, lambda request: request["node_id"] == 101)
        check_equal(heartbeat["current_metadata_offset"], offset, "the reported offset")
        check(broker.metric("gyre_quorum_metadata_lag") > 0, "the broker reports no lag")
        syncs.release()
        controller.await_applied(broker)


# -- the log --

def uncommitted_records_have_no_effect_and_are_dropped(site):
    """Also across a restart, where the copy is like one that a Java broker leaves."""
    with one_broker(site) as (controller, cluster):
        broker = cluster[1]
        for is_restarted in (False, True):
            end_offset, controller.is_committing = controller.end_offset(), False
            controller.append(record("TopicRecord", name="never", topic_id=b"n" * 16))
            wait_until(lambda: b"never" in metadata_files(broker, "*.log")[-1].read_bytes(), "the record on the disk")
            check_equal(topics_of(broker), set(), "the topics")
            if is_restarted:
                broker.kill()
            controller.elect(100, keep_below=end_offset)
            controller.commit()
            if is_restarted:
                broker.start()
            controller.await_applied(broker)
            check_equal(topics_of(broker), set(), "the topics")
            check_equal(broker.stored_bytes("__cluster_metadata"),
                        b"".join(each.content for each in controller.batches), "the copy")


def transaction_of_metadata_shows_whole_or_not_at_all(site):
    with one_broker(site) as (controller, cluster):
        broker = cluster[1]
        for topic, end in (("aborted", "AbortTransactionRecord"), ("ended", "EndTransactionRecord")):
            controller.append(record("BeginTransactionRecord"))
            controller.create_topic(topic, [[1]])
            controller.set_configs(BROKER, 9, {"behind": f"behind {topic}"})
            mark = f"behind {topic}".encode()
            wait_until(lambda mark=mark: mark in broker.stored_bytes("__cluster_metadata"), "the records on the disk")
            check_equal(topics_of(broker), set(), "the topics")
            controller.append(record(end))
            controller.await_applied(broker)
        check_equal(topics_of(broker), {"ended"}, "the topics")


def nonsense_in_the_log_is_ignored_until_it_ends(site):
    def batch_at(offset):
        return wire.batch([(None, record("TopicRecord", name="never", topic_id=b"n" * 16))], base_offset=offset,
                          leader_epoch=1)
    forgeries = {"has a wrong checksum": lambda offset: batch_at(offset)[:-1] + b"!",
                 "begins at offset": lambda offset: batch_at(offset + 1),
                 "begins at offset 0": lambda _: batch_at(0),
                 "is malformed": lambda _: b"\xff" * 100}
    with one_broker(site) as (controller, cluster):
        broker = cluster[1]
        for text, forge in forgeries.items():
            controller.intercept("Fetch", edit_partition("responses", lambda asked, answer, forge=forge: answer.update(
                records=forge(asked["fetch_offset"]), high_watermark=asked["fetch_offset"] + 2)))
            controller.append(record("NoOpRecord"))
            await_fault(broker, "bad_answer", f"is ignored: the batch for offset .* {text}.*restart it")
            controller.intercept("Fetch", None)
            controller.append(record("NoOpRecord"))
            controller.await_applied(broker)
        controller.intercept("Fetch", lambda _request, _serve: b"\0\0\0")
        await_fault(broker, "bad_answer", "is ignored")
        controller.intercept("Fetch", None)
        controller.create_topic("orders", [[1]])
        controller.await_applied(broker)
        check_equal(topics_of(broker), {"orders"}, "the topics")


def metadata_that_cannot_be_followed_stops_the_broker(site):
    def lose_history(controller):
        controller.elect(100, keep_below=controller.brokers[1]["broker_epoch"])
    faults = {"has lost metadata": lose_history,
              "type 99 is not known": lambda controller: controller.append(bytes([1, 99, 0, 0])),
              "does not exist": lambda controller: controller.append(record("RemoveTopicRecord", topic_id=b"n" * 16)),
              "no topic may be named": lambda controller: controller.create_topic("../orders", [[1]])}
    for text, cause in faults.items():
        with one_broker(site) as (controller, cluster):
            controller.await_applied(cluster[1])
            cause(controller)
            check_fails(cluster[1], text)
            check_equal(list(Path(cluster.home).glob("orders*")), [], "files outside the data directory")


def restart_resumes_from_the_copy_and_replaces_a_damaged_one(site):
    with one_broker(site, SNAPSHOT_AT_STOP) as (controller, cluster):
        broker = cluster[1]

        def first_offset_of_a_start():
            count = len(controller.requests("Fetch"))
            broker.start()
            check_equal(cluster.values("kept"), [b"value"], "the records")
            return controller.requests("Fetch")[count]["topics"][0]["partitions"][0]["fetch_offset"]
        controller.create_topic("kept", [[1]])
        controller.create_topic("deleted", [[1]])
        cluster.produce("kept", [b"value"])
        cluster.produce("deleted", [b"value"])
        broker.stop()
        [snapshot] = metadata_files(broker, "*.checkpoint")
        controller.delete_topic("deleted")
        check(first_offset_of_a_start() >= int(snapshot.name[:20]) > 0, "the broker fetched its copy again")
        check(not Path(broker.directory, "deleted-0").exists(), "the deleted topic's log is left")

        broker.stop()
        for segment in metadata_files(broker, "*.log"):
            segment.write_bytes(b"")
        check_equal(first_offset_of_a_start(), 0, "the first offset")
        broker.await_log("set aside and fetched anew")


def metadata_waits_for_room_on_a_full_disk(site):
    with (Volume(Path(site.scratch, "disk"), "-t", "tmpfs", "-o", "size=64m", "tmpfs") as volume,
          ScriptedController() as controller, unstarted_broker(site, controller.address()) as broker):
        broker.gyred, broker.settings["log.dirs"] = volume.enter(site.gyred), f"{volume.path}/data"
        format_directory(volume.outside("data"), broker.id)
        broker.start()
        with contextlib.suppress(OSError), volume.outside("filler").open("wb", buffering=0) as filler:
            while filler.write(bytes(1 << 20)):
                pass

        def is_refused():
            for _ in range(30):
                controller.set_configs(BROKER, 9, {"ballast": "x" * 30_000})
            return broker.metric("gyre_quorum_store_errors_total")
        wait_until(is_refused, "the disk to refuse metadata", seconds=20, pause=0.2)
        broker.await_log("cannot be stored.*until there is room")
        await_heartbeat(controller)
        wait_until(lambda: status_of(broker, "/health")[0] == 503, "the health check to fail")
        volume.outside("filler").unlink()
        controller.await_applied(broker)


def single_nodes_directory_is_left_alone_by_controllers_without_its_history(site):
    with ScriptedController() as controller, unstarted_broker(site, controller.address()) as broker:
        as_member = broker.settings
        broker.settings = {name: as_member[name] for name in ("node.id", "log.dirs", "listeners")}
        broker.start()
        broker.stop()
        own_log = broker.stored_bytes("__cluster_metadata")
        for _ in range(50):
            controller.append(record("NoOpRecord"))
        broker.settings = as_member
        broker.launch()
        check_fails(broker, "from its time as a single node")
        check(broker.stored_bytes("__cluster_metadata") == own_log, "the metadata log has changed")


# -- snapshots --

def fall_behind_a_snapshot(controller, change):
    """The broker gets the change only in a snapshot."""
    with controller.changed:
        change()
        controller.compact()


def snapshot_replaces_the_image_and_the_copy(site):
    with one_broker(site) as (controller, cluster):
        broker, controller.chunk_bytes = cluster[1], 100
        for topic in ("kept", "deleted", "unexplained"):
            controller.create_topic(topic, [[1]])
            cluster.produce(topic, [b"value"])
        controller.refuse("FetchSnapshot", -1, count=1)
        fall_behind_a_snapshot(controller, lambda: (controller.delete_topic("deleted"),
                                                    controller.create_topic("new", [[1]])))
        controller.await_applied(broker)
        check_equal(topics_of(broker), {"kept", "unexplained", "new"}, "the topics")
        check(not Path(broker.directory, "deleted-0").exists(), "the deleted topic's log is left")
        check_equal([each.read_bytes() for each in metadata_files(broker, "*.checkpoint")], [controller.snapshot],
                    "the snapshots")
        cluster.produce("new", [b"value"])

        # A start cannot tell a deleted topic from a topic that the controllers have lost.
        broker.kill()
        lost_id = controller.topic_ids["unexplained"]
        for each in controller.batches:
            each.pairs = [pair for pair in each.pairs if lost_id not in pair[1]] or [(None, record("NoOpRecord"))]
        del controller.partitions["unexplained", 0]
        fall_behind_a_snapshot(controller, lambda: controller.append(record("NoOpRecord")))
        broker.start()
        check_equal((topics_of(broker), cluster.values("kept")), ({"kept", "new"}, [b"value"]), "topics and records")
        check(any(each.stat().st_size for each in Path(broker.directory).glob("unexplained-0*-stray/*.log")),
              "the log that the metadata does not explain is not set aside")


def own_snapshots_replace_old_history(site):
    with one_broker(site, SNAPSHOT_AT_STOP | {"metadata.max.retention.bytes": 1}) as (controller, cluster):
        broker = cluster[1]
        for topic in ("first", "second"):
            end_offset = controller.end_offset()
            controller.create_topic(topic, [[1]])
            controller.await_applied(broker)
            broker.stop()
            [snapshot] = metadata_files(broker, "*.checkpoint")
            check(int(snapshot.name[:20]) > end_offset, f"{snapshot.name} lacks the topic")
            broker.start()
        check_equal(topics_of(broker), {"first", "second"}, "the topics")
        check("fetched anew" not in broker.log(), "the broker took its copy for damaged")


def bad_snapshots_are_ignored_until_a_good_one_comes(site):
    faults = {"this broker accepts": lambda chunk: dict(size=1 << 40),
              "do not continue its snapshot": lambda chunk: dict(size=chunk["position"] + 200),
              ": 0 bytes at position": lambda chunk: dict(unaligned_records=b""),
              "wrong checksum": lambda chunk: dict(
                  unaligned_records=chunk["unaligned_records"].replace(b"rder", b"ther"))}
    with one_broker(site) as (controller, cluster):
        broker, controller.chunk_bytes = cluster[1], 100
        for index, (text, fields) in enumerate(faults.items()):
            controller.intercept("FetchSnapshot", edit_partition(
                "topics", lambda _, chunk, fields=fields: chunk.update(fields(chunk))))
            fall_behind_a_snapshot(controller, lambda index=index: controller.create_topic(f"orders-{index}", [[1]]))
            await_fault(broker, "bad_answer", text)
            check_equal(len(topics_of(broker)), index, "the count of topics")
            controller.intercept("FetchSnapshot", None)
            controller.await_applied(broker)
        check_equal(len(topics_of(broker)), len(faults), "the count of topics")


# -- Kafka's controllers --

def write_records_of_many_types(cluster):
    acl = dict(resource_type=2, resource_name="orders", resource_pattern_type=3, principal="User:ann", host="*",
               operation=3, permission_type=3)
    succeeded(cluster.ask_controller("CreateAcls", 2, creations=[acl])["results"][0])
    user = dict(name="ann", mechanism=1, iterations=4096, salt=b"salt", salted_password=bytes(32))
    succeeded(cluster.ask_controller("AlterUserScramCredentials", 0, upsertions=[user])["results"][0])
    quota = dict(entity=[dict(entity_type="user", entity_name="ann")], ops=[dict(key="producer_byte_rate", value=1e6)])
    succeeded(cluster.ask_controller("AlterClientQuotas", 1, entries=[quota])["entries"][0])
    cluster.set_configs(BROKER, "", {"min.insync.replicas": 2})


def broker_joins_kafka_from_a_snapshot(site):
    cluster = site.cluster("gyred", controller_settings={
        "metadata.log.max.record.bytes.between.snapshots": 100, "metadata.max.idle.interval.ms": 200,
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS"})
    broker, controller = cluster[1], cluster[100]
    cluster.brokers.clear()
    with cluster:
        write_records_of_many_types(cluster)
        wait_until(lambda: len(metadata_files(controller, "*.checkpoint")) > 1, "a snapshot of the controller")
        cluster.brokers.append(broker)
        cluster.format()
        broker.start()
        broker.await_log("snapshot up to offset .* replaces the copy")
        users = broker.call("DescribeUserScramCredentials", 0, users=None)["results"]
        check_equal([each["user"] for each in users], ["ann"], "the users")
        cluster.create_topic("orders", [[1]], {"min.insync.replicas": 1})
        cluster.produce("orders", [b"value"])
        asked = dict(topic_name="__cluster_metadata", partitions=[dict(partition_index=0)])
        [quorum] = cluster.ask_controller("DescribeQuorum", 1, topics=[asked])["topics"][0]["partitions"]
        check_equal([each["replica_id"] for each in quorum["observers"]], [1], "the observers")
        broker.stop()
        check_equal(cluster.ask_controller("DescribeQuorum", 1, topics=[asked])["topics"][0]["partitions"][0]
                    ["leader_epoch"], quorum["leader_epoch"], "the controller's epoch")


def broker_outlasts_the_loss_of_each_active_controller(site):
    with site.cluster("gyred", controllers=3) as cluster:
        broker = cluster[1]
        epoch = broker.metric("gyre_quorum_broker_epoch")
        for topic, end, revive in (("killed", "kill", "start"), ("paused", "pause", "resume")):
            old = cluster.active_controller()
            getattr(old, end)()
            wait_until(lambda old=old: broker.metric(RAFT + "current_leader") not in (-1, old.id), "a new controller")
            getattr(old, revive)()
            cluster.create_topic(topic, [[1]])
            cluster.produce(topic, [b"value"])
        check_equal(broker.metric("gyre_quorum_broker_epoch"), epoch, "the broker's epoch")
        broker.stop()


def java_and_gyred_resume_from_each_others_copy(site):
    with site.cluster("java", settings={"metadata.log.max.record.bytes.between.snapshots": 200}) as cluster:
        broker, topics = cluster[1], set()
        for kind, end in ((GYRED, broker.kill), (JAVA, broker.stop), (GYRED, broker.stop)):
            topics.add(topic := f"topic-{len(topics)}")
            cluster.create_topic(topic, [[1]])
            cluster.produce(topic, [b"value"])
            end()
            broker.kind = kind
            broker.start()
            check_equal({each: cluster.values(each) for each in topics_of(broker)}, dict.fromkeys(topics, [b"value"]),
                        f"the records of {broker}")
        check(metadata_files(broker, "*.checkpoint"), "the copy has no snapshot")
        check("fetched anew" not in broker.log(), "gyred took the copy for damaged")


def cluster_id_that_no_uuid_spells_is_learned_and_accepted(site):
    """The last character has bits beyond the 128th, as in an id that many examples use."""
    with ScriptedController() as controller:
        controller.cluster_id = CLUSTER_ID[:-1] + "k"
        for flags in [], ["--cluster_id=" + controller.cluster_id]:
            quorum = "--controller_quorum_bootstrap_servers=" + controller.address()
            with Gyred(site.gyred, f"{site.scratch}/bare", [*site.flags, quorum, *flags], start_timeout=180) as broker:
                check_equal(broker.stop(), 0, "the exit code")


def register(suite):
    suite.add(broker_registers_reports_and_leaves_in_kafkas_order, snapshot_replaces_the_image_and_the_copy,
              uncommitted_records_have_no_effect_and_are_dropped, quick=True)
    suite.add(broker_rejoins_when_it_is_fenced_or_forgotten, registration_waits_for_the_old_session_and_for_its_rights,
              stop_without_a_controller_keeps_the_clean_marker, start_that_cannot_succeed_ends_with_its_remedy,
              registration_that_harms_a_controller_is_never_sent,
              level_that_gyred_lacks_is_refused_with_the_command_that_lowers_it,
              thread_count_that_the_machine_refuses_acts_at_the_next_start,
              broker_configs_and_cordons_of_the_first_image_take_effect,
              broker_follows_elections_at_every_version, broker_serves_while_the_controller_is_gone_silent_or_strange,
              broker_leaves_a_shared_address_for_the_leaders_own,
              disk_that_hangs_in_a_publish_stops_neither_heartbeats_nor_the_search,
              single_nodes_directory_is_left_alone_by_controllers_without_its_history,
              metadata_waits_for_room_on_a_full_disk, transaction_of_metadata_shows_whole_or_not_at_all,
              own_snapshots_replace_old_history, cluster_id_that_no_uuid_spells_is_learned_and_accepted,
              nonsense_in_the_log_is_ignored_until_it_ends, metadata_that_cannot_be_followed_stops_the_broker,
              restart_resumes_from_the_copy_and_replaces_a_damaged_one,
              bad_snapshots_are_ignored_until_a_good_one_comes,
              broker_joins_kafka_from_a_snapshot)
    suite.add(broker_outlasts_the_loss_of_each_active_controller, java_and_gyred_resume_from_each_others_copy,
              long=True)

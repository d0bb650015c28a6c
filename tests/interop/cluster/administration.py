"""Admin requests at a gyred in a cluster: forwarded to the controller, or answered from the metadata.

Broker 1 is Java. Broker 2 is a gyred with two data directories, and with a second listener that has SCRAM. Anonymous
clients are super users.
"""
import contextlib
import hashlib
import shutil
from pathlib import Path
from types import SimpleNamespace

import kafka_wire as wire
from brokers import fixed_port
from calls import new_producer_id, succeeded, wait_until
from cluster.nodes import GYRED
from cluster.rig import BROKER, TOPIC
from cluster.scripted_controller import scripted_cluster
from harness import check, check_equal
from live_flags import value_of
from moving_replicas import await_moved, move, move_to_other, places
from secured import delegation_tokens as tokens
from secured.logins import LISTENER, LOGIN_TIMES, PASSWORD, SaslClient, scram_login

AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
              "super.users": "User:ANONYMOUS"}
REQUEST_TIMED_OUT, TOPIC_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST = 7, 29, 31, 42
REPLICA_NOT_AVAILABLE, SECURITY_DISABLED = 9, 54
AUTHORIZER_MISSING = "gyre_forwarding_authorizer_missing"
ANY, LITERAL, ALLOW, CREATE = 1, 3, 3, 5  # numbers of ACLs
SCRAM_SHA_512, SAFE_DOWNGRADE = 2, 2
ALL_ACLS = dict(resource_type_filter=ANY, resource_name_filter=None, pattern_type_filter=ANY, principal_filter=None,
                host_filter=None, operation=ANY, permission_type=ANY)


@contextlib.contextmanager
def mixed_cluster(site):
    cluster = site.cluster("java gyred", settings=AUTHORIZER | tokens.WITH_KEY,
                           controller_settings=AUTHORIZER | tokens.WITH_KEY)
    gyred, port = cluster[2], fixed_port()
    gyred.logins = SimpleNamespace(ports={LISTENER: port})
    gyred.settings |= (LOGIN_TIMES if gyred.kind == GYRED else {}) | {
        "broker.rack": "west", "log.dirs": f"{gyred.directory},{gyred.directory}-b",
        "listeners": f"PLAINTEXT://{gyred.address},{LISTENER}://{gyred.host}:{port}",
        "listener.security.protocol.map": f"PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,{LISTENER}:{LISTENER}",
        "sasl.enabled.mechanisms": "SCRAM-SHA-512",
        f"listener.name.{LISTENER.lower()}.scram-sha-512.sasl.jaas.config":
            "org.apache.kafka.common.security.scram.ScramLoginModule required;"}
    with cluster:
        yield cluster


def comparable(value):
    """Leaves out the order of structs, which Kafka takes from hash maps, and the fields that are a broker's choice."""
    if isinstance(value, dict):
        return {key: comparable(each) for key, each in value.items() if key not in ("error_message", "controller_id")}
    if isinstance(value, list) and value and isinstance(value[0], dict):
        return sorted(map(comparable, value), key=repr)
    return value


def await_equal(cluster, api, version, pick=lambda answer: answer, **fields):
    """Both brokers give the same answer, once their metadata is the same. Returns gyred's answer."""
    answers = []

    def are_equal():
        answers[:] = [pick(broker.call(api, version, **fields)) for broker in cluster.brokers]
        return comparable(answers[0]) == comparable(answers[1])
    try:
        wait_until(are_equal, f"equal answers to {api} v{version}", seconds=30, pause=0.2)
    except AssertionError as error:
        raise AssertionError(f"{error}: Java says {answers[0]}, gyred says {answers[1]}") from None
    return answers[1]


def new_topic(name, **fields):
    return dict(name=name, num_partitions=1, replication_factor=1) | fields


def set_config(broker, resource_type, name, key, value):
    """Returns the resource's result. A value of None deletes the config."""
    change = dict(name=key, config_operation=int(value is None), value=value)
    resource = dict(resource_type=resource_type, resource_name=name, configs=[change])
    return broker.call("IncrementalAlterConfigs", 1, resources=[resource])["responses"][0]


def config_of(broker, resource_type, name, key):
    resource = dict(resource_type=resource_type, resource_name=name, configuration_keys=[key])
    configs = broker.call("DescribeConfigs", 4, resources=[resource])["results"][0]["configs"]
    return configs[0]["value"] if configs else None


def add_user(cluster, name):
    """Adds the user through Java, and returns a connection to gyred on which the user has logged in."""
    salted = hashlib.pbkdf2_hmac("sha512", PASSWORD.encode(), b"salt", 4096)
    user = dict(name=name, mechanism=SCRAM_SHA_512, iterations=4096, salt=b"salt", salted_password=salted)
    succeeded(cluster[1].call("AlterUserScramCredentials", 0, upsertions=[user])["results"][0])
    wait_until(lambda: scram_login(cluster[2].logins, name)["error_code"] == 0, f"gyred to know {name}")
    client = SaslClient(cluster[2].logins, "SCRAM-SHA-512")
    succeeded(client.token(client.begin_scram(name)[1]))
    return client


def forwarded_requests_get_the_answers_that_java_relays(cluster):
    gyred = cluster[2]
    succeeded(gyred.call("CreateTopics", 7, topics=[new_topic("relayed", replication_factor=2)])["topics"][0])
    succeeded(gyred.call("CreatePartitions", 3, topics=[dict(name="relayed", count=2, assignments=None)],
                         timeout_ms=60_000)["results"][0])
    cluster.await_isr("relayed", {1, 2}, partition=1)
    refused = [new_topic("relayed"), new_topic("wide", replication_factor=9), new_topic("no/name")]
    for version in (2, 7):
        await_equal(cluster, "CreateTopics", version, topics=refused)
    await_equal(cluster, "DeleteTopics", 5, topic_names=["absent"], timeout_ms=60_000)
    await_equal(cluster, "ElectLeaders", 2, topic_partitions=[dict(topic="absent", partitions=[0])])
    await_equal(cluster, "ListPartitionReassignments", 0)
    await_equal(cluster, "AlterPartitionReassignments", 1,
                topics=[dict(name="relayed", partitions=[dict(partition_index=0, replicas=[9])])])
    await_equal(cluster, "UnregisterBroker", 0, broker_id=9)
    await_equal(cluster, "RemoveRaftVoter", 0, cluster_id=None, voter_id=9, voter_directory_id=b"\x40" * 16)
    await_equal(cluster, "CreateDelegationToken", 3, lambda answer: answer["error_code"])
    await_equal(cluster, "DescribeQuorum", 2, lambda answer: answer["nodes"],
                topics=[dict(topic_name="__cluster_metadata", partitions=[dict(partition_index=0)])])
    changes = [(TOPIC, "relayed", "retention.ms", "soon"), (TOPIC, "absent", "retention.ms", "1"),
               (BROKER, "7", "log.retention.ms", "1"), (BROKER, "", "log.retention.ms", "soon"), (99, "x", "y", "z")]
    for api in ("AlterConfigs", "IncrementalAlterConfigs"):
        await_equal(cluster, api, 1, resources=[
            dict(resource_type=kind, resource_name=name, configs=[dict(name=key, value=value)])
            for kind, name, key, value in changes])
    succeeded(gyred.call("DeleteTopics", 5, topic_names=["relayed"], timeout_ms=60_000)["responses"][0])
    wait_until(lambda: not any(cluster.views("relayed").values()), "the deletion")


def descriptions_of_the_cluster_equal_those_of_java(cluster):
    cluster.create_topic("described", [[1, 2], [2, 1]], {"retention.ms": 1234567})
    topics = [dict(name="described"), dict(name="absent")]
    for version in (1, 12):
        check_equal(len(await_equal(cluster, "Metadata", version, topics=topics[:1])["brokers"]), 2, "brokers")
    await_equal(cluster, "DescribeTopicPartitions", 0, topics=topics)
    described = await_equal(cluster, "DescribeCluster", 2, include_fenced_brokers=True,
                            include_cluster_authorized_operations=True)
    check(described["controller_id"] in (1, 2), f"the controller id is no broker's: {described}")
    await_equal(cluster, "ListConfigResources", 1, resource_types=[BROKER, TOPIC])
    await_equal(cluster, "ApiVersions", 4, lambda answer: answer["finalized_features"],
                client_software_name="test", client_software_version="1")
    await_equal(cluster, "ApiVersions", 0, lambda answer: answer["api_keys"])
    await_equal(cluster, "DescribeConfigs", 4, include_synonyms=True, resources=[
        dict(resource_type=TOPIC, resource_name="described",
             configuration_keys=["retention.ms", "min.insync.replicas"]),
        dict(resource_type=BROKER, resource_name="", configuration_keys=None)])
    await_equal(cluster, "DescribeConfigs", 4, lambda answer: answer["results"][0]["error_code"],
                resources=[dict(resource_type=BROKER, resource_name="7", configuration_keys=None)])


def the_controller_judges_the_principal_and_the_address_of_a_client(cluster):
    def allow_creation(topic, host):
        acl = dict(resource_type=TOPIC, resource_name=topic, resource_pattern_type=LITERAL, principal="User:stranger",
                   host=host, operation=CREATE, permission_type=ALLOW)
        succeeded(cluster[2].call("CreateAcls", 3, creations=[acl])["results"][0])
    allow_creation("from-here", "127.0.0.1")
    allow_creation("from-elsewhere", "127.0.0.2")
    # Both brokers may lag behind the controller by the same record.
    wait_until(lambda: len(await_equal(cluster, "DescribeAcls", 3, **ALL_ACLS)["resources"]) == 2, "both ACLs")
    with add_user(cluster, "stranger") as stranger:
        names = ("from-here", "from-elsewhere", "forbidden")
        created = stranger.call("CreateTopics", 7, topics=[new_topic(name) for name in names])["topics"]
        check_equal({each["name"]: each["error_code"] for each in created},
                    dict(zip(names, (0, TOPIC_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED), strict=True)),
                    "CreateTopics")
        check_equal(set_config(stranger, TOPIC, "from-here", "retention.ms", "1")["error_code"],
                    TOPIC_AUTHORIZATION_FAILED, "a topic's config")
        check_equal(set_config(stranger, BROKER, "2", "log.retention.ms", "1")["error_code"],
                    CLUSTER_AUTHORIZATION_FAILED, "a broker's config")
        check_equal(stranger.call("UnregisterBroker", 0, broker_id=1)["error_code"], CLUSTER_AUTHORIZATION_FAILED,
                    "UnregisterBroker")
    await_equal(cluster, "DescribeUserScramCredentials", 0, users=None)
    check_equal(cluster[2].metric(AUTHORIZER_MISSING), 0, "the report of a missing authorizer")


def a_token_of_the_controller_logs_in_at_gyred(cluster):
    logins = cluster[2].logins
    with add_user(cluster, "holder") as holder:
        token = succeeded(tokens.create(holder))
        wait_until(lambda: token["token_id"] in tokens.described(holder), "gyred to know the token")
        with SaslClient(logins, "SCRAM-SHA-512") as client:
            succeeded(tokens.log_in(client, token))
            check_equal(tokens.errors_of_all_requests(client), {tokens.NOT_ALLOWED}, "the requests with a token")
        check_equal(tokens.create(holder, "another")["error_code"], tokens.UNAUTHORIZED, "a token for another user")
        # Kafka's controller finds a token by its HMAC only some time after it has made the token.
        wait_until(lambda: tokens.renew(holder, token)["error_code"] == 0, "the renewal")
        succeeded(tokens.expire(holder, token))
        wait_until(lambda: tokens.login_error(logins, token) != 0, "the token's end")


def quotas_and_configs_that_java_stores_take_effect_on_gyred(cluster):
    java, gyred = cluster.brokers
    cluster.create_topic("limited", [[2]])
    quota = dict(entity=[dict(entity_type="client-id", entity_name="slow")],
                 ops=[dict(key="producer_byte_rate", value=100)])
    succeeded(java.call("AlterClientQuotas", 1, entries=[quota])["entries"][0])
    wait_until(lambda: await_equal(cluster, "DescribeClientQuotas", 1)["entries"], "the quota")

    def produce(client_id):
        with gyred.client() as client:
            client.client_id = client_id
            data = dict(index=0, records=wire.batch([(None, bytes(5000))]))
            answer = client.call("Produce", 9, transactional_id=None, acks=1, timeout_ms=60_000,
                                 topic_data=[dict(name="limited", partition_data=[data])])
        return answer["responses"][0]["partition_responses"][0]["error_code"], answer["throttle_time_ms"]
    wait_until(lambda: produce("slow")[1] > 0, "a throttled Produce")
    check_equal(produce("other"), (0, 0), "another client's Produce")
    succeeded(set_config(java, BROKER, "", "message.max.bytes", "4000"))
    wait_until(lambda: produce("other")[0] == wire.MESSAGE_TOO_LARGE, "the limit of all brokers")
    succeeded(set_config(gyred, BROKER, "", "message.max.bytes", None))
    wait_until(lambda: produce("other")[0] == 0, "the end of the limit")


def live_flags_are_set_for_one_broker_and_outlast_its_restart(cluster):
    gyred = cluster[2]

    def runs_with(value):
        return value_of(gyred, "slow_request_log_ms") == str(value)
    check_equal(set_config(gyred, BROKER, "", "num.io.threads", "3")["error_code"], INVALID_REQUEST, "for all brokers")
    check_equal(set_config(gyred, BROKER, "2", "slow.request.log.ms", "x")["error_code"], INVALID_REQUEST, "no number")
    succeeded(set_config(gyred, BROKER, "2", "slow.request.log.ms", "4321"))
    wait_until(lambda: runs_with(4321), "the new value")
    gyred.stop()
    cluster.start(gyred)
    wait_until(lambda: runs_with(4321), "the stored value", seconds=30)
    check_equal(config_of(gyred, BROKER, "2", "slow.request.log.ms"), "4321", "DescribeConfigs")


def topics_and_producer_ids_come_on_first_use(cluster):
    gyred = cluster[2]
    wait_until(lambda: gyred.call("Metadata", 12, topics=[dict(name="automatic")])["topics"][0]["partitions"],
               "the automatic topic")
    wait_until(lambda: gyred.call("FindCoordinator", 3, key="id", key_type=1)["error_code"] == 0, "a coordinator")
    check_equal(len(cluster.state("__transaction_state")["replica_nodes"]), 2, "replicas of __transaction_state")
    ids = []
    for broker, count in ((cluster[1], 1), (gyred, 1100), (cluster[1], 1)):
        with broker.client() as client:
            ids += [new_producer_id(client) for _ in range(count)]
    check_equal(len(set(ids)), len(ids), "distinct producer ids")


def a_feature_is_lowered_and_raised_while_gyred_runs(cluster):
    def level():
        answer = cluster[2].call("ApiVersions", 4, client_software_name="test", client_software_version="1")
        return {each["name"]: each["max_version_level"] for each in answer["finalized_features"]}["transaction.version"]
    for wanted, kind in ((1, SAFE_DOWNGRADE), (2, 1)):
        update = dict(feature="transaction.version", max_version_level=wanted, upgrade_type=kind)
        succeeded(cluster[2].call("UpdateFeatures", 2, feature_updates=[update]))
        wait_until(lambda wanted=wanted: level() == wanted, f"transaction.version {wanted}")
    refused = cluster[2].call("UpdateFeatures", 2, feature_updates=[dict(feature="share.version", max_version_level=3)])
    check(refused["error_code"], "the controller took a level that gyred lacks")


def replicas_move_between_disks_and_begin_on_the_disk_that_was_wished(cluster):
    gyred, directories = cluster[2], cluster[2].directories()
    with gyred.client() as client:
        for topic, replicas in (("moved-leader", [2, 1]), ("moved-follower", [1, 2])):
            cluster.create_topic(topic, [replicas])
            cluster.produce(topic, [b"before"])
            state = cluster.await_isr(topic, {1, 2})
            # The broker swaps only when the controller's record has come back.
            await_moved(client, topic, move_to_other(client, topic, directories))
            cluster.produce(topic, [b"after"])
            cluster.await_equal_replicas(topic)
            check_equal(cluster.values(topic), [b"before", b"after"], f"the records of {topic}")
            check_equal(cluster.state(topic), state, f"leader, epoch and ISR of {topic}")

        cluster.create_topic("wished", [[1]] * 3)
        cluster.await_leader("wished", 1, 2)
        for partition in range(3):
            check_equal(move(client, "wished", directories[1], partition), REPLICA_NOT_AVAILABLE, "the error")
            cluster.reassign("wished", [1, 2], partition)
            cluster.await_isr("wished", {1, 2}, partition)
            check_equal(places(client, "wished", partition), (directories[1], None), "the new replica's directory")
    for topic in ("moved-leader", "moved-follower", "wished"):
        cluster.delete_topic(topic)


def a_failed_directory_costs_only_its_leaderships_and_an_empty_disk_refills(cluster):
    gyred, partitions = cluster[2], range(8)
    cluster.create_topic("disks", [[2, 1]] * len(partitions))
    for partition in partitions:
        cluster.produce("disks", [b"before"], partition)
    second = gyred.directories()[1]
    lost = [each for each in partitions if Path(second, f"disks-{each}").exists()]
    check(0 < len(lost) < len(partitions), f"the second directory has the partitions {lost}")
    # The broker may write a checkpoint into the directory during the removal.
    wait_until(lambda: shutil.rmtree(second, ignore_errors=True) or not Path(second).exists(), "the directory to go")
    for partition in lost:
        check_equal(cluster.await_leader("disks", 1, partition)["isr_nodes"], [1], "the ISR")
    for partition in partitions:
        state = cluster.await_partition("disks", lambda state, gone=partition in lost:
                                        state["offline_replicas"] == [2] * gone, "its offline replicas", partition)
        check_equal(state["leader_id"], 1 if partition in lost else 2, f"the leader of partition {partition}")
        cluster.produce("disks", [b"after"], partition)
    gyred.process.terminate()
    gyred.await_end()
    cluster.start(gyred)
    for partition in partitions:
        cluster.await_isr("disks", {1, 2}, partition)
        cluster.await_equal_replicas("disks", partition)


def a_stop_ends_the_requests_that_wait_for_a_controller(site):
    with (scripted_cluster(site, "gyred", flags=["--drain_timeout_ms=500"]) as (controller, cluster),
          cluster[1].client() as client):
        controller.refuse("Envelope", 41)
        answer = client.begin("CreateTopics", 7, topics=[new_topic("late")])
        controller.await_request("Envelope")
        cluster[1].stop()
        with contextlib.suppress(wire.Closed):
            check_equal(answer()["topics"][0]["error_code"], REQUEST_TIMED_OUT, "the error")


def each_elected_controller_is_asked_once_for_its_authorizer(site):
    with scripted_cluster(site, "gyred", settings=AUTHORIZER) as (controller, cluster):
        broker = cluster[1]
        controller.await_request("DescribeAcls")
        for error, is_missing in ((SECURITY_DISABLED, 1), (CLUSTER_AUTHORIZATION_FAILED, 0)):
            controller.refuse("DescribeAcls", error)
            controller.elect(100)
            wait_until(lambda wanted=is_missing: broker.metric(AUTHORIZER_MISSING) == wanted, f"the effect of {error}")
        broker.await_log("controller 100 at .* has no authorizer.*authorizer.class.name")
        check_equal((len(controller.requests("DescribeAcls")), broker.log().count("has no authorizer")), (3, 1),
                    "the counts of questions and of log lines")


def only_gyred_reports_that_kafkas_controller_has_no_authorizer(site):
    with site.cluster("java gyred", settings=AUTHORIZER | {"super.users": "User:nobody"}) as cluster:
        for broker in cluster.brokers:
            succeeded(broker.call("CreateTopics", 7, topics=[new_topic(f"unchecked-{broker.id}")])["topics"][0])
        cluster[2].await_log("controller 100 at .* has no authorizer")
        check_equal(cluster[2].metric(AUTHORIZER_MISSING), 1, "the metric")


def an_internal_topic_names_the_flag_that_keeps_it_from_being_made(site):
    with scripted_cluster(site, "gyred", settings={"offsets.topic.replication.factor": 3}) as (controller, cluster):
        answer = cluster[1].call("FindCoordinator", 3, key="group")
        check("--offsets_topic_replication_factor" in answer["error_message"], f"FindCoordinator answers {answer}")
        cluster[1].await_log("__consumer_offsets cannot be made: its replication factor is 3")
        controller.create_topic("tiered", [[1]], {"remote.storage.enable": "true", "from.the.future": "1"})
        cluster[1].await_log("topic tiered: this broker ignores the config remote.storage.enable")
        cluster.produce("tiered", [b"value"])
        check_equal(config_of(cluster[1], TOPIC, "tiered", "from.the.future"), "1", "an unknown config")


def register(suite):
    suite.share(mixed_cluster, [
        forwarded_requests_get_the_answers_that_java_relays,
        descriptions_of_the_cluster_equal_those_of_java,
        the_controller_judges_the_principal_and_the_address_of_a_client,
        a_token_of_the_controller_logs_in_at_gyred,
        quotas_and_configs_that_java_stores_take_effect_on_gyred,
        topics_and_producer_ids_come_on_first_use,
        a_feature_is_lowered_and_raised_while_gyred_runs,
        live_flags_are_set_for_one_broker_and_outlast_its_restart,
        replicas_move_between_disks_and_begin_on_the_disk_that_was_wished,
        a_failed_directory_costs_only_its_leaderships_and_an_empty_disk_refills,
    ])
    suite.add(a_stop_ends_the_requests_that_wait_for_a_controller,
              each_elected_controller_is_asked_once_for_its_authorizer,
              an_internal_topic_names_the_flag_that_keeps_it_from_being_made)
    suite.add(only_gyred_reports_that_kafkas_controller_has_no_authorizer, long=True)

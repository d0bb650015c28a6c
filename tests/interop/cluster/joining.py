"""A gyred joins a cluster and leaves it, or says why it cannot. All nodes use TLS and SASL between them."""
import contextlib
import hashlib
import json
import os
import re
import shutil
import urllib.error
from pathlib import Path

from brokers import fixed_port
from calls import succeeded, wait_until
from cluster.formatting import CLUSTER_ID
from cluster.rig import BROKER
from cluster.scripted_controller import ScriptedController, scripted_cluster
from cluster.scripted_quorum import FIRST_ID, record
from harness import Gyred, check, check_equal, run_command
from secured.harness import Site, check_in

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
CONTROLLER_LOGIN = "listener.name.quorum.plain.sasl.jaas.config"
PROTOCOLS = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,QUORUM:SASL_SSL,INTERNAL:SASL_SSL"
SCRAM_SHA_512 = 2


def add_secured_broker(cluster, kind="gyred", settings=None):
    """The broker reaches the controller at QUORUM and other brokers at INTERNAL. The test uses PLAINTEXT."""
    broker = cluster.add_broker(kind)
    broker.settings |= cluster.security | {
        "controller.listener.names": "QUORUM", "controller.quorum.bootstrap.servers": cluster.quorum_address,
        "listeners": f"PLAINTEXT://{broker.address},INTERNAL://{broker.host}:{fixed_port()}",
        "inter.broker.listener.name": "INTERNAL", "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512",
        "listener.name.internal.sasl.enabled.mechanisms": "SCRAM-SHA-512",
        "listener.name.internal.ssl.client.auth": "required",
        "listener.name.internal.scram-sha-512.sasl.jaas.config": f'{SCRAM} username="replica" password="S3CRET";',
    } | (settings or {})
    return broker


@contextlib.contextmanager
def secured_cluster(site):
    cluster = site.cluster("")
    cluster.keys = keys = Site(site.gyred, Path(site.scratch))
    [controller] = cluster.controllers
    cluster.quorum_address = f"{controller.host}:{fixed_port()}"
    cluster.security = {
        "listener.security.protocol.map": PROTOCOLS, "sasl.mechanism.controller.protocol": "PLAIN",
        "ssl.keystore.type": "PEM", "ssl.keystore.location": keys.server.store,
        "ssl.truststore.type": "PEM", "ssl.truststore.location": keys.ca.certificate,
        "listener.name.quorum.ssl.client.auth": "required", "listener.name.quorum.sasl.enabled.mechanisms": "PLAIN",
        CONTROLLER_LOGIN: f'{PLAIN} username="node" password="S3CRET" user_node="S3CRET";'}
    controller.settings |= cluster.security | {
        "controller.listener.names": "CONTROLLER,QUORUM",
        "listeners": f"CONTROLLER://{controller.address},QUORUM://{cluster.quorum_address}"}
    with cluster:
        salt = os.urandom(16)
        user = dict(name="replica", mechanism=SCRAM_SHA_512, iterations=4096, salt=salt,
                    salted_password=hashlib.pbkdf2_hmac("sha512", b"S3CRET", salt, 4096))
        succeeded(cluster.ask_controller("AlterUserScramCredentials", 0, upsertions=[user])["results"][0])
        cluster.start(add_secured_broker(cluster), add_secured_broker(cluster))
        yield cluster


def marked_epoch(broker):
    return json.loads(Path(broker.directory, ".kafka_cleanshutdown").read_text())["brokerEpoch"]


def status_of(broker, path):
    try:
        return 200, broker.page(path)
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def check_start_fails(cluster, broker, reason):
    broker.launch()
    check_equal(broker.await_end(), 1, f"the exit code after '{broker.last_lines()}'")
    last = broker.log().splitlines()[-1]
    check(last.startswith("gyred: ") and re.search(reason, last), f"not '{reason}': {last}")
    cluster.active_controller()


def copy_both_ways(cluster, topic, first, second):
    cluster.create_topic(topic, [[first, second]], {"min.insync.replicas": 2})
    for leader in (first, second):
        cluster.move_leader(topic, leader)
        cluster.produce(topic, [b"to broker %d" % leader])
    check(cluster.await_equal_replicas(topic), "the segments are empty")


def brokers_replicate_over_tls_and_sasl(cluster):
    copy_both_ways(cluster, "secured", 1, 2)
    check("S3CRET" not in cluster[1].log() + cluster[1].page("/flags"), "a password is shown")
    resource = dict(resource_type=BROKER, resource_name="1", configuration_keys=None)
    [result] = cluster[1].call("DescribeConfigs", 4, resources=[resource])["results"]
    configs = {each["name"]: each["value"] for each in result["configs"]}
    for name in ("process.roles", "controller.quorum.bootstrap.servers", "replica.lag.time.max.ms"):
        check_equal(configs[name], str(cluster[1].settings[name]), name)
    check_equal(configs["num.replica.fetchers"], "1", "the count of fetchers")


def a_java_broker_and_gyred_share_one_secured_file(cluster):
    broker = add_secured_broker(cluster, "java")
    for kind in ("java", "gyred", "java"):
        broker.kind = kind
        cluster.start(broker)
        copy_both_ways(cluster, f"shared-{broker.pid}", 1, broker.id)
        broker.stop()


def a_renewed_certificate_reaches_the_calls_to_other_nodes(cluster):
    untrusted = cluster.keys.authority("Another CA").issue()
    broker = add_secured_broker(cluster, settings={"ssl.keystore.location": untrusted.store,
                                                   "ssl.reload.interval.ms": 100})
    cluster.format()
    broker.launch()
    broker.await_log("waiting for an active controller")
    check_equal(status_of(broker, "/ready")[0], 503, "the status of /ready")
    os.replace(cluster.keys.ca.issue().store, untrusted.store)
    broker.await_serving()
    copy_both_ways(cluster, "renewed", 1, broker.id)
    broker.stop()


def a_wrong_password_ends_the_start_with_its_cause(cluster):
    broker = add_secured_broker(cluster, settings={CONTROLLER_LOGIN: f'{PLAIN} username="node" password="wrong";',
                                                   "initial.broker.registration.timeout.ms": 1000})
    cluster.format()
    check_start_fails(cluster, broker, "initial.broker.registration.timeout.ms")


def a_stop_moves_the_leaderships_and_a_start_takes_stored_configs(cluster):
    cluster.create_topic("moved", [[2, 1]])
    cluster.produce("moved", [b"before"])
    cluster.set_configs(BROKER, 2, {"num.io.threads": 3, "num.replica.fetchers": 2, "log.cleaner.threads": 2,
                                    "metric.reporters": "org.example.Reporter", "num.network.threads": 0,
                                    "listener.name.internal.ssl.keystore.location": "/renewed/by/kafka.p12"})
    cluster[2].stop()
    check("stopping without" not in cluster[2].log() and "stopping although" not in cluster[2].log(),
          "the controller did not allow the stop")
    check_equal(cluster.await_isr("moved", {1})["leader_id"], 1, "the leader")
    first_epoch = marked_epoch(cluster[2])
    check_in("moved 0 1", Path(cluster[2].directory, "replication-offset-checkpoint").read_text())
    cluster.produce("moved", [b"meanwhile"])
    cluster.start(cluster[2])
    cluster.await_isr("moved", {1, 2})
    check(first_epoch > 0 and not Path(cluster[2].directory, ".kafka_cleanshutdown").exists(), "the marker is wrong")
    wait_until(lambda: "--num_io_threads is now 3" in cluster[2].log(), "the stored thread count")
    check_in("ssl.keystore.location=/renewed/by/kafka.p12 is not applied", cluster[2].log())


def a_takeover_is_refused_and_the_broker_serves_on(cluster):
    cluster.create_topic("kept", [[1]])
    before = cluster.state("kept")
    code, _, error = run_command([*cluster[1].command(), "--takeover"], ok=False)
    check_equal(code, 1, "the successor's exit code")
    check_in("controlled shutdown", error)
    cluster.produce("kept", [b"served"])
    check_equal(cluster.state("kept"), before, "the partition")


def one_flag_joins_and_the_directory_stays_a_members(cluster):
    directory, port = f"{cluster.home}/bare", fixed_port()
    flags = ["--node_id=50", f"--listeners=PLAINTEXT://127.0.0.1:{port}"]
    with Gyred(cluster.gyred, directory, [*flags, f"--controller_quorum_bootstrap_servers={cluster[100].address}"],
               start_timeout=180) as broker:
        cluster.await_brokers(cluster[1], {50})
        check_equal(broker.stop(), 0, "the exit code")
    check_in(f"cluster.id={CLUSTER_ID}", Path(directory, "meta.properties").read_text())
    marker = Path(directory, ".kafka_cleanshutdown").read_text()
    code, _, error = run_command([cluster.gyred, f"--log_dirs={directory}", *flags], ok=False)
    check_equal(code, 1, "the exit code without the controllers")
    check_in("belongs to a broker of a cluster", error)
    check_equal(Path(directory, ".kafka_cleanshutdown").read_text(), marker, "the clean-stop marker")
    with Gyred(cluster.gyred, directory, [*flags, "--process_roles=broker,controller"]) as alone:
        check_equal(alone.stop(), 0, "the exit code of the single node")


def a_single_nodes_directory_is_refused_and_unharmed(cluster):
    for flags in ([], [f"--cluster_id={CLUSTER_ID}"]):
        broker = add_secured_broker(cluster)
        flags = [f"--node_id={broker.id}", *flags]
        with Gyred(cluster.gyred, broker.directory, flags) as alone:
            check_equal(alone.stop(), 0, "the exit code of the single node")
        [log] = Path(broker.directory).glob("__cluster_metadata-0/*.log")
        stored = log.read_bytes()
        check_start_fails(cluster, broker, "single node")
        check_equal(log.read_bytes(), stored, "the single node's metadata log")


def a_controllers_id_and_a_brokers_address_are_refused(cluster):
    twin = add_secured_broker(cluster, settings={"node.id": 100})
    check_start_fails(cluster, twin, "--node_id=100 is the id of a controller")
    astray = cluster.add_broker("gyred", {"controller.quorum.bootstrap.servers": cluster[1].address})
    check_start_fails(cluster, astray, "is a broker")
    check(not os.path.exists(twin.directory) and not os.path.exists(astray.directory), "a directory was formatted")
    del cluster.brokers[-2:]


def without_a_controller_a_broker_is_ready_but_unhealthy_and_stops(cluster):
    wait_until(lambda: status_of(cluster[1], "/health")[0] == 200, "a healthy broker")
    cluster[100].pause()
    wait_until(lambda: "no controller has accepted a heartbeat" in status_of(cluster[1], "/health")[1], "/health")
    check_equal(status_of(cluster[1], "/ready")[0], 200, "the status of /ready")
    cluster[1].stop()
    check_in("stopping without a controlled shutdown", cluster[1].log())
    check(marked_epoch(cluster[1]) > 0, "the marker has no epoch")
    cluster[100].resume()
    cluster.start(cluster[1])
    wait_until(lambda: all(status_of(cluster[each], "/ready")[0] == 200 for each in (1, 2)), "ready brokers")


def waiting_broker(site, **settings):
    """A broker that once stopped cleanly with epoch 17, and whose controller does not run."""
    cluster = site.cluster("gyred", quorum=f"127.0.0.1:{fixed_port()}", settings=settings)
    cluster.format()
    Path(cluster[1].directory, ".kafka_cleanshutdown").write_text('{"version":0,"brokerEpoch":17}')
    return cluster[1]


def sigterm_ends_the_wait_for_a_controller_cleanly(site):
    broker = waiting_broker(site)
    broker.launch()
    try:
        broker.await_log("waiting for an active controller")
        broker.stop()
    finally:
        broker.kill()
    check_equal(marked_epoch(broker), 17, "the epoch of the last clean stop")


def a_start_without_a_controller_gives_up_and_keeps_the_marker(site):
    broker = waiting_broker(site, **{"initial.broker.registration.timeout.ms": 200})
    broker.launch()
    check_equal(broker.await_end(), 1, "the exit code")
    check_equal(marked_epoch(broker), 17, "the epoch of the last clean stop")
    broker.settings["log.dirs"] = empty = broker.directory + "-empty"
    broker.launch()
    check_equal(broker.await_end(), 1, "the exit code with an empty directory")
    check_in("no controller has told the cluster's id", broker.last_lines())
    check(not os.path.exists(empty), "the directory was formatted without the cluster's id")


def a_crash_stays_visible_until_a_controller_has_heard_of_it(site):
    broker = waiting_broker(site, **{"initial.broker.registration.timeout.ms": 200})
    marker = Path(broker.directory, ".kafka_cleanshutdown")
    marker.unlink()
    broker.launch()
    check_equal(broker.await_end(), 1, "the exit code")
    check(not marker.exists(), "the failed start has left a clean-stop marker")


def a_fenced_broker_is_not_ready(site):
    with scripted_cluster(site, "gyred") as (controller, cluster):
        follow_rules = controller.on_broker_heartbeat
        controller.on_broker_heartbeat = lambda request: follow_rules(request | dict(want_fence=True))
        for page in ("/ready", "/health"):
            wait_until(lambda page=page: "has fenced this broker" in status_of(cluster[1], page)[1], page)
        controller.on_broker_heartbeat = follow_rules
        wait_until(lambda: status_of(cluster[1], "/ready")[0] == 200, "a ready broker")


def a_broker_serves_during_its_controlled_shutdown_and_gives_up_in_time(site):
    with scripted_cluster(site, "gyred") as (controller, cluster):
        broker = cluster[1]
        controller.create_topic("held", [[1]])
        follow_rules = controller.on_broker_heartbeat
        controller.on_broker_heartbeat = lambda request: follow_rules(request | dict(want_shut_down=False))
        for timeout_ms in (600_000, 200):
            broker.kill()
            broker.flags = [*site.flags, f"--controlled_shutdown_timeout_ms={timeout_ms}"]
            cluster.start(broker)
            cluster.end_offset("held")
            broker.process.terminate()
            if timeout_ms > 200:
                wait_until(lambda: status_of(broker, "/ready")[0] == 503, "an unready broker")
                cluster.produce("held", [b"served"])
        check_equal(broker.await_end(), 0, "the exit code")
        check_in("has not finished the controlled shutdown", broker.log())
        check_equal(marked_epoch(broker), controller.brokers[1]["broker_epoch"], "the epoch in the marker")


def the_loss_of_the_metadata_directory_ends_the_process(site):
    with scripted_cluster(site, "gyred") as (_, cluster):
        os.rename(cluster[1].directory, cluster[1].directory + "-gone")
        check_equal(cluster[1].await_end(), 1, "the exit code")
        check_in("gyred: data directory", cluster[1].log().splitlines()[-1])


def a_former_controller_joins_as_a_broker_and_stays_one(site):
    """A single node that has moved into a cluster remains among the registered controllers."""
    directory = f"{site.scratch}/former-controller"
    flags = ["--node_id=1", f"--listeners=PLAINTEXT://127.0.0.1:{fixed_port()}"]
    with ScriptedController() as controller:
        for node_id in (1, FIRST_ID):
            controller.append(record("RegisterControllerRecord", controller_id=node_id))
        listed = [dict(broker_id=node_id, host="127.0.0.1", port=controller.ports[FIRST_ID])
                  for node_id in (1, FIRST_ID)]
        controller.intercept("DescribeCluster", lambda _, serve: serve() | dict(brokers=listed))
        as_member = [*flags, f"--controller_quorum_bootstrap_servers={controller.address()}"]
        for history in ("an election", "a snapshot"):
            shutil.rmtree(directory, ignore_errors=True)
            with Gyred(site.gyred, directory, as_member, start_timeout=180) as broker:
                check_equal(broker.stop(), 0, "the exit code")
            code, _, error = run_command([site.gyred, f"--log_dirs={directory}", *flags], ok=False)
            check_equal(code, 1, f"the exit code of a single node after {history}")
            check_in("belongs to a broker of a cluster", error)
            controller.unregister(1)
            controller.compact()


def a_single_node_lists_no_config_of_replication(site):
    broker = site.cluster("gyred", quorum=f"127.0.0.1:{fixed_port()}")[1]
    broker.settings = {name: broker.settings[name] for name in ("node.id", "log.dirs", "listeners")}
    broker.start()
    try:
        resource = dict(resource_type=BROKER, resource_name="1", configuration_keys=None)
        [result] = broker.call("DescribeConfigs", 4, resources=[resource])["results"]
    finally:
        broker.kill()
    names = {each["name"] for each in result["configs"]}
    of_members = {"offsets.topic.replication.factor", "process.roles", "sasl.mechanism.controller.protocol"}
    check_equal(names & {"num.io.threads", *of_members}, {"num.io.threads"}, "the listed configs")


def register(suite):
    suite.add(a_former_controller_joins_as_a_broker_and_stays_one, a_single_node_lists_no_config_of_replication)
    suite.add(a_crash_stays_visible_until_a_controller_has_heard_of_it, a_fenced_broker_is_not_ready)
    suite.add(a_broker_serves_during_its_controlled_shutdown_and_gives_up_in_time,
              the_loss_of_the_metadata_directory_ends_the_process, quick=True)
    suite.add(sigterm_ends_the_wait_for_a_controller_cleanly,
              a_start_without_a_controller_gives_up_and_keeps_the_marker, quick=True)
    suite.share(secured_cluster,
                [brokers_replicate_over_tls_and_sasl, a_renewed_certificate_reaches_the_calls_to_other_nodes,
                 a_wrong_password_ends_the_start_with_its_cause, a_takeover_is_refused_and_the_broker_serves_on,
                 a_stop_moves_the_leaderships_and_a_start_takes_stored_configs,
                 one_flag_joins_and_the_directory_stays_a_members, a_single_nodes_directory_is_refused_and_unharmed,
                 a_controllers_id_and_a_brokers_address_are_refused, a_java_broker_and_gyred_share_one_secured_file,
                 without_a_controller_a_broker_is_ready_but_unhealthy_and_stops],
                quick=[a_stop_moves_the_leaderships_and_a_start_takes_stored_configs],
                long=[a_java_broker_and_gyred_share_one_secured_file])

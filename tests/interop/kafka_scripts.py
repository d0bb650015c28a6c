"""Apache Kafka's admin scripts list, describe and change what a broker holds. Run by applications.py."""
import json
import re
import shutil
import subprocess
from pathlib import Path

import calls
import kafka_wire as wire
import moving_replicas
from answers import quotas
from brokers import ApacheKafka
from harness import Skip, check, check_equal, run_command
from messages import Client


class Scripts:
    def __init__(self, tools, broker):
        self.tools, self.broker = tools, broker

    def command(self, program):
        """A script, or the class of a tool that has no script here."""
        if program.endswith(".sh"):
            return [self.tools / program]
        return [self.tools / "kafka-run-class.sh", "org.apache.kafka.tools." + program]

    def expect(self, command, *patterns, refused=False):
        """Runs a script whose output must hold every pattern, where a space stands for any white space."""
        script, *arguments = command.split()
        bootstrap = ["--bootstrap-server", f"127.0.0.1:{self.broker.port}"]
        if script == "kafka-consumer-groups.sh":
            arguments += ["--timeout", "120000"]  # A JVM on busy cores misses the default of 5 s.
        _, out, err = run_command([*self.command(script), *bootstrap, *arguments], ok=not refused)
        text = " ".join((err + out).split())
        # Some scripts end with 0 after an error.
        check(refused or not re.search("Exception|Error", text), f"{command} complains: {text[-600:]}")
        for pattern in patterns:
            check(re.search(pattern, text), f"{command} does not print '{pattern}': {text[-600:]}")
        return out


def fill(client):
    """Makes the topic `orders` with ten records in the first of two partitions; returns their bytes."""
    calls.create_topic(client, "orders", 2)
    batch = wire.batch([(None, b"value")] * 10)
    check_equal(client.produce("orders", 0, batch), (0, 0), "error and offset of Produce")
    return len(batch)


def topics_are_created_grown_described_and_deleted(scripts, client):
    topic = "kafka-topics.sh --topic made"
    scripts.expect(f"{topic} --create --partitions 2 --config retention.ms=86400000", "Created topic made")
    scripts.expect(f"{topic} --alter --partitions 3")
    scripts.expect(f"{topic} --describe", "PartitionCount: 3 ReplicationFactor: 1", "retention.ms=86400000",
                   "Partition: 2 Leader: 1 Replicas: 1 Isr: 1")
    calls.create_topic(client, "kept")
    scripts.expect(f"{topic} --delete")
    check_equal(scripts.expect("kafka-topics.sh --list").split(), ["kept"], "topics")


def configs_of_a_topic_are_changed_and_act(scripts, client):
    calls.create_topic(client, "orders", configs={"retention.ms": "86400000"})
    topic = "kafka-configs.sh --entity-type topics --entity-name orders"
    scripts.expect(f"{topic} --alter --add-config max.message.bytes=1000 --delete-config retention.ms", "Completed")
    out = scripts.expect(f"{topic} --describe", "DYNAMIC_TOPIC_CONFIG:max.message.bytes=1000")
    check("retention.ms" not in out, "the deleted config is still shown: " + out)
    large = wire.batch([(None, bytes(2000))])
    check_equal(client.produce("orders", 0, large)[0], wire.MESSAGE_TOO_LARGE, "error of a large batch")
    scripts.expect(f"{topic} --alter --add-config retention.ms=soon", "InvalidConfigurationException", "soon",
                   refused=True)


def configs_of_the_broker_are_changed(scripts, _):
    broker = "kafka-configs.sh --entity-type brokers --entity-name 1"
    scripts.expect(f"{broker} --alter --add-config max.connections=500", "Completed")
    scripts.expect(f"{broker} --describe --all", "DYNAMIC_BROKER_CONFIG:max.connections=500", " node.id=1 ")


def quotas_are_set_and_throttle_kcat(scripts, client):
    if isinstance(scripts.broker, ApacheKafka):
        raise Skip("Apache Kafka never delivers a batch that is larger than the burst")
    if not shutil.which("kcat"):
        raise Skip("kcat is not installed")
    calls.create_topic(client, "orders")
    entity = "kafka-configs.sh --entity-type clients --entity-name slow"
    scripts.expect(f"{entity} --alter --add-config producer_byte_rate=1000,consumer_byte_rate=1000", "Completed")
    scripts.expect(f"{entity} --describe", "client-id 'slow'", "consumer_byte_rate=1000.0")
    kcat = ["kcat", "-b", f"127.0.0.1:{scripts.broker.port}", "-t", "orders", "-X", "client.id=slow"]
    line = "x" * 500_000 + "\n"
    run_command([*kcat, "-P"], stdin=line.encode())
    check_equal(run_command([*kcat, "-C", "-c", "1"])[1], line, "the consumed record")
    for api, fields in (("Produce", dict(transactional_id=None, acks=1)), ("Fetch", {})):
        with Client(scripts.broker.port) as same_budget:
            same_budget.client_id = "slow"
            check(same_budget.call(api, 9, **fields)["throttle_time_ms"] > 0, f"kcat's {api} left no debt")
        check_equal(client.call(api, 9, **fields)["throttle_time_ms"], 0, f"throttle time of another client's {api}")


def a_quota_limits_the_connections_of_an_address(scripts, client):
    rate = quotas.entry({"ip": "127.0.0.1"}, (quotas.CONNECT, 1))
    calls.succeeded(client.call("AlterClientQuotas", 1, entries=[rate])["entries"][0])

    def is_refused():
        try:
            with Client(scripts.broker.port) as newcomer:
                newcomer.call("ApiVersions", 0)
        except (OSError, wire.Closed):
            return True
        return False
    check(any(is_refused() for _ in range(500)), "500 connections in a row were all served")


def groups_are_listed_described_reset_and_deleted(scripts, client):
    fill(client)
    calls.await_coordinator(client)
    member = calls.join_alone(client, "billing", "orders")
    calls.commit(client, "orders", {0: 4}, **member)
    group = "kafka-consumer-groups.sh --group billing"
    scripts.expect("kafka-consumer-groups.sh --list --state", "billing Stable")
    scripts.expect(f"{group} --describe", f"billing orders 0 4 10 6 {member['member_id']} /127.0.0.1 gyre-test")
    scripts.expect(f"{group} --delete", "GroupNotEmptyException", refused=True)
    calls.succeeded(client.call("LeaveGroup", 1, group_id="billing", member_id=member["member_id"]))
    scripts.expect(f"{group} --reset-offsets --topic orders --to-latest --execute", "billing orders 0 10")
    check_equal(calls.committed(client, "billing"), {0: 10, 1: 0}, "offsets after the reset")
    scripts.expect(f"{group} --delete", "was successful")
    check_equal(client.call("ListGroups", 0)["groups"], [], "groups after the deletion")


def offsets_and_log_dirs_are_shown(scripts, client):
    size_bytes = fill(client)
    scripts.expect("kafka-get-offsets.sh --topic orders", "orders:0:10 orders:1:0")
    out = scripts.expect("kafka-log-dirs.sh --describe --topic-list orders")
    [directory] = json.loads(out.splitlines()[-1])["brokers"][0]["logDirs"]
    check_equal(directory["logDir"], scripts.broker.directory, "the log directory")
    check_equal({each["partition"]: each["size"] for each in directory["partitions"]},
                {"orders-0": size_bytes, "orders-1": 0}, "sizes of the partitions")


def a_reassignment_sets_and_clears_its_throttle(scripts, client):
    def throttles():
        resource = dict(resource_type=4, resource_name="1", configuration_keys=None)
        configs = client.call("DescribeConfigs", 4, resources=[resource])["results"][0]["configs"]
        return [each["name"] for each in configs if each["name"].endswith(".replication.throttled.rate")]

    fill(client)
    plan = Path(f"{scripts.broker.directory}.json")
    plan.write_text(json.dumps(dict(version=1, partitions=[dict(topic="orders", partition=0, replicas=[1])])))
    tool = f"reassign.ReassignPartitionsCommand --reassignment-json-file {plan}"
    scripts.expect(f"{tool} --execute --throttle 50000", "throttle limit was set to 50000", "Successfully started")
    check_equal(len(throttles()), 2, "throttles during the reassignment")
    scripts.expect(f"{tool} --verify", "orders-0 is completed", "Clearing broker-level throttles")
    calls.wait_until(lambda: not throttles(), "the throttles to go")


def a_partition_is_reassigned_to_another_disk_and_back(scripts, _):
    broker = scripts.broker
    if isinstance(broker, ApacheKafka):
        raise Skip("the broker has one directory")
    directories = [broker.directory, broker.directory + "-b"]
    check_equal(broker.stop(), 0, "exit code")
    broker.flags.append("--log_dirs=" + ",".join(directories))
    broker.start()
    plan = Path(f"{broker.directory}.json")
    tool = f"reassign.ReassignPartitionsCommand --reassignment-json-file {plan}"
    with Client(broker.port) as client:
        calls.create_topic(client, "orders", 2)
        calls.await_coordinator(client)
        writer = moving_replicas.Writer(client)
        writer.write(client)
        source = moving_replicas.places(client, "orders")[0]
        [target] = set(directories) - {source}
        # Partition 1 is in the target already.
        plan.write_text(json.dumps(dict(version=1, partitions=[
            dict(topic="orders", partition=index, replicas=[1], log_dirs=[target]) for index in (0, 1)])))
        with writer.running(broker.port, pause=0.05):
            out = scripts.expect(f"{tool} --execute --replica-alter-log-dirs-throttle 10",
                                 "Successfully started moving log directory")
            scripts.expect(f"{tool} --verify", "replica orders-0-1 is still in progress",
                           "replica orders-1-1 completed successfully")
            moving_replicas.throttle(client, 1 << 30)
            moving_replicas.await_moved(client, "orders", target)
            plan.write_text(next(line for line in out.splitlines() if line.startswith("{")))  # the rollback
            scripts.expect(f"{tool} --execute", "Successfully started moving log directory")
            moving_replicas.await_moved(client, "orders", source)
            scripts.expect(f"{tool} --verify", "replica orders-0-1 completed successfully",
                           "replica orders-1-1 completed successfully", "Clearing broker-level throttles")
        writer.check_kept(client)


def replicas_are_verified(scripts, client):
    fill(client)
    command = [*scripts.command("ReplicaVerificationTool"), "--broker-list", f"127.0.0.1:{scripts.broker.port}",
               "--time", "-2", "--report-interval-ms", "100", "--max-wait-ms", "50"]
    output = Path(f"{scripts.broker.directory}.out")
    with output.open("w") as file, subprocess.Popen(command, stdout=file, stderr=file) as tool:
        try:
            calls.wait_until(lambda: re.search("max lag is|Exception", output.read_text()), "the tool's report")
        finally:
            tool.kill()
    text = output.read_text()
    check("max lag is 0" in text and "Exception" not in text, text[:600])


ALL = [topics_are_created_grown_described_and_deleted, configs_of_a_topic_are_changed_and_act,
       configs_of_the_broker_are_changed, groups_are_listed_described_reset_and_deleted,
       offsets_and_log_dirs_are_shown, quotas_are_set_and_throttle_kcat, a_quota_limits_the_connections_of_an_address,
       a_reassignment_sets_and_clears_its_throttle, a_partition_is_reassigned_to_another_disk_and_back,
       replicas_are_verified]

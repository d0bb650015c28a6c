"""Runs the commands of engine/docs/cluster.md and moving-a-cluster.md as they are written.

Only the ports change, so that several runs can share a machine.
"""
import contextlib
import os
import re
import signal
import subprocess
import tempfile
import textwrap
from pathlib import Path

import calls
import kafka_wire as wire
from brokers import fixed_port
from cluster.nodes import GYRED, JAVA_NOISE, SMALL_JVM
from harness import Gyred, check, check_equal, run_command
from installed import kafka_tools
from messages import ROOT, Client


def blocks_of(page):
    text = (ROOT / "engine/docs" / page).read_text()
    return {label: textwrap.dedent(body) for label, body in re.findall(r"(?s)```sh ?(\S*)\n(.*?) *```", text)}


BLOCKS = blocks_of("cluster.md") | blocks_of("moving-a-cluster.md")
RUNNING = ["id", "controllers", "start-controllers", "brokers", "use", "kill"]
OPERATING = ["restart", "add", "reassign", "remove", "stop"]
IN_PLACE = ["check", "move", "back"]
OTHERS = ["new", "single-id", "single-copy", "single-replicas"]


class Reader:
    """One Bash in an empty directory, as a reader of the pages has. Use with `with`, which ends all its jobs."""

    def __init__(self, site, port=None):
        self.home = Path(tempfile.mkdtemp(dir=site.scratch))
        self.port = port or fixed_port()
        self._ports = {"9092": self.port, "9093": fixed_port(), "9644": fixed_port()}
        path = f"{Path(site.gyred).parent}:{kafka_tools()}:{os.environ['PATH']}"
        environment = os.environ | {"PATH": path, "no_proxy": "*", "JDK_JAVA_OPTIONS": SMALL_JVM}
        # The shell has its own session, so it must end its jobs itself if the test is interrupted.
        self._bash = subprocess.Popen(["setpriv", "--pdeathsig=TERM", "bash", "-e"], cwd=self.home, env=environment,
                                      stdin=subprocess.PIPE, bufsize=0, start_new_session=True)
        self._bash.stdin.write(b"trap 'kill -KILL 0' EXIT\n")

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._bash.pid, signal.SIGKILL)
        self._bash.communicate()
        for log in sorted(self.home.glob("*.log")) if kind else []:
            lines = [line for line in log.read_text().splitlines() if not JAVA_NOISE.search(line)]
            print("".join(f"  {log.name}: {line[:400]}\n" for line in lines[-5:]), end="")

    def follow(self, *labels):
        """Returns the output of the last block."""
        for label in labels:
            script, output, done = (self.home / f"{label}.{suffix}" for suffix in ("sh", "out", "done"))
            script.write_text(re.sub(r"\b(9092|9093|9644)\b", lambda port: str(self._ports[port[0]]), BLOCKS[label]))
            self._bash.stdin.write(f"source {script} </dev/null >{output} 2>&1; touch {done}\n".encode())
            with contextlib.suppress(AssertionError):
                calls.wait_until(lambda done=done: done.exists() or self._bash.poll() is not None, label, seconds=400)
            text = re.sub(r"(?m)^NOTE: Picked up .*\n", "", output.read_text())
            # Some of Kafka's scripts end with 0 after an error.
            check(done.exists() and "Exception" not in text, f"the block '{label}' failed: {text[-600:]}")
        return text

    def partitions(self):
        with Client(self.port) as client:
            topics = client.call("Metadata", 12, topics=None)["topics"]
        return [each for topic in topics for each in topic["partitions"]]

    def await_replicas(self, ids):
        calls.wait_until(lambda: all(set(each["replica_nodes"]) == set(each["isr_nodes"]) == ids
                                     for each in self.partitions()), f"the replicas {ids} of every partition")

    def values(self):
        return sorted(value for values in calls.stored_values(self.port, "orders").values() for value in values)


def every_block_of_the_pages_has_a_case(_):
    check_equal(list(BLOCKS), RUNNING + OPERATING + IN_PLACE + OTHERS, "the labels of the blocks")


def build_a_cluster(reader):
    listing = reader.follow(*RUNNING[:-1])
    check_equal(len(re.findall(r"isrs: \d,\d,\d", listing)), 3, "partitions with three copies")
    check_equal(sorted(re.findall(r"(?m)^(first|second)$", reader.follow("kill"))), ["first", "second"], "records")
    reader.await_replicas({1, 2, 3})


def a_cluster_is_built_and_loses_a_broker(site):
    with Reader(site) as reader:
        build_a_cluster(reader)


def a_cluster_is_restarted_grown_and_shrunk(site):
    with Reader(site) as reader:
        build_a_cluster(reader)
        reader.follow("restart")
        calls.wait_until(lambda: all(each["leader_id"] == each["replica_nodes"][0] for each in reader.partitions()),
                         "the preferred leaders")
        check("no longer registered" in reader.follow("add", "reassign", "remove"), "broker 3 is still registered")
        reader.await_replicas({1, 2, 4})
        check_equal(reader.values(), ["first", "second"], "records")
        reader.follow("stop")
        check_equal(len(list(reader.home.glob("broker?/.kafka_cleanshutdown"))), 4, "clean stops")


def read_in_a_group(port):
    """The records that the group has not read yet."""
    return run_command(["kcat", "-b", f"127.0.0.1:{port}", "-G", "billing", "-X", "auto.offset.reset=earliest", "-q",
                        "-e", "orders"])[1].split()


def work(cluster, leader, value):
    """A record goes through the leader to a group, which must still know its offset."""
    cluster.move_leader("orders", leader)
    run_command(["kcat", "-b", cluster[1].address, "-t", "orders", "-P"], stdin=value.encode())
    check_equal(read_in_a_group(cluster[1].port), [value], "the group's new records")
    check(cluster.await_equal_replicas("orders"), "the segments are empty")


def a_broker_moves_to_gyred_in_place_and_back(site):
    with site.cluster("java java") as cluster, Reader(site, cluster[1].port) as reader:
        (reader.home / "server.properties").symlink_to(cluster[2].properties)
        cluster.create_topic("orders", [[2, 1]])
        work(cluster, 2, "java")
        reader.follow("check")
        cluster[2].stop()
        for label, value in (("move", "gyred"), ("back", "java-again")):
            reader.follow(label)
            work(cluster, 2, value)
        check_equal(reader.values(), ["gyred", "java", "java-again"], "records")


def a_broker_moves_to_gyred_by_reassignment(site):
    with site.cluster("java java java") as cluster, Reader(site, cluster[1].port) as reader:
        cluster.create_topic("orders", [[3, 2, 1]])
        work(cluster, 3, "java")
        new = cluster.add_broker(GYRED)
        new.write_properties()
        (reader.home / "new.properties").symlink_to(new.properties)
        reader.follow("new", "reassign")
        reader.await_replicas({1, 2, 4})
        cluster[3].stop()
        work(cluster, 4, "gyred")
        check_equal(reader.values(), ["gyred", "java"], "records")


def a_single_node_becomes_a_cluster(site):
    with Reader(site) as reader:
        with Gyred(site.gyred, f"{reader.home}/broker1", ["--offsets_topic_num_partitions=3"]) as node:
            with Client(node.port) as client:
                calls.create_topic(client, "orders", configs={"retention.ms": "86400000"})
                client.produce("orders", 0, wire.batch([(None, b"first")]))
                producer_id = calls.new_producer_id(client)
            check_equal(read_in_a_group(node.port), ["first"], "the group's records")
            check_equal(node.stop(), 0, "exit code")
        reader.follow("single-id", "controllers", "single-copy", "start-controllers", "brokers", "single-replicas")
        reader.await_replicas({1, 2, 3})
        check_equal(sorted(re.findall(r"(?m)^(first|second)$", reader.follow("kill"))), ["first", "second"], "records")
        check_equal(read_in_a_group(reader.port), ["second"], "the group's new records")
        with Client(reader.port) as client:
            check(calls.new_producer_id(client) > producer_id, "the cluster gives out a producer id again")
            wanted = {"retention.ms": "86400000", "min.insync.replicas": "2"}
            query = dict(resource_type=2, resource_name="orders", configuration_keys=list(wanted))
            configs = client.call("DescribeConfigs", 4, resources=[query])["results"][0]["configs"]
            check_equal({each["name"]: each["value"] for each in configs}, wanted, "the topic's configs")


def register(suite):
    suite.add(every_block_of_the_pages_has_a_case, a_cluster_is_built_and_loses_a_broker,
              a_broker_moves_to_gyred_in_place_and_back)
    suite.add(a_cluster_is_restarted_grown_and_shrunk, a_broker_moves_to_gyred_by_reassignment,
              a_single_node_becomes_a_cluster, long=True)

#!/usr/bin/python3
"""The same small application with each Kafka client, and Kafka's admin scripts, against gyred.

  applications.py GYRED [--only TEXT] [gyred flags...]
  applications.py --kafka [--only TEXT]      against Apache Kafka, to know that the tests are right

The programs are in programs/. They keep their client's defaults, except that a new group starts at
the beginning of the topic:
  PROGRAM produce BOOTSTRAP TOPIC          writes the lines KEY<tab>VALUE of its input
  PROGRAM consume BOOTSTRAP TOPIC GROUP    prints each value; leaves the group at SIGTERM

All clients run side by side, each with a broker of its own, because a killed consumer keeps its
partitions for a session timeout of up to 45 s.
"""
import argparse
import contextlib
import re
import signal
import subprocess
import sys
from pathlib import Path

import calls
import kafka_scripts
from brokers import ApacheKafka, fixed_listener
from harness import Gyred, Runner, check, check_equal, run_command
from installed import client_home, kafka_tools
from messages import Client

PROGRAMS = Path(__file__).resolve().parent / "programs"
COMMANDS = {
    "python3-kafka": lambda: ["/usr/bin/python3", PROGRAMS / "kafka_python.py"],
    "kcat": lambda: [PROGRAMS / "kcat.sh"],
    "kafka-python": lambda: [client_home("kafka-python") / "bin/python", PROGRAMS / "kafka_python.py"],
    "confluent-kafka": lambda: [client_home("confluent-kafka") / "bin/python", PROGRAMS / "confluent.py"],
    "kafkajs": lambda: ["env", f"NODE_PATH={client_home('kafkajs')}/node_modules",
                        "node", PROGRAMS / "kafkajs/main.js"],
    "franz-go": lambda: [client_home("franz-go") / "program"],
    "java": lambda: ["env", f"KAFKA_BIN={kafka_tools()}", PROGRAMS / "java.sh"],
}
TOPIC, GROUP, PARTITIONS, RECORDS_PER_STEP = "orders", "billing", 8, 200


class Consumer:
    def __init__(self, command, path):
        self.output, self.errors = Path(f"{path}.out"), Path(f"{path}.err")
        with self.output.open("wb") as output, self.errors.open("wb") as errors:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=errors)

    def values(self):
        return re.findall(r"(?m)^(\w+#\d+)\n", self.output.read_text())  # KafkaJS logs to stdout, too.

    def check_exit_code(self, *allowed):
        code = self.process.poll()
        check(code in allowed, f"a consumer ended with {code}: {self.errors.read_text()[-500:]}")

    def kill(self):
        self.process.kill()
        self.process.wait()


class Application(contextlib.ExitStack):
    """The processes of one client, and what the broker says about their group."""

    def __init__(self, command, broker):
        super().__init__()
        self.command, self.broker, self.bootstrap = command, broker, f"127.0.0.1:{broker.port}"
        self.client = self.enter_context(Client(broker.port))
        self.consumers, self.running, self.written = [], [], []
        calls.create_topic(self.client, TOPIC, PARTITIONS)

    def join(self):
        consumer = Consumer([*self.command, "consume", self.bootstrap, TOPIC, GROUP],
                            f"{self.broker.directory}.{len(self.consumers)}")
        self.callback(consumer.kill)
        self.consumers.append(consumer)
        self.running.append(consumer)
        self.wait(self.even_shares, f"consumer {len(self.consumers)} to get its share")
        return consumer

    def leave(self, consumer):
        self.running.remove(consumer)
        consumer.process.terminate()
        consumer.process.wait(180)
        consumer.check_exit_code(0, 128 + signal.SIGTERM)  # A JVM reports the signal.

    def kill(self, consumer):
        self.running.remove(consumer)
        consumer.kill()

    def restart_broker(self):
        before = calls.committed(self.client, GROUP)
        check_equal(self.broker.stop(), 0, "the broker's exit code")
        self.broker.start()
        self.client = self.enter_context(Client(self.broker.port))
        calls.await_topic(self.client, TOPIC, PARTITIONS)
        calls.await_coordinator(self.client)
        check_equal(calls.committed(self.client, GROUP), before, "committed offsets after the restart")

    def wait(self, condition, what):
        def while_consumers_run():
            for consumer in self.running:
                consumer.check_exit_code(None)
            return condition()
        return calls.wait_until(while_consumers_run, what, pause=0.2)

    def even_shares(self):
        """The partitions of each member, once the running consumers have split them evenly."""
        group = calls.describe_group(self.client, GROUP)
        if group["group_state"] != "Stable":
            return None
        shares, count = sorted(map(calls.assigned_partitions, group["members"])), len(self.running)
        return shares if [len(share) for share in shares] == [PARTITIONS // count] * count else None

    def produce(self, step):
        """Returns the new values of each partition."""
        values = [f"{step}#{n}" for n in range(RECORDS_PER_STEP)]
        starts = calls.end_offsets(self.client, TOPIC, PARTITIONS)
        run_command([*self.command, "produce", self.bootstrap, TOPIC],
                    stdin="".join(f"key{n}\t{value}\n" for n, value in enumerate(values)).encode())
        self.written += values
        stored = calls.stored_values(self.broker.port, TOPIC)
        return {partition: stored[partition][start:] for partition, start in starts.items()}

    def delivered(self):
        return [value for consumer in self.consumers for value in consumer.values()]

    def pass_records(self, step):
        """New records reach the owners of their partitions, once and in order, and are committed."""
        shares = self.wait(self.even_shares, f"a stable group ({step})")
        stored = self.produce(step)
        self.wait(lambda: set(self.delivered()) >= set(self.written), f"the records ({step})")
        ends = calls.end_offsets(self.client, TOPIC, PARTITIONS)
        self.wait(lambda: calls.committed(self.client, GROUP) == ends, f"the commits ({step})")
        check_equal(len(self.delivered()), len(self.written), f"records delivered so far ({step})")
        read = [[partition for partition, values in stored.items()
                 if [value for value in consumer.values() if value in values] == values] for consumer in self.running]
        check_equal(sorted(read), shares, f"partitions that each consumer read in order ({step})")


def consumers_share_a_topic(name, new_broker, scratch):
    command = COMMANDS[name]()
    with new_broker(scratch) as broker, Application(command, broker) as application:
        first = application.join()
        application.pass_records("alone")
        second = application.join()
        application.pass_records("split")
        application.leave(second)
        application.pass_records("after_leave")
        third = application.join()
        application.kill(first)
        application.pass_records("after_kill")
        application.restart_broker()
        application.pass_records("after_restart")
        application.leave(third)
        application.restart_broker()
        application.join()
        application.pass_records("resumed")


def run_script(test, new_broker, scratch):
    tools = kafka_tools()
    with new_broker(scratch) as broker, Client(broker.port) as client:
        test(kafka_scripts.Scripts(tools, broker), client)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    subject = parser.add_mutually_exclusive_group(required=True)
    subject.add_argument("gyred", nargs="?")
    subject.add_argument("--kafka", action="store_true")
    parser.add_argument("--only")
    options, flags = parser.parse_known_args()
    runner = Runner("applications", jobs=len(COMMANDS) + 1)
    runner.only = options.only

    def new_broker(scratch):
        if options.kafka:
            return ApacheKafka(kafka_tools(), f"{scratch}/data", {})
        return Gyred(options.gyred, f"{scratch}/data", [fixed_listener(), *flags])

    for name in COMMANDS:
        runner.start("applications/" + name, consumers_share_a_topic, name, new_broker)
    for test in kafka_scripts.ALL:
        runner.start("scripts/" + test.__name__, run_script, test, new_broker)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())

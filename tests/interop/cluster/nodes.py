"""The processes of a cluster: Kafka's controllers, and brokers that run as Kafka or as gyred."""
import re
import signal
import subprocess
import urllib.request
from pathlib import Path

import kafka_wire as wire
from brokers import fixed_port
from calls import wait_until
from cluster.formatting import new_directory_id
from harness import check, check_equal, pause
from installed import kafka_tools
from messages import Client

JAVA, GYRED = "java", "gyred"
UNREACHABLE = (OSError, wire.Closed)
CONTROLLER_ENDPOINTS = 2
# A launcher. The terminal's signals no longer reach the node, so the node dies with the thread that started it.
OWN_SESSION = ["setsid", "setpriv", "--pdeathsig=KILL"]
# The log of Kafka's scripts has only errors. These loggers add the lines that explain a failed case.
JAVA_LOGGERS = {"kafka": "warn", "org.apache.kafka": "warn", "org.apache.kafka.clients": "error",
                "org.apache.kafka.controller": "info", "kafka.cluster": "info", "kafka.server.ControllerApis": "off"}
JAVA_NOISE = re.compile(r"^\t|^NOTE: Picked up|\] Replayed |EventPerformanceMonitor")
SMALL_JVM = " ".join(["-Xms96m", "-Xmx384m", "-Xmn48m",
                      "-Dorg.slf4j.simpleLogger.showDateTime=true",
                      "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
                      *(f"-Dorg.slf4j.simpleLogger.log.{name}={level}" for name, level in JAVA_LOGGERS.items())])


def without_padding(segment):
    """Zeros may follow the batches of gyred's active segment."""
    end = 0
    while length := int.from_bytes(segment[end + 8:end + 12], "big"):
        end += 12 + length
    return segment if any(segment[end:]) else segment[:end]


class Node:
    """A process with a server.properties. Each launch writes that file anew from `settings`."""

    kind = JAVA

    def __init__(self, node_id, home, host, port=None):
        self.id, self.host, self.port = node_id, host, port or fixed_port()
        self.address = f"{host}:{self.port}"
        self.directory = f"{home}/node-{node_id}"
        self.properties, self.log_path = Path(f"{self.directory}.properties"), Path(f"{self.directory}.log")
        self.settings = {"node.id": node_id, "log.dirs": self.directory}
        self.launcher = []  # The words in front of the command.
        self.process = self.pid = None

    def __repr__(self):
        return f"node {self.id} ({self.kind})"

    def command(self):
        return [kafka_tools() / "kafka-server-start.sh", self.properties]

    def write_properties(self):
        lines = [f"{name}={value}\n" for name, value in self.settings.items() if value is not None]
        self.properties.write_text("".join(lines))
        self.properties.chmod(0o600)

    def launch(self):
        """Starts the process and waits for nothing."""
        check(not self.alive(), f"{self} already runs")
        self.write_properties()
        with self.log_path.open("ab") as log:
            self.process = subprocess.Popen([*self.launcher, *self.command()], stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log)
        self.pid = self.process.pid

    def start(self):
        self.launch()
        self.await_serving()

    def await_serving(self):
        def serves():
            self.check_alive()
            try:
                with self.client(timeout=5) as client:
                    return self._serves(client)
            except UNREACHABLE:
                return False
        wait_until(serves, f"{self} to serve", pause=0.1)

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def check_alive(self):
        if not self.alive():
            raise AssertionError(f"{self} ended with {self.process.returncode}: {self.last_lines()}")

    def await_end(self):
        """Returns the exit code. A JVM reports SIGTERM even after a clean end, which counts as 0."""
        wait_until(lambda: not self.alive(), f"{self} to end")
        return 0 if (self.kind, self.process.returncode) == (JAVA, 128 + signal.SIGTERM) else self.process.returncode

    def stop(self):
        """SIGTERM; fails unless the end is clean."""
        self.check_alive()
        self.process.terminate()
        check_equal(self.await_end(), 0, f"the exit code of {self}, after '{self.last_lines()}'")

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def pause(self):
        pause(self.process)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def client(self, timeout=120):
        return Client(self.port, self.host, timeout)

    def call(self, api, version, **fields):
        with self.client() as client:
            return client.call(api, version, **fields)

    def log(self):
        """The output of all launches."""
        return self.log_path.read_text(errors="replace") if self.process else ""

    def tail(self, count):
        return [line for line in self.log().splitlines() if not JAVA_NOISE.search(line)][-count:]

    def last_lines(self):
        return " | ".join(self.tail(3))[-600:]

    def await_log(self, pattern):
        def found():
            is_alive = self.alive()
            match = re.search(pattern, self.log())
            check(match or is_alive, f"{self} ended without logging '{pattern}': {self.last_lines()}")
            return match
        return wait_until(found, f"{self} to log '{pattern}'")


class Controller(Node):
    def __init__(self, node_id, home, host, port=None):
        super().__init__(node_id, home, host, port)
        self.directory_id = new_directory_id()
        self.settings |= {"process.roles": "controller", "listeners": f"CONTROLLER://{self.address}"}

    @staticmethod
    def _serves(client):
        return client.call("DescribeCluster", 1, endpoint_type=CONTROLLER_ENDPOINTS)["controller_id"] >= 0

    def is_active(self):
        try:
            with self.client(timeout=2) as client:
                return client.call("DescribeCluster", 1, endpoint_type=CONTROLLER_ENDPOINTS)["controller_id"] == self.id
        except UNREACHABLE:
            return False


class Broker(Node):
    """`kind` may change while the broker is stopped: the directory and the properties stay."""

    def __init__(self, node_id, home, host, kind, gyred, port=None):
        super().__init__(node_id, home, host, port)
        self.kind, self.gyred, self.flags, self.admin_port = kind, gyred, [], fixed_port()
        self.settings |= {"process.roles": "broker", "listeners": f"PLAINTEXT://{self.address}",
                          "inter.broker.listener.name": "PLAINTEXT"}

    def command(self):
        if self.kind == JAVA:
            return super().command()
        return [self.gyred, f"--config={self.properties}", f"--admin_listener={self.host}:{self.admin_port}",
                *self.flags]

    def _serves(self, client):
        return self.id in (each["node_id"] for each in client.call("Metadata", 12)["brokers"])

    def directories(self):
        return self.settings["log.dirs"].split(",")

    def page(self, path):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self.host}:{self.admin_port}{path}", timeout=60) as answer:
            return answer.read().decode()

    def metric(self, name):
        """The sum of gyred's samples of that name. A name with `{labels}` selects one sample."""
        values = re.findall(rf"(?m)^{re.escape(name)}(?:{{.*}})? (\S+)$", self.page("/metrics"))
        check(values, f"{self} has no metric {name}")
        return sum(map(float, values))

    def stored_bytes(self, topic, partition=0, directories=None):
        """The replica's segments, joined. Replicas may roll their segments at different offsets."""
        paths = [path for each in directories or self.directories()
                 for path in Path(each, f"{topic}-{partition}").glob("*.log")]
        return b"".join(without_padding(path.read_bytes()) for path in sorted(paths, key=lambda path: path.name))

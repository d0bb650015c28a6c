"""An Apache Kafka for tests and benchmarks, and ports that a broker keeps over a restart."""
import random
import socket
import subprocess
from pathlib import Path

import kafka_wire as wire
from calls import wait_until
from messages import Client

# Settings for librdkafka clients that outlive restarts. Their log would only tell of the lost connections.
IMPATIENT = {"reconnect.backoff.ms": 10, "reconnect.backoff.max.ms": 50, "retry.backoff.ms": 10,
             "retry.backoff.max.ms": 50, "log_level": 0}

_reservations = []


def fixed_port():
    """A free port below the ephemeral range, so that no connection takes it while its broker is down."""
    first_ephemeral = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    for port in random.SystemRandom().sample(range(10000, max(first_ephemeral, 20000)), 100):
        # The UDP port of the same number stays bound, which keeps other callers away.
        reservation = socket.socket(type=socket.SOCK_DGRAM)
        try:
            reservation.bind(("127.0.0.1", port))
            socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            reservation.close()
            continue
        _reservations.append(reservation)
        return port
    raise AssertionError("100 ports below the ephemeral range are all in use")


def fixed_listener():
    """The flag that gives a gyred the same port at every start."""
    return f"--listeners=PLAINTEXT://127.0.0.1:{fixed_port()}"


def as_flags(settings):
    """Kafka's broker configs as flags of gyred."""
    return [f"--{name.replace('.', '_')}={value}" for name, value in settings.items()]


class ApacheKafka:
    """One node, broker and controller, started by the scripts in `tools`. Use with `with`."""

    def __init__(self, tools, directory, settings, launcher=()):
        self.tools, self.directory, self.launcher = Path(tools), directory, list(launcher)
        self.process = self.pid = None
        self.port, controller = fixed_port(), f"127.0.0.1:{fixed_port()}"
        self.log, self.properties = Path(f"{directory}.kafka.log"), Path(f"{directory}.properties")
        settings = {
            "process.roles": "broker,controller", "node.id": 1, "log.dirs": directory,
            "listeners": f"PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://{controller}",
            "controller.listener.names": "CONTROLLER", "controller.quorum.voters": f"1@{controller}",
            "offsets.topic.replication.factor": 1,
            "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1,
            "share.coordinator.state.topic.replication.factor": 1, "share.coordinator.state.topic.min.isr": 1,
        } | settings
        if "ssl.keystore.location" in settings:
            self.tls_port = fixed_port()
            settings["listeners"] += f",SSL://127.0.0.1:{self.tls_port}"
            settings["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL"
        self.properties.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        if self.process:
            self.process.kill()
            self.process.wait()

    def format(self, *arguments):
        self._launch("kafka-storage.sh", "format", "-t", "R3lyZUJlc2lkZUthZmthIQ", "-c", self.properties, *arguments)
        if self.process.wait(180):
            raise self._failure("could not format its directory")

    def start(self):
        if not Path(self.directory, "meta.properties").exists():
            self.format()
        self._launch("kafka-server-start.sh", self.properties)
        wait_until(self._serves, "Apache Kafka to serve")

    def stop(self):
        """SIGTERM; returns 0 after a clean end."""
        self.process.terminate()
        return self.process.wait(180) % 143  # A JVM reports the signal even after its shutdown hooks ran.

    def _launch(self, script, *arguments):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen([*self.launcher, self.tools / script, *arguments],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.pid = self.process.pid

    def _failure(self, what):
        lines = [line for line in self.log.read_text().splitlines() if not line.startswith("\t")]
        return AssertionError(f"Apache Kafka {what}: {' | '.join(lines)[-700:]}")

    def _serves(self):
        if self.process.poll() is not None:
            raise self._failure(f"ended with {self.process.returncode}")
        try:
            with Client(self.port) as client:
                return client.call("Metadata", 1)["brokers"]
        except (OSError, wire.Closed):
            return False

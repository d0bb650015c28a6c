"""Runs one controller of Apache Kafka and several gyred on loopback, until SIGINT or SIGTERM.

  local_cluster.py GYRED DIRECTORY COUNT [gyred flags...]      called by tools/dev/run --cluster=COUNT
"""
import contextlib
import signal
import socket
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "tests" / "interop"))
from cluster.nodes import OWN_SESSION  # noqa: E402
from cluster.rig import Cluster  # noqa: E402
from harness import Skip  # noqa: E402
from installed import kafka_tools  # noqa: E402

FIRST_PORT, FIRST_ADMIN_PORT = 9092, 9644
RESTART_DELAY_S = 15  # Longer than a broker's session, so that the fail-over can be watched.
STOP_TIMEOUT_S = 60
# Ctrl-C must not reach the nodes, since the brokers need the controller for their stop.
LAUNCHER = [*OWN_SESSION, "env", "JDK_JAVA_OPTIONS=-Xmx512m"]
_reservations: list[socket.socket] = []


def reserve(port: int) -> bool:
    """A broker binds its port seconds later. The bound UDP port of the same number keeps another run away."""
    reservation = socket.socket(type=socket.SOCK_DGRAM)
    try:
        reservation.bind(("127.0.0.1", port))
        socket.create_server(("127.0.0.1", port)).close()
    except OSError:
        reservation.close()
        return False
    _reservations.append(reservation)
    return True


def make_cluster(gyred: str, home: Path, count: int, flags: list[str]) -> Cluster:
    factor = min(3, count)
    defaults = {"num.partitions": 3, "default.replication.factor": factor, "min.insync.replicas": max(1, factor - 1)}
    ports = {index + 1: FIRST_PORT + index for index in range(count) if reserve(FIRST_PORT + index)}
    # Static voters keep the controller's port out of the metadata log, so the next run may have another.
    cluster = Cluster(home, gyred, "gyred " * count, settings=defaults, controller_settings=defaults, flags=flags,
                      static_voters=True, quick=False, launcher=LAUNCHER, ports=ports)
    for index, broker in enumerate(cluster.brokers):
        if reserve(FIRST_ADMIN_PORT + index):
            broker.admin_port = FIRST_ADMIN_PORT + index
    return cluster


def print_help(cluster: Cluster) -> None:
    first, last = cluster.brokers[0], cluster.brokers[-1]
    print(f"\n==> the cluster serves the Kafka protocol; its data, settings and logs are in {cluster.home}")
    print(f"    controller {cluster.controllers[0].address} (Apache Kafka)")
    for broker in cluster.brokers:
        print(f"    broker {broker.id}   {broker.address}, pid {broker.pid}, http://{broker.host}:{broker.admin_port}")
    print(f"""
    produce    echo hello | kcat -b {first.address} -t greetings -P
    consume    kcat -b {first.address} -t greetings -C -e
    replicas   kcat -b {first.address} -L
    quorum     {kafka_tools()}/kafka-metadata-quorum.sh --bootstrap-server {first.address} describe --status
    fail over  kill -9 {last.pid}     (broker {last.id} starts again after {RESTART_DELAY_S} s)
    stop       Ctrl-C
""", flush=True)


def restart_ended_nodes(cluster: Cluster) -> None:
    restart_times: dict[int, float] = {}
    while True:
        time.sleep(0.2)
        for node in cluster.nodes():
            if node.alive():
                continue
            if node.id not in restart_times:
                restart_times[node.id] = time.monotonic() + RESTART_DELAY_S
                print(f"{node} ended with {node.process.returncode}, and starts again in {RESTART_DELAY_S} s; "
                      f"its log is {node.log_path}", flush=True)
            elif time.monotonic() >= restart_times[node.id]:
                del restart_times[node.id]
                node.launch()
                print(f"{node} starts again with pid {node.pid}", flush=True)


def stop(cluster: Cluster) -> None:
    print("\n==> stopping the brokers, then the controller; another Ctrl-C kills them", flush=True)
    for nodes in (cluster.brokers, cluster.controllers):
        running = [node for node in nodes if node.alive()]
        for node in running:
            node.process.terminate()
        deadline = time.monotonic() + STOP_TIMEOUT_S
        while any(node.alive() for node in running) and time.monotonic() < deadline:
            time.sleep(0.1)


def main(gyred: str, directory: str, count: str, *flags: str) -> None:
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    home = Path(directory)
    if Path(home, "meta.properties").exists():
        sys.exit(f"run: {home} holds the data of a single node; set GYRE_DATA to another directory")
    try:
        with contextlib.suppress(KeyboardInterrupt):
            kafka_tools()
            with make_cluster(gyred, home, int(count), list(flags)) as cluster:
                with contextlib.suppress(KeyboardInterrupt):
                    print_help(cluster)
                    restart_ended_nodes(cluster)
                stop(cluster)
    except Skip as reason:
        sys.exit(f"run: the cluster needs Apache Kafka for its controller: {reason}")
    except AssertionError as error:
        sys.exit(f"run: {error}")


if __name__ == "__main__":
    main(*sys.argv[1:])

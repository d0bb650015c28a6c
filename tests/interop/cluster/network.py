"""A network namespace for every node, joined by a bridge, with cuts between the nodes.

The calling process moves into the bridge's namespace for good, and so reaches nothing but its nodes.
Programs from outside Debian must be fetched before.
"""
import ctypes
import os
import shutil
import subprocess

from harness import Skip, run_command

CLONE_NEWNET = 0x40000000
SUBNET = "192.0.2"
SINK = f"{SUBNET}.253"  # A gateway that does not exist. Its packets vanish without an error, as on a broken link.
SINK_TABLE = 9


def _ip(launcher, *commands):
    run_command([*launcher, "ip", "-batch", "-"], stdin="\n".join(commands).encode())


def enter_own_namespace():
    """Moves the process for good into a namespace that has only its loopback interface. Raises Skip if it cannot."""
    if not shutil.which("ip"):
        raise Skip("a network namespace needs iproute2 (tools/dev/setup --optional)")
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        raise Skip(f"a network namespace needs a privileged user: {os.strerror(ctypes.get_errno())}")
    _ip([], "link set lo up")


class Network:
    """Use with `with`. The constructor raises Skip where the machine does not allow namespaces."""

    def __init__(self):
        if not shutil.which("ip"):
            raise Skip("cuts need iproute2 (tools/dev/setup --optional)")
        probe = ["link add name hub type bridge", "link add name one type veth peer name two",
                 f"rule add ipproto tcp dport 1 table {SINK_TABLE}"]
        try:
            _ip(["unshare", "--net"], *probe)
        except AssertionError as error:
            raise Skip(f"cuts need a privileged user, and a kernel with bridges, veth and rules: {error}") from None
        enter_own_namespace()
        _ip([], "link add name hub type bridge", f"address add {SUBNET}.254/24 dev hub",
            "link set hub address 02:00:00:00:00:fe up")  # Else the bridge's address changes with its ports.
        self._holders, self._cuts = {}, []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for holder in self._holders.values():
            holder.communicate(timeout=120)

    def add_host(self, node_id):
        """Returns the address of a new namespace."""
        # The namespace lasts until the holder's input ends, so that a node keeps it over a restart.
        holder = self._holders[node_id] = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo && exec cat"],
                                                           stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        holder.stdout.readline()
        host = f"{SUBNET}.{node_id}"
        _ip([], f"link add name node{node_id} type veth peer name eth0 netns {holder.pid}",
            f"link set node{node_id} master hub up")
        _ip(self.launcher(node_id), "link set lo up", f"address add {host}/24 dev eth0", "link set eth0 up",
            f"neighbour add {SINK} lladdr 02:00:00:00:00:fd dev eth0",
            f"route add default via {SINK} table {SINK_TABLE}")
        return host

    def launcher(self, node_id):
        return ["nsenter", f"--net=/proc/{self._holders[node_id].pid}/ns/net"]

    def cut(self, sources, targets):
        """Silences the connections that the sources open to the targets, old and new.

        Connections in the other direction go on, and so do the clients'.
        """
        for source in sources:
            rules = [f"to {each.host} ipproto tcp dport {each.port} table {SINK_TABLE}" for each in targets]
            _ip(self.launcher(source.id), *(f"rule add {rule}" for rule in rules))
            self._cuts.append((source, rules))

    def heal(self):
        while self._cuts:
            source, rules = self._cuts.pop()
            _ip(self.launcher(source.id), *(f"rule del {rule}" for rule in rules))

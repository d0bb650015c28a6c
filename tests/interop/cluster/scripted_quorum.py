"""Controllers in the test's process that serve one metadata log. scripted_controller.py gives the log its meaning."""
import collections
import contextlib
import dataclasses
import socket
import threading

import kafka_wire as wire
from calls import wait_until
from cluster.formatting import CLUSTER_ID, CONTROL_BATCH, SNAPSHOT_FOOTER, SNAPSHOT_HEADER
from messages import Codec, schemas

HOST = "127.0.0.1"
FIRST_ID = 100
LEADER_CHANGE = 2
NOT_LEADER, NOT_CONTROLLER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, INCONSISTENT_CLUSTER_ID = 6, 41, 74, 75, 104
UNKNOWN_SERVER_ERROR = -1
FETCH_BYTES = 1 << 20
APIS = {message.number: name.removesuffix("Request") for name, message in schemas().items() if name.endswith("Request")}


def record(name, version=0, /, **fields):
    """A metadata record: record("TopicRecord", name="t", topic_id=...)."""
    codec = Codec(name, version)
    return bytes([1, codec.message.number, version]) + codec.encode(fields)


def control(kind, name, **fields):
    return wire.int16(0) + wire.int16(kind), Codec(name, 0).encode(fields)


@dataclasses.dataclass
class StoredBatch:
    base_offset: int
    end_offset: int
    epoch: int
    pairs: list
    is_control: bool
    content: bytes


class ScriptedQuorum:
    """Every node has a port, and one node leads. All methods may be called while brokers are connected.

    versions        {api: (lowest, highest)}, read by each new connection
    cluster_id      the id that the nodes claim
    is_committing   False holds the high watermark back, until `commit`
    """

    def __init__(self, node_count=1):
        self.changed = threading.Condition()  # Guards all state. Its lock is reentrant.
        self.cluster_id, self.is_committing = CLUSTER_ID, True
        self.versions = {"ApiVersions": (0, 4), "Fetch": (13, 18), "FetchSnapshot": (0, 1), "DescribeCluster": (0, 2)}
        self.batches, self.high_watermark, self.epoch, self.leader_id = [], 0, 0, -1
        self.start_offset, self.snapshot_id, self.snapshot, self.chunk_bytes = 0, None, b"", FETCH_BYTES
        self._listeners = {FIRST_ID + i: socket.create_server((HOST, 0)) for i in range(node_count)}
        self.ports = {node_id: listener.getsockname()[1] for node_id, listener in self._listeners.items()}
        self._connections, self._down, self._interceptors = {}, set(), {}
        self._requests = collections.defaultdict(list)
        self.elect(FIRST_ID)

    def __enter__(self):
        for node_id, listener in self._listeners.items():
            threading.Thread(target=self._accept, args=(lambda each=node_id: each, listener), daemon=True).start()
        return self

    def __exit__(self, *_):
        for node_id, listener in self._listeners.items():
            self.take_down(node_id)
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def address(self, node_id=None):
        """One node's address, or all addresses joined by commas."""
        return ",".join(f"{HOST}:{port}" for each, port in self.ports.items() if node_id in (None, each))

    @contextlib.contextmanager
    def shared_address(self, choose_node, host=HOST):
        """Yields a load balancer's address. Each new connection goes to the node that `choose_node()` returns."""
        with socket.create_server((host, 0)) as listener:
            threading.Thread(target=self._accept, args=(choose_node, listener), daemon=True).start()
            try:
                yield f"{host}:{listener.getsockname()[1]}"
            finally:
                listener.shutdown(socket.SHUT_RDWR)

    # -- the log --

    def end_offset(self):
        return self.batches[-1].end_offset if self.batches else 0

    def append(self, *values):
        """Appends one batch of records. Returns the offset of its last record."""
        return self._append([(None, value) for value in values], is_control=False)

    def commit(self):
        with self.changed:
            self.is_committing, self.high_watermark = True, self.end_offset()
            self.changed.notify_all()

    def elect(self, node_id, keep_below=None):
        """Begins the next epoch. The new leader lacks the batches from `keep_below` on."""
        with self.changed:
            if keep_below is not None:
                self.batches = [each for each in self.batches if each.end_offset <= keep_below]
                self.high_watermark = min(self.high_watermark, self.end_offset())
            self.epoch, self.leader_id = self.epoch + 1, node_id
            voters = [dict(voter_id=each) for each in self.ports]
            self._append([control(LEADER_CHANGE, "LeaderChangeMessage", leader_id=node_id, voters=voters,
                                  granting_voters=voters)], is_control=True)

    def compact(self):
        """Replaces the log by a snapshot, which repeats all records."""
        with self.changed:
            parts = [([control(SNAPSHOT_HEADER, "SnapshotHeaderRecord")], True),
                     *((each.pairs, False) for each in self.batches if not each.is_control),
                     ([control(SNAPSHOT_FOOTER, "SnapshotFooterRecord")], True)]
            self.snapshot, offset = b"", 0
            for pairs, is_control in parts:
                self.snapshot += self._encode(pairs, is_control, offset)
                offset += len(pairs)
            self.start_offset = self.end_offset()
            self.snapshot_id = dict(end_offset=self.start_offset, epoch=self.epoch)

    def _encode(self, pairs, is_control, offset):
        return wire.batch(pairs, attributes=CONTROL_BATCH * is_control, base_offset=offset, leader_epoch=self.epoch)

    def _append(self, pairs, is_control):
        with self.changed:
            offset = self.end_offset()
            self.batches.append(StoredBatch(offset, offset + len(pairs), self.epoch, pairs, is_control,
                                            self._encode(pairs, is_control, offset)))
            if self.is_committing:
                self.commit()
            self.changed.notify_all()
            return self.end_offset() - 1

    # -- faults --

    def intercept(self, api, interceptor):
        """`interceptor(request, serve)` returns the answer; `serve()` gives the regular one.

        An answer is a dict, or the bytes of a body, or None for silence. The interceptor None ends this.
        """
        self._interceptors[api] = interceptor

    def refuse(self, api, error, count=None):
        """The next `count` requests, by default all, get this top-level error and have no effect."""
        def interceptor(_request, _serve):
            nonlocal count
            if count is not None and (count := count - 1) == 0:
                self.intercept(api, None)
            return dict(error_code=error)
        self.intercept(api, interceptor)

    def take_down(self, node_id=FIRST_ID):
        """The node closes its connections, and each new one, until `bring_up`."""
        with self.changed:
            self._down.add(node_id)
            for connection, owner in self._connections.items():
                if owner == node_id:
                    with contextlib.suppress(OSError):
                        connection.shutdown(socket.SHUT_RDWR)

    def bring_up(self, node_id=FIRST_ID):
        self._down.discard(node_id)

    # -- requests --

    def requests(self, api):
        """All requests so far, as dicts with the added keys "version" and "node_id"."""
        return list(self._requests[api])

    def await_request(self, api, condition=lambda request: True, start=0):
        """The first request from the index `start` on that meets the condition."""
        return wait_until(lambda: next(filter(condition, self.requests(api)[start:]), None), f"a request {api}",
                          pause=0.01)

    def _accept(self, choose_node, listener):
        with contextlib.suppress(OSError):
            while True:
                connection, _ = listener.accept()
                threading.Thread(target=self._converse, args=(choose_node(), connection), daemon=True).start()

    def _converse(self, node_id, connection):
        with connection, connection.makefile("rb") as stream:
            with self.changed:
                self._connections[connection] = node_id
            with contextlib.suppress(OSError):
                while len(prefix := stream.read(4)) == 4 and node_id not in self._down:
                    size = int.from_bytes(prefix, "big")
                    if len(frame := stream.read(size)) == size and (answer := self.answer_frame(node_id, frame)):
                        connection.sendall(wire.data(answer))
            with self.changed:
                del self._connections[connection]

    def answer_frame(self, node_id, frame):
        reader = wire.Reader(frame)
        api, version, correlation_id = APIS[reader.int16()], reader.int16(), reader.int32()
        reader.string()
        if api == "ApiVersions" and version > self.versions[api][1]:
            return wire.int32(correlation_id) + Codec("ApiVersionsResponse", 0).encode(
                self.on_api_versions({}) | dict(error_code=35))
        codec = Codec(api + "Request", version)
        reader.take(codec.flexible)
        request = codec.decode(reader) | dict(version=version, node_id=node_id)
        self._requests[api].append(request)

        def serve():
            name = "on" + "".join("_" + each.lower() if each.isupper() else each for each in api)
            with self.changed:
                is_anybodys = api in ("ApiVersions", "DescribeCluster", "Fetch", "FetchSnapshot")
                return getattr(self, name)(request) if is_anybodys or node_id == self.leader_id else dict(
                    error_code=NOT_CONTROLLER)
        interceptor = self._interceptors.get(api)
        answer = interceptor(request, serve) if interceptor else serve()
        if answer is None:
            return None
        body = answer if isinstance(answer, bytes) else Codec(api + "Response", version).encode(answer)
        return wire.int32(correlation_id) + (b"\0" if codec.flexible and api != "ApiVersions" else b"") + body

    def on_api_versions(self, _request):
        keys = {name: key for key, name in APIS.items()}
        return dict(api_keys=[dict(api_key=keys[api], min_version=low, max_version=high)
                              for api, (low, high) in self.versions.items()])

    def on_describe_cluster(self, _request):
        return dict(endpoint_type=2, cluster_id=self.cluster_id, controller_id=self.leader_id,
                    brokers=[dict(broker_id=each, host=HOST, port=port) for each, port in self.ports.items()])

    def on_fetch(self, request):
        if request.get("cluster_id", self.cluster_id) != self.cluster_id:
            return dict(error_code=INCONSISTENT_CLUSTER_ID)
        [topic] = request["topics"]
        [asked] = topic["partitions"]

        def has_news():
            answer = self._read(request["node_id"], asked)
            return answer.keys() != {"records"} or answer["records"] or self.high_watermark > asked.get(
                "high_watermark", self.high_watermark)
        self.changed.wait_for(has_news, request["max_wait_ms"] / 1000)
        partition = self._read(request["node_id"], asked) | dict(
            high_watermark=self.high_watermark, current_leader=dict(leader_id=self.leader_id, leader_epoch=self.epoch))
        answer = dict(responses=[dict(topic_id=topic["topic_id"], partitions=[partition])])
        if request["version"] >= 17 and self.leader_id in self.ports:
            answer["node_endpoints"] = [dict(node_id=self.leader_id, host=HOST, port=self.ports[self.leader_id])]
        return answer

    def _read(self, node_id, asked):
        offset, epoch = asked["fetch_offset"], asked["last_fetched_epoch"]
        if asked["current_leader_epoch"] != self.epoch:
            is_old = asked["current_leader_epoch"] < self.epoch
            return dict(error_code=FENCED_LEADER_EPOCH if is_old else UNKNOWN_LEADER_EPOCH)
        if node_id != self.leader_id:
            return dict(error_code=NOT_LEADER)
        if offset < self.start_offset:
            return dict(snapshot_id=self.snapshot_id)
        known = [(each.epoch, each.end_offset) for each in self.batches if each.epoch <= epoch]
        own_epoch, end_offset = known[-1] if known else (0, 0)
        if offset > 0 and (own_epoch != epoch or end_offset < offset):
            return dict(diverging_epoch=dict(epoch=own_epoch, end_offset=end_offset))
        contents = [each.content for each in self.batches if each.end_offset > offset]
        # As in Kafka, the limit may cut any batch but the first.
        return dict(records=b"".join(contents)[:max(FETCH_BYTES, len(contents[0])) if contents else 0])

    def on_fetch_snapshot(self, request):
        [topic] = request["topics"]
        [asked] = topic["partitions"]
        position = asked["position"]
        if (request["node_id"], asked["current_leader_epoch"], asked["snapshot_id"]) != (
                self.leader_id, self.epoch, self.snapshot_id) or position >= len(self.snapshot):
            return dict(error_code=UNKNOWN_SERVER_ERROR)  # Kafka 4.4 fails to encode the proper errors.
        chunk = dict(snapshot_id=self.snapshot_id, size=len(self.snapshot), position=position,
                     unaligned_records=self.snapshot[position:position + self.chunk_bytes])
        return dict(topics=[dict(name=topic["name"], partitions=[chunk])])

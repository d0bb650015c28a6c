"""memory_limit_bytes holds against requests that are small on the wire and large in the broker."""
import concurrent.futures
import contextlib
import os
import select
import struct
import time
from pathlib import Path

import calls
import kafka_wire as wire
from harness import IS_SANITIZED, Gyred, Skip, check, check_equal, skip_if_sanitized
from limited import MIB, LimitedGyred
from live_flags import threads
from messages import Client, Codec, schemas
from zstd_frames import MAGIC, ZSTD, block, zstd_batch

TOPIC = "t"
FRAME_BYTES = 8_000_000
MOST_ITEMS = 49_000  # that the smallest limit admits
INVALID_COMMIT_OFFSET_SIZE, GROUP_MAX_SIZE_REACHED = 28, 81
CONFIG_LISTS = {("CreateTopicsRequest", "topics"), ("DescribeConfigsRequest", "resources")}


def at_once(count, function):
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        return list(pool.map(function, range(count)))


# --- Items.

class Many:
    """An array of `count` items; as many as fill a frame without a count. Counted items differ if they can."""

    def __init__(self, count=None, **values):
        self.count, self.values = count, values


class ManyCodec(Codec):
    MARK = b"~~~~"

    def _write_field(self, field, value):
        if not isinstance(value, Many):
            return super()._write_field(field, value)
        marks = {"string": self.MARK, "int32": wire.Reader(self.MARK).int32()} if value.count else {}
        if layout := self.message.structs.get(field.base):
            key = next((f for f in self._fields(layout)[0] if f.base in marks and not f.array), None)
            item = self._write(field.base, ({key.name: marks[key.base]} if key else {}) | value.values)
        else:
            item = self._write(field.base, marks.get(field.base, b"" if field.base in ("string", "uuid") else 0))
        count = value.count or FRAME_BYTES // len(item)
        items = item * count
        if self.MARK in item:
            items = b"".join(item.replace(self.MARK, b"%04x" % n) for n in range(count))
        return self._write_length(range(count), wire.int32) + items

    def arrays(self, layout, many):
        """For each array at any depth: its path, and values in which that array is `many`."""
        fields = self._fields(layout)[0]
        around = {f.name: TOPIC for f in fields if f.base == "string" and not f.array}
        around |= {f.name: 1 for f in fields if f.name == "acks"}
        for field in (f for f in fields if f.array):
            yield field.name, around | {field.name: many}
            if inner := self.message.structs.get(field.base):
                for path, values in self.arrays(inner, many):
                    yield f"{field.name}.{path}", around | {field.name: [values]}


def send(client, codec, values):
    client.send(codec.message.number, codec.version, codec.encode(values), codec.flexible)


def is_answered(port, codec, values):
    with Client(port) as client:
        try:
            send(client, codec, values)
            client.receive()
            return True
        except wire.Closed:
            return False


def served_arrays(port):
    """The codec of the newest version that has each array of each served API."""
    with Client(port) as client:
        served = client.api_versions()[1]
    names = {message.number: name for name, message in schemas().items() if name.endswith("Request")}
    codecs = {}
    for key, (low, high) in served.items():
        for version in range(low, high + 1):
            codec = ManyCodec(names[key], version)
            codecs |= {(names[key], path): codec for path, _ in codec.arrays(codec.message.root, None)}
    return codecs


def every_array_of_every_api_is_bounded(binary, scratch):
    skip_if_sanitized("a sanitizer's own memory hides the resident size")
    with LimitedGyred(binary, os.path.join(scratch, "items"), ["--auto_create_topics_enable=false"]) as server:
        with Client(server.port) as client:
            calls.create_topic(client, TOPIC)
            calls.await_coordinator(client)
        codecs = served_arrays(server.port)
        check(len(codecs) > 50, f"only {len(codecs)} arrays were found")
        for (name, path), codec in codecs.items():
            def answers(many, codec=codec, path=path):
                return is_answered(server.port, codec, dict(codec.arrays(codec.message.root, many))[path])
            answered_full_frame = answers(Many())
            server.check_peak(f"a full frame of {name} {path}")
            check(not answered_full_frame, f"a full frame of {name} {path} was answered")
            # A resource that is answered with all its configs counts as eleven items.
            count = MOST_ITEMS // (12 if (name, path) in CONFIG_LISTS else 1)
            check(answers(Many(count)), f"{count} of {name} {path} were refused: {server.stderr()[-200:]}")
            note = server.check_peak(f"{count} of {name} {path}")
        check_equal(server.stop(), 0, "exit code")
    return f"{len(codecs)} arrays, {note}"


def large_requests_take_turns_and_keep_their_order(binary, scratch):
    def produce(_):
        large = dict(acks=1, topic_data=[dict(name=TOPIC, partition_data=[dict(index=0, records=batch)]),
                                         dict(name="absent", partition_data=Many(40_000))])
        with Client(server.port, timeout=600) as client:  # The last request waits for all others.
            send(client, ManyCodec("ProduceRequest", 7), large)
            client.send(wire.PRODUCE, 7, client.produce_body(TOPIC, 0, batch))
            return [client.produce_result(client.receive()[1], 7) for _ in range(2)]

    batch = wire.batch([(None, b"v")])
    with LimitedGyred(binary, os.path.join(scratch, "turns")) as server:
        with Client(server.port) as client:
            calls.create_topic(client, TOPIC)
        for first, second in at_once(12, produce):
            check(first[0] == second[0] == 0 and first[1] < second[1], f"errors and offsets: {first}, {second}")
        return server.check_peak("twelve large requests at once")


def waiting_fetches_are_bounded(binary, scratch):
    def fetch(count):
        client = stack.enter_context(Client(server.port))
        partitions = Many(count, partition=0, partition_max_bytes=MIB)
        send(client, ManyCodec("FetchRequest", 4),
             dict(max_wait_ms=600_000, min_bytes=1, topics=[dict(topic=TOPIC, partitions=partitions)]))
        return client

    with LimitedGyred(binary, os.path.join(scratch, "fetches")) as server, contextlib.ExitStack() as stack:
        producer = stack.enter_context(Client(server.port))
        calls.create_topic(producer, TOPIC)
        waiting = [fetch(2_000).socket for _ in range(40)]
        calls.wait_until(lambda: len(select.select(waiting, [], [], 0)[0]) >= 35, "early answers", seconds=60)
        for client in [fetch(40_000) for _ in range(6)]:
            client.receive()
        small = fetch(1)
        check(not select.select([small.socket], [], [], 0.5)[0], "a small fetch did not wait beside the large ones")
        check_equal(producer.produce(TOPIC, 0, wire.batch([(None, b"v")]))[0], 0, "the produce")
        check(Client.decode("Fetch", 4, small.receive()[1])["responses"][0]["partitions"][0]["records"], "no records")
        check("raise memory_limit_bytes" in server.stderr(), "the log does not name the limit")
        return server.check_peak("waiting fetches")


def a_fetch_that_outgrows_the_limit_during_its_wait_is_answered(binary, scratch):
    topics = [f"t{n}" for n in range(100)]
    with LimitedGyred(binary, os.path.join(scratch, "growing")) as server, contextlib.ExitStack() as stack:
        producer, consumers = stack.enter_context(Client(server.port)), {}
        for topic in topics:
            calls.create_topic(producer, topic)
        wanted = [dict(topic=topic, partitions=[dict(partition=0, partition_max_bytes=MIB)]) for topic in topics]
        for _ in range(100):
            consumer = stack.enter_context(Client(server.port))
            if not (session := consumer.call("Fetch", 11, session_epoch=0, topics=wanted)["session_id"]):
                break  # The sessions have filled their share.
            consumer.begin("Fetch", 11, max_wait_ms=600_000, min_bytes=MIB, session_id=session, session_epoch=1)
            consumers[consumer.socket] = consumer
        check(not select.select(consumers, [], [], 0.5)[0], "a fetch of resting partitions did not wait")
        for topic in topics:
            check_equal(producer.produce(topic, 0, wire.batch([(None, b"v")]))[0], 0, "the produce")
        check(answered := select.select(consumers, [], [], 60)[0], "no early answer")
        answer = Client.decode("Fetch", 11, consumers[answered[0]].receive()[1])
        check(answer["responses"][0]["partitions"][0]["records"], "no records")
        return server.check_peak("growing fetches")


def idle_long_polls_do_not_hold_up_a_busy_consumer(binary, scratch):
    def wanted(topic):
        return [dict(topic=topic, partitions=[dict(partition=n, partition_max_bytes=MIB) for n in range(2_000)])]

    flags = ["--num_network_threads=1", "--log_flush=none"]
    with LimitedGyred(binary, os.path.join(scratch, "polls"), flags) as server, contextlib.ExitStack() as stack:
        busy = stack.enter_context(Client(server.port))
        calls.create_topic(busy, TOPIC)
        check_equal(busy.produce(TOPIC, 0, wire.batch([(None, b"v")]))[0], 0, "the produce")
        calls.create_topic(busy, "idle")
        large_fetch = Codec("FetchRequest", 4).encode(dict(topics=wanted("idle")))
        for _ in range(300):
            # The large answer makes the connection's next request reserve room for another.
            idle = stack.enter_context(Client(server.port))
            idle.request(wire.FETCH, 4, large_fetch)
            idle.begin("Fetch", 4, max_wait_ms=600_000, min_bytes=1,
                       topics=[dict(topic="idle", partitions=[dict(partition_max_bytes=MIB)])])
        for _ in range(2):
            check(busy.call("Fetch", 4, topics=wanted(TOPIC))["responses"][0]["partitions"][0]["records"], "no records")


def a_small_limit_lowers_the_bound_of_fetch_sessions(binary, scratch):
    topics = [dict(topic=TOPIC, partitions=[dict(partition=n) for n in range(1_000)])]
    with LimitedGyred(binary, os.path.join(scratch, "sessions")) as server, Client(server.port) as client:
        ids = [client.call("Fetch", 11, session_epoch=0, topics=topics)["session_id"] for _ in range(20)]
        check(ids[0] != 0 and ids[-1] == 0, f"the ids of 20 sessions, which the flag's default admits: {ids}")


# --- Codecs.

def produce_errors(port, batches, topic=TOPIC):
    with Client(port) as client:
        data = [dict(name=topic, partition_data=[dict(index=0, records=batch) for batch in batches])]
        answer = client.call("Produce", 9, acks=1, topic_data=data)
        return [partition["error_code"] for partition in answer["responses"][0]["partition_responses"]]


def decompression_is_bounded(binary, scratch):
    with LimitedGyred(binary, os.path.join(scratch, "windows")) as server:
        with Client(server.port) as client:
            calls.create_topic(client, TOPIC)
        idle_bytes = server.status_bytes("RssAnon")
        bomb, honest = zstd_batch(127 * MIB), zstd_batch(20 * MIB)
        errors = at_once(24, lambda n: produce_errors(server.port, [bomb if n % 2 else honest])[0])
        note = server.check_peak("frames that announce 128 MiB")
        check_equal(errors, [0, wire.MESSAGE_TOO_LARGE] * 12, "the errors")
        check(IS_SANITIZED or server.status_bytes("RssAnon") < idle_bytes + 16 * MIB, "the idle broker keeps windows")
        errors = produce_errors(server.port, [zstd_batch(100 * MIB, window_log=17)] * 20)
        check_equal(errors, [0] + [wire.MESSAGE_TOO_LARGE] * 19, "the errors of one request that expands to 2 GB")
        return note


def a_frame_of_zstd_0_7_is_refused_but_read_where_it_is_stored(binary, scratch):
    records = wire.record(0, b"k", b"old", timestamp_delta=-1) + wire.record(1, b"k", b"new")
    frame = b"\x27\xb5\x2f\xfd\0\0" + b"\x40" + wire.int16(len(records)) + records + b"\xc0\0\0"
    now_ms, directory = int(time.time() * 1000), os.path.join(scratch, "legacy-zstd")
    batch = wire.batch(frame, count=2, attributes=ZSTD, timestamp=now_ms, leader_epoch=0)
    with LimitedGyred(binary, directory) as server, Client(server.port) as client:
        calls.create_topic(client, TOPIC)
        check_equal(produce_errors(server.port, [batch]), [wire.INVALID_RECORD], "the errors")
        check_equal(server.stop(), 0, "exit code")
    Path(directory, f"{TOPIC}-0", f"{0:020}.log").write_bytes(batch)
    with LimitedGyred(binary, directory) as server, Client(server.port) as client:
        check_equal(client.list_offset(TOPIC, 0, now_ms)[-1], 1, "the offset of the second record's time")


def a_damaged_zstd_block_fills_no_uncounted_window(binary, scratch):
    # No literals, and 1,000 matches of 128 KiB each, where a block may hold 128 KiB in all.
    matches = bytes([0, 0x83, 0xe8, 0x54, 0, 0, 52]) + b"\xff" * 2000 + b"\1"
    blocks = block(0, 16, bytes(16)) + block(2, len(matches), matches)
    window, content_size = b"\0\x88", b"\xa0" + struct.pack("<I", 127 * MIB)
    frames = [window + blocks, window + blocks + block(1, 1 << 17, b"\0") * 1000, content_size + blocks]
    batches = [wire.batch(MAGIC + frame + end, count=1, attributes=ZSTD)
               for frame in frames for end in (block(0, 0, b"", True), b"")]
    with LimitedGyred(binary, os.path.join(scratch, "damaged-blocks")) as server:
        with Client(server.port) as client:
            calls.create_topic(client, TOPIC)
        idle_bytes = server.status_bytes("RssAnon")
        errors = at_once(24, lambda n: produce_errors(server.port, [batches[n % len(batches)]])[0])
        note = server.check_peak("damaged blocks")
        check(0 not in errors, f"the errors: {errors}")
        check(IS_SANITIZED or server.status_bytes("RssAnon") < idle_bytes + 16 * MIB, "the idle broker keeps windows")
        check_equal(produce_errors(server.port, [batches[2]] * 20)[-1], wire.MESSAGE_TOO_LARGE,
                    "the error after the request's share of work")
        return note


def recompression_and_record_errors_are_bounded(binary, scratch):
    with LimitedGyred(binary, os.path.join(scratch, "rewrites")) as server:
        with Client(server.port) as client:
            calls.create_topic(client, TOPIC, configs={"compression.type": "gzip"})
            calls.create_topic(client, "plain", configs={"compression.type": "uncompressed"})
            calls.create_topic(client, "tight", configs={"compression.type": "zstd", "compression.zstd.level": "22",
                                                         "max.message.bytes": str(4 * MIB)})
            calls.create_topic(client, "keyed", configs={"cleanup.policy": "compact"})
        errors = at_once(8, lambda n: produce_errors(server.port, [zstd_batch((60 if n % 2 else 6) * MIB, 17)])[0])
        server.check_peak("recompression")
        check_equal(errors, [0, wire.MESSAGE_TOO_LARGE] * 4, "the errors")
        plain = wire.batch([(None, bytes(1_100_000))])
        check_equal(at_once(6, lambda _: produce_errors(server.port, [plain], "tight")), [[0]] * 6, "level 22")
        server.check_peak("recompression at level 22")
        errors = produce_errors(server.port, [zstd_batch(1_000_000, 17)] * 200, "plain")
        check_equal((errors[0], errors[-1]), (0, wire.MESSAGE_TOO_LARGE), "the errors of batches that grow")
        faulty = dict(name="keyed", partition_data=Many(6_000, index=0, records=wire.batch([(None, b"")] * 100)))
        check(is_answered(server.port, ManyCodec("ProduceRequest", 9), dict(acks=1, topic_data=[faulty])), "closed")
        return server.check_peak("batches that grow, and faulty records")


def many_handlers_share_the_memory_of_the_codecs(binary, scratch):
    os.environ.pop("MALLOC_ARENA_MAX", None)
    os.environ["MALLOC_ARENA_TEST"] = "256"  # glibc then makes as many heaps as for 32 CPUs.
    # Each context is just small enough for one of eight handlers to keep it.
    batches = [zstd_batch(size, 20) for size in (MIB, 16_000)]
    for at_start in 64, 8:
        flags = [f"--num_io_threads={at_start}"]
        with LimitedGyred(binary, os.path.join(scratch, f"handlers-{at_start}"), flags) as server:
            with Client(server.port) as client:
                for count in (16, 32, 64) if at_start == 8 else ():
                    config = dict(name="num.io.threads", value=str(count))
                    change = dict(resource_type=4, resource_name="", configs=[config])
                    calls.succeeded(client.call("IncrementalAlterConfigs", 0, resources=[change])["responses"][0])
                    calls.wait_until(lambda count=count: threads(server, "handler-") == count, f"{count} handlers")
                calls.create_topic(client, TOPIC, configs={"compression.type": "gzip"})
            errors = at_once(128, lambda _: [produce_errors(server.port, batches) for _ in range(3)])
            check_equal(errors, [[[0, 0]] * 3] * 128, "the errors")
            peak = server.check_peak(f"a start with {at_start} handlers")
    return peak


# --- Groups.

PARTITIONS = 50


def commit_errors(client, group, metadata=""):
    fields = calls.commit_fields(TOPIC, dict.fromkeys(range(PARTITIONS), 7), group, metadata=metadata)
    answer = client.call("OffsetCommit", 8, **fields)
    return {partition["error_code"] for partition in answer["topics"][0]["partitions"]}


def prepare_groups(client):
    calls.create_topic(client, TOPIC, PARTITIONS)
    calls.await_coordinator(client)


def new_groups_are_refused_while_old_groups_go_on(binary, scratch):
    flags = ["--group_initial_rebalance_delay_ms=0", "--log_flush=none"]
    with LimitedGyred(binary, os.path.join(scratch, "groups"), flags) as server, Client(server.port) as client:
        prepare_groups(client)
        count = next((n for n in range(2_000) if commit_errors(client, f"g{n}") != {0}), None)
        check(count, "2,000 groups were not refused")
        check_equal(commit_errors(client, "new"), {INVALID_COMMIT_OFFSET_SIZE}, "a new group's commit")
        check_equal(client.call("JoinGroup", 5, **calls.join_fields("new", TOPIC))["error_code"],
                    GROUP_MAX_SIZE_REACHED, "a new group's join")
        log = server.stderr()
        check(0 < log.find("new groups are refused from") < log.find("is refused, because"), "the log: " + log[-400:])
        calls.commit(client, TOPIC, {0: 8}, **calls.join_alone(client, "g0", TOPIC))
        grown = next((n for n in range(1, count) if commit_errors(client, f"g{n}", "m" * 4000) != {0}), None)
        check(grown, "old groups grew without a bound")
        check_equal(commit_errors(client, f"g{count - 1}"), {0}, "a commit that replaces offsets")
        client.call("DeleteGroups", 2, groups_names=[f"g{n}" for n in range(1, count)])
        check_equal(commit_errors(client, "new"), {0}, "a new group's commit after the deletion")
        return f"{count} groups, " + server.check_peak("groups")


def a_directory_with_more_groups_than_memory_starts(binary, scratch):
    def delete_listed():
        answer = client.call("ListGroups", 4)
        listed = [group["group_id"] for group in answer["groups"]]
        client.call("DeleteGroups", 2, groups_names=listed)
        left.difference_update(listed)
        return not (left or listed or answer["error_code"])

    skip_if_sanitized("a sanitizer's own memory exceeds the cgroup's limit")
    directory, left = os.path.join(scratch, "many-groups"), {f"g{n}" for n in range(1_400)}
    with LimitedGyred(binary, directory) as server:
        if not server.cgroup:
            raise Skip("the machine allows no memory cgroup")
    with Gyred(binary, directory, ["--memory_limit_bytes=-1", "--log_flush=none"]) as server:
        with Client(server.port) as client:
            prepare_groups(client)
            check_equal(set().union(*(commit_errors(client, group, "m" * 4000) for group in left)), {0}, "commits")
        check_equal(server.stop(120), 0, "exit code")
    with LimitedGyred(binary, directory) as server, Client(server.port) as client:
        calls.wait_until(lambda: "does not fit into memory" in server.stderr() or not server.alive(), "the load")
        check(server.alive(), "gyred was killed while it loaded the groups")
        check_equal(client.produce(TOPIC, 0, wire.batch([(None, b"v")]))[0], 0, "a produce")
        calls.wait_until(delete_listed, "the deletion of all groups", pause=0.5)
        calls.await_coordinator(client)
        check_equal(commit_errors(client, "new"), {0}, "a new group's commit")
        return f"{server.status_bytes('VmHWM') // MIB} MiB at most"


def groups_do_not_grow_with_each_restart(binary, scratch):
    flags = ["--group_initial_rebalance_delay_ms=0", "--log_flush=none"]
    with LimitedGyred(binary, os.path.join(scratch, "regrown"), flags) as server:
        with Client(server.port) as client:
            prepare_groups(client)
            groups = [f"g{n}" for n in range(100)]
            check_equal(set().union(*(commit_errors(client, group) for group in groups)), {0}, "commits")
            full = next(n for n, group in enumerate(groups) if commit_errors(client, group, "m" * 4000) != {0})
        check_equal(server.stop(), 0, "exit code")
        server.start()
        with Client(server.port) as client:
            calls.await_coordinator(client)
            check(INVALID_COMMIT_OFFSET_SIZE in commit_errors(client, groups[full + 1], "m" * 4000), "the groups grew")


ALL = [every_array_of_every_api_is_bounded, large_requests_take_turns_and_keep_their_order,
       waiting_fetches_are_bounded, decompression_is_bounded, recompression_and_record_errors_are_bounded,
       a_fetch_that_outgrows_the_limit_during_its_wait_is_answered, many_handlers_share_the_memory_of_the_codecs,
       new_groups_are_refused_while_old_groups_go_on, a_directory_with_more_groups_than_memory_starts,
       groups_do_not_grow_with_each_restart, idle_long_polls_do_not_hold_up_a_busy_consumer,
       a_small_limit_lowers_the_bound_of_fetch_sessions, a_damaged_zstd_block_fills_no_uncounted_window,
       a_frame_of_zstd_0_7_is_refused_but_read_where_it_is_stored]

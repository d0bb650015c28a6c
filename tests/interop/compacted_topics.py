"""Compaction as consumers and Kafka's alerts meet it."""
import re
from pathlib import Path

import calls
import kafka_wire as wire
from admin_pages import AdminGyred, ask
from harness import Gyred, check, check_equal
from messages import Client

MANAGER = "kafka_log_logcleanermanager_"
CLEANER = "kafka_log_logcleaner_"


def append(client, topic, *records):
    check_equal(client.produce(topic, 0, wire.batch(records))[0], 0, "error of Produce")


def stored(client, topic):
    return [record for batch in client.read_all(topic, 0) for record in batch.records()]


def an_idle_topic_keeps_its_last_record_until_another_follows(binary: str, scratch: str) -> None:
    configs = {"cleanup.policy": "compact", "segment.ms": "100", "delete.retention.ms": "50"}
    with (Gyred(binary, f"{scratch}/last-record", ["--log_cleaner_backoff_ms=20"]) as server,
          Client(server.port) as client):
        calls.create_topic(client, "table", configs=configs)
        # Both tombstones get the same horizon, so the end of the first shows that the horizon has passed.
        append(client, "table", (b"a", b"1"), (b"b", b"2"), (b"c", None), (b"a", None))
        calls.wait_until(lambda: (2, b"c", None) not in stored(client, "table"), "the first tombstone to expire")
        check_equal(stored(client, "table"), [(1, b"b", b"2"), (3, b"a", None)], "the records of the idle topic")
        append(client, "table", (b"d", b"3"))
        calls.wait_until(lambda: stored(client, "table") == [(1, b"b", b"2"), (4, b"d", b"3")],
                         "the former last record to expire")


def alerts_for_the_cleaner_of_kafka_have_data(binary: str, scratch: str) -> None:
    flags = ["--log_cleaner_backoff_ms=20", "--admin_listener=127.0.0.1:0"]
    with AdminGyred(binary, f"{scratch}/cleaner-alerts", flags) as server, Client(server.port) as client:
        def value(series):
            found = re.search(rf"^{re.escape(series)} (\S+)$", ask(server, "GET", "/metrics")[1], re.M)
            check(found, f"no series {series}")
            return float(found[1])

        count, size = (f'{MANAGER}uncleanable_{name}{{logdirectory="{server.directory}"}}'
                       for name in ("partitions_count", "bytes"))
        for series in (count, size, CLEANER + "deadthreadcount", CLEANER + "max_clean_time_secs",
                       CLEANER + "max_compaction_delay_secs"):
            check_equal(value(series), 0, series)
        check(value(MANAGER + "time_since_last_run_ms") >= 0, "the cleaner last ran in the future")

        calls.create_topic(client, "damaged", configs={"internal.segment.bytes": "100"})
        for _ in range(3):
            append(client, "damaged", (b"key", b"value"))
        first, second, _ = sorted(Path(server.directory, "damaged-0").glob("*.log"))
        first.write_bytes(first.read_bytes().replace(b"value", b"VALUE"))
        compact = dict(resource_type=2, resource_name="damaged", configs=[dict(name="cleanup.policy", value="compact")])
        calls.succeeded(client.call("IncrementalAlterConfigs", 1, resources=[compact])["responses"][0])
        calls.wait_until(lambda: value(count) == 1, "the damaged partition to be counted")
        check_equal(value(size), first.stat().st_size + second.stat().st_size, "the uncleanable bytes")


ALL = [an_idle_topic_keeps_its_last_record_until_another_follows, alerts_for_the_cleaner_of_kafka_have_data]

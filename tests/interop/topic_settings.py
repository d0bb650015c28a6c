"""Topic configs and the flags that set their defaults, as real clients meet them."""
import contextlib
import os
import time

import kafka_wire as wire
from clients import CODECS, consume_lines, consumer, create, producer, take
from harness import Gyred, check, check_equal

CREATE_TIME, LOG_APPEND_TIME = 0, 1
VALUE = b" ".join(b"%d" % (n * n) for n in range(500))


def send_from_1970(port, topic, codec=None):
    """Returns the timestamp in the broker's answer."""
    with contextlib.closing(producer(port, compression_type=codec)) as client:
        return client.send(topic, VALUE, b"k", [("h", b"1")], timestamp_ms=1000).get(20).timestamp


def stored_batch(port, topic):
    with wire.Connection(port) as connection:
        (batch,) = connection.read_all(topic, 0)
    return batch


def check_both_clients_read(port, topic, timestamp_type, timestamp):
    check_equal(consume_lines(port, topic, "-X", "check.crcs=true", "-X", "fetch.wait.max.ms=10", "-f", "%T %k %h %s"),
                [b"%d k h=1 %s" % (timestamp, VALUE)], f"kcat's record of {topic}")
    with contextlib.closing(consumer(port, topic)) as client:
        (record,) = take(client, 1)
    check_equal((record.timestamp_type, record.timestamp, record.value), (timestamp_type, timestamp, VALUE),
                f"kafka-python's record of {topic}")


def flags_set_the_codec_and_the_time_unless_a_topic_overrides_them(binary, scratch):
    flags = ["--compression_type=zstd", "--compression_zstd_level=-100", "--log_retention_ms=-1",
             "--log_message_timestamp_type=LogAppendTime"]
    with Gyred(binary, os.path.join(scratch, "topic-settings"), flags) as server:
        port = server.port
        create(port, "defaults")
        sent_at_ms = int(time.time() * 1000)
        appended_at_ms = send_from_1970(port, "defaults", "lz4")
        check(appended_at_ms >= sent_at_ms, f"the answer has the timestamp {appended_at_ms}")
        check_both_clients_read(port, "defaults", LOG_APPEND_TIME, appended_at_ms)
        check_equal(stored_batch(port, "defaults").codec, CODECS["zstd"], "the default codec")

        for codec, number in CODECS.items():
            create(port, codec, compression_type=codec.replace("none", "uncompressed"), compression_zstd_level=9,
                   message_timestamp_type="CreateTime")
            send_from_1970(port, codec, None if codec == "gzip" else "gzip")
            check_both_clients_read(port, codec, CREATE_TIME, 1000)
            check_equal(stored_batch(port, codec).codec, number, f"the codec of topic {codec}")
        check(stored_batch(port, "zstd").length < stored_batch(port, "defaults").length * 0.75,
              "the levels 9 and -100 compress alike")
        check_equal(server.stop(), 0, "exit code")


ALL = [flags_set_the_codec_and_the_time_unless_a_topic_overrides_them]

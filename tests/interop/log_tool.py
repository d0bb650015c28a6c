#!/usr/bin/python3
"""gyre_log on the files of a real gyred, beside kafka-dump-log.sh, and in the manual's backup commands.

  log_tool.py GYRED GYRE_LOG [--only TEXT]
"""
import argparse
import itertools
import os
import shutil
import struct
import subprocess
import sys
import time
import zlib
from pathlib import Path

import backup
import calls
import kafka_wire as wire
import log_tool_wal
import run_cluster
import several_disks
from clients import CODECS, kcat
from cluster.scripted_controller import scripted_cluster
from harness import Gyred, Runner, check, check_equal, run_command
from installed import kafka_tools
from log_tool_calls import run
from messages import Client

FIRST = "0" * 20
# Each batch of fill() has 70 bytes, so that a segment holds three.
SMALL_SEGMENTS = {"internal.segment.bytes": "250", "index.interval.bytes": "1"}


def fill(client, topic, configs, ages_ms=(0,) * 9):
    calls.create_topic(client, topic, configs=SMALL_SEGMENTS | configs)
    for offset, age_ms in enumerate(ages_ms):
        batch = wire.batch([(b"k", b"%d" % offset)], timestamp=int(time.time() * 1000) - age_ms)
        check_equal(client.produce(topic, 0, batch), (0, offset), "the answer to a batch")


def write_rare_batches(home):
    """A wrapping sequence, a delete horizon, transaction markers and a batch without records."""
    producer = dict(producer_id=3, producer_epoch=0)
    batches = [wire.batch([(b"k", None), (None, b"")], attributes=0x48, base_sequence=2**31 - 1, **producer)]
    batches += [wire.batch([(wire.int32(kind), wire.int16(0) + wire.int32(5))], base_offset=2 + kind, attributes=0x30,
                           **producer) for kind in (0, 1)]
    (home / f"{FIRST}.log").write_bytes(b"".join(batches) + wire.batch([], base_offset=4, last_offset_delta=3))
    (home / f"{FIRST}.txnindex").write_bytes(struct.pack(">h4q", 0, 3, 0, 2, 3))


def dump_prints_the_lines_of_kafka_dump_log(programs, home):
    tool = kafka_tools() / "kafka-dump-log.sh"
    lines = b"".join(b"key%d:%s\n" % (n, b"value" * n) for n in range(40))
    with Gyred(programs.gyred, f"{home}/data") as server, Client(server.port) as client:
        calls.create_topic(client, "t", configs={"internal.segment.bytes": "4000", "index.interval.bytes": "100"})
        for codec in CODECS:
            kcat(server.port, "-P", "-t", "t", "-K:", "-Z", "-z", codec, "-H", "a=1", "-H", "b",
                 "-X", "batch.num.messages=6", "-X", "enable.idempotence=true", stdin=lines)
        check_equal(server.stop(), 0, "exit code")
    write_rare_batches(home)
    files = sorted(map(str, home.glob("**/t-0/0*"))) + sorted(map(str, home.glob("0*")))
    ours = run(programs, "dump", "--print-data-log", *files, says=["firstSequence", "compresscodec: zstd"])
    theirs = run_command([tool, "--print-data-log", "--files", ",".join(files)])[1]
    for our_line, their_line in itertools.zip_longest(ours.splitlines(), theirs.splitlines()):
        check(our_line == their_line, f"gyre_log prints {our_line!r} where Kafka prints {their_line!r}")
    return f"{len(files)} files, {len(ours.splitlines())} lines"


def dump_says_why_each_segment_stays(programs, home):
    hour_ms = 3_600_000
    server = Gyred(programs.gyred, f"{home}/data", ["--metadata_log_max_record_bytes_between_snapshots=1"])
    with server, Client(server.port) as client:
        fill(client, "blocked", {"retention.ms": str(hour_ms)}, [0] * 3 + [2 * hour_ms] * 3)
        check_equal(server.stop(), 0, "exit code")
    check(list(home.glob("data/*/*.checkpoint")), "no metadata snapshot holds the first topic")
    run(programs, "verify", server.directory)
    with server, Client(server.port) as client:
        fill(client, "young", {"cleanup.policy": "compact", "min.compaction.lag.ms": str(hour_ms)})
        fill(client, "plain", {}, [hour_ms] * 6)
        fill(client, "early", {}, [-hour_ms // 2])
    out = run(programs, "dump", home / "data", says=[
        f"blocked-0: log start 0, log end 6; cleanup.policy=delete retention.ms={hour_ms} ",
        "stays: the segment has expired, but an earlier segment has not", "younger than min.compaction.lag.ms"])
    check("goes" not in out and "future" not in out, f"a segment is due or from the future: {out}")
    run(programs, "dump", "--log_retention_trust_future_timestamps", home / "data/early-0", says=["from the future"])
    moved = (home / "data/plain-0").rename(home / "plain-0")
    run(programs, "dump", moved, says=["--metadata_dir"])
    run(programs, "dump", moved, f"--metadata_dir={home}/data", "--log_retention_ms=1000",
        says=["goes at the broker's next check: the segment is older than retention.ms"])


def gyred_serves_all_whole_batches_after_a_repair(programs, home):
    server = Gyred(programs.gyred, f"{home}/data")
    with server, Client(server.port) as client:
        fill(client, "orders", {})
        (home / "link").symlink_to(home / "data/orders-0")
        for path in ("data", "data/orders-0/", "link"):
            run(programs, "repair", f"{home}/{path}", code=2, says=["in use"])
        check_equal(server.stop(), 0, "exit code")
    run(programs, "verify", server.directory)
    for base, position in ((0, 100), (3, 9), (6, 200)):
        with open(home / f"data/orders-0/{base:020}.log", "r+b") as segment:
            os.pwrite(segment.fileno(), b"damage", position)
    run(programs, "verify", server.directory, code=1, says=[f"offsets {n} to {n} are missing" for n in (1, 3, 8)])
    run(programs, "repair", server.directory)
    with server, Client(server.port) as client:
        check_equal(calls.stored_values(server.port, "orders")[0], list("024567"), "records")
        check_equal(client.produce("orders", 0, wire.batch([(b"k", b"9")])), (0, 9), "the answer to a new batch")
        check_equal(server.stop(), 0, "exit code")
    run(programs, "verify", server.directory, says=["2 offsets have no batch"])


def a_repair_leaves_no_gap_in_a_replica_unless_it_is_told_to(programs, home):
    site = run_cluster.Site(programs.gyred, [], str(home), argparse.Namespace(kafka=False))
    with scripted_cluster(site, "gyred gyred") as (controller, cluster):
        for topic, replicas in ("shared", [1, 2]), ("own", [1]):
            controller.create_topic(topic, [replicas])
            cluster.produce(topic, [b"value"])
        cluster[1].stop()
        data = Path(cluster[1].directory)
        for topic in "shared", "own":
            os.truncate(data / f"{topic}-0/{FIRST}.log", 0)
        run(programs, "repair", data / "own-0")
        run(programs, "repair", data, code=1, says=["let this broker copy them"])
        (data / "__cluster_metadata-0").rename(home / "on-another-disk")
        run(programs, "repair", data / "shared-0", code=1, says=["--allow_gaps"])
        run(programs, "repair", "--allow_gaps", data / "shared-0")


def a_partition_that_was_moved_by_hand_is_found_in_the_other_directory(programs, home):
    a, b = several_disks.prepare(programs.gyred, str(home / "disk"))
    run(programs, "dump", a, b, says=["orders-0: log start 0, log end 1; cleanup.policy=delete"])
    copy = shutil.copytree(b, home / "copy")
    shutil.move(f"{b}/orders-0", a)
    run(programs, "verify", b, copy, code=1, says=["orders-0: the partition is missing", "name all data directories"])
    for command in "dump", "verify", "repair":
        run(programs, command, a, b)
    os.truncate(f"{a}/orders-0/{FIRST}.log", 0)
    for place in a, f"{a}/orders-0":
        run(programs, "verify", place, b, code=1, says=["ends at offset 0, but was synced up to 1"])


def verify_finds_an_empty_or_lost_metadata_snapshot(programs, home):
    flags = ["--metadata_log_max_record_bytes_between_snapshots=1", "--metadata_max_retention_bytes=1"]
    with Gyred(programs.gyred, f"{home}/data", flags) as server:
        check_equal(server.stop(), 0, "exit code")
    run(programs, "verify", server.directory)
    (snapshot,) = home.glob("data/*/*.checkpoint")
    snapshot.write_bytes(b"")
    run(programs, "verify", server.directory, code=1, says=["footer is missing"])
    snapshot.unlink()
    run(programs, "verify", server.directory, code=1, says=["no .checkpoint file"])


def directories_of_kafka_and_earlier_releases_are_sound(programs, home):
    archives = sorted((Path(__file__).resolve().parents[1] / "compat").glob("*.tar.gz"))
    check(archives, "tests/compat has no archives")
    for archive in archives:
        (home / archive.name).mkdir()
        run_command(["tar", "-xf", archive, "-C", home / archive.name])
        run(programs, "verify", home / archive.name / "data")
        out = run(programs, "dump", "--deep_iteration", home / archive.name / "data", says=["cleanup.policy="])
        check_equal("retention.ms=604800000" in out, not archive.name.startswith("gyre-1-"),
                    f"seven days in {archive.name}")


def old_messages_are_found_behind_damage(programs, home):
    body = b"\1\0" + wire.int64(77) + wire.data(None) + wire.data(b"v")
    message = wire.data(struct.pack(">I", zlib.crc32(body)) + body)
    (home / f"{FIRST}.log").write_bytes(wire.int64(0) + message + b"junk" + wire.int64(1) + message)
    run(programs, "dump", home / f"{FIRST}.log", code=1, says=[
        "offset: 1 position: 39 CreateTime: 77 size: 35 magic: 1 compresscodec: none crc: 3743796030 isvalid: true"])


def only_a_terminal_gets_escaped_bytes(programs, home):
    log = home / f"{FIRST}.log"
    log.write_bytes(wire.batch([(b"\xc2\x9b", b"\x1b[2J")]))
    run(programs, "dump", "--print_data_log", log, says=["key: \x9b payload: \x1b[2J"])
    screen, terminal = os.openpty()
    subprocess.run([programs.gyre_log, "dump", "--print_data_log", log], stdout=terminal, check=True, timeout=120)
    os.close(terminal)
    with open(screen, "rb") as lines:
        line = next(line for line in lines if line.startswith(b"|"))
    check(rb"key: \xc2\x9b payload: \x1b[2J" in line, f"the terminal got {line}")


def wrong_arguments_end_with_advice(programs, home):
    run(programs, "--help", says=["--print_data_log", "Exit codes"])
    for arguments, advice in [
            ([], "dump, verify or repair"), (["verify"], "needs a path"), (["verify", home / "no"], "No such file"),
            (["repair", home], "neither meta.properties"), (["dump", __file__], "no file of a log"),
            (["repair", "--dry_run", home], "takes no flags"), (["dump", "--batch", home], "no flag"),
            (["dump", "--batches=7", home], "true or false"), (["dump", "--metadata_dir", home], "needs a value"),
            (["dump", "--log_retention_ms=soon", home], "log.retention.ms")]:
        run(programs, *arguments, code=2, says=[advice])
    check_equal(list(home.iterdir()), [], "new files")


ALL = [dump_prints_the_lines_of_kafka_dump_log, dump_says_why_each_segment_stays,
       a_partition_that_was_moved_by_hand_is_found_in_the_other_directory,
       verify_finds_an_empty_or_lost_metadata_snapshot, a_repair_leaves_no_gap_in_a_replica_unless_it_is_told_to,
       gyred_serves_all_whole_batches_after_a_repair, directories_of_kafka_and_earlier_releases_are_sound,
       old_messages_are_found_behind_damage, only_a_terminal_gets_escaped_bytes, wrong_arguments_end_with_advice]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("gyred")
    parser.add_argument("gyre_log", type=lambda path: Path(path).resolve())
    parser.add_argument("--only")
    programs = parser.parse_args()
    runner = Runner("log_tool")
    runner.only = programs.only
    for test in ALL + log_tool_wal.ALL + backup.ALL:
        runner.start("log_tool/" + test.__name__, lambda case, home: case(programs, Path(home)), test)
    return runner.finish()


if __name__ == "__main__":
    sys.exit(main())

"""Network threads store small offset commits, and leave to the handlers whatever may take long."""
import concurrent.futures
import contextlib
import os
import threading
from pathlib import Path

import calls
from hanging_disk import watched_gyred
from harness import Gyred, check, check_equal
from held_calls import watching
from live_flags import changed, threads
from messages import Client
from power_cut import broker
from small_produces import check_pause_after_a_stall

ONE_SHARD = "--offsets_topic_num_partitions=1"


@contextlib.contextmanager
def client_with_topic(server):
    with Client(server.port) as client:
        calls.create_topic(client, "t")
        calls.await_coordinator(client)
        yield client


@contextlib.contextmanager
def watched_commits(binary, directory, *flags):
    """Yields the watch over the appends, and a function that commits and tells whether a network thread appended."""
    server = Gyred(binary, directory, [ONE_SHARD, *flags])
    with watching(server, "pwritev") as writes, client_with_topic(server) as client:
        def is_inline(metadata=""):
            before = len(writes.callers)
            calls.commit(client, "t", {0: 1}, group_id="g", metadata=metadata)
            return bool(writes.network_callers(before))

        yield writes, is_inline


def a_network_thread_appends_a_small_commit(binary, scratch):
    with watched_commits(binary, os.path.join(scratch, "inline-commit")) as (_, is_inline):
        check(not any(is_inline("m" * 2048) for _ in range(10)), "a network thread appended a large commit")
        calls.wait_until(is_inline, "a commit on a network thread")


def with_pool_dispatch_or_two_directories_handlers_append_every_commit(binary, scratch):
    pooled, first, second = (os.path.join(scratch, "handled-commit-" + name) for name in "abc")
    for directory, flag in ((pooled, "--dispatch=pool"), (first, f"--log_dirs={first},{second}")):
        with watched_commits(binary, directory, flag) as (_, is_inline):
            check(not any(is_inline() for _ in range(10)), "a network thread appended a commit with " + flag)


def after_a_stall_handlers_append_the_commits(binary, scratch):
    with watched_commits(binary, os.path.join(scratch, "stalled-commit")) as (writes, is_inline):
        check_pause_after_a_stall(writes, is_inline)


def no_network_thread_rolls_a_segment_or_measures_the_disk_for_a_commit(binary, scratch):
    with (watched_gyred(binary, os.path.join(scratch, "watched-commits"), "statfs", "fsync", "fdatasync",
                        flags=[ONE_SHARD, f"--offsets_topic_segment_bytes={1 << 20}"]) as (server, _),
          client_with_topic(server) as client):
        # Every record repeats the group's id, so a commit writes 15 KB. One measurement admits 16 MiB.
        fields = calls.commit_fields("t", {0: 1}, "g" * 1500)
        fields["topics"][0]["partitions"] *= 10
        for _ in range(1200):
            calls.succeeded(client.call("OffsetCommit", 8, **fields)["topics"][0]["partitions"][0])
        segments = Path(server.directory).glob("__consumer_offsets-0/*.log")
        check(max(int(each.stem) for each in segments) > 10_000, "the segments did not roll")


def commits_keep_their_order_while_network_threads_come_and_go(binary, scratch):
    def commit_ahead(group):
        with Client(server.port) as client:
            while not is_over.is_set():
                first = offsets[group] + 1
                answers = [client.begin("OffsetCommit", 8, **calls.commit_fields(
                    "t", {0: offset}, group, metadata="m" * 2048 if offset % 7 == 0 else ""))
                    for offset in range(first, first + 2)]
                for answer in answers:
                    calls.succeeded(answer()["topics"][0]["partitions"][0])
                offsets[group] += 2
                check_equal(calls.committed(client, group), {0: offsets[group]}, "the offset of " + group)

    is_over, offsets = threading.Event(), dict.fromkeys("abc", 0)
    with (broker(binary, [os.path.join(scratch, "commit-resize")], ONE_SHARD, "--num_network_threads=2") as server,
          client_with_topic(server), concurrent.futures.ThreadPoolExecutor(3) as pool):
        committers = [pool.submit(commit_ahead, group) for group in offsets]
        try:
            for _ in range(3):
                wanted = sum(offsets.values()) + 90
                calls.wait_until(lambda wanted=wanted: sum(offsets.values()) > wanted or
                                 any(each.done() for each in committers), "commits")
                with changed(server, "num_network_threads", 1):
                    calls.wait_until(lambda: threads(server, "processor-") == 1, "one network thread")
        finally:
            is_over.set()
            for committer in committers:
                committer.result()
        check_equal(server.stop(), 0, "exit code")


ALL = [no_network_thread_rolls_a_segment_or_measures_the_disk_for_a_commit, after_a_stall_handlers_append_the_commits,
       commits_keep_their_order_while_network_threads_come_and_go, a_network_thread_appends_a_small_commit,
       with_pool_dispatch_or_two_directories_handlers_append_every_commit]

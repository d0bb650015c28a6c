"""Newer features of io_uring, each as a switch of peers/uring_echo beside the engine's present way, in a load
that favours the feature. A ratio below 1 speaks for the feature."""
import subprocess
from functools import partial
from typing import Any

from figures import P50, Figure, add_rows, cpu_per, size
from harness import Suite, Unavailable

Flags = dict[str, Any]
CPU = cpu_per("operation")
AS_THE_ENGINE = {"buffer_bytes": 16 << 10, "buffer_count": 512, "timed_waits": True}
LOADS: dict[str, tuple[str, Flags]] = {
    "128 B": ("echo_client", {}),
    "128 B, one connection": ("latency_client", {}),
    "128 B, 16 in flight": ("echo_client", {"pipeline": 16}),
    "128 B, 900 connections": ("echo_client", {"connections": 900}),
    "256 KiB": ("echo_client", {"payload_bytes": 256 << 10, "connections": 4}),
    "accept and close": ("connect_client", {}),
}


def probe(suite: Suite, program: str, flags: Flags) -> None:
    command = [suite.binary(f"peers/{program}"), *(f"--{name}={value}" for name, value in flags.items())]
    answer = subprocess.run(command, capture_output=True, text=True, timeout=30)
    if answer.returncode == 1:
        raise Unavailable(f"the kernel answers: {answer.stderr.strip()}")
    answer.check_returncode()


def compare(suite: Suite, title: str, feature: Flags, loads: list[str], against: str, baseline: Flags | None = None,
            figure: Figure = CPU) -> None:
    probe(suite, "uring_echo", {**feature, "probe": True})
    with (suite.peer("uring_echo", **AS_THE_ENGINE | feature) as new,
          suite.peer("uring_echo", **AS_THE_ENGINE | (baseline or {})) as old):
        for load in loads:
            program, flags = LOADS[load]
            run = partial(suite.client, program, seconds=size(suite, 0.03, 0.4, 1.5),
                          warmup_seconds=size(suite, 0.01, 0.05, 0.3), **flags)
            got = suite.rounds({title: partial(run, new), against: partial(run, old)})
            add_rows(suite, f"{title}, {load}", figure, got)


def receive_bundles(suite: Suite) -> None:
    """What does it save that one completion fills several receive buffers?"""
    compare(suite, "receive bundles", {"receive_bundles": True}, ["256 KiB", "128 B"], "one buffer a completion")


def incremental(suite: Suite) -> None:
    """What does it save that receives take only the bytes they need, from 8 buffers of 1 MiB?"""
    compare(suite, "incremental buffers", {"incremental": True, "buffer_bytes": 1 << 20, "buffer_count": 8},
            ["256 KiB", "128 B, 900 connections"], "512 of 16 KiB")


def send_bundles(suite: Suite) -> None:
    """What does it save that a connection's answers leave from a ring of buffers instead of by sendmsg?"""
    compare(suite, "send bundles", {"send_bundles": True}, ["128 B, 16 in flight"], "sendmsg", {"gather": True})


def direct_descriptors(suite: Suite) -> None:
    """What does it save that sockets lie in the ring's table instead of the process's?"""
    compare(suite, "direct descriptors", {"direct_descriptors": 512}, ["128 B", "accept and close"], "plain ones")


def registered_waits(suite: Suite) -> None:
    """What does it save that the kernel need not copy the timeout of a wait, with a wait for every request?"""
    compare(suite, "registered waits", {"registered_waits": True}, ["128 B, one connection"], "copied arguments")


def hand_over(suite: Suite) -> None:
    """The engine makes a ring disabled, and the ring's only thread enables it. What does that save beside a ring that
    any thread may use?"""
    compare(suite, "ring handed over", {"hand_over": True}, ["128 B"], "a ring for any thread", {"any_thread": True})


def busy_poll(suite: Suite) -> None:
    """What does NAPI busy polling do to the latency? Loopback has no queue to poll, so only its overhead shows."""
    compare(suite, "busy polling", {"busy_poll_us": 50}, ["128 B, one connection"], "sleeping", figure=P50)


def zero_copy_receive(suite: Suite) -> None:
    """Does the kernel offer zero-copy receive on loopback? This is a probe, without a figure."""
    probe(suite, "zero_copy_probe", {})
    raise Unavailable("the kernel accepts a zero-copy queue, but no peer receives from such a queue")


BENCHMARKS = {function.__name__: function for function in (
    receive_bundles, incremental, send_bundles, direct_descriptors, registered_waits, hand_over, busy_poll,
    zero_copy_receive)}

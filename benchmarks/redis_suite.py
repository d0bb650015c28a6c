"""tools/examples/redis_server beside Redis, under Redis' own load client."""
import csv
import statistics
import subprocess
import tempfile
from functools import partial

from debian_suite import cpu_us, installed, redis_server
from figures import Result
from harness import CLIENT_CORE, Server, Suite, accounted, per_operation, pinned

COMMANDS = ["SET", "GET"]
# Requests in flight on a connection: (requests of each command in a run of about a second, target).
DEPTHS = {1: (60_000, 0.9), 16: (480_000, 0.65), 64: (960_000, 0.65)}


def redis_benchmark(program: str, server: Server, depth: int, count: int) -> Result:
    """One run of each command on 50 connections. An error answer ends the client with a failure."""
    command = [program, "-p", str(server.port), "-t", ",".join(COMMANDS), "-P", str(depth), "-n", str(count), "--csv"]
    before = cpu_us(server.pid)
    result = subprocess.run(pinned(CLIENT_CORE, command), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                            timeout=600)
    after = cpu_us(server.pid)
    rows = list(csv.DictReader(result.stdout.splitlines()))
    if result.returncode != 0 or [row["test"] for row in rows] != COMMANDS:
        raise RuntimeError(f"redis-benchmark on {server.name}: {result.stdout}{result.stderr}")
    return {"operations": len(COMMANDS) * count, "server_cpu_us": after - before,
            "rate": statistics.mean(float(row["rps"]) for row in rows)}


def redis_example(suite: Suite) -> None:
    """What do GET and SET cost on tools/examples/redis_server beside Redis, one thread each, with 1, 16 and 64
    requests in flight on each of redis-benchmark's 50 connections?"""
    program = installed("redis-benchmark", "redis-tools")
    command = [suite.binary("../tools/examples/redis_server"), "--network_threads=1"]
    with (tempfile.TemporaryDirectory(prefix="gyre-bench-") as work, redis_server(work) as peer,
          Server("ours", command) as ours):
        for depth, (full_count, target) in DEPTHS.items():
            count = depth * round(suite.seconds(1.0) * full_count / depth)  # The client sends whole pipelines.
            got = suite.rounds({server.name: partial(accounted, partial(redis_benchmark, program, server, depth, count))
                                for server in (ours, peer)})
            rates = {name: statistics.median(result["rate"] for result in results) for name, results in got.items()}
            suite.add(f"GET and SET, {depth} in flight, vs Redis", "server CPU us per request",
                      per_operation(got["ours"]), per_operation(got["redis"]), target, True,
                      "redis-server without persistence", f"{rates['ours']:.0f} and {rates['redis']:.0f} requests/s")


BENCHMARKS = {"redis_example": redis_example}

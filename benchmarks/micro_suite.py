"""Data structures against the libraries one would otherwise take. Each figure is a run of a Google
Benchmark program (benchmarks/micro) with one benchmark selected, so that candidates interleave."""
import glob
import json
import subprocess

import disks
from harness import Unavailable, pinned, CLIENT_CORE


def one(suite, program, benchmark, package="", preload="", core=None, variables=()):
    """The single benchmark of that exact name: {"rate": items a second, "cpu_ns", "real_ns"}."""
    seconds = 0.02 if suite.options.smoke else 0.05 if suite.options.quick else 0.3
    command = [suite.binary("micro/" + program, package), "--benchmark_format=json",
               "--benchmark_min_time=%g" % seconds, "--benchmark_filter=^%s$" % benchmark]
    result = subprocess.run(["env", "LD_PRELOAD=" + preload, *variables] + pinned(core, command),
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=600)
    if result.returncode != 0:
        raise RuntimeError("%s: %s" % (program, result.stderr.decode().strip()))
    found = json.loads(result.stdout)["benchmarks"]
    if len(found) != 1:
        raise RuntimeError("%s has %d benchmarks %s" % (program, len(found), benchmark))
    return {"rate": found[0].get("items_per_second"), "cpu_ns": found[0]["cpu_time"], "real_ns": found[0]["real_time"]}


def queue(suite):
    """Does the request queue pass more elements than boost::lockfree::queue, and nearly as many as
    moodycamel::ConcurrentQueue, which keeps no order between producers?"""
    package = "libboost-dev and libconcurrentqueue-dev"
    for threads, shape, bound in ((2, "1x1", True), (4, "2x2", True), (8, "4x4", False)):
        run = lambda kind, threads=threads: one(suite, "queue_peers_benchmark", "BM_PushPop<%s>/real_time/threads:%d" % (
            kind, threads), package)["rate"] / 1e6
        got = suite.rounds({kind: lambda kind=kind: run(kind) for kind in ("Ours", "Boost", "Moodycamel")})
        for kind, peer, target in (("Boost", "boost::lockfree::queue", 1.0),
                                   ("Moodycamel", "moodycamel::ConcurrentQueue", 0.8)):
            suite.add("MPMC queue %s vs %s" % (shape, kind.lower()), "M elements/s", got["Ours"], got[kind],
                      target if bound else None, False, peer)


def timers(suite):
    """Is the timing wheel faster than a std::set of deadlines with 1,000,000 timeouts pending?"""
    pending = 1000 if suite.options.smoke else 1_000_000  # Each calibration run fills the set anew, for seconds.
    for what, name, target in (("add and cancel", "AddCancel", 5.0), ("expire", "Expire", 2.0)):
        def run(kind, name=name):
            return 1e3 / one(suite, "timing_wheel_benchmark", f"BM_{kind}{name}/{pending}", core=CLIENT_CORE)["cpu_ns"]

        got = suite.rounds({kind: lambda kind=kind, run=run: run(kind) for kind in ("Wheel", "Set")})
        unit = "M pairs/s" if name == "AddCancel" else "M steps of 1 ms/s, each expiring and adding 33"
        suite.add(f"timing wheel, {pending:,} pending: {what}", unit, got["Wheel"], got["Set"], target, False,
                  "std::set of deadlines")


def slab(suite):
    """Are slab buffers as fast to take and give back as malloc's and jemalloc's, also when another
    thread gives them back?"""
    jemalloc = (glob.glob("/usr/lib/*/libjemalloc.so.2") or [""])[0]
    if not jemalloc:
        suite.skip("slab pool vs jemalloc", "needs Debian's libjemalloc2")
    sizes = ((512, "512 B", 1.0), (4096, "4 KiB", 1.0), (64 << 10, "64 KiB", 2.0), (256 << 10, "256 KiB", 2.0))
    if suite.options.smoke:
        sizes = sizes[1:3]
    for where, name, threads in (("one thread", "Local", 1), ("two threads", "Local", 2),
                                 ("handed over", "HandOver", 2)):
        for size, title, target in sizes:
            full = lambda kind: "BM_%s<%s>/%d/real_time/threads:%d" % (name, kind, size, threads)
            core = CLIENT_CORE if threads == 1 else None
            run = lambda kind, preload="": one(suite, "slab_pool_benchmark", full(kind), preload=preload,
                                               core=core)["rate"] / 1e6
            candidates = {"slab": lambda: run("Slab"), "malloc": lambda: run("Malloc")}
            if jemalloc:
                candidates["jemalloc"] = lambda: run("Malloc", jemalloc)
            got = suite.rounds(candidates, divide=2)
            for peer in list(candidates)[1:]:
                suite.add("slab pool, %s, %s, vs %s" % (title, where, peer), "M take-and-give-back/s", got["slab"],
                          got[peer], target, False, "glibc malloc" if peer == "malloc" else "jemalloc")


def crc(suite):
    """How much faster is the accelerated CRC-32C than the table, and than the crc32 instruction alone?"""
    for size, title in ((1024, "1 KiB"), (1 << 20, "1 MiB")):
        run = lambda kind, size=size: size / one(suite, "crc32c_benchmark", "BM_%s/%d" % (kind, size),
                                                 core=CLIENT_CORE)["cpu_ns"]
        kinds = "Accelerated", "Table", "WithoutVectors"
        got = suite.rounds({kind: lambda kind=kind, run=run: run(kind) for kind in kinds}, divide=3)
        suite.add("CRC-32C of %s vs its table" % title, "GB/s", got["Accelerated"], got["Table"], None, False,
                  "slicing table")
        suite.add(f"CRC-32C of {title} vs no vectors", "GB/s", got["Accelerated"], got["WithoutVectors"], None, False,
                  "three streams of crc32")


def record_check(suite):
    """Is a 100-byte record checked in 50 ns, checksum included, and how much does the one pass save?"""
    for size in (100, 1024):
        def run(kind, size=size):
            return 1e9 / one(suite, "record_check_benchmark", f"Validate/{kind}/{size}", core=CLIENT_CORE)["rate"]

        got = suite.rounds({kind: lambda kind=kind, run=run: run(kind) for kind in ("one_pass", "each_record")})
        suite.add(f"check of {size}-byte records", "ns a record", got["one_pass"], got["each_record"], None, True,
                  "each record on its own")


def syncs(suite):
    """How much sooner are 64 partitions synced by 16 workers of the kernel than by 4, on a disk that takes
    1 ms for each write?"""
    def run(workers):
        return one(suite, "file_sync_benchmark", "BM_SyncPartitions/%d/manual_time" % workers,
                   variables=[f"GYRE_SYNC_DIR={disk}"])["real_ns"] / 1e6

    with disks.delayed_disk(suite, delay_us=1000, size_bytes=1 << 30) as disk:
        got = suite.rounds({workers: lambda workers=workers: run(workers) for workers in (16, 4, 64)}, divide=2)
    for workers in (4, 64):
        suite.add("64 syncs at once, 16 workers vs %d" % workers, "ms", got[16], got[workers], None, True,
                  "%d workers" % workers)


BENCHMARKS = {"queue": queue, "timers": timers, "slab": slab, "syncs": syncs, "crc": crc,
              "record_check": record_check}
__all__ = ["BENCHMARKS", "Unavailable"]

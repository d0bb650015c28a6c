#!/usr/bin/python3
"""Runs benchmarks by name and writes report.json, machine.json and report.html; tools/dev/bench
builds and starts it. benchmarks/README.md says what the figures mean."""
import argparse
import json
import os
import re
import shutil
import signal
import sys
import time
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import alternating_suite  # noqa: E402
import before_suite  # noqa: E402
import broker_suite  # noqa: E402
import burst_suite  # noqa: E402
import busy_suite  # noqa: E402
import cluster_suite  # noqa: E402
import cold_suite  # noqa: E402
import consume_suite  # noqa: E402
import debian_suite  # noqa: E402
import disks  # noqa: E402
import everyday_suite  # noqa: E402
import file_suite  # noqa: E402
import group_suite  # noqa: E402
import kernel_suite  # noqa: E402
import lifetime_suite  # noqa: E402
import messaging_suite  # noqa: E402
import micro_suite  # noqa: E402
import network_suite  # noqa: E402
import produce_suite  # noqa: E402
import producer_performance_suite  # noqa: E402
import redis_suite  # noqa: E402
import restart_suite  # noqa: E402
import share_suite  # noqa: E402
import tls_suite  # noqa: E402
import transaction_suite  # noqa: E402
from backed_memory import keep_backed  # noqa: E402
from figures import TITLES  # noqa: E402
from harness import PRIORITY, Suite, Unavailable, line, log, machine, raise_hidden_interrupt  # noqa: E402
from report import page  # noqa: E402

# These come last, because their brokers stay until the run ends.
BESIDE_KAFKA = {**produce_suite.BENCHMARKS, **consume_suite.BENCHMARKS, **lifetime_suite.BENCHMARKS,
                **producer_performance_suite.BENCHMARKS, **everyday_suite.EVERYDAY,
                **transaction_suite.BENCHMARKS, **share_suite.BENCHMARKS, **restart_suite.BENCHMARKS,
                **burst_suite.BENCHMARKS, **busy_suite.BENCHMARKS, **cold_suite.BENCHMARKS, **cluster_suite.BENCHMARKS}
GROUPS = {"everyday": everyday_suite.EVERYDAY, "cluster": cluster_suite.BENCHMARKS}
BENCHMARKS = {**network_suite.BENCHMARKS, **file_suite.BENCHMARKS, **micro_suite.BENCHMARKS,
              **debian_suite.BENCHMARKS, **broker_suite.BENCHMARKS, **group_suite.BENCHMARKS,
              **before_suite.BENCHMARKS, **messaging_suite.BENCHMARKS, **kernel_suite.BENCHMARKS,
              **redis_suite.BENCHMARKS, **tls_suite.BENCHMARKS, **alternating_suite.BENCHMARKS, **BESIDE_KAFKA}


def question(function):
    return " ".join(function.__doc__.split())


def parse(arguments):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help="benchmarks to run; none: all of them")
    parser.add_argument("--list", action="store_true", help="the names and their questions")
    parser.add_argument("--quick", action="store_true", help="few short rounds: rough figures in a few minutes")
    parser.add_argument("--smoke", action="store_true", help="one very short round each: does everything run?")
    parser.add_argument("--realtime", action="store_true",
                        help="run servers and clients before all other work of the machine (SCHED_FIFO; root)")
    parser.add_argument("--rounds", type=int, help="rounds of each benchmark (default 10; 3 with --quick)")
    parser.add_argument("--seconds", type=float, help="the length of an everyday turn (default 20; 4 with --quick)")
    parser.add_argument("--out", metavar="DIR", help="where the report goes (default benchmarks/results)")
    parser.add_argument("--scratch", metavar="DIR", help="a directory on a real disk for files (default /var/tmp)",
                        default="/var/tmp")
    parser.add_argument("--disk_delay_us", type=int, metavar="N",
                        help="put the files on a disk whose reads and writes take this much longer (root)")
    parser.add_argument("--backed_gib", type=int, default=0, metavar="N",
                        help="keep a virtual machine's host from taking this much free memory back")
    parser.add_argument("--kafka", metavar="PORT:PID", nargs="?", const="",
                        help="alone: the benchmarks of the log, which start Apache Kafka; else a Kafka that runs")
    parser.add_argument("--brokers", type=lambda text: text.split(","), metavar="A,B",
                        help="the brokers of those benchmarks, ours first (default default,buffered,before,kafka)")
    parser.add_argument("--flag", action="append", default=[], help="a flag for their gyred: --flag=--log_flush=none")
    parser.add_argument("--before", metavar="DIR", help="bazel-bin of an earlier build of Gyre, to compare with")
    parser.add_argument("--binaries", required="--list" not in arguments, help=argparse.SUPPRESS)
    parser.add_argument("--gyred", help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    options.names = [each for name in options.names for each in GROUPS.get(name, [name])]
    unknown = [name for name in options.names if name not in BENCHMARKS]
    if unknown:
        parser.error("no benchmark %s; there are %s" % (", ".join(unknown), ", ".join(BENCHMARKS)))
    if options.kafka and not re.fullmatch(r"\d+:\d+", options.kafka):
        parser.error("--kafka takes PORT:PID or nothing; put the names of benchmarks before it")
    if options.kafka == "" and not options.names:
        options.names = list(BESIDE_KAFKA)
    programs = ("tools/gyred/gyred", "benchmarks/macro/engine_server")
    if options.before and not any(os.path.isfile(os.path.join(options.before, each)) for each in programs):
        parser.error("--before takes the bazel-bin of an earlier build, and %s has neither %s nor %s"
                     % (options.before, *programs))
    if options.rounds is not None and options.rounds < 1:
        parser.error("--rounds takes a positive count")
    if options.seconds is not None and not 0 < options.seconds <= 600:
        parser.error("--seconds takes a time above 0 and up to 600")
    if options.disk_delay_us is not None and not 0 <= options.disk_delay_us <= 100_000:
        parser.error("--disk_delay_us takes 0 to 100000")
    free_gib = os.sysconf("SC_AVPHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") >> 30
    if not 0 <= options.backed_gib <= free_gib:
        parser.error(f"--backed_gib takes 0 to {free_gib}, the free memory")
    peers = [] if options.smoke else ["before", "kafka"]
    options.everyday_brokers = options.brokers or ["default", "unsynced", *peers]
    options.brokers = options.brokers or ["default", "buffered", *peers]
    if not set(options.brokers) <= set(TITLES) or options.brokers[0] == "kafka":
        parser.error("--brokers takes some of %s, and a gyred first" % ", ".join(TITLES))
    options.quick = options.quick or options.smoke
    options.rounds_given = bool(options.rounds)
    options.rounds = options.rounds or (1 if options.smoke else 3 if options.quick else 10)
    return options


def run_benchmark(suite, name):
    """Returns False if the benchmark failed."""
    before, began, succeeded = len(suite.rows), time.monotonic(), True
    began_cpu = sum(os.times()[:4])
    print("\n%s: %s" % (name, question(BENCHMARKS[name])), flush=True)
    try:
        BENCHMARKS[name](suite)
    except Unavailable as reason:
        suite.skip(name, str(reason))
    except Exception as error:  # One benchmark's trouble is not another's.
        raise_hidden_interrupt(error)
        log("%s: FAILED: %s: %s" % (name, type(error).__name__, error))
        succeeded = False
        suite.skip(name, "failed: %s" % error)
    for row in suite.rows[before:]:
        row["benchmark"] = name
        row["question"] = question(BENCHMARKS[name])
    print("(%.1f s, %.1f s of CPU)" % (time.monotonic() - began, sum(os.times()[:4]) - began_cpu), flush=True)
    return succeeded


def move_scratch_to_a_delayed_disk(suite):
    options = suite.options
    try:
        size_bytes = min(shutil.disk_usage(options.scratch).free, 64 << 30)
        disk = suite.until_the_end.enter_context(disks.delayed_disk(suite, options.disk_delay_us, size_bytes))
    except (Unavailable, OSError) as reason:
        sys.exit(f"--disk_delay_us: {reason}")
    options.scratch = str(disk)


def write_report(suite, about):
    out = Path(suite.options.out)
    out.mkdir(parents=True, exist_ok=True)
    (out / "report.json").write_text(json.dumps(suite.rows, indent=1) + "\n")
    (out / "machine.json").write_text(json.dumps({"machine": about, "skipped": suite.skipped}, indent=1) + "\n")
    (out / "report.txt").write_text("".join("%s: %s\n" % tuple(pair) for pair in about) + "\n" +
                                    "".join(line(row) + "\n" for row in suite.rows))
    (out / "report.html").write_text(page.render(suite.rows, about, suite.skipped))


def main(arguments):
    options = parse(arguments)
    if options.list:
        for name, function in BENCHMARKS.items():
            print("%-20s %s" % (name, question(function)))
        for name, members in GROUPS.items():
            print(f"{name:20} All of {', '.join(members)}.")
        return 0
    if options.realtime:
        PRIORITY[:] = ["chrt", "-f", "10"]
    for number in (signal.SIGTERM, signal.SIGHUP):  # Servers, mounts and cgroups go as they do after Ctrl-C.
        signal.signal(number, signal.default_int_handler)
    suite, about = Suite(options), machine()
    about.append(["rounds", "%d%s" % (options.rounds, ", short: the figures are rough" if options.quick else "") + (
        ", under SCHED_FIFO" if options.realtime else "")])
    failed = False
    with suite.until_the_end:
        if options.disk_delay_us is not None:
            move_scratch_to_a_delayed_disk(suite)
            about.append(["disk", f"a loop device whose reads and writes are delayed by {options.disk_delay_us} us"])
        if options.backed_gib:
            suite.until_the_end.enter_context(keep_backed(options.backed_gib << 30))
            about.append(["backed memory", f"{options.backed_gib} GiB"])
        names = options.names or BENCHMARKS
        for count, name in enumerate(names, 1):
            failed |= not run_benchmark(suite, name)
            # An interrupted run keeps its finished benchmarks.
            write_report(suite, [*about, ["benchmarks run", f"{count} of {len(names)}"]])
    aimed = [row for row in suite.rows if row["met"] is not None]
    print("\n%d of %d targets met; written: %s/report.html, report.json, report.txt, machine.json" % (
        sum(row["met"] for row in aimed), len(aimed), options.out))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

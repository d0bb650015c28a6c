"""The folders of tests/ that share a test program. Any other folder has a program of its own.

A program pays once for the headers and templates that its folders have in common, and for one link.
tools/dev/tsan builds only the first three.
"""

def _with(folder, subfolders):
    return [folder] + [folder + "/" + each for each in subfolders.split(" ")]

PROGRAMS = {
    "broker": _with(
        "unit/broker",
        "acl assembly assignors cluster consumer_groups controller coordinator directories disks " +
        "fetch_sessions follower forwarding groups logs metadata_snapshots partitions publisher " +
        "quorum quotas sasl share_leader share_partition share_state streams_groups topology " +
        "transactions writes",
    ),
    "engine": _with("unit/storage", "cleaning disks producers wal writes") + [
        "stress",
        "unit/concurrent",
        "unit/fs",
        "unit/memory",
        "unit/metrics",
        "unit/network",
        "unit/process",
        "unit/purgatory",
        "unit/service",
        "unit/timer",
        "unit/tls",
        "unit/uring",
    ],
    "integration": _with("integration", "configs framing load_group push tls_stream"),
    "simulation": _with("simulation", "nodes"),
    "others": _with("unit/client", "security") + [
        "crash",
        "fuzz",
        "unit/admin",
        "unit/base",
        "unit/config",
        "unit/doctor",
        "unit/gyred",
        "unit/gyred/kafka_config",
        "unit/gyred_page",
        "unit/load",
        "unit/log",
        "unit/proto",
        "unit/record",
    ],
}

load("//tools/bazel:defs.bzl", "gyre_cc_binary")

# bazel run --config=opt //benchmarks/micro:<name>

gyre_cc_binary(
    name = "crc32c_benchmark",
    srcs = ["crc32c_benchmark.cc"],
    deps = [
        "//engine/base:crc32c",
        "//engine/base:random",
        "//tools/third_party:benchmark",
    ],
)

gyre_cc_binary(
    name = "file_sync_benchmark",
    srcs = ["file_sync_benchmark.cc"],
    deps = [
        "//engine/base:clock",
        "//engine/concurrent:thread_runner",
        "//engine/fs:file_system",
        "//engine/uring:features",
        "//engine/uring:file_ring",
        "//engine/uring:uring_ring",
        "//tools/third_party:benchmark",
    ],
)

gyre_cc_binary(
    name = "mpmc_queue_benchmark",
    srcs = ["mpmc_queue_benchmark.cc"],
    deps = [
        "//engine/concurrent:event_count",
        "//engine/concurrent:mpmc_queue",
        "//engine/concurrent:mutex",
        "//tools/third_party:benchmark",
    ],
)

# Needs Debian's libboost-dev and libconcurrentqueue-dev (tools/dev/setup --bench); `manual`
# keeps it out of `//...`.
gyre_cc_binary(
    name = "queue_peers_benchmark",
    srcs = ["queue_peers_benchmark.cc"],
    copts = ["-fexceptions"],
    tags = ["manual"],
    deps = [
        "//engine/concurrent:mpmc_queue",
        "//tools/third_party:benchmark",
    ],
)

gyre_cc_binary(
    name = "slab_pool_benchmark",
    srcs = ["slab_pool_benchmark.cc"],
    deps = [
        "//engine/concurrent:mpmc_queue",
        "//engine/memory:buffer",
        "//engine/memory:slab_pool",
        "//tools/third_party:benchmark",
    ],
)

gyre_cc_binary(
    name = "timing_wheel_benchmark",
    srcs = ["timing_wheel_benchmark.cc"],
    deps = [
        "//engine/base:random",
        "//engine/timer:timing_wheel",
        "//tools/third_party:benchmark",
    ],
)

gyre_cc_binary(
    name = "record_check_benchmark",
    srcs = ["record_check_benchmark.cc"],
    deps = [
        "//engine/base:random",
        "//engine/record:batch_builder",
        "//engine/record:validator",
        "//tools/third_party:benchmark",
    ],
)

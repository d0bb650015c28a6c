load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_library")

gyre_cc_library(
    name = "measurement",
    hdrs = ["measurement.h"],
    visibility = ["//benchmarks/peers:__pkg__"],
    deps = ["//benchmarks:sockets"],
)

# The load clients: benchmarks/README.md.
[gyre_cc_binary(
    name = name,
    srcs = [name + ".cc"],
    deps = [
        ":measurement",
        "//benchmarks:sockets",
        "//tools/third_party:gflags",
    ],
) for name in [
    "broadcast_client",
    "connect_client",
    "echo_client",
    "latency_client",
    "range_client",
]]

gyre_cc_binary(
    name = "broker_client",
    srcs = ["broker_client.cc"],
    deps = [
        "//benchmarks:sockets",
        "//engine/base:crc32c",
        "//tools/third_party:gflags",
    ],
)

gyre_cc_binary(
    name = "rdkafka_client",
    srcs = ["rdkafka_client.cc"],
    deps = [
        ":measurement",
        "//benchmarks:sockets",
        "//tools/third_party:gflags",
        "//tools/third_party:rdkafka",
    ],
)

gyre_cc_binary(
    name = "engine_server",
    srcs = ["engine_server.cc"],
    deps = [
        "//benchmarks:sockets",
        "//engine/base:endian",
        "//engine/fs:file_system",
        "//engine/memory:buffer_allocator",
        "//engine/network:socket_server",
        "//engine/process:stop_signals",
        "//engine/uring:io_backend",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

gyre_cc_binary(
    name = "push_server",
    srcs = ["push_server.cc"],
    deps = [
        "//benchmarks:sockets",
        "//engine/memory:buffer",
        "//engine/network:socket_server",
        "//engine/network/push:connection_handler",
        "//engine/network/push:connection_set",
        "//engine/process:stop_signals",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

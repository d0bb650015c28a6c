load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "completion",
    hdrs = ["completion.h"],
    deps = ["//engine/base:io_result"],
)

gyre_cc_library(
    name = "ring",
    hdrs = ["ring.h"],
    deps = [
        ":completion",
        "//engine/base:io_result",
        "//engine/base:owner_counter",
        "//engine/fs:file",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "ring_metrics",
    srcs = ["ring_metrics.cc"],
    hdrs = ["ring_metrics.h"],
    deps = [
        ":file_workers",
        ":io_backend",
        ":ring",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "kernel_abi",
    hdrs = ["kernel_abi.h"],
    visibility = [
        "//benchmarks/peers:__pkg__",
        "//tests/unit/uring:__pkg__",
    ],
    deps = ["//tools/third_party:uring"],
)

gyre_cc_library(
    name = "setup_error",
    srcs = ["setup_error.cc"],
    hdrs = ["setup_error.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "ring_options",
    hdrs = ["ring_options.h"],
)

gyre_cc_library(
    name = "io_backend",
    srcs = ["io_backend.cc"],
    hdrs = ["io_backend.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "locked_memory",
    srcs = ["locked_memory.cc"],
    hdrs = ["locked_memory.h"],
    deps = [
        ":ring_options",
        "//engine/base:unique_fd",
        "//tools/third_party:uring",
    ],
)

gyre_cc_library(
    name = "features",
    srcs = ["features.cc"],
    hdrs = ["features.h"],
    deps = [
        ":io_backend",
        ":kernel_abi",
        ":locked_memory",
        ":setup_error",
        "//engine/base:unique_fd",
        "//engine/concurrent:thread",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:uring",
    ],
)

gyre_cc_library(
    name = "inline_calls",
    srcs = ["inline_calls.cc"],
    hdrs = ["inline_calls.h"],
    deps = [
        ":ring",
        "//engine/base:limited_log",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "writable_waits",
    srcs = ["writable_waits.cc"],
    hdrs = ["writable_waits.h"],
    deps = [
        ":completion",
        "//engine/base:unique_fd",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "uring_ring",
    srcs = ["uring_ring.cc"],
    hdrs = ["uring_ring.h"],
    deps = [
        ":completion",
        ":epoll_ring",
        ":features",
        ":inline_calls",
        ":io_backend",
        ":kernel_abi",
        ":provided_buffers",
        ":ring",
        ":ring_options",
        ":setup_error",
        ":wait_batching",
        ":writable_waits",
        "//engine/base:io_result",
        "//engine/fs:file",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:uring",
    ],
)

gyre_cc_library(
    name = "provided_buffers",
    srcs = ["provided_buffers.cc"],
    hdrs = ["provided_buffers.h"],
    deps = [
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "epoll_set",
    srcs = ["epoll_set.cc"],
    hdrs = ["epoll_set.h"],
    deps = [
        "//engine/base:io_result",
        "//engine/base:limited_log",
        "//engine/base:unique_fd",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "socket_calls",
    srcs = ["socket_calls.cc"],
    hdrs = ["socket_calls.h"],
    deps = [
        ":completion",
        ":inline_calls",
        ":provided_buffers",
        ":ring",
        "//engine/base:fifo",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "socket_reactor",
    srcs = ["socket_reactor.cc"],
    hdrs = ["socket_reactor.h"],
    deps = [
        ":epoll_set",
        ":socket_calls",
        "//engine/base:intrusive_list",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "file_workers",
    srcs = ["file_workers.cc"],
    hdrs = ["file_workers.h"],
    deps = [
        ":completion",
        ":epoll_set",
        "//engine/base:fifo",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread",
        "//engine/fs:file",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "epoll_ring",
    srcs = ["epoll_ring.cc"],
    hdrs = ["epoll_ring.h"],
    deps = [
        ":epoll_set",
        ":file_workers",
        ":inline_calls",
        ":provided_buffers",
        ":ring",
        ":ring_options",
        ":socket_calls",
        ":socket_reactor",
        "//engine/base:fifo",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "splice_pipe",
    srcs = ["splice_pipe.cc"],
    hdrs = ["splice_pipe.h"],
    deps = [
        ":ring",
        "//engine/base:fifo",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "durable_write",
    srcs = ["durable_write.cc"],
    hdrs = ["durable_write.h"],
    deps = [
        ":completion",
        ":ring",
        "//engine/base:io_result",
        "//engine/fs:file_io",
    ],
)

gyre_cc_library(
    name = "file_ring",
    srcs = ["file_ring.cc"],
    hdrs = ["file_ring.h"],
    deps = [
        ":completion",
        ":durable_write",
        ":inline_writer",
        ":ring",
        "//engine/base:io_result",
        "//engine/concurrent:mpsc_queue",
        "//engine/concurrent:thread_runner",
        "//engine/fs:file_closer",
        "//engine/fs:file_io",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "inline_writer",
    srcs = ["inline_writer.cc"],
    hdrs = ["inline_writer.h"],
    deps = [
        ":completion",
        ":durable_write",
        ":ring",
        "//engine/base:io_result",
        "//engine/concurrent:blocking",
        "//engine/fs:file_io",
    ],
)

gyre_cc_library(
    name = "wait_batching",
    hdrs = ["wait_batching.h"],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "connector_thread",
    srcs = ["connector_thread.cc"],
    hdrs = ["connector_thread.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/network:connector",
        "//engine/uring:features",
        "//engine/uring:ring",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "service",
    srcs = ["service.cc"],
    hdrs = ["service.h"],
    joined = False,  # It defines flags.
    deps = [
        ":service_pages",
        ":succession",
        ":task_scheduler",
        "//engine/admin:admin_server",
        "//engine/admin:host_names",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/memory:memory_limit",
        "//engine/metrics:metric_registry",
        "//engine/network:frame_decoder",
        "//engine/network:server_options",
        "//engine/network:socket_server",
        "//engine/network/request:request_handler",
        "//engine/process:stop_signals",
        "//engine/timer",
        "//engine/uring:io_backend",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "service_pages",
    srcs = ["service_pages.cc"],
    hdrs = ["service_pages.h"],
    deps = [
        "//engine/admin:admin_source",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/metrics:metric_registry",
        "//engine/network:server_options",
        "//engine/network:socket_server",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

gyre_cc_library(
    name = "succession",
    srcs = ["succession.cc"],
    hdrs = ["succession.h"],
    deps = [
        "//engine/admin:admin_server",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/network:socket_server",
        "//engine/process:takeover",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "task_scheduler",
    srcs = ["task_scheduler.cc"],
    hdrs = ["task_scheduler.h"],
    deps = [
        "//engine/base:clock",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/timer",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

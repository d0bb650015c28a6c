load("//engine/network:visibility.bzl", "USERS")
load("//tools/bazel:defs.bzl", "gyre_cc_library")

# A request and its way: to the handlers through the channel, and back as a response.

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/network:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "network_send",
    hdrs = ["network_send.h"],
    visibility = USERS,
    deps = [
        "//engine/fs:file_slice",
        "//engine/memory:buffer",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "login",
    hdrs = ["login.h"],
    visibility = USERS,
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "session",
    hdrs = ["session.h"],
    visibility = USERS,
    deps = [
        ":login",
        "//engine/base:short_text",
        "//engine/network:endpoint",
        "//engine/network:listener",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "resize_rule",
    srcs = ["resize_rule.cc"],
    hdrs = ["resize_rule.h"],
    visibility = [
        "//engine/network:__subpackages__",
        "//tests:__subpackages__",
        "//tools/gyred:__subpackages__",
    ],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "heap_trim",
    srcs = ["heap_trim.cc"],
    hdrs = ["heap_trim.h"],
    deps = ["//engine/concurrent:continuation"],
)

gyre_cc_library(
    name = "send_buffer",
    srcs = ["send_buffer.cc"],
    hdrs = ["send_buffer.h"],
    deps = [
        "//engine/base:limits",
        "//engine/memory:buffer",
        "//engine/memory:slab_pool",
    ],
)

gyre_cc_library(
    name = "receive_delay",
    srcs = ["receive_delay.cc"],
    hdrs = ["receive_delay.h"],
    visibility = USERS,
    deps = [
        "//engine/base:ref_ptr",
        "//engine/concurrent:continuation",
        "//engine/concurrent:inline_lane",
    ],
)

gyre_cc_library(
    name = "request",
    srcs = [
        "request.cc",
        "request_channel.cc",
    ],
    hdrs = [
        "lane_scheduler.h",
        "request.h",
        "request_channel.h",
        "request_run.h",
        "response.h",
    ],
    visibility = USERS,
    deps = [
        ":heap_trim",
        ":network_send",
        ":receive_delay",
        ":send_buffer",
        ":session",
        "//engine/base:clock",
        "//engine/base:fifo",
        "//engine/base:intrusive_list",
        "//engine/base:limited_log",
        "//engine/base:ref_ptr",
        "//engine/concurrent:continuation",
        "//engine/concurrent:event_count",
        "//engine/concurrent:mpmc_queue",
        "//engine/concurrent:mpsc_queue",
        "//engine/concurrent:mutex",
        "//engine/concurrent:notify_batch",
        "//engine/memory:buffer",
        "//engine/memory:buffer_allocator",
        "//engine/memory:memory_pool",
        "//engine/network:frame_parse",
        "//engine/network:request_lane",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "request_handler",
    hdrs = ["request_handler.h"],
    visibility = USERS,
    deps = [
        ":request",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "request_handler_pool",
    srcs = ["request_handler_pool.cc"],
    hdrs = [
        "handler_turn.h",
        "request_handler_pool.h",
    ],
    deps = [
        ":request",
        ":request_handler",
        ":resize_rule",
        ":send_buffer",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/concurrent:poll_until",
        "//engine/concurrent:thread_runner",
        "//engine/memory:headroom",
        "//engine/network:request_lane",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "requester_text",
    srcs = ["requester_text.cc"],
    hdrs = ["requester_text.h"],
    deps = [
        ":request",
        ":session",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "slow_request_log",
    srcs = ["slow_request_log.cc"],
    hdrs = ["slow_request_log.h"],
    deps = [
        ":request",
        ":request_metrics",
        ":session",
        "//engine/base:log_every",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "request_metrics",
    srcs = ["request_metrics.cc"],
    hdrs = ["request_metrics.h"],
    deps = [
        ":request",
        "//engine/metrics:counter",
        "//engine/metrics:exposition",
        "//engine/metrics:histogram",
        "//engine/metrics:metric_registry",
        "//engine/network:metric_names",
        "//tools/third_party:absl",
    ],
)

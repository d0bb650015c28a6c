load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/client:__subpackages__",
    "//engine/fs:__subpackages__",
    "//engine/memory:__subpackages__",
    "//engine/metrics:__subpackages__",
    "//engine/network:__subpackages__",
    "//engine/process:__pkg__",
    "//engine/purgatory:__subpackages__",
    "//engine/record:__subpackages__",
    "//engine/service:__pkg__",
    "//engine/storage:__subpackages__",
    "//engine/timer:__subpackages__",
    "//engine/tls:__subpackages__",
    "//engine/uring:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "blocking",
    srcs = ["blocking.cc"],
    hdrs = ["blocking.h"],
    deps = ["//tools/third_party:glog"],
)

gyre_cc_library(
    name = "continuation",
    hdrs = ["continuation.h"],
    deps = [":mpsc_queue"],
)

gyre_cc_library(
    name = "counted_continuation",
    hdrs = ["counted_continuation.h"],
    deps = [
        ":continuation",
        ":inline_lane",
        "//engine/base:ref_ptr",
    ],
)

gyre_cc_library(
    name = "event_count",
    srcs = ["event_count.cc"],
    hdrs = ["event_count.h"],
    deps = ["//engine/base:limits"],
)

gyre_cc_library(
    name = "mpmc_queue",
    hdrs = ["mpmc_queue.h"],
    deps = ["//engine/base:limits"],
)

gyre_cc_library(
    name = "mpsc_queue",
    hdrs = ["mpsc_queue.h"],
)

gyre_cc_library(
    name = "mutex",
    srcs = ["mutex.cc"],
    hdrs = ["mutex.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "poll_until",
    hdrs = ["poll_until.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "thread",
    srcs = ["thread.cc"],
    hdrs = ["thread.h"],
    linkopts = ["-lpthread"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "thread_runner",
    srcs = ["thread_runner.cc"],
    hdrs = ["thread_runner.h"],
    deps = [
        ":event_count",
        ":thread",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/base:time_share",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "wait_meter",
    hdrs = ["wait_meter.h"],
    deps = ["//engine/base:time_share"],
)

gyre_cc_library(
    name = "notify_batch",
    srcs = ["notify_batch.cc"],
    hdrs = ["notify_batch.h"],
    deps = [
        ":event_count",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "inline_lane",
    srcs = ["inline_lane.cc"],
    hdrs = ["inline_lane.h"],
    deps = [
        ":blocking",
        ":continuation",
        ":mpsc_queue",
        ":mutex",
        ":notify_batch",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "thread_priority",
    srcs = ["thread_priority.cc"],
    hdrs = ["thread_priority.h"],
)

gyre_cc_library(
    name = "thread_factory",
    srcs = ["thread_factory.cc"],
    hdrs = ["thread_factory.h"],
    deps = [
        ":event_count",
        ":thread_runner",
        "//engine/base:clock",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "stall_guard",
    hdrs = ["stall_guard.h"],
    deps = [":atomic_max"],
)

gyre_cc_library(
    name = "atomic_max",
    hdrs = ["atomic_max.h"],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/admin:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/network:__subpackages__",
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
    name = "counter",
    hdrs = ["counter.h"],
    deps = [":thread_cells"],
)

gyre_cc_library(
    name = "exposition",
    srcs = ["exposition.cc"],
    hdrs = ["exposition.h"],
    deps = [
        ":histogram",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "histogram",
    srcs = ["histogram.cc"],
    hdrs = ["histogram.h"],
    deps = [":thread_cells"],
)

gyre_cc_library(
    name = "metric_registry",
    srcs = ["metric_registry.cc"],
    hdrs = ["metric_registry.h"],
    deps = [
        ":counter",
        ":exposition",
        ":histogram",
        ":thread_cells",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "process_collector",
    srcs = ["process_collector.cc"],
    hdrs = ["process_collector.h"],
    deps = [":exposition"],
)

gyre_cc_library(
    name = "share_window",
    hdrs = ["share_window.h"],
)

gyre_cc_library(
    name = "thread_cells",
    srcs = ["thread_cells.cc"],
    hdrs = ["thread_cells.h"],
    deps = [
        "//engine/base:limits",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "block_pool",
    srcs = ["block_pool.cc"],
    hdrs = ["block_pool.h"],
    deps = [
        "//engine/base:ref_ptr",
        "//engine/concurrent:mutex",
        "//engine/memory:buffer",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "direct_gate",
    srcs = ["direct_gate.cc"],
    hdrs = ["direct_gate.h"],
    deps = [
        "//engine/base:clock",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "direct_io",
    hdrs = ["direct_io.h"],
    deps = [
        ":direct_gate",
        ":tail_window",
        ":write_config",
        "//engine/base:clock",
    ],
)

gyre_cc_library(
    name = "file_appender",
    srcs = ["file_appender.cc"],
    hdrs = ["file_appender.h"],
    deps = [
        ":block_pool",
        ":direct_io",
        ":growth_meter",
        ":padding",
        ":tail_window",
        "//engine/base:round_up",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/fs:file_error",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "growth_meter",
    hdrs = ["growth_meter.h"],
)

gyre_cc_library(
    name = "padding",
    srcs = ["padding.cc"],
    hdrs = ["padding.h"],
    deps = [
        "//engine/base:round_up",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "recent_runs",
    srcs = ["recent_runs.cc"],
    hdrs = ["recent_runs.h"],
    deps = [
        "//engine/base:copy_bytes",
        "//engine/concurrent:mutex",
        "//engine/memory:buffer",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "tail_window",
    srcs = ["tail_window.cc"],
    hdrs = ["tail_window.h"],
    deps = [
        ":block_pool",
        ":recent_runs",
        "//engine/base:ref_ptr",
        "//engine/base:status_macros",
        "//engine/concurrent:blocking",
        "//engine/concurrent:mutex",
        "//engine/fs:file",
        "//engine/fs:file_slice",
        "//engine/memory:buffer",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "write_config",
    hdrs = ["write_config.h"],
    deps = [":padding"],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "producer",
    srcs = ["producer.cc"],
    hdrs = ["producer.h"],
    deps = [
        "//engine/record:record_batch",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "producer_budget",
    hdrs = ["producer_budget.h"],
)

gyre_cc_library(
    name = "producer_state",
    srcs = ["producer_state.cc"],
    hdrs = ["producer_state.h"],
    deps = [
        ":producer",
        ":producer_budget",
        "//engine/record:record_batch",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "snapshot_files",
    srcs = ["snapshot_files.cc"],
    hdrs = ["snapshot_files.h"],
    deps = [
        ":producer_state",
        ":snapshot_format",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "snapshot_format",
    srcs = ["snapshot_format.cc"],
    hdrs = ["snapshot_format.h"],
    deps = [
        ":producer_state",
        "//engine/base:crc32c",
        "//engine/base:endian",
        "//proto:data_messages",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "producer_state_manager",
    srcs = ["producer_state_manager.cc"],
    hdrs = ["producer_state_manager.h"],
    deps = [
        ":producer_budget",
        ":producer_state",
        ":snapshot_files",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segments",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

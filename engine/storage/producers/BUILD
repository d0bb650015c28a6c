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
        "//engine/record:transaction_marker",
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
        ":open_transactions",
        ":producer",
        ":producer_budget",
        ":verification_guards",
        "//engine/base:limited_log",
        "//engine/base:working_set",
        "//engine/record:record_batch",
        "//engine/record:transaction_marker",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "snapshot_files",
    srcs = ["snapshot_files.cc"],
    hdrs = ["snapshot_files.h"],
    deps = [
        ":log_location",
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
        ":log_location",
        ":open_transactions",
        ":producer_budget",
        ":producer_replay",
        ":producer_state",
        ":snapshot_files",
        ":transaction_index",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/segment:log_segments",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "open_transactions",
    srcs = ["open_transactions.cc"],
    hdrs = ["open_transactions.h"],
    deps = [
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "verification_guards",
    srcs = ["verification_guards.cc"],
    hdrs = ["verification_guards.h"],
    deps = [
        ":producer_budget",
        "//engine/base:limited_log",
        "//engine/record:transaction_marker",
    ],
)

gyre_cc_library(
    name = "transaction_index",
    srcs = ["transaction_index.cc"],
    hdrs = ["transaction_index.h"],
    deps = [
        ":log_location",
        ":producer_budget",
        "//engine/base:limited_log",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/segment:log_segments",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "producer_replay",
    srcs = ["producer_replay.cc"],
    hdrs = ["producer_replay.h"],
    deps = [
        ":open_transactions",
        ":producer_state",
        "//engine/base:status_macros",
        "//engine/record:marker_batch",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segments",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "log_location",
    hdrs = ["log_location.h"],
    deps = ["//engine/fs:file_system"],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "log_manager",
    srcs = [
        "log_manager.cc",
        "log_manager_move.cc",
    ],
    hdrs = ["log_manager.h"],
    deps = [
        ":log_directory",
        ":parallel_for",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/concurrent:continuation",
        "//engine/concurrent:mutex",
        "//engine/fs:ballast",
        "//engine/fs:file_io",
        "//engine/storage/directory:data_directory",
        "//engine/storage/directory:directory_set",
        "//engine/storage/directory:future_name",
        "//engine/storage/directory:partition_metadata",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/log:flusher",
        "//engine/storage/log:log_config",
        "//engine/storage/log:partition_log",
        "//engine/storage/moving:future_log",
        "//engine/storage/producers:producer_budget",
        "//engine/storage/wal:wal_config",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "log_directory",
    srcs = [
        "log_directory.cc",
        "log_directory_checkpoints.cc",
        "log_directory_move.cc",
        "log_directory_open.cc",
    ],
    hdrs = ["log_directory.h"],
    deps = [
        ":parallel_for",
        ":wal_replay",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/concurrent:mutex",
        "//engine/fs:ballast",
        "//engine/fs:disk_watch",
        "//engine/fs:file_error",
        "//engine/storage/directory:data_directory",
        "//engine/storage/directory:foreign_entry",
        "//engine/storage/directory:future_name",
        "//engine/storage/directory:offset_checkpoint",
        "//engine/storage/directory:partition_inventory",
        "//engine/storage/directory:retired_name",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/log:log_checkpoints",
        "//engine/storage/log:log_config",
        "//engine/storage/log:partition_log",
        "//engine/storage/moving:future_log",
        "//engine/storage/recovery:log_summary",
        "//engine/storage/wal:write_ahead_log",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "parallel_for",
    srcs = ["parallel_for.cc"],
    hdrs = ["parallel_for.h"],
    deps = [
        "//engine/concurrent:thread",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "planned_appends",
    srcs = ["planned_appends.cc"],
    hdrs = ["planned_appends.h"],
    deps = [
        ":parallel_for",
        ":preload",
        "//engine/base:prefetch_list",
        "//engine/storage/log:partition_log",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "preload",
    srcs = ["preload.cc"],
    hdrs = ["preload.h"],
    deps = [
        ":parallel_for",
        "//engine/concurrent:blocking",
        "//engine/fs:disk_bytes",
        "//engine/storage/log:partition_log",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "wal_replay",
    srcs = ["wal_replay.cc"],
    hdrs = ["wal_replay.h"],
    deps = [
        ":parallel_for",
        "//engine/base:status_macros",
        "//engine/storage/directory:data_directory",
        "//engine/storage/log:partition_log",
        "//engine/storage/recovery:set_aside",
        "//engine/storage/wal:wal_reader",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

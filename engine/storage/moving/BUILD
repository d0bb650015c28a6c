load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "future_log",
    srcs = ["future_log.cc"],
    hdrs = ["future_log.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/fs:file_system",
        "//engine/storage/directory:data_directory",
        "//engine/storage/directory:future_name",
        "//engine/storage/directory:partition_metadata",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/log:partition_log",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "old_files",
    srcs = ["old_files.cc"],
    hdrs = ["old_files.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/fs:ballast",
        "//engine/storage/directory:data_directory",
        "//engine/storage/directory:future_name",
        "//engine/storage/directory:topic_partition",
        "//tools/third_party:absl",
    ],
)

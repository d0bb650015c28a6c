load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "journal",
    srcs = ["journal.cc"],
    hdrs = ["journal.h"],
    deps = [
        "//engine/base:fifo",
        "//engine/base:limited_log",
        "//engine/broker/partitions:partition",
        "//engine/concurrent:blocking",
        "//engine/concurrent:continuation",
        "//engine/concurrent:inline_lane",
        "//engine/concurrent:mutex",
        "//engine/fs:ballast",
        "//engine/record:record_batch",
        "//engine/storage/log:append_request",
        "//engine/storage/log:offset",
        "//engine/storage/log:partition_log",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "journal_reader",
    srcs = ["journal_reader.cc"],
    hdrs = ["journal_reader.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/storage/log:offset",
        "//engine/storage/log:partition_log",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "block_reclaimer",
    srcs = ["block_reclaimer.cc"],
    hdrs = ["block_reclaimer.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/concurrent:event_count",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/fs:file_system",
        "//engine/fs:removed_file",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "open_file_cache",
    srcs = ["open_file_cache.cc"],
    hdrs = ["open_file_cache.h"],
    deps = [
        ":block_reclaimer",
        ":open_file_table",
        "//engine/base:io_result",
        "//engine/base:status_macros",
        "//engine/fs:ballast",
        "//engine/fs:disk_watch",
        "//engine/fs:file",
        "//engine/fs:file_error",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "open_file_table",
    srcs = ["open_file_table.cc"],
    hdrs = ["open_file_table.h"],
    deps = [
        "//engine/base:ref_ptr",
        "//engine/base:status_macros",
        "//engine/concurrent:blocking",
        "//engine/concurrent:mutex",
        "//engine/fs:file",
        "//engine/fs:file_error",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "log_segment",
    srcs = ["log_segment.cc"],
    hdrs = ["log_segment.h"],
    deps = [
        ":batch_cursor",
        "//engine/base:limited_log",
        "//engine/base:ref_ptr",
        "//engine/base:status_macros",
        "//engine/concurrent:blocking",
        "//engine/concurrent:mutex",
        "//engine/fs:file",
        "//engine/fs:file_system",
        "//engine/record:record_batch",
        "//engine/storage/direct:file_appender",
        "//engine/storage/direct:tail_window",
        "//engine/storage/index:offset_index",
        "//engine/storage/index:time_index",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "batch_cursor",
    srcs = ["batch_cursor.cc"],
    hdrs = ["batch_cursor.h"],
    deps = [
        "//engine/concurrent:blocking",
        "//engine/fs:file",
        "//engine/record:legacy_message",
        "//engine/record:record_batch",
        "//engine/storage/direct:tail_window",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "spare_files",
    srcs = ["spare_files.cc"],
    hdrs = ["spare_files.h"],
    deps = [
        ":log_segment",
        "//engine/concurrent:counted_continuation",
        "//engine/concurrent:mutex",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "segment_renaming",
    srcs = ["segment_renaming.cc"],
    hdrs = ["segment_renaming.h"],
    deps = [
        ":log_segment",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "log_segments",
    srcs = ["log_segments.cc"],
    hdrs = ["log_segments.h"],
    deps = [
        ":log_segment",
        "//engine/base:working_set",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

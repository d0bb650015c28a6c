load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "log_recovery",
    srcs = ["log_recovery.cc"],
    hdrs = ["log_recovery.h"],
    deps = [
        "//engine/base:crc32c",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/record:legacy_message",
        "//engine/record:record_batch",
        "//engine/storage/direct:padding",
        "//engine/storage/index:leader_epoch_cache",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "segment_tail",
    srcs = ["segment_tail.cc"],
    hdrs = ["segment_tail.h"],
    deps = [
        "//engine/storage/index:time_index",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "set_aside",
    srcs = ["set_aside.cc"],
    hdrs = ["set_aside.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/fs:file_system",
        "//engine/record:legacy_message",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "unsynced_tail",
    srcs = ["unsynced_tail.cc"],
    hdrs = ["unsynced_tail.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/fs:file_system",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "interrupted_compaction",
    srcs = ["interrupted_compaction.cc"],
    hdrs = ["interrupted_compaction.h"],
    deps = [
        ":log_recovery",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/storage/segment:log_segment",
        "//engine/storage/segment:segment_renaming",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "log_summary",
    srcs = ["log_summary.cc"],
    hdrs = ["log_summary.h"],
    deps = [
        "//engine/base:crc32c",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/fs:file_system",
        "//engine/storage/index:index_file",
        "//engine/storage/index:leader_epoch_cache",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "resume_point",
    srcs = ["resume_point.cc"],
    hdrs = ["resume_point.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/storage/index:offset_index",
        "//engine/storage/index:time_index",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "log_loader",
    srcs = ["log_loader.cc"],
    hdrs = ["log_loader.h"],
    deps = [
        ":interrupted_compaction",
        ":log_recovery",
        ":log_summary",
        ":resume_point",
        ":segment_tail",
        ":set_aside",
        ":unsynced_tail",
        "//engine/base:limited_log",
        "//engine/base:status_macros",
        "//engine/fs:file_error",
        "//engine/fs:file_system",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/index:leader_epoch_cache",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segments",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

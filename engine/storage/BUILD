load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/coordinator:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "aborted_transactions",
    srcs = ["aborted_transactions.cc"],
    hdrs = ["aborted_transactions.h"],
    deps = [
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "append_queue",
    hdrs = ["append_queue.h"],
    deps = [":append_request"],
)

gyre_cc_library(
    name = "append_request",
    hdrs = ["append_request.h"],
    deps = [
        "//engine/record:record_batch",
        "//engine/record:validator",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "batch_cursor",
    srcs = ["batch_cursor.cc"],
    hdrs = ["batch_cursor.h"],
    deps = [
        "//engine/fs:file",
        "//engine/record:legacy_message",
        "//engine/record:record_batch",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "data_directory",
    srcs = ["data_directory.cc"],
    hdrs = ["data_directory.h"],
    deps = [
        ":offset_checkpoint",
        ":topic_partition",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "flusher",
    srcs = ["flusher.cc"],
    hdrs = ["flusher.h"],
    deps = [
        "//engine/fs:file",
        "//engine/fs:file_io",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "index_file",
    srcs = ["index_file.cc"],
    hdrs = ["index_file.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/fs:file",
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
        ":log_segment",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "leader_epoch_cache",
    srcs = ["leader_epoch_cache.cc"],
    hdrs = ["leader_epoch_cache.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "log_config",
    hdrs = ["log_config.h"],
)

gyre_cc_library(
    name = "log_manager",
    srcs = ["log_manager.cc"],
    hdrs = ["log_manager.h"],
    deps = [
        ":data_directory",
        ":flusher",
        ":foreign_entry",
        ":log_config",
        ":partition_log",
        ":retired_name",
        ":topic_partition",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/concurrent:continuation",
        "//engine/concurrent:mutex",
        "//engine/fs:file_io",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "log_recovery",
    srcs = ["log_recovery.cc"],
    hdrs = ["log_recovery.h"],
    deps = [
        ":leader_epoch_cache",
        ":log_segment",
        "//engine/base:crc32c",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/record:legacy_message",
        "//engine/record:record_batch",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "log_segment",
    srcs = ["log_segment.cc"],
    hdrs = ["log_segment.h"],
    deps = [
        ":batch_cursor",
        ":offset_index",
        ":time_index",
        "//engine/base:ref_ptr",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/fs:file",
        "//engine/fs:file_error",
        "//engine/fs:file_system",
        "//engine/record:record_batch",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "offset_checkpoint",
    srcs = ["offset_checkpoint.cc"],
    hdrs = ["offset_checkpoint.h"],
    deps = [
        ":topic_partition",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "offset_index",
    srcs = ["offset_index.cc"],
    hdrs = ["offset_index.h"],
    deps = [
        ":index_file",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "partition_log",
    srcs = [
        "partition_log.cc",
        "partition_log_open.cc",
        "partition_log_read.cc",
    ],
    hdrs = ["partition_log.h"],
    deps = [
        ":aborted_transactions",
        ":append_queue",
        ":append_request",
        ":batch_cursor",
        ":flusher",
        ":interrupted_compaction",
        ":leader_epoch_cache",
        ":log_config",
        ":log_recovery",
        ":log_segment",
        ":segment_tail",
        ":set_aside",
        ":topic_partition",
        ":unsynced_tail",
        "//engine/base:clock",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/concurrent:continuation",
        "//engine/concurrent:mutex",
        "//engine/fs:file_error",
        "//engine/fs:file_slice",
        "//engine/fs:file_system",
        "//engine/record:compression",
        "//engine/record:legacy_message",
        "//engine/record:record_scanner",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "retired_name",
    srcs = ["retired_name.cc"],
    hdrs = ["retired_name.h"],
    deps = [
        ":topic_partition",
        "//engine/base:crc32c",
        "//engine/base:uuid",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "segment_tail",
    srcs = ["segment_tail.cc"],
    hdrs = ["segment_tail.h"],
    deps = [
        ":batch_cursor",
        ":log_segment",
        ":time_index",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "set_aside",
    srcs = ["set_aside.cc"],
    hdrs = ["set_aside.h"],
    deps = [
        ":log_segment",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/fs:file_system",
        "//engine/record:legacy_message",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "time_index",
    srcs = ["time_index.cc"],
    hdrs = ["time_index.h"],
    deps = [
        ":index_file",
        "//engine/base:endian",
        "//engine/fs:file",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "topic_partition",
    srcs = ["topic_partition.cc"],
    hdrs = ["topic_partition.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "unsynced_tail",
    srcs = ["unsynced_tail.cc"],
    hdrs = ["unsynced_tail.h"],
    deps = [
        ":batch_cursor",
        ":log_segment",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "foreign_entry",
    srcs = ["foreign_entry.cc"],
    hdrs = ["foreign_entry.h"],
    deps = [
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

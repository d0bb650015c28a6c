load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_library")

package(default_visibility = ["//tests:__subpackages__"])

gyre_cc_binary(
    name = "gyre_log",
    srcs = ["main.cc"],
    visibility = ["//visibility:public"],
    deps = [
        ":console",
        ":session",
        ":target",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/base:version",
        "//engine/broker/config:topic_config",
        "//engine/broker/config:topic_config_keys",
        "//engine/broker/config:topic_settings",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "console",
    srcs = ["console.cc"],
    hdrs = ["console.h"],
    deps = [
        "//engine/base:clock",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "examination",
    srcs = ["examination.cc"],
    hdrs = ["examination.h"],
    deps = [
        ":abort_check",
        ":index_entries",
        ":salvage",
        ":target",
        "//engine/base:status_macros",
        "//engine/broker/controller:snapshot_format",
        "//engine/fs:file_system",
        "//engine/storage/directory:partition_metadata",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/index:leader_epoch_cache",
        "//engine/storage/producers:snapshot_format",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "file_dump",
    srcs = ["file_dump.cc"],
    hdrs = ["file_dump.h"],
    deps = [
        ":console",
        ":file_window",
        ":index_entries",
        ":salvage",
        ":target",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/broker/metadata:metadata_record",
        "//engine/fs:file_system",
        "//engine/record",
        "//engine/record:compression",
        "//engine/record:legacy_message",
        "//engine/record:marker_batch",
        "//engine/record:record_batch",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/producers:snapshot_format",
        "//engine/storage/segment:batch_cursor",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "file_window",
    srcs = ["file_window.cc"],
    hdrs = ["file_window.h"],
    deps = [
        "//engine/fs:file",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "index_entries",
    srcs = ["index_entries.cc"],
    hdrs = ["index_entries.h"],
    deps = [
        ":target",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/record:record_batch",
        "//engine/storage/index:offset_index",
        "//engine/storage/index:time_index",
        "//engine/storage/segment:batch_cursor",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "repair",
    srcs = ["repair.cc"],
    hdrs = ["repair.h"],
    deps = [
        ":examination",
        ":file_window",
        ":target",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/record:batch_builder",
        "//engine/record:marker_batch",
        "//engine/record:record_batch",
        "//engine/storage/recovery:set_aside",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "replay",
    srcs = ["replay.cc"],
    hdrs = ["replay.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/config:properties",
        "//engine/fs:file_io",
        "//engine/fs:file_system",
        "//engine/storage:log_manager",
        "//engine/storage/directory:data_directory",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "salvage",
    srcs = ["salvage.cc"],
    hdrs = ["salvage.h"],
    deps = [
        ":file_window",
        "//engine/base:crc32c",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/record:legacy_message",
        "//engine/record:record_batch",
        "//engine/storage/direct:padding",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "segment_list",
    srcs = ["segment_list.cc"],
    hdrs = ["segment_list.h"],
    deps = [
        ":console",
        ":examination",
        ":target",
        ":topic_configs",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/record:record_batch",
        "//engine/storage/cleaning:cleaning_plan",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "session",
    srcs = [
        "session.cc",
        "session_wal.cc",
    ],
    hdrs = ["session.h"],
    deps = [
        ":console",
        ":examination",
        ":file_dump",
        ":repair",
        ":replay",
        ":segment_list",
        ":target",
        ":topic_configs",
        ":wal_dump",
        ":wal_survey",
        "//engine/base:status_macros",
        "//engine/broker/config:topic_config",
        "//engine/fs:file_system",
        "//engine/storage/directory:data_directory",
        "//engine/storage/recovery:interrupted_compaction",
        "//engine/storage/recovery:set_aside",
        "//engine/storage/wal:wal_format",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "target",
    srcs = ["target.cc"],
    hdrs = ["target.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/storage/directory:foreign_entry",
        "//engine/storage/directory:offset_checkpoint",
        "//engine/storage/directory:partition_inventory",
        "//engine/storage/directory:retired_name",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/segment:log_segment",
        "//engine/storage/wal:wal_format",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "topic_configs",
    srcs = ["topic_configs.cc"],
    hdrs = ["topic_configs.h"],
    deps = [
        ":file_window",
        ":salvage",
        ":target",
        "//engine/base:status_macros",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:topic_config",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:metadata_replayer",
        "//engine/broker/metadata:upgrade_configs",
        "//engine/fs:file_system",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "wal_dump",
    srcs = ["wal_dump.cc"],
    hdrs = ["wal_dump.h"],
    deps = [
        ":console",
        ":file_dump",
        ":file_window",
        ":target",
        ":wal_survey",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/storage/wal:wal_format",
        "//engine/storage/wal:wal_reader",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "wal_survey",
    srcs = ["wal_survey.cc"],
    hdrs = ["wal_survey.h"],
    deps = [
        ":salvage",
        ":target",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/storage/directory:partition_metadata",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/index:leader_epoch_cache",
        "//engine/storage/segment:log_segment",
        "//engine/storage/wal:wal_format",
        "//engine/storage/wal:wal_reader",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "abort_check",
    srcs = ["abort_check.cc"],
    hdrs = ["abort_check.h"],
    deps = [
        ":file_window",
        ":salvage",
        ":target",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/record:marker_batch",
        "//engine/record:record_batch",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

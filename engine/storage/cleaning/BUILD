load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "cleaning_plan",
    srcs = ["cleaning_plan.cc"],
    hdrs = ["cleaning_plan.h"],
    deps = [
        "//engine/record:record_batch",
        "//engine/storage/index:time_index",
        "//engine/storage/log:log_config",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "batch_filter",
    srcs = ["batch_filter.cc"],
    hdrs = ["batch_filter.h"],
    deps = [
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/record:compression",
        "//engine/record:compression_choice",
        "//engine/record:record_batch",
        "//proto/wire:varint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "compaction_filter",
    srcs = ["compaction_filter.cc"],
    hdrs = ["compaction_filter.h"],
    deps = [
        ":batch_filter",
        ":cleaning_plan",
        ":key_map",
        ":segment_reader",
        ":transaction_outcomes",
        "//engine/base:status_macros",
        "//engine/record:legacy_message",
        "//engine/record:record_batch",
        "//engine/storage/log:log_config",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "cleaned_segment",
    srcs = ["cleaned_segment.cc"],
    hdrs = ["cleaned_segment.h"],
    deps = [
        ":segment_reader",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/record:record_batch",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/segment:log_segment",
        "//engine/storage/segment:segment_renaming",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "cleaner_config",
    hdrs = ["cleaner_config.h"],
)

gyre_cc_library(
    name = "cleaner_threads",
    srcs = ["cleaner_threads.cc"],
    hdrs = ["cleaner_threads.h"],
    deps = [
        ":io_throttle",
        ":log_cleaner",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:event_count",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_factory",
        "//engine/concurrent:thread_runner",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "compaction",
    srcs = ["compaction.cc"],
    hdrs = ["compaction.h"],
    deps = [
        ":cleaned_segment",
        ":cleaner_config",
        ":cleaning_plan",
        ":compaction_filter",
        ":key_hash",
        ":key_map",
        ":log_facts",
        ":low_priority",
        ":segment_reader",
        "//engine/base:status_macros",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/log:partition_log",
        "//engine/storage/segment:segment_renaming",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "deleted_files",
    srcs = ["deleted_files.cc"],
    hdrs = ["deleted_files.h"],
    deps = [
        ":cleaner_config",
        ":cleaning_plan",
        ":low_priority",
        "//engine/base:clock",
        "//engine/concurrent:mutex",
        "//engine/fs:file_system",
        "//engine/storage/log:partition_log",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "io_throttle",
    hdrs = ["io_throttle.h"],
)

gyre_cc_library(
    name = "key_hash",
    srcs = ["key_hash.cc"],
    hdrs = ["key_hash.h"],
    deps = [
        "//engine/base:endian",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "key_map",
    srcs = ["key_map.cc"],
    hdrs = ["key_map.h"],
    deps = [
        ":key_hash",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "log_cleaner",
    srcs = [
        "log_cleaner.cc",
        "log_cleaner_reports.cc",
    ],
    hdrs = ["log_cleaner.h"],
    deps = [
        ":cleaner_config",
        ":cleaning_plan",
        ":compaction",
        ":deleted_files",
        ":log_facts",
        ":segment_reader",
        ":transaction_outcomes",
        "//engine/base:clock",
        "//engine/base:limited_log",
        "//engine/base:random",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//engine/storage/log:partition_log",
        "//engine/storage/producers:open_transactions",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "log_facts",
    srcs = ["log_facts.cc"],
    hdrs = ["log_facts.h"],
    deps = [
        ":cleaning_plan",
        "//engine/fs:file_system",
        "//engine/storage/log:partition_log",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "low_priority",
    srcs = ["low_priority.cc"],
    hdrs = ["low_priority.h"],
    deps = [
        ":cleaner_config",
        "//engine/concurrent:thread",
        "//engine/concurrent:thread_priority",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "segment_reader",
    srcs = ["segment_reader.cc"],
    hdrs = ["segment_reader.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/record:legacy_message",
        "//engine/record:record_batch",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transaction_outcomes",
    srcs = ["transaction_outcomes.cc"],
    hdrs = ["transaction_outcomes.h"],
    deps = [
        ":segment_reader",
        "//engine/base:status_macros",
        "//engine/record:marker_batch",
        "//engine/record:record_batch",
        "//engine/storage/segment:log_segment",
        "//tools/third_party:absl",
    ],
)

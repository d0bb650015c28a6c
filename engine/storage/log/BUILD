load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "partition_log",
    srcs = [
        "partition_log.cc",
        "partition_log_append.cc",
        "partition_log_clean.cc",
        "partition_log_epochs.cc",
        "partition_log_move.cc",
        "partition_log_open.cc",
        "partition_log_read.cc",
        "partition_log_replay.cc",
        "partition_log_roll.cc",
        "partition_log_summary.cc",
        "partition_log_sync.cc",
        "partition_log_truncate.cc",
    ],
    hdrs = ["partition_log.h"],
    deps = [
        ":append_ages",
        ":append_queue",
        ":append_request",
        ":durable_offsets",
        ":flusher",
        ":log_checkpoints",
        ":log_config",
        ":log_listener",
        ":roll_rule",
        ":write_path",
        "//engine/base:clock",
        "//engine/base:endian",
        "//engine/base:limited_log",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/base:working_set",
        "//engine/concurrent:blocking",
        "//engine/concurrent:continuation",
        "//engine/concurrent:mutex",
        "//engine/fs:ballast",
        "//engine/fs:file_error",
        "//engine/fs:file_slice",
        "//engine/fs:file_system",
        "//engine/record:batch_walker",
        "//engine/record:compression",
        "//engine/record:legacy_message",
        "//engine/record:marker_batch",
        "//engine/record:record_scanner",
        "//engine/storage/directory:disk_reserve",
        "//engine/storage/directory:partition_metadata",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/index:leader_epoch_cache",
        "//engine/storage/producers:open_transactions",
        "//engine/storage/producers:producer_budget",
        "//engine/storage/producers:producer_state_manager",
        "//engine/storage/recovery:log_loader",
        "//engine/storage/recovery:log_recovery",
        "//engine/storage/recovery:log_summary",
        "//engine/storage/recovery:resume_point",
        "//engine/storage/segment:batch_cursor",
        "//engine/storage/segment:log_segments",
        "//engine/storage/segment:segment_renaming",
        "//engine/storage/segment:spare_files",
        "//engine/storage/wal:wal_client",
        "//engine/storage/wal:wal_format",
        "//engine/storage/wal:write_ahead_log",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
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
        "//engine/record:transaction_marker",
        "//engine/record:validator",
        "//engine/storage/producers:verification_guards",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "flusher",
    srcs = ["flusher.cc"],
    hdrs = ["flusher.h"],
    deps = [
        "//engine/concurrent:atomic_max",
        "//engine/fs:file",
        "//engine/fs:file_io",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "log_checkpoints",
    hdrs = ["log_checkpoints.h"],
    deps = [
        "//engine/storage/directory:topic_partition",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "log_config",
    hdrs = ["log_config.h"],
    deps = [
        "//engine/record:compression_choice",
        "//engine/record:default_limits",
    ],
)

gyre_cc_library(
    name = "log_listener",
    hdrs = ["log_listener.h"],
    deps = [
        "//engine/base:working_set",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "roll_rule",
    srcs = ["roll_rule.cc"],
    hdrs = ["roll_rule.h"],
    deps = [
        ":log_config",
        "//engine/base:random",
        "//engine/record:batch_walker",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "sync_gatherer",
    srcs = ["sync_gatherer.cc"],
    hdrs = ["sync_gatherer.h"],
    deps = [
        ":flusher",
        "//engine/base:clock",
        "//engine/concurrent:mutex",
        "//engine/timer",
        "//engine/timer:timing_wheel",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "write_path",
    srcs = ["write_path.cc"],
    hdrs = ["write_path.h"],
    deps = [
        ":sync_gatherer",
        "//engine/base:clock",
        "//engine/metrics:exposition",
        "//engine/storage/direct:direct_io",
        "//engine/storage/direct:write_config",
        "//engine/timer",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "durable_offsets",
    hdrs = ["durable_offsets.h"],
    deps = [
        "//engine/storage/wal:wal_client",
    ],
)

gyre_cc_library(
    name = "offset",
    hdrs = ["offset.h"],
)

gyre_cc_library(
    name = "append_ages",
    hdrs = ["append_ages.h"],
)

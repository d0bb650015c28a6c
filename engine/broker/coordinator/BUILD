load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "coordinator_memory",
    srcs = ["coordinator_memory.cc"],
    hdrs = ["coordinator_memory.h"],
    deps = [
        ":quoted_for_log",
        "//engine/base:limited_log",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "quoted_for_log",
    hdrs = ["quoted_for_log.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "record_codec",
    hdrs = ["record_codec.h"],
    deps = [
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "coordinator_runtime",
    srcs = ["coordinator_runtime.cc"],
    hdrs = ["coordinator_runtime.h"],
    deps = [
        ":coordinator_shard",
        ":java_string",
        "//engine/base:status_macros",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/partitions:replica_manager",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "coordinator_shard",
    srcs = ["coordinator_shard.cc"],
    hdrs = ["coordinator_shard.h"],
    deps = [
        ":replayer",
        ":shard_operation",
        ":shard_transactions",
        ":shard_writer",
        ":state_machine",
        "//engine/base:clock",
        "//engine/base:fifo",
        "//engine/base:limited_log",
        "//engine/base:status_macros",
        "//engine/broker/journal:journal_reader",
        "//engine/broker/partitions:partition",
        "//engine/concurrent:blocking",
        "//engine/concurrent:continuation",
        "//engine/concurrent:inline_lane",
        "//engine/concurrent:mutex",
        "//engine/concurrent:stall_guard",
        "//engine/record:transaction_marker",
        "//engine/timer",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "java_string",
    srcs = ["java_string.cc"],
    hdrs = ["java_string.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "replayer",
    srcs = ["replayer.cc"],
    hdrs = ["replayer.h"],
    deps = [
        ":state_machine",
        "//engine/record",
        "//engine/record:compression",
        "//engine/record:marker_batch",
        "//engine/record:record_batch",
        "//engine/storage/log:offset",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "shard_operation",
    hdrs = ["shard_operation.h"],
    deps = [
        ":state_machine",
        "//engine/record:transaction_marker",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "shard_transactions",
    srcs = ["shard_transactions.cc"],
    hdrs = ["shard_transactions.h"],
    deps = [
        ":shard_operation",
        ":shard_writer",
        ":state_machine",
        "//engine/base:limited_log",
        "//engine/broker/transactions/channel:transaction_channel",
        "//engine/record:transaction_marker",
        "//engine/storage/log:partition_log",
        "//engine/storage/producers:producer",
        "//engine/storage/producers:producer_state",
        "//engine/storage/producers:verification_guards",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "shard_writer",
    srcs = ["shard_writer.cc"],
    hdrs = ["shard_writer.h"],
    deps = [
        ":state_machine",
        ":unsent_batches",
        "//engine/base:clock",
        "//engine/base:fifo",
        "//engine/base:limited_log",
        "//engine/broker/journal",
        "//engine/broker/partitions:partition",
        "//engine/concurrent:continuation",
        "//engine/concurrent:inline_lane",
        "//engine/concurrent:notify_batch",
        "//engine/record:record_batch",
        "//engine/record:transaction_marker",
        "//engine/storage/log:append_request",
        "//engine/storage/log:log_config",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "state_machine",
    hdrs = ["state_machine.h"],
    deps = [
        "//engine/record:transaction_marker",
        "//engine/storage/log:offset",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "unsent_batches",
    srcs = ["unsent_batches.cc"],
    hdrs = ["unsent_batches.h"],
    deps = [
        "//engine/base:endian",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:marker_batch",
        "//engine/record:record_batch",
        "//engine/record:transaction_marker",
        "//tools/third_party:absl",
    ],
)

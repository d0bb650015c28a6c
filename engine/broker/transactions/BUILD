load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "transaction_coordinator",
    srcs = ["transaction_coordinator.cc"],
    hdrs = ["transaction_coordinator.h"],
    deps = [
        ":transaction_counts",
        ":transaction_messages",
        ":transaction_table",
        "//engine/base:clock",
        "//engine/broker/config:transaction_config",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/broker/coordinator:coordinator_runtime",
        "//engine/broker/coordinator:shard_operation",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/transactions/channel:transaction_channel",
        "//engine/concurrent:continuation",
        "//engine/metrics:exposition",
        "//engine/timer",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transaction_counts",
    srcs = ["transaction_counts.cc"],
    hdrs = ["transaction_counts.h"],
    deps = [
        ":transaction_metadata",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transaction_filter",
    srcs = ["transaction_filter.cc"],
    hdrs = ["transaction_filter.h"],
    deps = [
        ":transaction_metadata",
        "//engine/base:status_macros",
        "//engine/broker/coordinator:quoted_for_log",
        "//proto:transaction_api",
        "//tools/third_party:absl",
        "//tools/third_party:re2",
    ],
)

gyre_cc_library(
    name = "transaction_messages",
    hdrs = ["transaction_messages.h"],
    deps = [
        ":transaction_metadata",
        "//engine/broker/transactions/channel:transaction_channel",
        "//engine/record:transaction_marker",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transaction_metadata",
    srcs = ["transaction_metadata.cc"],
    hdrs = ["transaction_metadata.h"],
    deps = [
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/metadata:topic_name",
        "//engine/record:transaction_marker",
        "//engine/storage/directory:topic_partition",
        "//proto:coordinator_records",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transaction_rules",
    srcs = ["transaction_rules.cc"],
    hdrs = ["transaction_rules.h"],
    deps = [
        ":transaction_messages",
        ":transaction_metadata",
        "//engine/record:transaction_marker",
        "//engine/storage/directory:topic_partition",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "transaction_table",
    srcs = [
        "transaction_table.cc",
        "transaction_table_requests.cc",
    ],
    hdrs = ["transaction_table.h"],
    deps = [
        ":transaction_counts",
        ":transaction_messages",
        ":transaction_metadata",
        ":transaction_rules",
        "//engine/base:limited_log",
        "//engine/broker/config:transaction_config",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/coordinator:state_machine",
        "//engine/broker/transactions/channel:transaction_channel",
        "//engine/record:transaction_marker",
        "//engine/storage/directory:topic_partition",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

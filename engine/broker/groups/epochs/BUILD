load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "epoch_group",
    hdrs = ["epoch_group.h"],
    deps = [
        "//engine/broker/coordinator:state_machine",
        "//engine/broker/groups:group_messages",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "epoch_group_base",
    hdrs = ["epoch_group_base.h"],
    deps = [
        ":epoch_group",
        ":group_record",
        ":noted_state",
        ":rebalance_trigger",
        "//engine/base:limited_log",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/groups:group_context",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_name",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_record",
    hdrs = ["group_record.h"],
    deps = [
        ":epoch_group",
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/coordinator:state_machine",
        "//proto/wire:codec",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "heartbeat",
    srcs = ["heartbeat.cc"],
    hdrs = ["heartbeat.h"],
    deps = [
        ":epoch_group",
        ":group_record",
        "//engine/base:limited_log",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/coordinator:state_machine",
        "//engine/broker/groups:group_messages",
        "//engine/broker/metadata:topic_name",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "member_rules",
    hdrs = ["member_rules.h"],
    deps = [
        ":epoch_group",
        ":heartbeat",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/groups:group_messages",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "noted_state",
    hdrs = ["noted_state.h"],
    deps = [
        ":epoch_group",
        "//engine/broker/groups:group_messages",
    ],
)

gyre_cc_library(
    name = "partition_set",
    hdrs = ["partition_set.h"],
    deps = [
        ":sorted_set",
        "//engine/base:uuid",
    ],
)

gyre_cc_library(
    name = "metadata_hash",
    srcs = ["metadata_hash.cc"],
    hdrs = ["metadata_hash.h"],
    deps = [
        ":tally",
        "//engine/broker/coordinator:java_string",
        "//engine/broker/metadata:metadata_image",
        "//tools/third_party:absl",
        "//tools/third_party:xxhash",
    ],
)

gyre_cc_library(
    name = "rebalance_trigger",
    srcs = ["rebalance_trigger.cc"],
    hdrs = ["rebalance_trigger.h"],
    deps = [
        ":epoch_group",
        ":metadata_hash",
        ":tally",
        "//engine/broker/metadata:metadata_image",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "sorted_set",
    hdrs = ["sorted_set.h"],
)

gyre_cc_library(
    name = "subscription_table",
    srcs = ["subscription_table.cc"],
    hdrs = ["subscription_table.h"],
    deps = [
        ":tally",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "tally",
    hdrs = ["tally.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "described_partitions",
    hdrs = ["described_partitions.h"],
    deps = [
        ":partition_set",
        "//engine/broker/groups:group_messages",
        "//engine/broker/metadata:metadata_image",
    ],
)

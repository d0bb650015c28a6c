load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "classic_group",
    srcs = [
        "classic_group.cc",
        "classic_group_join.cc",
        "classic_group_rebalance.cc",
        "classic_group_views.cc",
    ],
    hdrs = ["classic_group.h"],
    deps = [
        ":group_context",
        ":group_members",
        ":group_messages",
        ":group_records",
        ":log_words",
        "//engine/base:limited_log",
        "//engine/broker/metadata:topic_name",
        "//proto:coordinator_records",
        "//proto:data_messages",
        "//proto:group_api",
        "//proto/wire:codec",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "committed_offset",
    hdrs = ["committed_offset.h"],
    deps = ["//engine/base:uuid"],
)

gyre_cc_library(
    name = "group_context",
    hdrs = ["group_context.h"],
    deps = [
        ":group_counts",
        "//engine/base:random",
        "//engine/broker/config:group_config",
        "//engine/broker/coordinator:state_machine",
        "//engine/broker/groups/epochs:metadata_hash",
        "//engine/broker/metadata:metadata_cache",
    ],
)

gyre_cc_library(
    name = "group_coordinator",
    srcs = ["group_coordinator.cc"],
    hdrs = ["group_coordinator.h"],
    deps = [
        ":group_counts",
        ":group_table",
        "//engine/base:clock",
        "//engine/base:random",
        "//engine/base:uuid",
        "//engine/broker/config:group_config",
        "//engine/broker/coordinator:coordinator_runtime",
        "//engine/broker/groups/share:share_messages",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:replica_manager",
        "//engine/concurrent:continuation",
        "//engine/metrics:exposition",
        "//engine/timer",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_counts",
    srcs = ["group_counts.cc"],
    hdrs = ["group_counts.h"],
    deps = [
        ":group_messages",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_entry",
    srcs = ["group_entry.cc"],
    hdrs = ["group_entry.h"],
    deps = [
        ":classic_group",
        ":group_context",
        ":group_counts",
        ":group_messages",
        ":group_offsets",
        ":group_records",
        ":pending_offsets",
        "//engine/base:limited_log",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/groups/consumer:consumer_group",
        "//engine/broker/groups/consumer:consumer_messages",
        "//engine/broker/groups/share:share_group",
        "//engine/broker/groups/streams:streams_group",
        "//proto:coordinator_records",
        "//proto:group_api",
        "//proto/wire:codec",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "group_members",
    srcs = ["group_members.cc"],
    hdrs = ["group_members.h"],
    deps = [
        ":group_messages",
        "//engine/broker/coordinator:state_machine",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "group_messages",
    hdrs = ["group_messages.h"],
    deps = [
        "//engine/base:uuid",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_offsets",
    srcs = ["group_offsets.cc"],
    hdrs = ["group_offsets.h"],
    deps = [
        ":committed_offset",
        ":group_context",
        ":group_records",
        ":pending_offsets",
        "//engine/base:uuid",
        "//engine/record:transaction_marker",
        "//proto:coordinator_records",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "group_records",
    srcs = ["group_records.cc"],
    hdrs = ["group_records.h"],
    deps = [
        ":committed_offset",
        "//engine/broker/coordinator:record_codec",
        "//proto:coordinator_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_table",
    srcs = [
        "group_table.cc",
        "group_table_epochs.cc",
        "group_table_offsets.cc",
        "group_table_replay.cc",
    ],
    hdrs = ["group_table.h"],
    deps = [
        ":classic_group",
        ":group_context",
        ":group_entry",
        ":group_messages",
        ":group_offsets",
        ":pending_offsets",
        "//engine/base:limited_log",
        "//engine/base:uuid",
        "//engine/broker/coordinator:java_string",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/coordinator:state_machine",
        "//engine/broker/groups/consumer:consumer_group",
        "//engine/broker/groups/consumer:consumer_messages",
        "//engine/broker/groups/epochs:epoch_group",
        "//engine/broker/groups/epochs:heartbeat",
        "//engine/broker/groups/share:share_group",
        "//engine/broker/groups/share:share_messages",
        "//engine/broker/groups/streams:streams_group",
        "//engine/broker/groups/streams:streams_messages",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/share/channel:share_state_channel",
        "//proto:coordinator_records",
        "//proto:group_api",
        "//proto:share_api",
        "//proto:transaction_api",
        "//proto/wire:codec",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "log_words",
    hdrs = ["log_words.h"],
    deps = [
        "//engine/broker/coordinator:quoted_for_log",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "pending_offsets",
    srcs = ["pending_offsets.cc"],
    hdrs = ["pending_offsets.h"],
    deps = [
        ":committed_offset",
        "//engine/broker/coordinator:coordinator_memory",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

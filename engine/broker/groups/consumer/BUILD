load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "classic_bytes",
    srcs = ["classic_bytes.cc"],
    hdrs = ["classic_bytes.h"],
    deps = [
        ":consumer_member",
        ":consumer_records",
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/groups:group_messages",
        "//engine/broker/groups/epochs:partition_set",
        "//engine/broker/metadata:metadata_image",
        "//proto:data_messages",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "consumer_group",
    srcs = [
        "consumer_group.cc",
        "consumer_group_assignment.cc",
        "consumer_group_classic.cc",
        "consumer_group_heartbeat.cc",
        "consumer_group_members.cc",
        "consumer_group_migration.cc",
        "consumer_group_views.cc",
    ],
    hdrs = ["consumer_group.h"],
    deps = [
        ":classic_bytes",
        ":consumer_member",
        ":consumer_messages",
        ":consumer_records",
        ":consumer_state",
        ":reconciliation",
        ":regex_resolver",
        ":regex_scan",
        ":target_assignment",
        "//engine/base:limited_log",
        "//engine/base:uuid",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/groups:group_context",
        "//engine/broker/groups:group_messages",
        "//engine/broker/groups:log_words",
        "//engine/broker/groups/assignors",
        "//engine/broker/groups/epochs:described_partitions",
        "//engine/broker/groups/epochs:epoch_group_base",
        "//engine/broker/groups/epochs:group_record",
        "//engine/broker/groups/epochs:heartbeat",
        "//engine/broker/groups/epochs:member_rules",
        "//engine/broker/metadata:group_configs",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_name",
        "//proto:group_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "consumer_member",
    hdrs = ["consumer_member.h"],
    deps = [
        "//engine/broker/groups:group_messages",
        "//engine/broker/groups/epochs:epoch_group",
        "//engine/broker/groups/epochs:partition_set",
        "//engine/broker/groups/epochs:subscription_table",
    ],
)

gyre_cc_library(
    name = "consumer_messages",
    hdrs = ["consumer_messages.h"],
    deps = [
        "//engine/broker/groups/epochs:heartbeat",
        "//proto:group_api",
    ],
)

gyre_cc_library(
    name = "consumer_records",
    srcs = ["consumer_records.cc"],
    hdrs = ["consumer_records.h"],
    deps = [
        ":consumer_member",
        "//engine/broker/groups/epochs:group_record",
        "//engine/broker/groups/epochs:partition_set",
        "//engine/broker/groups/epochs:subscription_table",
        "//proto:coordinator_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "consumer_state",
    srcs = ["consumer_state.cc"],
    hdrs = ["consumer_state.h"],
    deps = [
        ":consumer_member",
        ":consumer_records",
        "//engine/broker/groups/epochs:epoch_group",
        "//engine/broker/groups/epochs:group_record",
        "//engine/broker/groups/epochs:partition_set",
        "//engine/broker/groups/epochs:subscription_table",
        "//engine/broker/groups/epochs:tally",
        "//proto:coordinator_records",
        "//proto/wire:codec",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "reconciliation",
    srcs = ["reconciliation.cc"],
    hdrs = ["reconciliation.h"],
    deps = [
        ":consumer_member",
        "//engine/base:uuid",
        "//engine/broker/groups/epochs:partition_set",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "regex_resolver",
    srcs = ["regex_resolver.cc"],
    hdrs = ["regex_resolver.h"],
    deps = [
        ":regex_scan",
        "//engine/broker/groups:group_context",
        "//engine/broker/groups/epochs:subscription_table",
        "//engine/broker/metadata:metadata_image",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "regex_scan",
    srcs = ["regex_scan.cc"],
    hdrs = ["regex_scan.h"],
    deps = [
        "//engine/base:limited_log",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/groups/epochs:subscription_table",
        "//engine/broker/metadata:metadata_image",
        "//tools/third_party:absl",
        "//tools/third_party:re2",
    ],
)

gyre_cc_library(
    name = "target_assignment",
    srcs = ["target_assignment.cc"],
    hdrs = ["target_assignment.h"],
    deps = [
        ":consumer_state",
        "//engine/broker/config:group_config",
        "//engine/broker/groups/assignors",
        "//engine/broker/groups/assignors:assignor",
        "//engine/broker/groups/epochs:partition_set",
        "//engine/broker/groups/epochs:tally",
        "//engine/broker/metadata:metadata_image",
    ],
)

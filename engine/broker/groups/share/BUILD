load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "share_group",
    srcs = [
        "share_group.cc",
        "share_group_heartbeat.cc",
        "share_group_state.cc",
    ],
    hdrs = ["share_group.h"],
    deps = [
        ":share_messages",
        ":share_records",
        ":share_topics",
        ":simple_assignor",
        ":stored_share_group",
        "//engine/base:uuid",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/groups:group_context",
        "//engine/broker/groups:group_messages",
        "//engine/broker/groups:log_words",
        "//engine/broker/groups/epochs:described_partitions",
        "//engine/broker/groups/epochs:epoch_group",
        "//engine/broker/groups/epochs:epoch_group_base",
        "//engine/broker/groups/epochs:heartbeat",
        "//engine/broker/groups/epochs:member_rules",
        "//engine/broker/groups/epochs:partition_set",
        "//engine/broker/metadata:group_configs",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/share/channel:share_state_channel",
        "//engine/broker/share/state:share_state",
        "//engine/broker/share/state:share_state_messages",
        "//proto:share_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "share_messages",
    hdrs = ["share_messages.h"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/groups/epochs:heartbeat",
        "//proto:share_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_records",
    srcs = ["share_records.cc"],
    hdrs = ["share_records.h"],
    deps = [
        ":share_topics",
        "//engine/broker/groups/epochs:epoch_group",
        "//engine/broker/groups/epochs:group_record",
        "//engine/broker/groups/epochs:partition_set",
        "//proto:coordinator_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_topics",
    srcs = ["share_topics.cc"],
    hdrs = ["share_topics.h"],
    deps = [
        "//engine/base:uuid",
        "//proto:coordinator_records",
    ],
)

gyre_cc_library(
    name = "simple_assignor",
    srcs = ["simple_assignor.cc"],
    hdrs = ["simple_assignor.h"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/groups/epochs:partition_set",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "stored_share_group",
    srcs = ["stored_share_group.cc"],
    hdrs = ["stored_share_group.h"],
    deps = [
        ":share_records",
        ":share_topics",
        "//engine/broker/groups/epochs:epoch_group",
        "//engine/broker/groups/epochs:group_record",
        "//engine/broker/groups/epochs:partition_set",
        "//engine/broker/groups/epochs:subscription_table",
        "//proto:coordinator_records",
        "//proto/wire:codec",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

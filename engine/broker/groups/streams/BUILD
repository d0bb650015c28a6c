load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "streams_group",
    srcs = [
        "streams_group.cc",
        "streams_group_assignment.cc",
        "streams_group_heartbeat.cc",
        "streams_group_views.cc",
    ],
    hdrs = ["streams_group.h"],
    deps = [
        ":streams_member",
        ":streams_messages",
        ":streams_records",
        ":streams_state",
        ":task_reconciliation",
        ":task_set",
        "//engine/base:limited_log",
        "//engine/base:uuid",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/groups:group_context",
        "//engine/broker/groups:group_messages",
        "//engine/broker/groups:log_words",
        "//engine/broker/groups/epochs:epoch_group",
        "//engine/broker/groups/epochs:epoch_group_base",
        "//engine/broker/groups/epochs:group_record",
        "//engine/broker/groups/epochs:heartbeat",
        "//engine/broker/groups/epochs:member_rules",
        "//engine/broker/groups/streams/topology:resolved_topology",
        "//engine/broker/groups/streams/topology:sticky_assignor",
        "//engine/broker/metadata:group_configs",
        "//engine/broker/metadata:metadata_image",
        "//proto:group_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "streams_member",
    hdrs = ["streams_member.h"],
    deps = [
        ":task_set",
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/groups/epochs:epoch_group",
        "//proto:coordinator_records",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "streams_messages",
    hdrs = ["streams_messages.h"],
    deps = [
        ":task_set",
        "//engine/broker/controller:provisioner",
        "//proto:group_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "streams_records",
    srcs = ["streams_records.cc"],
    hdrs = ["streams_records.h"],
    deps = [
        ":streams_member",
        ":task_set",
        "//engine/broker/groups/epochs:group_record",
        "//engine/broker/groups/streams/topology",
        "//proto:coordinator_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "streams_state",
    srcs = ["streams_state.cc"],
    hdrs = ["streams_state.h"],
    deps = [
        ":streams_member",
        ":streams_records",
        ":task_set",
        "//engine/broker/groups/epochs:epoch_group",
        "//engine/broker/groups/epochs:group_record",
        "//engine/broker/groups/epochs:tally",
        "//engine/broker/groups/streams/topology",
        "//proto:coordinator_records",
        "//proto/wire:codec",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "task_reconciliation",
    srcs = ["task_reconciliation.cc"],
    hdrs = ["task_reconciliation.h"],
    deps = [
        ":streams_member",
        ":task_set",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "task_set",
    hdrs = ["task_set.h"],
    deps = [
        "//engine/broker/groups/epochs:sorted_set",
        "//engine/broker/groups/streams/topology:task",
    ],
)

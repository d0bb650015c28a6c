load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "share_state",
    hdrs = ["share_state.h"],
    deps = ["//engine/base:uuid"],
)

gyre_cc_library(
    name = "share_state_messages",
    hdrs = ["share_state_messages.h"],
    deps = [
        ":share_state",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "state_fields",
    hdrs = ["state_fields.h"],
    deps = [":share_state"],
)

gyre_cc_library(
    name = "state_merge",
    srcs = ["state_merge.cc"],
    hdrs = ["state_merge.h"],
    deps = [
        ":share_state",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_records",
    srcs = ["share_records.cc"],
    hdrs = ["share_records.h"],
    deps = [
        ":share_state",
        ":state_fields",
        "//engine/broker/coordinator:record_codec",
        "//proto:coordinator_records",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_state_table",
    srcs = ["share_state_table.cc"],
    hdrs = ["share_state_table.h"],
    deps = [
        ":share_records",
        ":share_state",
        ":share_state_messages",
        ":state_merge",
        "//engine/base:limited_log",
        "//engine/base:uuid",
        "//engine/broker/config:group_config",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/coordinator:state_machine",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "share_coordinator",
    srcs = ["share_coordinator.cc"],
    hdrs = ["share_coordinator.h"],
    deps = [
        ":share_state_messages",
        ":share_state_table",
        "//engine/base:clock",
        "//engine/base:uuid",
        "//engine/broker/config:group_config",
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/broker/coordinator:coordinator_runtime",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:replica_manager",
        "//engine/concurrent:continuation",
        "//engine/metrics:exposition",
        "//engine/timer",
        "//proto/wire:error_code",
    ],
)

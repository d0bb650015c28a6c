load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "key_count",
    hdrs = ["key_count.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "state_calls",
    srcs = ["state_calls.cc"],
    hdrs = ["state_calls.h"],
    deps = [
        ":key_count",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/security/acl",
        "//engine/broker/share/state:share_coordinator",
        "//engine/broker/share/state:share_state_messages",
        "//engine/broker/share/state:state_fields",
        "//proto:share_api",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "share_state_apis",
    hdrs = ["share_state_apis.h"],
    deps = [
        ":change_share_offsets",
        ":describe_share_offsets",
        ":state_calls",
        "//engine/broker/api:served_api",
    ],
)

gyre_cc_library(
    name = "change_share_offsets",
    srcs = ["change_share_offsets.cc"],
    hdrs = ["change_share_offsets.h"],
    deps = [
        ":key_count",
        "//engine/base:uuid",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/groups/share:share_messages",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/security/acl",
        "//proto:share_api",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "describe_share_offsets",
    srcs = ["describe_share_offsets.cc"],
    hdrs = ["describe_share_offsets.h"],
    deps = [
        ":key_count",
        "//engine/base:uuid",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/config:broker_config",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//engine/broker/share/channel:share_peers",
        "//engine/broker/share/channel:share_state_channel",
        "//engine/broker/share/state:share_coordinator",
        "//proto:share_api",
        "//proto/wire:error_code",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "find_coordinator",
    srcs = ["find_coordinator.cc"],
    hdrs = ["find_coordinator.h"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/config:broker_config",
        "//engine/broker/controller:internal_topics",
        "//engine/broker/controller:provisioner",
        "//engine/broker/coordinator:coordinator_runtime",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/metadata:listener_brokers",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/security/acl",
        "//engine/broker/share/state:share_coordinator",
        "//engine/broker/transactions:transaction_coordinator",
        "//proto:find_coordinator",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_apis",
    hdrs = ["group_apis.h"],
    deps = [
        ":administration",
        ":consumer_groups",
        ":find_coordinator",
        ":membership",
        ":offset_fetch",
        ":offsets",
        ":share_groups",
        ":streams_groups",
        "//engine/broker/api:served_api",
    ],
)

gyre_cc_library(
    name = "administration",
    srcs = ["administration.cc"],
    hdrs = ["administration.h"],
    deps = [
        ":group_call",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/coordinator:shard_operation",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/groups:group_messages",
        "//engine/broker/groups/share:share_messages",
        "//engine/broker/security/acl",
        "//proto:group_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "consumer_groups",
    srcs = ["consumer_groups.cc"],
    hdrs = ["consumer_groups.h"],
    deps = [
        ":epoch_calls",
        "//engine/base:limited_log",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/config:broker_config",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/groups:group_messages",
        "//engine/broker/groups/consumer:consumer_group",
        "//engine/broker/groups/consumer:consumer_messages",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//proto:group_api",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "group_call",
    hdrs = ["group_call.h"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/security/acl",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "membership",
    srcs = ["membership.cc"],
    hdrs = ["membership.h"],
    deps = [
        ":group_call",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/groups:group_messages",
        "//engine/broker/security/acl",
        "//proto:group_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "offset_fetch",
    srcs = ["offset_fetch.cc"],
    hdrs = ["offset_fetch.h"],
    deps = [
        ":group_call",
        "//engine/base:uuid",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/groups:group_offsets",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/security/acl",
        "//proto:group_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "offsets",
    srcs = ["offsets.cc"],
    hdrs = ["offsets.h"],
    deps = [
        ":group_call",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/coordinator:shard_operation",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/security/acl",
        "//engine/record:transaction_marker",
        "//proto:group_api",
        "//proto:transaction_api",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "streams_groups",
    srcs = ["streams_groups.cc"],
    hdrs = ["streams_groups.h"],
    deps = [
        ":epoch_calls",
        ":group_call",
        ":topology_topics",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/groups/epochs:heartbeat",
        "//engine/broker/groups/streams:streams_group",
        "//engine/broker/groups/streams:streams_messages",
        "//engine/broker/groups/streams/topology",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/security/acl",
        "//proto:group_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "topology_topics",
    srcs = ["topology_topics.cc"],
    hdrs = ["topology_topics.h"],
    deps = [
        "//engine/base:clock",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:creation_attempts",
        "//engine/broker/controller:planned_batch",
        "//engine/broker/controller:provisioner",
        "//engine/broker/controller:requester",
        "//engine/broker/security/acl",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "epoch_calls",
    srcs = ["epoch_calls.cc"],
    hdrs = ["epoch_calls.h"],
    deps = [
        ":group_call",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/groups:group_messages",
        "//engine/broker/groups/epochs:heartbeat",
        "//engine/broker/security/acl",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_groups",
    srcs = ["share_groups.cc"],
    hdrs = ["share_groups.h"],
    deps = [
        ":epoch_calls",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/coordinator:java_string",
        "//engine/broker/groups:group_messages",
        "//engine/broker/groups/epochs:heartbeat",
        "//engine/broker/groups/share:share_group",
        "//engine/broker/groups/share:share_messages",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//proto:share_api",
        "//proto/wire:error_code",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "share_acknowledge",
    srcs = ["share_acknowledge.cc"],
    hdrs = ["share_acknowledge.h"],
    deps = [
        ":share_call",
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/share/leader:share_leader",
        "//proto:share_api",
    ],
)

gyre_cc_library(
    name = "share_apis",
    hdrs = ["share_apis.h"],
    deps = [
        ":share_acknowledge",
        ":share_fetch",
        "//engine/broker/api:served_api",
    ],
)

gyre_cc_library(
    name = "share_call",
    srcs = ["share_call.cc"],
    hdrs = ["share_call.h"],
    deps = [
        "//engine/base:ref_ptr",
        "//engine/base:uuid",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/handlers/records:leader_hints",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//engine/broker/share/leader:loaded_share_partition",
        "//engine/broker/share/leader:share_leader",
        "//engine/broker/share/leader:share_sessions",
        "//engine/broker/share/partition:share_partition_messages",
        "//engine/concurrent:counted_continuation",
        "//engine/concurrent:notify_batch",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_fetch",
    srcs = ["share_fetch.cc"],
    hdrs = ["share_fetch.h"],
    deps = [
        ":share_call",
        ":share_fetch_operation",
        "//engine/base:clock",
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/config:broker_config",
        "//engine/broker/quotas:quota_ticket",
        "//engine/broker/share/leader:share_leader",
        "//proto:share_api",
    ],
)

gyre_cc_library(
    name = "share_fetch_operation",
    srcs = ["share_fetch_operation.cc"],
    hdrs = ["share_fetch_operation.h"],
    deps = [
        ":share_call",
        "//engine/base:clock",
        "//engine/base:ref_ptr",
        "//engine/broker/handlers/records:cold_read_limit",
        "//engine/broker/handlers/records:outgoing_records",
        "//engine/broker/metrics:broker_metrics",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/share/leader:loaded_share_partition",
        "//engine/broker/share/leader:share_leader",
        "//engine/broker/share/leader:share_watches",
        "//engine/broker/share/partition:share_partition_messages",
        "//engine/concurrent:blocking",
        "//engine/concurrent:counted_continuation",
        "//engine/network/request:network_send",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/storage:preload",
        "//proto:share_api",
        "//tools/third_party:absl",
    ],
)

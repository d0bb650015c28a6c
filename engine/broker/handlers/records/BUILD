load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "fetch",
    srcs = ["fetch.cc"],
    hdrs = ["fetch.h"],
    deps = [
        ":fetch_operation",
        ":follower_fetch",
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/config:broker_config",
        "//engine/broker/fetch_sessions:fetch_session",
        "//engine/broker/fetch_sessions:fetch_session_cache",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/quotas:quota_ticket",
        "//engine/broker/security/acl",
        "//engine/broker/security/acl:authorizer",
        "//proto:fetch",
    ],
)

gyre_cc_library(
    name = "fetch_operation",
    srcs = [
        "fetch_operation.cc",
        "fetch_operation_follower.cc",
    ],
    hdrs = ["fetch_operation.h"],
    deps = [
        ":cold_read_limit",
        ":follower_fetch",
        ":leader_hints",
        ":outgoing_records",
        "//engine/base:prefetch_list",
        "//engine/base:uuid",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/config:broker_config",
        "//engine/broker/fetch_sessions:fetch_session",
        "//engine/broker/fetch_sessions:fetch_session_cache",
        "//engine/broker/leader:nearest_replica",
        "//engine/broker/leader:replication_throttle",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metrics:broker_metrics",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:partition_watch",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//engine/concurrent:blocking",
        "//engine/concurrent:notify_batch",
        "//engine/fs:file_slice",
        "//engine/network/request:network_send",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/storage:preload",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/log:offset",
        "//engine/storage/log:partition_log",
        "//proto:fetch",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "outgoing_records",
    srcs = ["outgoing_records.cc"],
    hdrs = ["outgoing_records.h"],
    deps = [
        "//engine/base:limited_log",
        "//engine/concurrent:blocking",
        "//engine/fs:file_slice",
        "//engine/memory:buffer",
        "//engine/network/request:network_send",
        "//engine/storage/direct:tail_window",
        "//proto/wire:records_view",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "expanded_batches",
    srcs = ["expanded_batches.cc"],
    hdrs = ["expanded_batches.h"],
    deps = [
        "//engine/record:compression",
        "//engine/record:record_batch",
        "//engine/record:validator",
        "//proto:produce",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "produce",
    srcs = ["produce.cc"],
    hdrs = ["produce.h"],
    deps = [
        ":expanded_batches",
        ":produce_operation",
        ":transactional_appends",
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/security/acl",
        "//engine/record:legacy_message",
        "//engine/record:record_batch",
        "//engine/record:transaction_marker",
        "//proto:produce",
    ],
)

gyre_cc_library(
    name = "produce_operation",
    srcs = ["produce_operation.cc"],
    hdrs = ["produce_operation.h"],
    deps = [
        ":expanded_batches",
        ":leader_hints",
        ":outgoing_records",
        ":transactional_appends",
        "//engine/base:prefetch_list",
        "//engine/base:ref_ptr",
        "//engine/base:uuid",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:internal_topics",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/metrics:broker_metrics",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:partition_watch",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//engine/concurrent:notify_batch",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/storage:planned_appends",
        "//engine/storage/log:append_request",
        "//proto:produce",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "record_apis",
    hdrs = ["record_apis.h"],
    deps = [
        ":fetch",
        ":produce",
        "//engine/broker/api:served_api",
    ],
)

gyre_cc_library(
    name = "inline_produces",
    srcs = ["inline_produces.cc"],
    hdrs = ["inline_produces.h"],
    deps = [
        ":produce_operation",
        "//engine/base:uuid",
        "//engine/concurrent:stall_guard",
        "//engine/record:compression",
        "//engine/record:gzip_member",
        "//engine/record:record_batch",
        "//engine/storage/log:append_request",
        "//proto:frame",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "inline_fetches",
    srcs = ["inline_fetches.cc"],
    hdrs = ["inline_fetches.h"],
    deps = [
        ":fetch_operation",
        "//engine/broker/fetch_sessions:fetch_session",
        "//engine/network/request:session",
        "//proto:frame",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "produce_order",
    srcs = ["produce_order.cc"],
    hdrs = ["produce_order.h"],
    deps = [
        "//engine/base:limits",
        "//engine/base:uuid",
        "//engine/concurrent:mutex",
        "//engine/purgatory:delayed_operation_purgatory",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "transactional_appends",
    srcs = ["transactional_appends.cc"],
    hdrs = ["transactional_appends.h"],
    deps = [
        ":produce_order",
        "//engine/base:limited_log",
        "//engine/base:prefetch_list",
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/transactions/channel:transaction_channel",
        "//engine/concurrent:blocking",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/record:codec_memory",
        "//engine/record:transaction_marker",
        "//engine/storage/log:append_request",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "follower_fetch",
    srcs = ["follower_fetch.cc"],
    hdrs = ["follower_fetch.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/broker/api:broker_services",
        "//engine/broker/leader:replication_throttle",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/partitions:follower_counts",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/partitions:replica_state",
        "//engine/storage/log:offset",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "leader_hints",
    srcs = ["leader_hints.cc"],
    hdrs = ["leader_hints.h"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/metadata:listener_brokers",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "cold_read_limit",
    hdrs = ["cold_read_limit.h"],
    deps = ["//engine/fs:disk_bytes"],
)

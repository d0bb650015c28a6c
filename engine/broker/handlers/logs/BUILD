load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "list_offsets",
    srcs = ["list_offsets.cc"],
    hdrs = ["list_offsets.h"],
    deps = [
        ":gathered_records",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//engine/storage:preload",
        "//proto:list_offsets",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "log_apis",
    hdrs = ["log_apis.h"],
    deps = [
        ":alter_replica_log_dirs",
        ":delete_records",
        ":describe_log_dirs",
        ":describe_producers",
        ":list_offsets",
        ":offset_for_leader_epoch",
        ":write_txn_markers",
        "//engine/broker/api:served_api",
    ],
)

gyre_cc_library(
    name = "delete_records",
    srcs = ["delete_records.cc"],
    hdrs = ["delete_records.h"],
    deps = [
        ":gathered_records",
        "//engine/base:limited_log",
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/storage:parallel_for",
        "//proto:admin_api",
    ],
)

gyre_cc_library(
    name = "describe_log_dirs",
    srcs = ["describe_log_dirs.cc"],
    hdrs = ["describe_log_dirs.h"],
    deps = [
        ":listed_directories",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/directories:replica_mover",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//engine/fs:file_system",
        "//proto:admin_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "offset_for_leader_epoch",
    srcs = ["offset_for_leader_epoch.cc"],
    hdrs = ["offset_for_leader_epoch.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//proto:admin_api",
    ],
)

gyre_cc_library(
    name = "gathered_records",
    hdrs = ["gathered_records.h"],
    deps = [
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/record:codec_memory",
    ],
)

gyre_cc_library(
    name = "write_txn_markers",
    srcs = ["write_txn_markers.cc"],
    hdrs = ["write_txn_markers.h"],
    deps = [
        "//engine/base:limited_log",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/security/acl",
        "//engine/broker/transactions/channel:transaction_channel",
        "//engine/record:transaction_marker",
        "//proto:transaction_api",
    ],
)

gyre_cc_library(
    name = "describe_producers",
    srcs = ["describe_producers.cc"],
    hdrs = ["describe_producers.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//engine/storage/producers:producer_state",
        "//proto:transaction_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "alter_replica_log_dirs",
    srcs = ["alter_replica_log_dirs.cc"],
    hdrs = ["alter_replica_log_dirs.h"],
    deps = [
        ":listed_directories",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/directories:replica_mover",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/security/acl",
        "//engine/storage/directory:future_name",
        "//proto:admin_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "listed_directories",
    srcs = ["listed_directories.cc"],
    hdrs = ["listed_directories.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/directories:directory_rules",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/partitions:replica_manager",
        "//engine/storage:log_manager",
        "//engine/storage/directory:data_directory",
        "//tools/third_party:absl",
    ],
)

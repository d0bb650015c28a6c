load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "add_to_transaction",
    srcs = ["add_to_transaction.cc"],
    hdrs = ["add_to_transaction.h"],
    deps = [
        ":fenced_error",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/config:broker_config",
        "//engine/broker/coordinator:java_string",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/security/acl",
        "//engine/broker/transactions:transaction_coordinator",
        "//engine/broker/transactions:transaction_messages",
        "//engine/record:transaction_marker",
        "//proto:transaction_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "end_txn",
    srcs = ["end_txn.cc"],
    hdrs = ["end_txn.h"],
    deps = [
        ":fenced_error",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:provisioner",
        "//engine/broker/transactions:transaction_coordinator",
        "//engine/broker/transactions:transaction_messages",
        "//engine/broker/transactions:transaction_metadata",
        "//engine/record:transaction_marker",
        "//proto:transaction_api",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "fenced_error",
    hdrs = ["fenced_error.h"],
    deps = [
        "//proto/wire:api_key",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "init_producer_id",
    srcs = ["init_producer_id.cc"],
    hdrs = ["init_producer_id.h"],
    deps = [
        ":fenced_error",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:provisioner",
        "//engine/broker/transactions:transaction_coordinator",
        "//engine/broker/transactions:transaction_messages",
        "//proto:init_producer_id",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "inspection",
    srcs = ["inspection.cc"],
    hdrs = ["inspection.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:limited_log",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/coordinator:coordinator_runtime",
        "//engine/broker/coordinator:shard_operation",
        "//engine/broker/security/acl",
        "//engine/broker/transactions:transaction_coordinator",
        "//engine/broker/transactions:transaction_filter",
        "//engine/broker/transactions:transaction_metadata",
        "//engine/broker/transactions:transaction_table",
        "//engine/storage/directory:topic_partition",
        "//proto:transaction_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transaction_apis",
    hdrs = ["transaction_apis.h"],
    deps = [
        ":add_to_transaction",
        ":end_txn",
        ":init_producer_id",
        ":inspection",
        "//engine/broker/api:served_api",
    ],
)

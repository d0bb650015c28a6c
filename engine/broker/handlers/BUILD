load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "api_versions",
    srcs = ["api_versions.cc"],
    hdrs = ["api_versions.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:served_apis",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//proto:api_versions",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "create_topics",
    srcs = ["create_topics.cc"],
    hdrs = ["create_topics.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/metadata:topic_name",
        "//proto:create_topics",
    ],
)

gyre_cc_library(
    name = "delete_topics",
    srcs = ["delete_topics.cc"],
    hdrs = ["delete_topics.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/controller:metadata_controller",
        "//proto:delete_topics",
    ],
)

gyre_cc_library(
    name = "describe_cluster",
    srcs = ["describe_cluster.cc"],
    hdrs = ["describe_cluster.h"],
    deps = [
        "//engine/broker/api:authorized_operations",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/config:broker_config",
        "//proto:describe_cluster",
    ],
)

gyre_cc_library(
    name = "fetch",
    srcs = ["fetch.cc"],
    hdrs = ["fetch.h"],
    deps = [
        ":fetch_operation",
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//proto:fetch",
    ],
)

gyre_cc_library(
    name = "find_coordinator",
    srcs = ["find_coordinator.cc"],
    hdrs = ["find_coordinator.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//proto:find_coordinator",
    ],
)

gyre_cc_library(
    name = "list_offsets",
    srcs = ["list_offsets.cc"],
    hdrs = ["list_offsets.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/partitions:replica_manager",
        "//engine/record:record_batch",
        "//proto:list_offsets",
    ],
)

gyre_cc_library(
    name = "metadata",
    srcs = ["metadata.cc"],
    hdrs = ["metadata.h"],
    deps = [
        "//engine/broker/api:authorized_operations",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/config:broker_config",
        "//engine/broker/controller:internal_topics",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:replica_manager",
        "//proto:metadata",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "produce",
    srcs = ["produce.cc"],
    hdrs = ["produce.h"],
    deps = [
        ":produce_operation",
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/record:record_batch",
        "//proto:produce",
    ],
)

gyre_cc_library(
    name = "apis",
    srcs = ["apis.cc"],
    hdrs = ["apis.h"],
    deps = [
        ":api_versions",
        ":create_topics",
        ":delete_topics",
        ":describe_cluster",
        ":fetch",
        ":find_coordinator",
        ":list_offsets",
        ":metadata",
        ":produce",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:served_apis",
        "//engine/broker/metrics:broker_metrics",
        "//engine/network/request:request_handler",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "produce_operation",
    srcs = ["produce_operation.cc"],
    hdrs = ["produce_operation.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/controller:internal_topics",
        "//engine/broker/metrics:broker_metrics",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/storage/log:append_request",
        "//proto:produce",
    ],
)

gyre_cc_library(
    name = "fetch_operation",
    srcs = ["fetch_operation.cc"],
    hdrs = ["fetch_operation.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/config:broker_config",
        "//engine/broker/metrics:broker_metrics",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/fs:file_slice",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/log:partition_log",
        "//proto:fetch",
    ],
)

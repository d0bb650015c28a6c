load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "api_versions",
    srcs = ["api_versions.cc"],
    hdrs = ["api_versions.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:served_api",
        "//engine/broker/config:broker_config",
        "//engine/broker/forwarding:forwarder",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//proto:api_versions",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "cluster_apis",
    hdrs = ["cluster_apis.h"],
    deps = [
        ":api_versions",
        ":describe_cluster",
        ":describe_quorum",
        ":describe_topic_partitions",
        ":elect_leaders",
        ":metadata",
        ":reassignments",
        ":update_features",
        "//engine/broker/api:served_api",
    ],
)

gyre_cc_library(
    name = "describe_cluster",
    srcs = ["describe_cluster.cc"],
    hdrs = ["describe_cluster.h"],
    deps = [
        ":partition_answers",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/config:broker_config",
        "//engine/broker/metadata:listener_brokers",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/security/acl",
        "//proto:describe_cluster",
        "//proto/wire:endpoint_type",
    ],
)

gyre_cc_library(
    name = "metadata",
    srcs = ["metadata.cc"],
    hdrs = ["metadata.h"],
    deps = [
        ":partition_answers",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/config:broker_config",
        "//engine/broker/controller:internal_topics",
        "//engine/broker/controller:provisioner",
        "//engine/broker/controller:requester",
        "//engine/broker/metadata:listener_brokers",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/security/acl",
        "//proto:metadata",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "describe_quorum",
    srcs = ["describe_quorum.cc"],
    hdrs = ["describe_quorum.h"],
    deps = [
        ":partition_answers",
        "//engine/base:clock",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/config:broker_config",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/security/acl",
        "//proto:controller_api",
    ],
)

gyre_cc_library(
    name = "describe_topic_partitions",
    srcs = ["describe_topic_partitions.cc"],
    hdrs = ["describe_topic_partitions.h"],
    deps = [
        ":partition_answers",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/metadata:listener_brokers",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/security/acl",
        "//proto:admin_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "elect_leaders",
    srcs = ["elect_leaders.cc"],
    hdrs = ["elect_leaders.h"],
    deps = [
        ":partition_answers",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/security/acl",
        "//proto:admin_api",
    ],
)

gyre_cc_library(
    name = "partition_answers",
    hdrs = ["partition_answers.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/config:broker_config",
        "//engine/broker/metadata:listener_brokers",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/partitions:replica_manager",
    ],
)

gyre_cc_library(
    name = "reassignments",
    srcs = ["reassignments.cc"],
    hdrs = ["reassignments.h"],
    deps = [
        ":partition_answers",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/security/acl",
        "//proto:admin_api",
    ],
)

gyre_cc_library(
    name = "update_features",
    srcs = ["update_features.cc"],
    hdrs = ["update_features.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/security/acl",
        "//proto:controller_api",
        "//proto/wire:error_code",
        "//tools/third_party:glog",
    ],
)

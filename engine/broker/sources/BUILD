load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "metadata_source",
    hdrs = ["metadata_source.h"],
    deps = [
        "//engine/base:random",
        "//engine/base:uuid",
        "//engine/broker:broker_options",
        "//engine/broker/api:broker_services",
        "//engine/broker/config:broker_config",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/publisher:metadata_publisher",
        "//engine/metrics:exposition",
        "//engine/storage/directory:directory_set",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "single_node",
    srcs = ["single_node.cc"],
    hdrs = ["single_node.h"],
    deps = [
        ":metadata_source",
        "//engine/base:status_macros",
        "//engine/broker/controller:metadata_store",
        "//engine/broker/metadata:metadata_log",
        "//engine/broker/security/sasl:authenticator",
        "//engine/storage:log_manager",
        "//engine/storage/log:partition_log",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "cluster_member",
    srcs = ["cluster_member.cc"],
    hdrs = ["cluster_member.h"],
    deps = [
        ":member_health",
        ":metadata_source",
        "//engine/base:uuid",
        "//engine/broker/controller:topic_planner",
        "//engine/broker/directories:directory_assigner",
        "//engine/broker/follower:replica_fetchers",
        "//engine/broker/forwarding:authorizer_probe",
        "//engine/broker/forwarding:cluster_provisioner",
        "//engine/broker/forwarding:forwarder",
        "//engine/broker/leader:isr_reporter",
        "//engine/broker/leader:replication_throttle",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/quorum:membership",
        "//engine/broker/quorum:metadata_observer",
        "//engine/broker/security/sasl:sasl_settings",
        "//engine/broker/transactions:transaction_coordinator",
        "//engine/broker/transactions/channel:cluster_transaction_channel",
        "//engine/storage:log_manager",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "member_health",
    srcs = ["member_health.cc"],
    hdrs = ["member_health.h"],
    deps = [
        "//engine/broker/config:cluster_config",
        "//engine/broker/quorum:quorum_status",
        "//tools/third_party:absl",
    ],
)

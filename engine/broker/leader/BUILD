load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "follower_lags",
    srcs = ["follower_lags.cc"],
    hdrs = ["follower_lags.h"],
    deps = [
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_state",
        "//engine/storage/log:offset",
    ],
)

gyre_cc_library(
    name = "isr_reporter",
    srcs = ["isr_reporter.cc"],
    hdrs = ["isr_reporter.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/base:uuid",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/broker/partitions:follower_counts",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/partitions:replica_state",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//proto:controller_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "replication_throttle",
    srcs = ["replication_throttle.cc"],
    hdrs = ["replication_throttle.h"],
    deps = [
        "//engine/base:clock",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:topic_config_keys",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/quotas:quota_budget",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//engine/storage/directory:topic_partition",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "nearest_replica",
    srcs = ["nearest_replica.cc"],
    hdrs = ["nearest_replica.h"],
    deps = [
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/partitions:replica_state",
        "//engine/storage/log:offset",
        "//tools/third_party:absl",
    ],
)

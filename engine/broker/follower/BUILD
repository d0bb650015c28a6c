load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "fetcher_context",
    hdrs = ["fetcher_context.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/base:uuid",
        "//engine/broker/config:broker_config",
        "//engine/broker/leader:replication_throttle",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/partitions:partition",
        "//engine/storage:parallel_for",
    ],
)

gyre_cc_library(
    name = "followed_key",
    hdrs = ["followed_key.h"],
    deps = ["//engine/base:uuid"],
)

gyre_cc_library(
    name = "followed_replica",
    srcs = ["followed_replica.cc"],
    hdrs = ["followed_replica.h"],
    deps = [
        ":fetcher_context",
        ":follower_duty",
        ":follower_rules",
        ":follower_session",
        "//engine/base:log_every",
        "//engine/broker/partitions:partition",
        "//engine/storage/log:append_request",
        "//engine/storage/log:log_listener",
        "//engine/storage/log:offset",
        "//engine/storage/log:partition_log",
        "//proto:fetch",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "follower_duty",
    hdrs = ["follower_duty.h"],
    deps = [
        ":followed_key",
        "//engine/concurrent:mutex",
        "//engine/storage/directory:topic_partition",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "follower_rules",
    srcs = ["follower_rules.cc"],
    hdrs = ["follower_rules.h"],
    deps = [
        "//engine/record:batch_walker",
        "//engine/record:record_batch",
        "//engine/storage/index:leader_epoch_cache",
        "//engine/storage/log:offset",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "follower_session",
    srcs = ["follower_session.cc"],
    hdrs = ["follower_session.h"],
    deps = [
        ":followed_key",
        "//engine/storage/log:offset",
        "//proto:fetch",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "leader_fetcher",
    srcs = ["leader_fetcher.cc"],
    hdrs = ["leader_fetcher.h"],
    deps = [
        ":fetcher_context",
        ":followed_key",
        ":followed_replica",
        ":follower_duty",
        ":follower_rules",
        ":follower_session",
        "//engine/base:log_every",
        "//engine/broker/nodes:node_link",
        "//engine/storage:parallel_for",
        "//engine/storage:planned_appends",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/log:offset",
        "//proto:fetch",
        "//proto:list_offsets",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "replica_fetchers",
    srcs = ["replica_fetchers.cc"],
    hdrs = ["replica_fetchers.h"],
    deps = [
        ":fetcher_context",
        ":follower_duty",
        ":leader_fetcher",
        "//engine/base:clock",
        "//engine/base:random",
        "//engine/base:uuid",
        "//engine/broker/config:broker_config",
        "//engine/broker/leader:replication_throttle",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/broker/partitions:partition",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//engine/storage:parallel_for",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

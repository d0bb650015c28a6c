load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "partition",
    srcs = ["partition.cc"],
    hdrs = ["partition.h"],
    deps = [
        ":partition_counts",
        ":partition_watch",
        ":replica_state",
        "//engine/base:ref_ptr",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/base:working_set",
        "//engine/concurrent:mutex",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/record:record_batch",
        "//engine/storage:log_manager",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/log:append_request",
        "//engine/storage/log:offset",
        "//engine/storage/log:partition_log",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "replica_state",
    srcs = ["replica_state.cc"],
    hdrs = ["replica_state.h"],
    deps = [
        "//engine/storage/log:offset",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "follower_counts",
    hdrs = ["follower_counts.h"],
    deps = ["//engine/base:log_every"],
)

gyre_cc_library(
    name = "partition_counts",
    hdrs = ["partition_counts.h"],
)

gyre_cc_library(
    name = "replica_manager",
    srcs = ["replica_manager.cc"],
    hdrs = ["replica_manager.h"],
    deps = [
        ":follower_counts",
        ":partition",
        ":replica_state",
        "//engine/base:status_macros",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:topic_config",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_name",
        "//engine/concurrent:mutex",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/storage:log_manager",
        "//engine/storage:parallel_for",
        "//engine/storage/log:partition_log",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "storage_health",
    srcs = ["storage_health.cc"],
    hdrs = ["storage_health.h"],
    deps = [
        ":replica_manager",
        "//engine/metrics:exposition",
        "//engine/storage:log_manager",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "partition_watch",
    srcs = ["partition_watch.cc"],
    hdrs = ["partition_watch.h"],
    deps = [
        "//engine/base:intrusive_list",
        "//engine/base:ref_ptr",
        "//engine/base:working_set",
        "//engine/concurrent:mutex",
        "//engine/network/request:receive_delay",
        "//engine/purgatory:delayed_operation_purgatory",
        "//tools/third_party:absl",
    ],
)

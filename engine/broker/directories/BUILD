load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "directory_rules",
    srcs = ["directory_rules.cc"],
    hdrs = ["directory_rules.h"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/config:topic_config_keys",
        "//engine/broker/metadata:metadata_image",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "directory_assigner",
    srcs = ["directory_assigner.cc"],
    hdrs = ["directory_assigner.h"],
    deps = [
        ":directory_rules",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/base:uuid",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/broker/partitions:replica_manager",
        "//engine/metrics:exposition",
        "//engine/storage:log_manager",
        "//engine/storage/directory:data_directory",
        "//proto:controller_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "replica_mover",
    srcs = ["replica_mover.cc"],
    hdrs = ["replica_mover.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:random",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/broker/config:broker_config",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/partitions:replica_manager",
        "//engine/concurrent:event_count",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/metrics:exposition",
        "//engine/storage:log_manager",
        "//engine/storage/cleaning:io_throttle",
        "//engine/storage/directory:data_directory",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/moving:future_log",
        "//engine/storage/moving:old_files",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

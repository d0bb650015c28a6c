load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "quorum_status",
    hdrs = ["quorum_status.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "log_edit",
    hdrs = ["log_edit.h"],
    deps = ["//engine/storage/log:offset"],
)

gyre_cc_library(
    name = "fetched_log",
    srcs = ["fetched_log.cc"],
    hdrs = ["fetched_log.h"],
    deps = [
        ":log_edit",
        "//engine/record:record_batch",
        "//engine/storage/log:offset",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "controller_finder",
    srcs = ["controller_finder.cc"],
    hdrs = ["controller_finder.h"],
    deps = [
        "//engine/broker/config:cluster_config",
        "//engine/broker/nodes:node_link",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "observer_state",
    srcs = ["observer_state.cc"],
    hdrs = ["observer_state.h"],
    deps = [
        ":controller_finder",
        ":fetched_log",
        ":log_edit",
        "//engine/base:uuid",
        "//engine/broker/config:broker_config",
        "//engine/broker/controller:snapshot_format",
        "//engine/broker/metadata:metadata_log",
        "//engine/broker/metadata:topic_name",
        "//engine/record:batch_walker",
        "//engine/record:record_batch",
        "//engine/storage/log:offset",
        "//proto:controller_api",
        "//proto:describe_cluster",
        "//proto:fetch",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "metadata_fetcher",
    srcs = ["metadata_fetcher.cc"],
    hdrs = ["metadata_fetcher.h"],
    deps = [
        ":observer_state",
        ":quorum_status",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/broker/config:cluster_config",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/concurrent:event_count",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "voters",
    srcs = ["voters.cc"],
    hdrs = ["voters.h"],
    deps = [
        "//engine/broker/config:cluster_config",
        "//engine/broker/metadata:control_record",
        "//engine/broker/metadata:metadata_replayer",
        "//proto:data_messages",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "lacking_features",
    srcs = ["lacking_features.cc"],
    hdrs = ["lacking_features.h"],
    deps = [
        "//engine/broker/controller:feature_planner",
        "//engine/broker/metadata:control_record",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_image",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "metadata_copy",
    srcs = ["metadata_copy.cc"],
    hdrs = ["metadata_copy.h"],
    deps = [
        ":fetched_log",
        ":voters",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/broker/config:broker_config",
        "//engine/broker/controller:metadata_snapshots",
        "//engine/broker/controller:retention_upgrade",
        "//engine/broker/journal:journal_reader",
        "//engine/broker/metadata:metadata_log",
        "//engine/broker/metadata:metadata_replayer",
        "//engine/fs:file_io",
        "//engine/record:batch_walker",
        "//engine/storage:log_manager",
        "//engine/storage/log:flusher",
        "//engine/storage/log:offset",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "metadata_observer",
    srcs = ["metadata_observer.cc"],
    hdrs = ["metadata_observer.h"],
    deps = [
        ":lacking_features",
        ":log_edit",
        ":metadata_copy",
        ":metadata_fetcher",
        ":quorum_status",
        ":voters",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/base:status_macros",
        "//engine/broker/config:broker_config",
        "//engine/broker/metadata:control_record",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/publisher:metadata_publisher",
        "//engine/concurrent:event_count",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/fs:file_io",
        "//engine/metrics:exposition",
        "//engine/storage/log:offset",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "membership_state",
    srcs = ["membership_state.cc"],
    hdrs = ["membership_state.h"],
    deps = [
        ":quorum_status",
        "//engine/base:uuid",
        "//engine/broker/config:cluster_config",
        "//proto:controller_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "membership",
    srcs = ["membership.cc"],
    hdrs = ["membership.h"],
    deps = [
        ":membership_state",
        ":metadata_observer",
        ":quorum_status",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/base:uuid",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:topic_config",
        "//engine/broker/config:topic_config_keys",
        "//engine/broker/directories:directory_rules",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "requester",
    hdrs = ["requester.h"],
    deps = [
        "//engine/network:endpoint",
        "//engine/network/request:session",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "creation_attempts",
    srcs = ["creation_attempts.cc"],
    hdrs = ["creation_attempts.h"],
    deps = [
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "provisioner",
    hdrs = ["provisioner.h"],
    deps = [
        ":creation_attempts",
        ":requester",
        "//engine/broker/quotas:mutation_gate",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "metadata_controller",
    srcs = ["metadata_controller.cc"],
    hdrs = ["metadata_controller.h"],
    deps = [
        ":provisioner",
        ":requester",
        "//engine/base:limited_log",
        "//engine/base:uuid",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:server_flags",
        "//engine/broker/config:topic_config",
        "//engine/broker/metadata:security_records",
        "//engine/broker/quotas:mutation_gate",
        "//engine/broker/quotas:quota_rules",
        "//engine/broker/security/acl",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "metadata_store",
    srcs = [
        "metadata_store.cc",
        "metadata_store_open.cc",
    ],
    hdrs = ["metadata_store.h"],
    deps = [
        ":acl_planner",
        ":config_planner",
        ":feature_planner",
        ":metadata_controller",
        ":metadata_snapshots",
        ":planned_batch",
        ":quota_planner",
        ":retention_upgrade",
        ":scram_planner",
        ":token_planner",
        ":topic_planner",
        "//engine/base:clock",
        "//engine/base:random",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:topic_config",
        "//engine/broker/journal",
        "//engine/broker/journal:journal_reader",
        "//engine/broker/metadata:control_record",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/metadata:metadata_replayer",
        "//engine/broker/metadata:topic_defaults",
        "//engine/broker/partitions:replica_manager",
        "//engine/broker/publisher:metadata_publisher",
        "//engine/broker/quotas:mutation_gate",
        "//engine/concurrent:continuation",
        "//engine/concurrent:mutex",
        "//engine/fs:file_error",
        "//engine/fs:file_system",
        "//engine/record:batch_builder",
        "//engine/storage:log_manager",
        "//engine/storage/log:partition_log",
        "//proto:data_messages",
        "//proto:metadata_records",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "topic_planner",
    srcs = ["topic_planner.cc"],
    hdrs = ["topic_planner.h"],
    deps = [
        ":metadata_controller",
        ":planned_batch",
        "//engine/base:random",
        "//engine/base:uuid",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:config_resource",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/metadata:topic_defaults",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/quotas:mutation_gate",
        "//proto:metadata_records",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "internal_topics",
    srcs = ["internal_topics.cc"],
    hdrs = ["internal_topics.h"],
    deps = [
        ":provisioner",
        "//engine/broker/config:broker_config",
        "//engine/broker/metadata:topic_name",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "config_planner",
    srcs = ["config_planner.cc"],
    hdrs = ["config_planner.h"],
    deps = [
        ":metadata_controller",
        ":planned_batch",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:group_settings",
        "//engine/broker/config:server_flags",
        "//engine/broker/config:setting",
        "//engine/broker/config:topic_config",
        "//engine/broker/config:topic_config_keys",
        "//engine/broker/config:topic_settings",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:group_configs",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/metadata:topic_defaults",
        "//proto/wire:codec",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "planned_batch",
    srcs = ["planned_batch.cc"],
    hdrs = ["planned_batch.h"],
    deps = [
        "//engine/broker/config:config_resource",
        "//engine/broker/metadata:metadata_record",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "metadata_snapshots",
    srcs = ["metadata_snapshots.cc"],
    hdrs = ["metadata_snapshots.h"],
    deps = [
        ":snapshot_format",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/broker/config:broker_config",
        "//engine/broker/metadata:control_record",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:metadata_replayer",
        "//engine/fs:file",
        "//engine/fs:file_system",
        "//engine/record:record_batch",
        "//engine/storage/log:offset",
        "//engine/storage/log:partition_log",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "quota_planner",
    srcs = ["quota_planner.cc"],
    hdrs = ["quota_planner.h"],
    deps = [
        ":metadata_controller",
        ":planned_batch",
        "//engine/base:status_macros",
        "//engine/broker/metadata:quota_record",
        "//engine/broker/quotas:quota_rules",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "snapshot_format",
    srcs = ["snapshot_format.cc"],
    hdrs = ["snapshot_format.h"],
    deps = [
        ":feature_planner",
        ":planned_batch",
        "//engine/broker/config:config_resource",
        "//engine/broker/metadata:control_record",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/metadata:quota_record",
        "//engine/broker/metadata:security_records",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:record_batch",
        "//proto:data_messages",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "retention_upgrade",
    srcs = ["retention_upgrade.cc"],
    hdrs = ["retention_upgrade.h"],
    deps = [
        ":planned_batch",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:topic_config",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_defaults",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/metadata:upgrade_configs",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "acl_planner",
    srcs = ["acl_planner.cc"],
    hdrs = ["acl_planner.h"],
    deps = [
        ":metadata_controller",
        ":planned_batch",
        ":topic_planner",
        "//engine/base:random",
        "//engine/base:uuid",
        "//engine/broker/metadata:security_records",
        "//engine/broker/security/acl",
        "//engine/broker/security/acl:acl_checks",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "scram_planner",
    srcs = ["scram_planner.cc"],
    hdrs = ["scram_planner.h"],
    deps = [
        ":metadata_controller",
        ":planned_batch",
        "//engine/broker/metadata:security_records",
        "//engine/sasl:scram",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "feature_planner",
    srcs = ["feature_planner.cc"],
    hdrs = ["feature_planner.h"],
    deps = [
        ":metadata_controller",
        "//engine/broker/metadata:control_record",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:metadata_record",
        "//proto:data_messages",
        "//proto:metadata_records",
        "//proto/wire:codec",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "token_planner",
    srcs = ["token_planner.cc"],
    hdrs = ["token_planner.h"],
    deps = [
        ":metadata_controller",
        ":planned_batch",
        ":topic_planner",
        "//engine/base:random",
        "//engine/base:uuid",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:security_records",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

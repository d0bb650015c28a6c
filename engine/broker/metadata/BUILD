load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "metadata_image",
    srcs = ["metadata_image.cc"],
    hdrs = ["metadata_image.h"],
    deps = [
        ":kept_records",
        ":metadata_record",
        ":quota_record",
        ":security_records",
        ":topic_name",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:topic_config",
        "//engine/broker/quotas:quota_rules",
        "//engine/broker/security/acl",
        "//proto:metadata_records",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "metadata_record",
    srcs = ["metadata_record.cc"],
    hdrs = ["metadata_record.h"],
    deps = [
        "//proto/wire:codec",
        "//proto/wire:varint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "metadata_cache",
    hdrs = ["metadata_cache.h"],
    deps = [
        ":metadata_image",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "metadata_replayer",
    srcs = ["metadata_replayer.cc"],
    hdrs = ["metadata_replayer.h"],
    deps = [
        ":control_record",
        ":metadata_image",
        ":metadata_record",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/record",
        "//engine/record:record_batch",
        "//engine/storage/log:offset",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "features",
    hdrs = ["features.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "topic_name",
    srcs = ["topic_name.cc"],
    hdrs = ["topic_name.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "topic_defaults",
    srcs = ["topic_defaults.cc"],
    hdrs = ["topic_defaults.h"],
    deps = [
        ":metadata_image",
        ":stored_configs",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:topic_config",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "config_describer",
    srcs = ["config_describer.cc"],
    hdrs = ["config_describer.h"],
    deps = [
        ":group_configs",
        ":metadata_image",
        ":stored_configs",
        ":topic_defaults",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:group_settings",
        "//engine/broker/config:server_flags",
        "//engine/broker/config:setting",
        "//engine/broker/config:topic_config",
        "//engine/broker/config:topic_config_keys",
        "//engine/broker/config:topic_settings",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "stored_configs",
    srcs = ["stored_configs.cc"],
    hdrs = ["stored_configs.h"],
    deps = [
        ":metadata_image",
        ":topic_name",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:server_flags",
        "//engine/broker/config:topic_config_keys",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "control_record",
    hdrs = ["control_record.h"],
    deps = [
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "kept_records",
    srcs = ["kept_records.cc"],
    hdrs = ["kept_records.h"],
    deps = [
        ":metadata_record",
        "//engine/base:status_macros",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "quota_record",
    hdrs = ["quota_record.h"],
    deps = [
        ":metadata_record",
        "//engine/broker/quotas:quota_rules",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "upgrade_configs",
    srcs = ["upgrade_configs.cc"],
    hdrs = ["upgrade_configs.h"],
    deps = [
        ":metadata_image",
        ":topic_name",
        "//engine/broker/config:topic_config",
    ],
)

gyre_cc_library(
    name = "security_records",
    srcs = ["security_records.cc"],
    hdrs = ["security_records.h"],
    deps = [
        ":metadata_record",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/broker/security/acl",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "metadata_changes",
    srcs = ["metadata_changes.cc"],
    hdrs = ["metadata_changes.h"],
    deps = [
        ":metadata_image",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "listener_brokers",
    srcs = ["listener_brokers.cc"],
    hdrs = ["listener_brokers.h"],
    deps = [
        ":metadata_image",
        "//engine/base:uuid",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_configs",
    srcs = ["group_configs.cc"],
    hdrs = ["group_configs.h"],
    deps = [
        ":features",
        ":metadata_image",
        "//engine/broker/config:config_resource",
        "//engine/broker/config:group_config",
        "//engine/broker/config:group_settings",
        "//engine/broker/config:topic_config",
        "//engine/broker/config:topic_config_keys",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "metadata_log",
    hdrs = ["metadata_log.h"],
    deps = [
        ":topic_name",
        "//engine/base:uuid",
        "//engine/broker/config:broker_config",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/log:log_config",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "broker_config",
    hdrs = ["broker_config.h"],
    deps = [
        ":cluster_config",
        ":group_config",
        ":security_settings",
        ":topic_config",
        ":transaction_config",
        "//engine/storage/cleaning:cleaner_config",
        "//engine/storage/producers:producer_budget",
    ],
)

gyre_cc_library(
    name = "cluster_config",
    hdrs = ["cluster_config.h"],
)

gyre_cc_library(
    name = "setting",
    srcs = ["setting.cc"],
    hdrs = ["setting.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "flag_settings",
    srcs = ["flag_settings.cc"],
    hdrs = ["flag_settings.h"],
    deps = [
        ":broker_config",
        ":cluster_flags",
        ":coordinator_flags",
        ":security_flags",
        ":server_defaults",
        ":setting",
        ":storage_flags",
        ":topic_default_flags",
        ":topic_settings",
        "//engine/network:server_options",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "topic_settings",
    srcs = ["topic_settings.cc"],
    hdrs = ["topic_settings.h"],
    deps = [
        ":setting",
        "//engine/record:default_limits",
        "//engine/storage/log:log_config",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "topic_config",
    srcs = ["topic_config.cc"],
    hdrs = ["topic_config.h"],
    deps = [
        ":setting",
        ":topic_config_keys",
        ":topic_settings",
        "//engine/record:compression",
        "//engine/record:default_limits",
        "//engine/storage/log:log_config",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "topic_config_keys",
    srcs = ["topic_config_keys.cc"],
    hdrs = ["topic_config_keys.h"],
    deps = [
        ":setting",
        ":topic_settings",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "server_defaults",
    hdrs = ["server_defaults.h"],
)

gyre_cc_library(
    name = "group_config",
    hdrs = ["group_config.h"],
)

gyre_cc_library(
    name = "broker_settings",
    srcs = ["broker_settings.cc"],
    hdrs = ["broker_settings.h"],
    deps = [
        ":cluster_flags",
        ":flag_settings",
        ":group_settings",
        ":security_flags",
        ":setting",
        ":topic_settings",
        ":unused_settings",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "unused_settings",
    srcs = ["unused_settings.cc"],
    hdrs = ["unused_settings.h"],
    deps = [
        ":setting",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "config_resource",
    hdrs = ["config_resource.h"],
)

gyre_cc_library(
    name = "server_flags",
    hdrs = ["server_flags.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "topic_default_flags",
    srcs = ["topic_default_flags.cc"],
    hdrs = ["topic_default_flags.h"],
    deps = [
        ":setting",
        ":topic_settings",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "storage_flags",
    srcs = ["storage_flags.cc"],
    hdrs = ["storage_flags.h"],
    deps = [
        ":broker_config",
        ":server_defaults",
        ":setting",
        ":topic_settings",
        "//engine/record:default_limits",
        "//engine/storage/cleaning:cleaner_config",
        "//engine/storage/direct:write_config",
    ],
)

gyre_cc_library(
    name = "security_settings",
    srcs = ["security_settings.cc"],
    hdrs = ["security_settings.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "security_protocol",
    srcs = ["security_protocol.cc"],
    hdrs = ["security_protocol.h"],
    deps = [
        ":security_settings",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "security_flags",
    srcs = ["security_flags.cc"],
    hdrs = ["security_flags.h"],
    deps = [
        ":setting",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transaction_config",
    hdrs = ["transaction_config.h"],
)

gyre_cc_library(
    name = "group_settings",
    srcs = ["group_settings.cc"],
    hdrs = ["group_settings.h"],
    deps = [
        ":group_config",
        ":setting",
        ":topic_config_keys",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_range_flags",
    srcs = ["group_range_flags.cc"],
    hdrs = ["group_range_flags.h"],
    deps = [
        ":group_config",
        ":group_settings",
        ":setting",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "coordinator_flags",
    srcs = ["coordinator_flags.cc"],
    hdrs = ["coordinator_flags.h"],
    deps = [
        ":group_config",
        ":group_range_flags",
        ":group_settings",
        ":setting",
        ":transaction_config",
    ],
)

gyre_cc_library(
    name = "cluster_flags",
    srcs = ["cluster_flags.cc"],
    hdrs = ["cluster_flags.h"],
    deps = [
        ":broker_config",
        ":cluster_config",
        ":server_defaults",
        ":setting",
    ],
)

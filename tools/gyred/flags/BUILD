load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools/gyred:__subpackages__",
])

gyre_cc_library(
    name = "command_line",
    srcs = ["command_line.cc"],
    hdrs = ["command_line.h"],
    deps = [
        ":flag_registry",
        "//engine/base:status_macros",
        "//engine/broker/config:security_flags",
        "//engine/config:flag_text",
        "//engine/config:saved_text",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

gyre_cc_library(
    name = "flag_registry",
    srcs = ["flag_registry.cc"],
    hdrs = ["flag_registry.h"],
    deps = [
        ":kafka_names",
        "//engine/base:status_macros",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:security_flags",
        "//engine/broker/config:setting",
        "//engine/concurrent:mutex",
        "//engine/config:flag_text",
        "//engine/config:nearest_name",
        "//engine/config:secret_source",
        "//tools/gyred:broker_server",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "flag_rules",
    srcs = ["flag_rules.cc"],
    hdrs = ["flag_rules.h"],
    deps = [
        ":flag_registry",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/broker/api:broker_lanes",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:group_config",
        "//engine/broker/config:group_settings",
        "//engine/broker/groups/assignors",
        "//engine/network:endpoint",
        "//engine/network:listener_overrides",
        "//engine/network:server_options",
        "//engine/network:socket_server",
        "//engine/network/connection:connection_quotas",
        "//engine/network/connection:ip_limits",
        "//engine/storage/directory:directory_set",
        "//engine/uring:features",
        "//engine/uring:io_backend",
        "//tools/gyred:broker_server",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

gyre_cc_library(
    name = "flag_bindings",
    srcs = ["flag_bindings.cc"],
    hdrs = ["flag_bindings.h"],
    deps = [
        ":flag_rules",
        "//engine/admin:admin_handler",
        "//engine/base:status_macros",
        "//engine/broker/config:cluster_config",
        "//engine/broker/config:group_config",
        "//engine/broker/config:group_range_flags",
        "//engine/broker/config:security_flags",
        "//engine/broker/config:topic_config",
        "//engine/broker/config:topic_config_keys",
        "//engine/broker/config:topic_default_flags",
        "//engine/network:server_options",
        "//engine/network:socket_server",
        "//engine/network/connection:connection_quotas",
        "//engine/storage/cleaning:cleaner_config",
        "//engine/storage/log:flusher",
        "//tools/gyred:broker_server",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

gyre_cc_library(
    name = "flag_groups",
    srcs = ["flag_groups.cc"],
    hdrs = ["flag_groups.h"],
    joined = False,  # It defines flags.
    deps = [
        ":flag_bindings",
        ":flag_registry",
        ":flag_rules",
        "//engine/base:status_macros",
        "//engine/broker/config:flag_settings",
        "//engine/broker/config:setting",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "kafka_names",
    srcs = ["kafka_names.cc"],
    hdrs = ["kafka_names.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "security_values",
    srcs = ["security_values.cc"],
    hdrs = ["security_values.h"],
    deps = [
        ":flag_registry",
        "//engine/base:problem_list",
        "//engine/base:status_macros",
        "//engine/broker/config:security_flags",
        "//engine/broker/config:security_protocol",
        "//engine/broker/config:security_settings",
        "//engine/config:flag_text",
        "//engine/config:saved_text",
        "//engine/config:secret_source",
        "//engine/network:server_options",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "cluster_values",
    srcs = ["cluster_values.cc"],
    hdrs = ["cluster_values.h"],
    deps = [
        ":flag_registry",
        "//engine/base:status_macros",
        "//engine/broker/config:cluster_config",
        "//engine/broker/config:security_protocol",
        "//engine/network:endpoint",
        "//tools/gyred:broker_server",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools/gyred:__subpackages__",
])

gyre_cc_library(
    name = "client_listeners",
    srcs = ["client_listeners.cc"],
    hdrs = ["client_listeners.h"],
    deps = [
        ":server_properties",
        "//engine/broker/config:security_flags",
        "//engine/config:properties",
        "//engine/network:endpoint",
        "//engine/network:listener_overrides",
        "//tools/gyred/flags:flag_registry",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "coordinator_settings",
    srcs = ["coordinator_settings.cc"],
    hdrs = ["coordinator_settings.h"],
    deps = [
        ":server_properties",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:coordinator_flags",
        "//engine/broker/config:group_config",
        "//engine/broker/config:group_range_flags",
        "//engine/broker/config:group_settings",
        "//engine/broker/config:setting",
        "//engine/broker/groups/assignors",
        "//engine/config:properties",
        "//tools/gyred/flags:flag_registry",
        "//tools/gyred/flags:flag_rules",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "import",
    srcs = ["import.cc"],
    hdrs = ["import.h"],
    deps = [
        ":client_listeners",
        ":coordinator_settings",
        ":node_roles",
        ":other_settings",
        ":server_properties",
        "//engine/base:status_macros",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:flag_settings",
        "//engine/broker/config:security_flags",
        "//engine/broker/config:setting",
        "//engine/config:flag_text",
        "//engine/config:properties",
        "//engine/config:saved_text",
        "//engine/config:secret_source",
        "//tools/gyred/flags:flag_registry",
        "//tools/gyred/flags:kafka_names",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "node_roles",
    srcs = ["node_roles.cc"],
    hdrs = ["node_roles.h"],
    deps = [
        ":other_settings",
        ":server_properties",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:cluster_flags",
        "//engine/broker/config:security_flags",
        "//engine/broker/config:setting",
        "//engine/config:properties",
        "//tools/gyred/flags:flag_registry",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "other_settings",
    srcs = ["other_settings.cc"],
    hdrs = ["other_settings.h"],
    deps = [
        ":server_properties",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:flag_settings",
        "//engine/broker/config:security_flags",
        "//engine/broker/config:setting",
        "//engine/broker/config:topic_settings",
        "//engine/config:nearest_name",
        "//engine/config:properties",
        "//tools/gyred/flags:kafka_names",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "server_properties",
    srcs = ["server_properties.cc"],
    hdrs = ["server_properties.h"],
    deps = [
        "//engine/config:properties",
        "//tools/third_party:absl",
    ],
)

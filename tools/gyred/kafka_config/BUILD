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
        "//engine/network:endpoint",
        "//engine/network:listener_overrides",
        "//tools/gyred/flags:flag_registry",
        "//tools/gyred/flags:properties",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "import",
    srcs = ["import.cc"],
    hdrs = ["import.h"],
    deps = [
        ":client_listeners",
        ":one_node",
        ":other_settings",
        ":server_properties",
        "//engine/base:status_macros",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:flag_settings",
        "//engine/broker/config:security_flags",
        "//engine/broker/config:setting",
        "//tools/gyred/flags:flag_registry",
        "//tools/gyred/flags:flag_text",
        "//tools/gyred/flags:kafka_names",
        "//tools/gyred/flags:properties",
        "//tools/gyred/flags:saved_text",
        "//tools/gyred/flags:secret_source",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "one_node",
    srcs = ["one_node.cc"],
    hdrs = ["one_node.h"],
    deps = [
        ":server_properties",
        "//engine/broker/config:broker_settings",
        "//tools/gyred/flags:flag_registry",
        "//tools/gyred/flags:properties",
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
        "//tools/gyred/flags:kafka_names",
        "//tools/gyred/flags:nearest_name",
        "//tools/gyred/flags:properties",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "server_properties",
    srcs = ["server_properties.cc"],
    hdrs = ["server_properties.h"],
    deps = [
        "//tools/gyred/flags:properties",
        "//tools/third_party:absl",
    ],
)

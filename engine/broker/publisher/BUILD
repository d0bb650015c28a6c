load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "metadata_publisher",
    srcs = ["metadata_publisher.cc"],
    hdrs = ["metadata_publisher.h"],
    deps = [
        ":server_configs",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:server_flags",
        "//engine/broker/config:topic_config",
        "//engine/broker/config:topic_config_keys",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_defaults",
        "//engine/broker/partitions:replica_manager",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "server_configs",
    srcs = ["server_configs.cc"],
    hdrs = ["server_configs.h"],
    deps = [
        "//engine/broker/config:broker_config",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:server_flags",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:stored_configs",
        "//engine/broker/security/tls:certificate_reloader",
        "//engine/broker/security/tls:store_keys",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

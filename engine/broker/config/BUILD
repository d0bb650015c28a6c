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
    deps = [":topic_config"],
)

gyre_cc_library(
    name = "topic_config",
    srcs = ["topic_config.cc"],
    hdrs = ["topic_config.h"],
    deps = [
        ":topic_config_keys",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "topic_config_keys",
    srcs = ["topic_config_keys.cc"],
    hdrs = ["topic_config_keys.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "log_settings",
    hdrs = ["log_settings.h"],
    deps = [
        ":topic_config",
        "//engine/storage/log:log_config",
    ],
)

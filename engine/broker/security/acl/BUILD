load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "acl",
    srcs = ["acl.cc"],
    hdrs = ["acl.h"],
    deps = [
        "//engine/base:uuid",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "acl_checks",
    srcs = ["acl_checks.cc"],
    hdrs = ["acl_checks.h"],
    deps = [
        ":acl",
        ":acl_host",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "acl_host",
    srcs = ["acl_host.cc"],
    hdrs = ["acl_host.h"],
    deps = [
        ":acl",
        "//engine/network:endpoint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "acl_index",
    srcs = ["acl_index.cc"],
    hdrs = ["acl_index.h"],
    deps = [
        ":acl",
        ":acl_host",
        "//engine/network:endpoint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "acl_settings",
    srcs = ["acl_settings.cc"],
    hdrs = ["acl_settings.h"],
    deps = [
        ":acl",
        "//engine/broker/config:security_settings",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "acl_text",
    srcs = ["acl_text.cc"],
    hdrs = ["acl_text.h"],
    deps = [
        ":acl",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "authorizer",
    srcs = ["authorizer.cc"],
    hdrs = ["authorizer.h"],
    deps = [
        ":acl",
        ":acl_checks",
        ":acl_index",
        ":acl_settings",
        ":acl_text",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/concurrent:mutex",
        "//engine/metrics:counter",
        "//engine/metrics:exposition",
        "//engine/metrics:metric_registry",
        "//proto/wire:api_key",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "certificate_reloader",
    hdrs = ["certificate_reloader.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "tls_settings",
    srcs = ["tls_settings.cc"],
    hdrs = ["tls_settings.h"],
    deps = [
        "//engine/base:problem_list",
        "//engine/base:status_macros",
        "//engine/broker/config:security_protocol",
        "//engine/broker/config:security_settings",
        "//engine/network:endpoint",
        "//engine/network:server_options",
        "//engine/tls:tls_context",
        "//engine/tls:tls_options",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "store_keys",
    hdrs = ["store_keys.h"],
    deps = [
        "//tools/third_party:absl",
    ],
)

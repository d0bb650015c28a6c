load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "jaas",
    srcs = ["jaas.cc"],
    hdrs = ["jaas.h"],
    deps = [
        ":mechanism",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "mechanism",
    hdrs = ["mechanism.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "scram",
    srcs = ["scram.cc"],
    hdrs = ["scram.h"],
    deps = [
        ":mechanism",
        ":secrets",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "secrets",
    srcs = ["secrets.cc"],
    hdrs = ["secrets.h"],
    deps = [
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:openssl",
    ],
)

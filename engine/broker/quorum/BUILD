load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "quorum_status",
    hdrs = ["quorum_status.h"],
    deps = ["//tools/third_party:absl"],
)

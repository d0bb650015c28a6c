load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = ["//visibility:public"])

gyre_cc_library(
    name = "stream",
    hdrs = ["stream.h"],
    deps = [
        "//engine/base:io_result",
        "//engine/memory:buffer",
        "//tools/third_party:absl",
    ],
)

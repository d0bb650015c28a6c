load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_library")

gyre_cc_binary(
    name = "delayed_file",
    srcs = ["delayed_file.cc"],
    deps = [
        "//tools/third_party:absl",
        "//tools/third_party:fuse",
    ],
)

gyre_cc_library(
    name = "sockets",
    hdrs = ["sockets.h"],
    visibility = ["//benchmarks:__subpackages__"],
)

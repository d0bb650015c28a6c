load("//tools/bazel:defs.bzl", "gyre_cc_library")

gyre_cc_library(
    name = "fake_nodes",
    testonly = True,
    srcs = ["fake_nodes.cc"],
    hdrs = ["fake_nodes.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:manual_clock",
        "//engine/broker/nodes:node_link",
        "//proto/wire:api_key",
        "//proto/wire:codec",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

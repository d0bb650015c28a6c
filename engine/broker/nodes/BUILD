load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "node_link",
    srcs = ["node_link.cc"],
    hdrs = ["node_link.h"],
    deps = [
        "//proto/wire:api_key",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "cluster_contacts",
    srcs = ["cluster_contacts.cc"],
    hdrs = ["cluster_contacts.h"],
    deps = [
        ":node_link",
        "//engine/broker/config:cluster_config",
        "//engine/broker/metadata:metadata_cache",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "resolved_topology",
    srcs = ["resolved_topology.cc"],
    hdrs = ["resolved_topology.h"],
    deps = [
        ":topology",
        "//engine/broker/controller:provisioner",
        "//engine/broker/metadata:metadata_image",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "sticky_assignor",
    srcs = ["sticky_assignor.cc"],
    hdrs = ["sticky_assignor.h"],
    deps = [
        ":resolved_topology",
        ":task",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "task",
    hdrs = ["task.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "topology",
    srcs = ["topology.cc"],
    hdrs = ["topology.h"],
    deps = [
        ":task",
        "//engine/broker/metadata:topic_name",
        "//proto:coordinator_records",
        "//proto:group_api",
        "//tools/third_party:absl",
    ],
)

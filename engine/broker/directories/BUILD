load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "directory_rules",
    srcs = ["directory_rules.cc"],
    hdrs = ["directory_rules.h"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/metadata:metadata_image",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "directory_assigner",
    srcs = ["directory_assigner.cc"],
    hdrs = ["directory_assigner.h"],
    deps = [
        ":directory_rules",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/base:uuid",
        "//engine/broker/metadata:features",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/broker/partitions:replica_manager",
        "//engine/metrics:exposition",
        "//engine/storage:log_manager",
        "//engine/storage/directory:data_directory",
        "//proto:controller_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

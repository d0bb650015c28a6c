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
        "//engine/base:limited_log",
        "//engine/broker/config:cluster_config",
        "//engine/broker/metadata:metadata_cache",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "node_metrics",
    srcs = ["node_metrics.cc"],
    hdrs = ["node_metrics.h"],
    deps = [
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "node_client",
    srcs = [
        "node_client.cc",
        "node_connection.cc",
    ],
    hdrs = [
        "node_client.h",
        "node_connection.h",
        "node_mailbox.h",
    ],
    deps = [
        ":node_link",
        ":node_metrics",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/base:version",
        "//engine/client:client_options",
        "//engine/client:cluster",
        "//engine/client:host_names",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/fs:file_closer",
        "//engine/network:connector",
        "//engine/network:frame_decoder",
        "//engine/uring:ring",
        "//proto:api_versions",
        "//proto:frame",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "peer_queue",
    hdrs = ["peer_queue.h"],
    deps = ["//tools/third_party:glog"],
)

gyre_cc_library(
    name = "peer_sender",
    hdrs = ["peer_sender.h"],
    deps = [
        ":cluster_contacts",
        ":node_link",
        ":peer_queue",
        "//engine/base:limited_log",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

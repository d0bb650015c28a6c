load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "envelope",
    srcs = ["envelope.cc"],
    hdrs = ["envelope.h"],
    deps = [
        "//engine/broker/controller:requester",
        "//engine/broker/nodes:node_link",
        "//proto:controller_api",
        "//proto:data_messages",
        "//proto:frame",
        "//proto/wire:api_key",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "controller_versions",
    srcs = ["controller_versions.cc"],
    hdrs = ["controller_versions.h"],
    deps = [
        "//engine/base:clock",
        "//engine/broker/metadata:features",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//proto:api_versions",
        "//proto/wire:api_key",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "authorizer_probe",
    srcs = ["authorizer_probe.cc"],
    hdrs = ["authorizer_probe.h"],
    deps = [
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/broker/security/acl",
        "//engine/metrics:exposition",
        "//proto:admin_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "forwarder",
    srcs = ["forwarder.cc"],
    hdrs = ["forwarder.h"],
    deps = [
        ":controller_versions",
        ":envelope",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//proto:controller_api",
        "//proto/wire:api_key",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "producer_id_blocks",
    srcs = ["producer_id_blocks.cc"],
    hdrs = ["producer_id_blocks.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//proto:controller_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "auto_topic_creator",
    srcs = ["auto_topic_creator.cc"],
    hdrs = ["auto_topic_creator.h"],
    deps = [
        ":forwarder",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/base:status_macros",
        "//engine/broker/controller:creation_attempts",
        "//engine/broker/controller:provisioner",
        "//engine/broker/controller:requester",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/nodes:node_link",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//proto:create_topics",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "cluster_provisioner",
    hdrs = ["cluster_provisioner.h"],
    deps = [
        ":auto_topic_creator",
        ":forwarder",
        ":producer_id_blocks",
        "//engine/base:clock",
        "//engine/broker/controller:provisioner",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/nodes:cluster_contacts",
        "//engine/broker/nodes:node_link",
        "//engine/metrics:exposition",
    ],
)

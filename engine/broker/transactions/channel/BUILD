load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "transaction_channel",
    hdrs = ["transaction_channel.h"],
    deps = [
        "//engine/record:transaction_marker",
        "//engine/storage/directory:topic_partition",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "local_transaction_channel",
    srcs = ["local_transaction_channel.cc"],
    hdrs = ["local_transaction_channel.h"],
    deps = [
        ":transaction_channel",
        "//engine/base:clock",
        "//engine/base:ref_ptr",
        "//engine/broker/coordinator:coordinator_runtime",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/partitions:partition",
        "//engine/broker/partitions:replica_manager",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/record:marker_batch",
        "//engine/record:transaction_marker",
        "//engine/storage/directory:topic_partition",
        "//engine/storage/log:append_request",
        "//engine/storage/log:offset",
    ],
)

gyre_cc_library(
    name = "channel_protocols",
    srcs = ["channel_protocols.cc"],
    hdrs = ["channel_protocols.h"],
    deps = [
        ":transaction_channel",
        "//engine/broker/nodes:node_link",
        "//engine/record:transaction_marker",
        "//engine/storage/directory:topic_partition",
        "//proto:transaction_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "cluster_transaction_channel",
    srcs = ["cluster_transaction_channel.cc"],
    hdrs = ["cluster_transaction_channel.h"],
    deps = [
        ":channel_protocols",
        ":transaction_channel",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/nodes:node_link",
        "//engine/broker/nodes:peer_sender",
        "//engine/metrics:exposition",
        "//engine/record:transaction_marker",
        "//engine/storage/directory:topic_partition",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

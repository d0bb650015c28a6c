load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "share_state_channel",
    srcs = ["share_state_channel.cc"],
    hdrs = ["share_state_channel.h"],
    deps = [
        "//engine/broker/share/state:share_state_messages",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_protocols",
    srcs = ["share_protocols.cc"],
    hdrs = ["share_protocols.h"],
    deps = [
        ":share_state_channel",
        "//engine/broker/nodes:node_link",
        "//engine/broker/share/state:share_state",
        "//engine/broker/share/state:share_state_messages",
        "//engine/broker/share/state:state_fields",
        "//engine/broker/share/state:state_merge",
        "//engine/storage/directory:topic_partition",
        "//proto:list_offsets",
        "//proto:share_api",
        "//proto/wire:api_key",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_peers",
    srcs = ["share_peers.cc"],
    hdrs = ["share_peers.h"],
    deps = [
        ":share_protocols",
        "//engine/broker/nodes:peer_sender",
        "//engine/broker/share/state:share_state_messages",
        "//engine/storage/directory:topic_partition",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "broker_share_channel",
    srcs = ["broker_share_channel.cc"],
    hdrs = ["broker_share_channel.h"],
    deps = [
        ":share_peers",
        ":share_state_channel",
        "//engine/base:clock",
        "//engine/base:limited_log",
        "//engine/base:ref_ptr",
        "//engine/broker/config:broker_config",
        "//engine/broker/controller:internal_topics",
        "//engine/broker/controller:provisioner",
        "//engine/broker/coordinator:quoted_for_log",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/share/state:share_coordinator",
        "//engine/broker/share/state:share_state_messages",
        "//engine/concurrent:blocking",
        "//engine/concurrent:continuation",
        "//engine/metrics:exposition",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/timer",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

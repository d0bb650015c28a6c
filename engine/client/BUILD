load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/client:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "host_names",
    srcs = ["host_names.cc"],
    hdrs = ["host_names.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread",
        "//engine/network:endpoint",
        "//engine/network:host_addresses",
        "//engine/network:look_up",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "lost_connections",
    hdrs = ["lost_connections.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "channel",
    srcs = ["channel.cc"],
    hdrs = ["channel.h"],
    deps = [
        ":client_options",
        ":frames",
        ":host_names",
        ":lost_connections",
        "//engine/base:clock",
        "//engine/network:connector",
        "//proto:frame",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "cluster",
    srcs = ["cluster.cc"],
    hdrs = ["cluster.h"],
    deps = [
        ":host_names",
        "//engine/base:status_macros",
        "//engine/network:endpoint",
        "//proto:api_versions",
        "//proto:metadata",
        "//proto/wire:api_key",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "sync_client",
    srcs = ["sync_client.cc"],
    hdrs = ["sync_client.h"],
    deps = [
        ":answer_decoder",
        ":client_options",
        ":frames",
        ":host_names",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/network:connector",
        "//proto:frame",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "client_options",
    hdrs = ["client_options.h"],
    deps = [
        ":host_names",
        "//engine/network:connector",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "consumer_protocol",
    srcs = ["consumer_protocol.cc"],
    hdrs = ["consumer_protocol.h"],
    deps = [
        "//proto:data_messages",
        "//proto/wire:codec",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_channel",
    srcs = ["group_channel.cc"],
    hdrs = ["group_channel.h"],
    deps = [
        ":channel",
        ":cluster",
        ":group_client",
        ":host_names",
        ":lost_connections",
        "//proto:find_coordinator",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "group_client",
    srcs = ["group_client.cc"],
    hdrs = ["group_client.h"],
    deps = [
        ":consumer_protocol",
        "//engine/base:status_macros",
        "//proto:group_api",
        "//proto/wire:api_key",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "admin_calls",
    srcs = ["admin_calls.cc"],
    hdrs = ["admin_calls.h"],
    deps = [
        ":cluster",
        ":host_names",
        ":sync_client",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//proto:admin_api",
        "//proto:api_versions",
        "//proto:create_topics",
        "//proto:delete_topics",
        "//proto:metadata",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "answer_decoder",
    hdrs = ["answer_decoder.h"],
    deps = [
        "//engine/network:frame_decoder",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "frames",
    hdrs = ["frames.h"],
    deps = [
        "//proto:frame",
        "//tools/third_party:absl",
    ],
)

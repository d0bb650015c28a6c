load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "request_context",
    srcs = [
        "item_memory.cc",
        "request_context.cc",
    ],
    hdrs = [
        "item_memory.h",
        "request_context.h",
    ],
    deps = [
        "//engine/base:limited_log",
        "//engine/broker/metrics:broker_metrics",
        "//engine/broker/quotas:mutation_gate",
        "//engine/broker/quotas:quota_ticket",
        "//engine/concurrent:continuation",
        "//engine/concurrent:mutex",
        "//engine/memory:buffer",
        "//engine/memory:buffer_allocator",
        "//engine/metrics:exposition",
        "//engine/network/request",
        "//engine/network/request:network_send",
        "//proto:frame",
        "//proto/wire:api_key",
        "//proto/wire:codec",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "broker_lanes",
    hdrs = ["broker_lanes.h"],
    deps = ["//engine/network:request_lane"],
)

gyre_cc_library(
    name = "broker_services",
    hdrs = ["broker_services.h"],
    deps = [
        ":served_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "authorized_operations",
    hdrs = ["authorized_operations.h"],
)

gyre_cc_library(
    name = "served_api",
    hdrs = ["served_api.h"],
    deps = [
        ":broker_lanes",
        "//proto/wire:api_key",
    ],
)

gyre_cc_library(
    name = "rights",
    srcs = ["rights.cc"],
    hdrs = ["rights.h"],
    deps = [
        ":broker_services",
        ":request_context",
        "//engine/broker/security/acl",
        "//engine/broker/security/acl:acl_index",
        "//engine/broker/security/acl:authorizer",
        "//engine/network/request:session",
        "//proto/wire:api_key",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "shared_call",
    hdrs = ["shared_call.h"],
    deps = [
        ":request_context",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

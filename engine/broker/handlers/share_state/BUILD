load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "key_count",
    hdrs = ["key_count.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "state_calls",
    srcs = ["state_calls.cc"],
    hdrs = ["state_calls.h"],
    deps = [
        ":key_count",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/api:shared_call",
        "//engine/broker/security/acl",
        "//engine/broker/share/state:share_coordinator",
        "//engine/broker/share/state:share_state_messages",
        "//engine/broker/share/state:state_fields",
        "//proto:share_api",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "share_state_apis",
    hdrs = ["share_state_apis.h"],
    deps = [
        ":state_calls",
        "//engine/broker/api:served_api",
    ],
)

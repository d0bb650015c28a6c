load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "delay_choice",
    srcs = ["delay_choice.cc"],
    hdrs = ["delay_choice.h"],
    deps = ["//engine/network/request:receive_delay"],
)

gyre_cc_library(
    name = "fetch_session",
    srcs = [
        "fetch_session.cc",
        "fetch_session_implicit.cc",
    ],
    hdrs = ["fetch_session.h"],
    deps = [
        ":delay_choice",
        ":full_fetch_response",
        "//engine/base:uuid",
        "//engine/broker/partitions:partition_watch",
        "//engine/network:endpoint",
        "//proto:fetch",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "fetch_session_cache",
    srcs = ["fetch_session_cache.cc"],
    hdrs = ["fetch_session_cache.h"],
    deps = [
        ":fetch_session",
        ":implicit_sessions",
        "//engine/base:clock",
        "//engine/base:intrusive_list",
        "//engine/base:random",
        "//engine/concurrent:mutex",
        "//engine/metrics:exposition",
        "//proto:fetch",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "full_fetch_response",
    srcs = ["full_fetch_response.cc"],
    hdrs = ["full_fetch_response.h"],
    deps = [
        "//engine/base:uuid",
        "//proto:fetch",
        "//proto/wire:api_key",
        "//proto/wire:codec",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "implicit_sessions",
    srcs = ["implicit_sessions.cc"],
    hdrs = ["implicit_sessions.h"],
    deps = [
        ":fetch_session",
        "//tools/third_party:absl",
    ],
)

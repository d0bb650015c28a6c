load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "fetch_session",
    srcs = ["fetch_session.cc"],
    hdrs = ["fetch_session.h"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/partitions:partition_watch",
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

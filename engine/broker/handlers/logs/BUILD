load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "list_offsets",
    srcs = ["list_offsets.cc"],
    hdrs = ["list_offsets.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/partitions:replica_manager",
        "//engine/record:record_batch",
        "//proto:list_offsets",
    ],
)

gyre_cc_library(
    name = "log_apis",
    hdrs = ["log_apis.h"],
    deps = [
        ":list_offsets",
        "//engine/broker/api:served_api",
    ],
)

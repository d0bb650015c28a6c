load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "find_coordinator",
    srcs = ["find_coordinator.cc"],
    hdrs = ["find_coordinator.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//proto:find_coordinator",
    ],
)

gyre_cc_library(
    name = "group_apis",
    hdrs = ["group_apis.h"],
    deps = [
        ":find_coordinator",
        "//engine/broker/api:served_api",
    ],
)

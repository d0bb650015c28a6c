load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "controller_apis",
    hdrs = ["controller_apis.h"],
    deps = [
        ":create_topics",
        ":delete_topics",
        "//engine/broker/api:served_api",
    ],
)

gyre_cc_library(
    name = "create_topics",
    srcs = ["create_topics.cc"],
    hdrs = ["create_topics.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/metadata:topic_name",
        "//proto:create_topics",
    ],
)

gyre_cc_library(
    name = "delete_topics",
    srcs = ["delete_topics.cc"],
    hdrs = ["delete_topics.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/controller:metadata_controller",
        "//proto:delete_topics",
    ],
)

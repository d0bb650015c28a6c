load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "forwarding_failure",
    hdrs = ["forwarding_failure.h"],
    deps = [
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "failure_answers",
    hdrs = ["failure_answers.h"],
    deps = [
        ":forwarding_failure",
        "//proto:admin_api",
        "//proto:create_topics",
        "//proto:delete_topics",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "forwarded_apis",
    srcs = ["forwarded_apis.cc"],
    hdrs = ["forwarded_apis.h"],
    deps = [
        ":failure_answers",
        ":forwarding_failure",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:served_api",
        "//engine/broker/controller:requester",
        "//engine/broker/forwarding:envelope",
        "//engine/broker/forwarding:forwarder",
        "//engine/broker/handlers/controller:alter_configs",
        "//engine/broker/handlers/sasl:token_requests",
        "//proto:admin_api",
        "//proto:controller_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

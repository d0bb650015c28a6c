load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "login_gate",
    srcs = ["login_gate.cc"],
    hdrs = ["login_gate.h"],
    deps = [
        "//engine/base:ref_ptr",
        "//engine/broker/api:broker_services",
        "//engine/broker/handlers/cluster:api_versions",
        "//engine/broker/metrics:broker_metrics",
        "//engine/broker/security/sasl:authenticator",
        "//engine/broker/security/sasl:sasl_listener",
        "//engine/broker/security/sasl:sasl_session",
        "//engine/memory:buffer_allocator",
        "//engine/network/request",
        "//engine/network/request:login",
        "//engine/network/request:session",
        "//engine/purgatory:delayed_operation_purgatory",
        "//proto:admin_api",
        "//proto:api_versions",
        "//proto:frame",
    ],
)

gyre_cc_library(
    name = "sasl_apis",
    hdrs = ["sasl_apis.h"],
    deps = [
        ":scram_credentials",
        ":token_requests",
        ":unexpected_sasl",
        "//engine/broker/api:served_api",
    ],
)

gyre_cc_library(
    name = "scram_credentials",
    srcs = ["scram_credentials.cc"],
    hdrs = ["scram_credentials.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:security_records",
        "//engine/broker/security/acl:acl_text",
        "//engine/sasl:scram",
        "//proto:admin_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "unexpected_sasl",
    srcs = ["unexpected_sasl.cc"],
    hdrs = ["unexpected_sasl.h"],
    deps = [
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//proto:admin_api",
        "//proto/wire:error_code",
    ],
)

gyre_cc_library(
    name = "token_requests",
    srcs = ["token_requests.cc"],
    hdrs = ["token_requests.h"],
    deps = [
        ":login_gate",
        "//engine/base:log_every",
        "//engine/broker/api:broker_services",
        "//engine/broker/api:request_context",
        "//engine/broker/api:rights",
        "//engine/broker/controller:metadata_controller",
        "//engine/broker/metadata:metadata_cache",
        "//engine/broker/metadata:security_records",
        "//engine/broker/security/acl:acl_text",
        "//engine/broker/security/sasl:authenticator",
        "//engine/broker/security/sasl:delegation_tokens",
        "//proto:admin_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

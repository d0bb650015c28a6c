load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "authenticator",
    srcs = ["authenticator.cc"],
    hdrs = ["authenticator.h"],
    deps = [
        ":delegation_tokens",
        ":sasl_listener",
        ":sasl_settings",
        ":scram_users",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/broker/controller:metadata_store",
        "//engine/broker/metadata:metadata_image",
        "//engine/concurrent:continuation",
        "//engine/metrics:exposition",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/sasl:mechanism",
        "//engine/sasl:secrets",
        "//engine/storage/directory:data_directory",
        "//engine/timer",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "exchange",
    srcs = ["exchange.cc"],
    hdrs = ["exchange.h"],
    deps = [
        "//engine/sasl:scram",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "initial_users",
    srcs = ["initial_users.cc"],
    hdrs = ["initial_users.h"],
    deps = [
        ":salt_shape",
        "//engine/base:status_macros",
        "//engine/broker/metadata:security_records",
        "//engine/sasl:mechanism",
        "//engine/sasl:scram",
        "//engine/sasl:secrets",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "oauth_exchange",
    srcs = ["oauth_exchange.cc"],
    hdrs = ["oauth_exchange.h"],
    deps = [
        ":exchange",
        "//engine/broker/security/sasl/jwt:token_check",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "plain_exchange",
    srcs = ["plain_exchange.cc"],
    hdrs = ["plain_exchange.h"],
    deps = [
        ":exchange",
        "//engine/sasl:secrets",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "salt_shape",
    srcs = ["salt_shape.cc"],
    hdrs = ["salt_shape.h"],
    deps = [
        "//engine/sasl:scram",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "sasl_listener",
    srcs = ["sasl_listener.cc"],
    hdrs = ["sasl_listener.h"],
    deps = [
        ":delegation_tokens",
        ":oauth_exchange",
        ":plain_exchange",
        ":sasl_session",
        ":sasl_settings",
        ":scram_exchange",
        ":scram_users",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/metrics:exposition",
        "//engine/network:endpoint",
        "//engine/sasl:mechanism",
        "//engine/sasl:scram",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "sasl_session",
    srcs = ["sasl_session.cc"],
    hdrs = ["sasl_session.h"],
    deps = [
        ":exchange",
        "//engine/sasl:mechanism",
        "//proto/wire:api_key",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "sasl_settings",
    srcs = ["sasl_settings.cc"],
    hdrs = ["sasl_settings.h"],
    deps = [
        ":delegation_tokens",
        ":initial_users",
        ":plain_exchange",
        ":sasl_session",
        "//engine/base:status_macros",
        "//engine/broker/config:security_protocol",
        "//engine/broker/config:security_settings",
        "//engine/broker/security/sasl/jwt:key_source",
        "//engine/broker/security/sasl/jwt:token_check",
        "//engine/fs:file_system",
        "//engine/network:server_options",
        "//engine/sasl:jaas",
        "//engine/sasl:mechanism",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "scram_exchange",
    srcs = ["scram_exchange.cc"],
    hdrs = ["scram_exchange.h"],
    deps = [
        ":delegation_tokens",
        ":exchange",
        ":scram_users",
        "//engine/sasl:scram",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "scram_users",
    srcs = ["scram_users.cc"],
    hdrs = ["scram_users.h"],
    deps = [
        ":salt_shape",
        "//engine/broker/metadata:security_records",
        "//engine/concurrent:mutex",
        "//engine/sasl:scram",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "delegation_tokens",
    srcs = ["delegation_tokens.cc"],
    hdrs = ["delegation_tokens.h"],
    deps = [
        "//engine/base:clock",
        "//engine/broker/metadata:security_records",
        "//engine/concurrent:mutex",
        "//engine/sasl:scram",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "client_config",
    srcs = ["client_config.cc"],
    hdrs = ["client_config.h"],
    deps = [
        ":client_security",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/config:properties",
        "//engine/config:saved_text",
        "//engine/config:secret_source",
        "//engine/sasl:jaas",
        "//engine/sasl:mechanism",
        "//engine/tls:tls_options",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "client_security",
    srcs = ["client_security.cc"],
    hdrs = ["client_security.h"],
    deps = [
        ":sasl_exchange",
        ":sasl_session",
        ":tls_client",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/client:client_options",
        "//engine/network:connector",
        "//engine/tls:tls_context",
        "//engine/tls:tls_options",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "sasl_exchange",
    srcs = ["sasl_exchange.cc"],
    hdrs = ["sasl_exchange.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/sasl:mechanism",
        "//engine/sasl:scram",
        "//engine/sasl:secrets",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "sasl_session",
    srcs = ["sasl_session.cc"],
    hdrs = ["sasl_session.h"],
    deps = [
        ":sasl_exchange",
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/client:frames",
        "//engine/sasl:mechanism",
        "//engine/sasl:scram",
        "//proto:admin_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "tls_client",
    srcs = ["tls_client.cc"],
    hdrs = ["tls_client.h"],
    deps = [
        "//engine/tls:openssl_ptr",
        "//engine/tls:tls_context",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:openssl",
    ],
)

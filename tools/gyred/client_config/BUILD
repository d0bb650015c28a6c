load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "client_config",
    srcs = ["client_config.cc"],
    hdrs = ["client_config.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/client/security:client_security",
        "//engine/sasl:jaas",
        "//engine/sasl:mechanism",
        "//engine/tls:tls_options",
        "//tools/gyred/flags:properties",
        "//tools/gyred/flags:saved_text",
        "//tools/gyred/flags:secret_source",
        "//tools/third_party:absl",
    ],
)

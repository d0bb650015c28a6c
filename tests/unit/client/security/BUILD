load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "client_security_test",
    deps = [
        "//engine/base:endian",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/client/security:client_security",
        "//engine/client/security:sasl_exchange",
        "//engine/client/security:sasl_session",
        "//engine/tls:tls_context",
        "//proto:admin_api",
        "//proto/wire:codec",
        "//tests/unit/tls:test_certificates",
        "//tools/gyred/client_config",
        "//tools/gyred/flags:properties",
        "//tools/third_party:absl",
        "//tools/third_party:openssl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "client_security_test",
    srcs = [
        "client_security_test.cc",
        "connector_layer_test.cc",
    ],
    deps = [
        "//engine/base:endian",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/base:unique_fd",
        "//engine/client/security:client_config",
        "//engine/client/security:client_security",
        "//engine/client/security:sasl_exchange",
        "//engine/client/security:sasl_session",
        "//engine/config:properties",
        "//engine/network:connector",
        "//engine/tls:tls_context",
        "//engine/uring:features",
        "//engine/uring:uring_ring",
        "//proto:admin_api",
        "//proto/wire:codec",
        "//tests/unit/tls:test_certificates",
        "//tools/third_party:absl",
        "//tools/third_party:openssl",
    ],
)

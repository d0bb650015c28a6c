load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

package(default_visibility = ["//tests:__subpackages__"])

gyre_cc_test(
    name = "tls_stream_test",
    size = "medium",
    srcs = [
        "odd_peers_test.cc",
        "offloaded_stream_test.cc",
        "records_test.cc",
        "traffic_test.cc",
    ],
    deps = [
        ":tls_harness",
        ":tls_peer",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/network/processor:quick_acks",
        "//engine/network/stream",
        "//engine/tls/stream:handshake_pool",
        "//engine/tls/stream:kernel_tls",
        "//engine/tls/stream:ssl_engine",
        "//tests/integration:clear_stream",
        "//tests/integration:network_harness",
        "//tests/integration:network_modes",
        "//tests/integration/push:push_harness",
        "//tests/unit/network:fake_ring",
        "//tools/third_party:absl",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "tls_harness",
    testonly = True,
    hdrs = ["tls_harness.h"],
    deps = [
        ":tls_peer",
        "//engine/base:endian",
        "//engine/metrics:metric_registry",
        "//tests/integration:network_harness",
        "//tests/integration:network_modes",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "tls_peer",
    testonly = True,
    srcs = ["tls_peer.cc"],
    hdrs = ["tls_peer.h"],
    deps = [
        "//engine/network/stream",
        "//engine/tls:openssl_ptr",
        "//engine/tls:tls_context",
        "//engine/tls:tls_options",
        "//engine/tls/stream:tls_stream_factory",
        "//tests/unit/tls:test_certificates",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:openssl",
    ],
)

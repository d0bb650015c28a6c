load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "framing_test",
    srcs = [
        "decoding_cost_test.cc",
        "framing_test.cc",
        "stateful_decoder_test.cc",
    ],
    deps = [
        "//engine/admin:http_handler",
        "//engine/network:connector",
        "//engine/network:frame_parse",
        "//engine/network:memory_plan",
        "//engine/network:stateful_decoder",
        "//engine/network/connection:network_receive",
        "//engine/uring:uring_ring",
        "//tests/fuzz:framing_check",
        "//tests/integration:network_harness",
        "//tests/integration:network_modes",
        "//tests/integration/tls_stream:tls_harness",
        "//tests/integration/tls_stream:tls_peer",
        "//tools/third_party:absl",
    ],
)

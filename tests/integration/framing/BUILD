load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "framing_test",
    deps = [
        "//engine/admin:http_handler",
        "//engine/network:connector",
        "//engine/network:memory_plan",
        "//engine/uring:uring_ring",
        "//tests/fuzz:framing_check",
        "//tests/integration:network_harness",
        "//tools/third_party:absl",
    ],
)

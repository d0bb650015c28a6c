load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "live_configs_test",
    size = "medium",
    deps = [
        "//engine/concurrent:poll_until",
        "//engine/network:socket_server",
        "//tests/integration:broker_harness",
        "//tests/unit/broker/controller:config_calls",
        "//tools/gyred:gyred_flags",
        "//tools/gyred:live_flags",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

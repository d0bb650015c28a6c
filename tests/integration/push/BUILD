load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_test(
    name = "push_test",
    size = "medium",
    srcs = [
        "broadcast_test.cc",
        "notices_test.cc",
        "push_test.cc",
    ],
    joined = False,  # It replaces the allocator.
    deps = [
        ":push_harness",
        "//engine/base:ref_ptr",
        "//engine/network:memory_plan",
        "//engine/network:socket_server",
        "//engine/network/push:connection_set",
        "//engine/network/push:delivery_round",
        "//engine/network/push:peer_handle",
        "//engine/network/push:push_router",
        "//tests/integration:counting_allocator",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "push_harness",
    testonly = True,
    hdrs = ["push_harness.h"],
    visibility = ["//tests/integration:__subpackages__"],
    deps = [
        "//engine/concurrent:mutex",
        "//engine/network/push:connection_handler",
        "//engine/network/push:connection_set",
        "//tests/integration:network_harness",
        "//tests/integration:network_modes",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:gtest",
    ],
)

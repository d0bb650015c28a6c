load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "write_path_test",
    tags = ["notsan"],
    deps = [
        "//engine/metrics:exposition",
        "//engine/network:memory_plan",
        "//engine/network/request:network_send",
        "//engine/storage/log:write_path",
        "//proto:admin_api",
        "//proto:fetch",
        "//proto:list_offsets",
        "//tests/unit/broker:broker_test_util",
    ],
)

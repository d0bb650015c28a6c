load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "cluster_apis_test",
    tags = ["notsan"],
    deps = [
        "//proto:admin_api",
        "//proto:controller_api",
        "//proto:describe_cluster",
        "//proto:metadata",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
    ],
)

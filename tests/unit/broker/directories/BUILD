load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "directory_assigner_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/directories:directory_assigner",
        "//engine/broker/directories:directory_rules",
        "//engine/broker/metadata:metadata_record",
        "//proto:controller_api",
        "//proto:metadata_records",
        "//tests/unit/broker:broker_test_util",
        "//tests/unit/broker/nodes:fake_nodes",
        "//tools/third_party:absl",
    ],
)

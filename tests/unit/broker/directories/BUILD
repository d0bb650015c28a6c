load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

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

gyre_cc_library(
    name = "moving_broker",
    testonly = True,
    hdrs = ["moving_broker.h"],
    deps = [
        "//engine/broker/directories:replica_mover",
        "//engine/record:batch_walker",
        "//engine/record:marker_batch",
        "//proto:admin_api",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "replica_mover_test",
    tags = ["notsan"],
    deps = [
        ":moving_broker",
        "//engine/broker/directories:replica_mover",
        "//engine/storage/cleaning:log_cleaner",
        "//engine/storage/directory:future_name",
        "//engine/storage/directory:partition_metadata",
        "//proto:delete_topics",
        "//proto:fetch",
        "//tools/third_party:absl",
    ],
)

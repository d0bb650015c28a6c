load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "records",
    testonly = True,
    hdrs = ["records.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:uuid",
        "//engine/broker/config:config_resource",
        "//engine/broker/metadata:metadata_record",
        "//engine/record:batch_builder",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "metadata_changes_test",
    tags = ["notsan"],
    deps = [
        ":records",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_replayer",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "metadata_publisher_test",
    tags = ["notsan"],
    deps = [
        ":records",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/journal:journal_reader",
        "//engine/broker/metadata:metadata_replayer",
        "//engine/broker/metadata:topic_name",
        "//engine/broker/publisher:metadata_publisher",
        "//engine/broker/security/tls:certificate_reloader",
        "//engine/record:record_batch",
        "//proto:admin_api",
        "//proto:describe_cluster",
        "//proto:fetch",
        "//proto:metadata",
        "//proto:metadata_records",
        "//tests/unit/broker/groups:group_test_broker",
        "//tools/third_party:absl",
    ],
)

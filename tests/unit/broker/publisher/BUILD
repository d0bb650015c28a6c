load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "records",
    testonly = True,
    hdrs = ["records.h"],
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
    deps = [
        ":records",
        "//engine/broker/metadata:metadata_changes",
        "//engine/broker/metadata:metadata_replayer",
        "//proto:metadata_records",
        "//tools/third_party:absl",
    ],
)

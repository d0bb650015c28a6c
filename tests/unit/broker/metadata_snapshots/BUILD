load("//tools/bazel:defs.bzl", "gyre_cc_fuzz", "gyre_cc_library", "gyre_cc_test")

gyre_cc_test(
    name = "metadata_snapshots_test",
    size = "medium",
    tags = ["notsan"],
    deps = [
        ":snapshot_check",
        "//engine/base:random",
        "//engine/broker/controller:snapshot_format",
        "//engine/record:batch_builder",
        "//proto:init_producer_id",
        "//proto:metadata_records",
        "//proto/wire:error_code",
        "//tests/unit/broker:topics_test_util",
        "//tests/unit/broker/quotas:quota_calls",
        "//tools/third_party:absl",
    ],
)

gyre_cc_fuzz(
    name = "metadata_snapshot_fuzz",
    srcs = ["metadata_snapshot_fuzz.cc"],
    deps = [
        ":snapshot_check",
        "//engine/broker/metadata:metadata_record",
        "//engine/broker/metadata:metadata_replayer",
        "//engine/record:batch_builder",
        "//tests/fuzz:drawn_records",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "snapshot_check",
    testonly = True,
    hdrs = ["snapshot_check.h"],
    deps = [
        "//engine/broker/controller:snapshot_format",
        "//engine/broker/metadata:metadata_replayer",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_test(
    name = "streams_group_test",
    tags = ["notsan"],
    deps = [
        ":streams_rig",
        "//engine/broker/coordinator:record_codec",
        "//engine/broker/groups/streams:streams_records",
        "//proto:coordinator_records",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "streams_model_test",
    tags = ["notsan"],
    deps = [
        ":streams_rig",
        "//engine/base:random",
        "//tests/simulation:sim_seeds",
        "//tests/unit/broker/groups:record_check",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "streams_rig",
    testonly = True,
    hdrs = ["streams_rig.h"],
    deps = [
        "//engine/broker/groups/streams:streams_group",
        "//engine/broker/metadata:metadata_record",
        "//proto:group_api",
        "//proto:metadata_records",
        "//proto/wire:codec",
        "//proto/wire:error_code",
        "//tests/unit/broker/consumer_groups:test_topics",
        "//tests/unit/broker/coordinator:fake_host",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "membership_state_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//engine/broker/quorum:membership_state",
        "//tests:sanitized",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "observer_state_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//engine/broker/controller:snapshot_format",
        "//engine/broker/metadata:metadata_image",
        "//engine/broker/metadata:metadata_log",
        "//engine/broker/quorum:observer_state",
        "//engine/record:batch_builder",
        "//engine/storage/log:offset",
        "//tests:sanitized",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "replayer_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/coordinator:java_string",
        "//engine/broker/coordinator:replayer",
        "//engine/record:batch_builder",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "coordinator_shard_test",
    deps = [
        "//engine/broker/coordinator:coordinator_shard",
        "//proto/wire:error_code",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "dead_letters_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/coordinator:coordinator_memory",
        "//engine/broker/groups:group_coordinator",
        "//engine/broker/share/dead_letters:dead_letter_sender",
        "//engine/metrics:exposition",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:batch_walker",
        "//proto:admin_api",
        "//proto:fetch",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "share_partition_model_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//engine/broker/share/partition:share_partition",
        "//tests:sanitized",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "share_partition_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/share/partition:acquisition_plan",
        "//engine/broker/share/partition:share_partition",
    ],
)

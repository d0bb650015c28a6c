load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "producer_batches",
    testonly = True,
    hdrs = ["producer_batches.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//tests/unit/storage:storage_test_util",
    ],
)

gyre_cc_test(
    name = "idempotent_log_test",
    tags = ["notsan"],
    deps = [
        ":producer_batches",
        "//engine/base:random",
        "//engine/storage/log:partition_log",
        "//tests/unit/storage:storage_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "producer_state_test",
    tags = ["notsan"],
    deps = [
        ":producer_batches",
        "//engine/storage/producers:producer_state",
        "//engine/storage/producers:snapshot_format",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transaction_history",
    testonly = True,
    hdrs = ["transaction_history.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:random",
        "//engine/storage/log:partition_log",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "transactional_log",
    testonly = True,
    hdrs = ["transactional_log.h"],
    deps = [
        "//engine/record:marker_batch",
        "//engine/storage/log:partition_log",
        "//tests/unit/storage:storage_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "transactional_log_test",
    srcs = [
        "transaction_model_test.cc",
        "transactional_log_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":producer_batches",
        ":transaction_history",
        ":transactional_log",
        "//engine/base:random",
        "//engine/record:marker_batch",
        "//engine/storage/log:partition_log",
        "//tests:sanitized",
        "//tests/unit/storage:storage_test_util",
        "//tools/third_party:absl",
    ],
)

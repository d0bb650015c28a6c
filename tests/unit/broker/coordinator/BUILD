load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "fake_host",
    testonly = True,
    hdrs = ["fake_host.h"],
    visibility = [
        "//benchmarks:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//engine/broker/coordinator:state_machine",
        "//engine/record:transaction_marker",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "replayer_test",
    tags = ["notsan"],
    deps = [
        "//engine/broker/coordinator:java_string",
        "//engine/broker/coordinator:replayer",
        "//engine/record:batch_builder",
        "//engine/record:marker_batch",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "coordinator_shard_test",
    deps = [
        "//engine/broker/coordinator:coordinator_shard",
        "//engine/concurrent:blocking",
        "//engine/concurrent:inline_lane",
        "//engine/concurrent:notify_batch",
        "//engine/concurrent:stall_guard",
        "//proto/wire:error_code",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "shard_transactions_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//engine/broker/coordinator:coordinator_shard",
        "//engine/broker/journal:journal_reader",
        "//engine/broker/transactions/channel:transaction_channel",
        "//engine/record:record_batch",
        "//engine/storage/open_files:open_file_cache",
        "//proto/wire:error_code",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
    ],
)

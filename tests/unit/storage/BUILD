load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "storage_test_util",
    testonly = True,
    hdrs = ["storage_test_util.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/base:endian",
        "//engine/base:manual_clock",
        "//engine/fs:fault_injecting_file_system",
        "//engine/fs:file_io",
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:legacy_message",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/log:partition_log",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "partition_log_test",
    srcs = [
        "append_ages_test.cc",
        "parallel_for_test.cc",
        "partition_log_append_test.cc",
        "partition_log_invariants_test.cc",
        "partition_log_read_test.cc",
        "partition_log_recovery_test.cc",
        "partition_log_replica_test.cc",
        "partition_log_start_test.cc",
        "partition_log_sync_test.cc",
    ],
    deps = [
        ":storage_test_util",
        "//engine/base:endian",
        "//engine/base:random",
        "//engine/concurrent:blocking",
        "//engine/record:compression",
        "//engine/storage:parallel_for",
        "//engine/storage/index:offset_index",
        "//engine/storage/log:append_ages",
        "//engine/storage/log:partition_log",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_test(
    name = "odd_batches_test",
    tags = ["notsan"],
    deps = [
        ":storage_test_util",
        "//engine/base:endian",
        "//engine/record",
        "//engine/record:compression",
        "//engine/record:record_batch",
        "//engine/storage/log:partition_log",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "aborted_transactions_test",
    tags = ["notsan"],
    deps = [
        ":storage_test_util",
        "//engine/base:endian",
        "//engine/base:random",
        "//engine/fs:fault_injecting_file_system",
        "//engine/storage/index:aborted_transactions",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "append_queue_test",
    deps = ["//engine/storage/log:append_queue"],
)

gyre_cc_test(
    name = "data_directory_test",
    tags = ["notsan"],
    deps = [
        "//engine/fs:fault_injecting_file_system",
        "//engine/storage/directory:data_directory",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "index_test",
    tags = ["notsan"],
    deps = [
        "//engine/base:random",
        "//engine/fs:fault_injecting_file_system",
        "//engine/storage/index:offset_index",
        "//engine/storage/index:time_index",
    ],
)

gyre_cc_test(
    name = "leader_epoch_cache_test",
    tags = ["notsan"],
    deps = [
        "//engine/fs:fault_injecting_file_system",
        "//engine/storage/index:leader_epoch_cache",
    ],
)

gyre_cc_test(
    name = "log_manager_test",
    deps = [
        ":storage_test_util",
        "//engine/base:unique_fd",
        "//engine/storage:log_manager",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "log_opening_test",
    tags = ["notsan"],
    deps = [
        ":storage_test_util",
        "//engine/base:endian",
        "//engine/record:compression",
        "//engine/record:legacy_message",
        "//engine/record:marker_batch",
        "//tools/third_party:absl",
    ],
)

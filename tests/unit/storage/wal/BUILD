load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "wal_fixture",
    testonly = True,
    hdrs = ["wal_fixture.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/storage:log_manager",
        "//tests/unit/storage:storage_test_util",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "wal_test",
    srcs = [
        "backlog_test.cc",
        "following_test.cc",
        "leader_epochs_test.cc",
        "padding_test.cc",
        "replay_test.cc",
        "step_choice_test.cc",
        "sync_choice_test.cc",
        "wal_format_test.cc",
        "writeback_test.cc",
        "writing_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        ":wal_fixture",
        "//engine/base:crc32c",
        "//engine/base:endian",
        "//engine/base:random",
        "//engine/base:round_up",
        "//engine/fs:write_plug",
        "//engine/record:marker_batch",
        "//engine/storage:log_manager",
        "//engine/storage/direct:file_appender",
        "//engine/storage/direct:growth_meter",
        "//engine/storage/direct:padding",
        "//engine/storage/log:write_path",
        "//engine/storage/wal:backlog",
        "//engine/storage/wal:lazy_syncs",
        "//engine/storage/wal:step_choice",
        "//engine/storage/wal:sync_choice",
        "//engine/storage/wal:wal_format",
        "//engine/timer",
        "//tests/unit/storage:storage_test_util",
        "//tests/unit/storage/writes:queued_lane",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "concurrent_truncations_test",
    deps = [
        ":wal_fixture",
        "//engine/storage:parallel_for",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "wal_test",
    srcs = [
        "replay_test.cc",
        "wal_fixture.h",
        "writing_test.cc",
    ],
    tags = ["notsan"],
    deps = [
        "//engine/base:crc32c",
        "//engine/storage:log_manager",
        "//tests/unit/storage:storage_test_util",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "cleaning_fixture",
    testonly = True,
    srcs = ["cleaning_fixture.cc"],
    hdrs = ["cleaning_fixture.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/record",
        "//engine/record:batch_builder",
        "//engine/record:compression",
        "//engine/storage/cleaning:log_cleaner",
        "//engine/storage/index:aborted_transactions",
        "//engine/storage/open_files:open_file_cache",
        "//tests/unit/storage:storage_test_util",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_test(
    name = "cleaning_test",
    srcs = [
        "cleaning_parts_test.cc",
        "log_cleaner_test.cc",
    ],
    deps = [
        ":cleaning_fixture",
        "//engine/base:endian",
        "//engine/base:random",
        "//engine/record:batch_builder",
        "//engine/storage/cleaning:batch_filter",
        "//engine/storage/cleaning:cleaning_plan",
        "//engine/storage/cleaning:io_throttle",
        "//engine/storage/cleaning:key_hash",
        "//engine/storage/cleaning:key_map",
        "//engine/storage/cleaning:log_cleaner",
        "//engine/storage/cleaning:low_priority",
        "//tests/fuzz:batch_filter_check",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

package(default_visibility = ["//tests:__subpackages__"])

gyre_cc_test(
    name = "writes_test",
    srcs = [
        "direct_writes_test.cc",
        "recent_runs_test.cc",
        "rolling_test.cc",
        "waiting_test.cc",
    ],
    deps = [
        ":write_fixture",
        "//engine/base:manual_clock",
        "//engine/base:random",
        "//engine/concurrent:blocking",
        "//engine/record:record_batch",
        "//engine/storage/direct:direct_gate",
        "//engine/storage/direct:recent_runs",
        "//engine/storage/log:append_request",
        "//engine/storage/log:roll_rule",
        "//engine/storage/open_files:open_file_cache",
        "//engine/storage/recovery:log_recovery",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "queued_lane",
    testonly = True,
    hdrs = ["queued_lane.h"],
    deps = ["//engine/concurrent:continuation"],
)

gyre_cc_library(
    name = "write_fixture",
    testonly = True,
    hdrs = ["write_fixture.h"],
    deps = [
        ":queued_lane",
        "//engine/storage/log:write_path",
        "//engine/timer",
        "//tests/unit/storage:storage_test_util",
        "//tools/third_party:absl",
    ],
)

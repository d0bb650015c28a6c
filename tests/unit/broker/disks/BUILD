load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "log_dirs_test",
    deps = [
        "//engine/base:status_macros",
        "//engine/broker/partitions:storage_health",
        "//engine/metrics:exposition",
        "//engine/storage/open_files:open_file_cache",
        "//proto:admin_api",
        "//proto:delete_topics",
        "//proto:fetch",
        "//tests/unit/broker:broker_test_util",
        "//tools/third_party:absl",
    ],
)

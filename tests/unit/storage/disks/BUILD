load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "disks_test",
    srcs = [
        "disk_reserve_test.cc",
        "open_file_cache_test.cc",
        "quick_start_test.cc",
        "read_beside_deletion_test.cc",
    ],
    deps = [
        "//engine/base:crc32c",
        "//engine/base:random",
        "//engine/concurrent:blocking",
        "//engine/fs:fault_injecting_file_system",
        "//engine/storage:log_manager",
        "//engine/storage:parallel_for",
        "//engine/storage/directory:disk_reserve",
        "//engine/storage/open_files:open_file_cache",
        "//engine/storage/recovery:log_summary",
        "//tests/unit/storage:storage_test_util",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "moving_log_test",
    deps = [
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/storage:log_manager",
        "//engine/storage/moving:future_log",
        "//engine/storage/moving:old_files",
        "//tests/unit/storage:storage_test_util",
        "//tests/unit/storage/writes:queued_lane",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "block_reclaimer_test",
    deps = [
        "//engine/base:manual_clock",
        "//engine/base:unique_fd",
        "//engine/storage/open_files:block_reclaimer",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "file_error_test",
    deps = [
        "//engine/fs:file_error",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "file_closer_test",
    deps = [
        "//engine/base:unique_fd",
        "//engine/fs:file_closer",
    ],
)

gyre_cc_test(
    name = "write_plug_test",
    deps = [
        "//engine/base:manual_clock",
        "//engine/concurrent:blocking",
        "//engine/fs:write_plug",
    ],
)

gyre_cc_test(
    name = "file_system_test",
    deps = [
        "//engine/fs:fault_injecting_file_system",
        "//engine/fs:file_system",
        "//engine/fs:page_cache",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "posix_file_test",
    deps = [
        "//engine/fs:direct_descriptor",
        "//engine/fs:file_system",
        "//engine/fs:residency_map",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "fault_injecting_file_system_test",
    deps = [
        "//engine/fs:fault_injecting_file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "sync_gate_test",
    deps = ["//engine/fs:sync_gate"],
)

gyre_cc_test(
    name = "must_not_block_test",
    deps = [
        "//engine/concurrent:blocking",
        "//engine/fs:fault_injecting_file_system",
        "//engine/fs:file_system",
    ],
)

gyre_cc_test(
    name = "ballast_test",
    deps = [
        "//engine/fs:ballast",
        "//engine/fs:file_system",
    ],
)

gyre_cc_test(
    name = "disk_watch_test",
    deps = ["//engine/fs:disk_watch"],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library", "gyre_cc_test")

gyre_cc_library(
    name = "log_text",
    testonly = True,
    hdrs = ["log_text.h"],
    visibility = ["//tests:__subpackages__"],
    deps = ["//tools/third_party:glog"],
)

gyre_cc_test(
    name = "clock_test",
    deps = [
        "//engine/base:clock",
        "//engine/base:manual_clock",
    ],
)

gyre_cc_test(
    name = "copy_bytes_test",
    deps = [
        "//engine/base:copy_bytes",
        "//engine/base:limits",
        "//engine/base:random",
    ],
)

gyre_cc_test(
    name = "crc32c_test",
    deps = [
        "//engine/base:crc32c",
        "//engine/base:random",
    ],
)

gyre_cc_test(
    name = "endian_test",
    deps = ["//engine/base:endian"],
)

gyre_cc_test(
    name = "fifo_test",
    deps = ["//engine/base:fifo"],
)

gyre_cc_test(
    name = "intrusive_list_test",
    deps = ["//engine/base:intrusive_list"],
)

gyre_cc_test(
    name = "limited_log_test",
    deps = [
        ":log_text",
        "//engine/base:limited_log",
        "//engine/base:log_every",
    ],
)

gyre_cc_test(
    name = "log_every_test",
    deps = ["//engine/base:log_every"],
)

gyre_cc_test(
    name = "object_pool_test",
    deps = ["//engine/base:object_pool"],
)

gyre_cc_test(
    name = "random_test",
    deps = ["//engine/base:random"],
)

gyre_cc_test(
    name = "ref_ptr_test",
    deps = ["//engine/base:ref_ptr"],
)

gyre_cc_test(
    name = "status_macros_test",
    deps = [
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "thread_owner_test",
    deps = [
        "//engine/base:thread_owner",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "unique_fd_test",
    deps = ["//engine/base:unique_fd"],
)

gyre_cc_test(
    name = "uuid_test",
    deps = [
        "//engine/base:uuid",
        "//tools/third_party:absl",
    ],
)

gyre_cc_test(
    name = "prefetch_list_test",
    deps = [
        "//engine/base:limits",
        "//engine/base:prefetch_list",
        "//engine/base:working_set",
    ],
)

gyre_cc_test(
    name = "working_set_test",
    deps = [
        "//engine/base:limits",
        "//engine/base:working_set",
    ],
)

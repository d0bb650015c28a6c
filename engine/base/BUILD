load("//tools/bazel:defs.bzl", "gyre_cc_library")

# The bottom of the tree: depends on nothing of ours.
package(default_visibility = ["//visibility:public"])

exports_files(["version.h"])

gyre_cc_library(
    name = "clock",
    srcs = ["clock.cc"],
    hdrs = ["clock.h"],
)

gyre_cc_library(
    name = "copy_bytes",
    hdrs = ["copy_bytes.h"],
    deps = [":limits"],
)

gyre_cc_library(
    name = "crc32c",
    srcs = ["crc32c.cc"],
    hdrs = ["crc32c.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "endian",
    hdrs = ["endian.h"],
)

gyre_cc_library(
    name = "fifo",
    hdrs = ["fifo.h"],
)

gyre_cc_library(
    name = "intrusive_list",
    hdrs = ["intrusive_list.h"],
)

gyre_cc_library(
    name = "io_result",
    hdrs = ["io_result.h"],
)

gyre_cc_library(
    name = "limited_log",
    hdrs = ["limited_log.h"],
    deps = [
        ":clock",
        ":log_every",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "limits",
    hdrs = ["limits.h"],
)

gyre_cc_library(
    name = "log_every",
    hdrs = ["log_every.h"],
)

gyre_cc_library(
    name = "manual_clock",
    testonly = True,
    hdrs = ["manual_clock.h"],
    deps = [":clock"],
)

gyre_cc_library(
    name = "object_pool",
    hdrs = ["object_pool.h"],
)

gyre_cc_library(
    name = "owner_counter",
    hdrs = ["owner_counter.h"],
)

gyre_cc_library(
    name = "random",
    hdrs = ["random.h"],
)

gyre_cc_library(
    name = "ref_ptr",
    hdrs = ["ref_ptr.h"],
)

gyre_cc_library(
    name = "round_up",
    hdrs = ["round_up.h"],
)

gyre_cc_library(
    name = "short_text",
    hdrs = ["short_text.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "problem_list",
    hdrs = ["problem_list.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "status_macros",
    hdrs = ["status_macros.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "thread_owner",
    hdrs = ["thread_owner.h"],
)

gyre_cc_library(
    name = "time_share",
    hdrs = ["time_share.h"],
)

gyre_cc_library(
    name = "unique_fd",
    hdrs = ["unique_fd.h"],
)

gyre_cc_library(
    name = "uuid",
    srcs = ["uuid.cc"],
    hdrs = ["uuid.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "version",
    hdrs = ["version.h"],
)

gyre_cc_library(
    name = "working_set",
    hdrs = ["working_set.h"],
    deps = [
        ":limits",
        ":round_up",
    ],
)

gyre_cc_library(
    name = "prefetch_list",
    hdrs = ["prefetch_list.h"],
    deps = [
        ":limits",
        ":working_set",
        "//tools/third_party:absl",
    ],
)

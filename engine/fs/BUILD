load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "file_error",
    srcs = ["file_error.cc"],
    hdrs = ["file_error.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "file",
    srcs = ["file.cc"],
    hdrs = ["file.h"],
    deps = [
        ":file_error",
        "//engine/base:io_result",
        "//engine/base:working_set",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "file_slice",
    hdrs = ["file_slice.h"],
    deps = [":file"],
)

gyre_cc_library(
    name = "file_io",
    srcs = ["file_io.cc"],
    hdrs = ["file_io.h"],
    deps = [
        ":file",
        "//engine/base:io_result",
        "//engine/concurrent:mpsc_queue",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "file_closer",
    srcs = ["file_closer.cc"],
    hdrs = ["file_closer.h"],
    deps = [
        "//engine/base:unique_fd",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "write_plug",
    srcs = ["write_plug.cc"],
    hdrs = ["write_plug.h"],
    deps = [
        "//engine/base:clock",
        "//engine/concurrent:blocking",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "page_cache",
    srcs = ["page_cache.cc"],
    hdrs = ["page_cache.h"],
    visibility = [
        "//benchmarks:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":file",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "sync_gate",
    srcs = ["sync_gate.cc"],
    hdrs = ["sync_gate.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "residency_map",
    srcs = ["residency_map.cc"],
    hdrs = ["residency_map.h"],
)

gyre_cc_library(
    name = "posix_file",
    srcs = ["posix_file.cc"],
    hdrs = ["posix_file.h"],
    visibility = ["//visibility:private"],
    deps = [
        ":direct_descriptor",
        ":file",
        ":file_closer",
        ":file_error",
        ":page_cache",
        ":residency_map",
        ":sync_gate",
        "//engine/concurrent:blocking",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "file_system",
    srcs = ["file_system.cc"],
    hdrs = ["file_system.h"],
    deps = [
        ":file",
        ":file_error",
        ":page_cache",
        ":posix_file",
        "//engine/concurrent:blocking",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "fault_injecting_file_system",
    srcs = ["fault_injecting_file_system.cc"],
    hdrs = ["fault_injecting_file_system.h"],
    joined = False,  # No program uses it.
    visibility = [
        "//benchmarks:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        ":file_error",
        ":file_system",
        ":simulated_bytes",
        "//engine/base:random",
        "//engine/concurrent:blocking",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "direct_descriptor",
    srcs = ["direct_descriptor.cc"],
    hdrs = ["direct_descriptor.h"],
    deps = [
        ":file",
        "//engine/base:io_result",
        "//engine/base:unique_fd",
        "//engine/concurrent:blocking",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "simulated_bytes",
    srcs = ["simulated_bytes.cc"],
    hdrs = ["simulated_bytes.h"],
    joined = False,  # No program uses it.
    deps = [
        ":file",
        "//engine/base:random",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "ballast",
    srcs = ["ballast.cc"],
    hdrs = ["ballast.h"],
    deps = [
        ":file",
        ":file_system",
        "//engine/base:status_macros",
        "//engine/concurrent:blocking",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "disk_watch",
    hdrs = ["disk_watch.h"],
    deps = [
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "mounts",
    srcs = ["mounts.cc"],
    hdrs = ["mounts.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "removed_file",
    srcs = ["removed_file.cc"],
    hdrs = ["removed_file.h"],
    deps = [
        ":file",
        ":mounts",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "disk_bytes",
    hdrs = ["disk_bytes.h"],
)

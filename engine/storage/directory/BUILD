load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "data_directory",
    srcs = ["data_directory.cc"],
    hdrs = ["data_directory.h"],
    deps = [
        ":disk_reserve",
        ":offset_checkpoint",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/fs:ballast",
        "//engine/fs:disk_watch",
        "//engine/fs:file_system",
        "//engine/storage/open_files:open_file_cache",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "offset_checkpoint",
    srcs = ["offset_checkpoint.cc"],
    hdrs = ["offset_checkpoint.h"],
    deps = [
        ":topic_partition",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "partition_inventory",
    srcs = ["partition_inventory.cc"],
    hdrs = ["partition_inventory.h"],
    deps = [
        ":offset_checkpoint",
        ":topic_partition",
    ],
)

gyre_cc_library(
    name = "retired_name",
    srcs = ["retired_name.cc"],
    hdrs = ["retired_name.h"],
    deps = [
        ":topic_partition",
        "//engine/base:crc32c",
        "//engine/base:uuid",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "topic_partition",
    srcs = ["topic_partition.cc"],
    hdrs = ["topic_partition.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "foreign_entry",
    srcs = ["foreign_entry.cc"],
    hdrs = ["foreign_entry.h"],
    deps = [
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "directory_set",
    srcs = ["directory_set.cc"],
    hdrs = ["directory_set.h"],
    deps = [
        ":data_directory",
        ":foreign_entry",
        ":topic_partition",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "disk_reserve",
    srcs = ["disk_reserve.cc"],
    hdrs = ["disk_reserve.h"],
    deps = [
        "//engine/concurrent:blocking",
        "//engine/concurrent:mutex",
        "//engine/fs:ballast",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "partition_metadata",
    srcs = ["partition_metadata.cc"],
    hdrs = ["partition_metadata.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "future_name",
    srcs = ["future_name.cc"],
    hdrs = ["future_name.h"],
    deps = [
        ":topic_partition",
        "//engine/base:uuid",
        "//tools/third_party:absl",
    ],
)

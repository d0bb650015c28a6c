load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "wal_format",
    srcs = ["wal_format.cc"],
    hdrs = ["wal_format.h"],
    deps = [
        "//engine/base:crc32c",
        "//engine/base:endian",
        "//engine/base:round_up",
        "//engine/base:uuid",
        "//engine/fs:file",
        "//engine/record:record_batch",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "wal_config",
    hdrs = ["wal_config.h"],
    deps = [
        ":wal_format",
    ],
)

gyre_cc_library(
    name = "wal_client",
    hdrs = ["wal_client.h"],
    deps = [
        ":wal_format",
        "//engine/base:working_set",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "retired_entries",
    srcs = ["retired_entries.cc"],
    hdrs = ["retired_entries.h"],
    deps = [
        ":wal_format",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "wal_reader",
    srcs = ["wal_reader.cc"],
    hdrs = ["wal_reader.h"],
    deps = [
        ":retired_entries",
        ":wal_format",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "wal_space",
    srcs = ["wal_space.cc"],
    hdrs = ["wal_space.h"],
    deps = [
        ":wal_format",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "lazy_syncs",
    srcs = ["lazy_syncs.cc"],
    hdrs = ["lazy_syncs.h"],
    deps = [
        ":wal_client",
        ":wal_config",
        ":wal_space",
        "//engine/base:working_set",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "backlog",
    srcs = ["backlog.cc"],
    hdrs = ["backlog.h"],
    deps = [
        ":wal_client",
        "//engine/base:status_macros",
        "//engine/fs:file_slice",
        "//engine/record:batch_walker",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "step_choice",
    srcs = ["step_choice.cc"],
    hdrs = ["step_choice.h"],
    deps = [
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "sync_choice",
    srcs = ["sync_choice.cc"],
    hdrs = ["sync_choice.h"],
    deps = [
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "writeback",
    srcs = ["writeback.cc"],
    hdrs = ["writeback.h"],
    deps = [
        ":wal_client",
        "//engine/concurrent:counted_continuation",
    ],
)

gyre_cc_library(
    name = "wal_buffers",
    srcs = ["wal_buffers.cc"],
    hdrs = ["wal_buffers.h"],
    deps = [
        ":wal_config",
        "//engine/base:ref_ptr",
        "//engine/storage/direct:block_pool",
    ],
)

gyre_cc_library(
    name = "wal_file",
    srcs = ["wal_file.cc"],
    hdrs = ["wal_file.h"],
    deps = [
        ":retired_entries",
        ":wal_format",
        "//engine/base:status_macros",
        "//engine/fs:file",
        "//engine/storage/directory:data_directory",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "write_ahead_log",
    srcs = [
        "write_ahead_log.cc",
        "write_ahead_log_backlog.cc",
        "write_ahead_log_open.cc",
    ],
    hdrs = ["write_ahead_log.h"],
    deps = [
        ":backlog",
        ":lazy_syncs",
        ":retired_entries",
        ":step_choice",
        ":sync_choice",
        ":wal_buffers",
        ":wal_client",
        ":wal_config",
        ":wal_file",
        ":wal_reader",
        ":wal_space",
        ":writeback",
        "//engine/base:clock",
        "//engine/base:copy_bytes",
        "//engine/base:limited_log",
        "//engine/base:prefetch_list",
        "//engine/base:random",
        "//engine/base:ref_ptr",
        "//engine/base:status_macros",
        "//engine/base:working_set",
        "//engine/concurrent:atomic_max",
        "//engine/concurrent:continuation",
        "//engine/concurrent:counted_continuation",
        "//engine/concurrent:mutex",
        "//engine/concurrent:notify_batch",
        "//engine/fs:disk_watch",
        "//engine/fs:file_error",
        "//engine/fs:file_io",
        "//engine/fs:write_plug",
        "//engine/storage/directory:data_directory",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

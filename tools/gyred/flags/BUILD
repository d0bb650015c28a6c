load("//tools/bazel:defs.bzl", "gyre_cc_library")

gyre_cc_library(
    name = "nearest_name",
    srcs = ["nearest_name.cc"],
    hdrs = ["nearest_name.h"],
    visibility = [
        "//tests:__subpackages__",
        "//tools:__subpackages__",
    ],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "saved_text",
    srcs = ["saved_text.cc"],
    hdrs = ["saved_text.h"],
    visibility = [
        "//tests:__subpackages__",
        "//tools:__subpackages__",
    ],
    deps = [
        "//engine/base:status_macros",
        "//engine/fs:file_error",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "flag_text",
    srcs = ["flag_text.cc"],
    hdrs = ["flag_text.h"],
    visibility = [
        "//tests:__subpackages__",
        "//tools:__subpackages__",
    ],
    deps = [
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "command_line",
    srcs = ["command_line.cc"],
    hdrs = ["command_line.h"],
    visibility = [
        "//tests:__subpackages__",
        "//tools/gyred:__subpackages__",
    ],
    deps = [
        ":flag_registry",
        ":flag_text",
        ":saved_text",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

gyre_cc_library(
    name = "flag_registry",
    srcs = ["flag_registry.cc"],
    hdrs = ["flag_registry.h"],
    visibility = [
        "//tests:__subpackages__",
        "//tools/gyred:__subpackages__",
    ],
    deps = [
        ":nearest_name",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//tools/gyred:broker_server",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

# One source per subject: what a flag is called, what it may be, where it goes.
gyre_cc_library(
    name = "flag_groups",
    srcs = [
        "admin_flags.cc",
        "connection_flags.cc",
        "listener_flags.cc",
        "memory_flags.cc",
        "program_flags.cc",
        "quota_flags.cc",
        "storage_flags.cc",
        "thread_flags.cc",
        "topic_flags.cc",
        "transfer_flags.cc",
    ],
    hdrs = [
        "flag_groups.h",
        "live_connection.h",
    ],
    visibility = [
        "//tests:__subpackages__",
        "//tools/gyred:__subpackages__",
    ],
    deps = [
        ":flag_registry",
        "//engine/admin:admin_handler",
        "//engine/base:status_macros",
        "//engine/broker/api:broker_lanes",
        "//engine/network:endpoint",
        "//engine/network:listener_overrides",
        "//engine/network:socket_server",
        "//engine/network/connection:connection_quotas",
        "//engine/network/connection:ip_limits",
        "//tools/gyred:broker_server",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

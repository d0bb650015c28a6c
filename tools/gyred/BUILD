load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_library")

gyre_cc_library(
    name = "broker_server",
    srcs = ["broker_server.cc"],
    hdrs = ["broker_server.h"],
    visibility = [
        "//benchmarks:__subpackages__",
        "//tests:__subpackages__",
        "//tools/gyred:__subpackages__",
    ],
    deps = [
        ":memory_fit",
        "//engine/admin:admin_handler",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/base:uuid",
        "//engine/broker",
        "//engine/broker/api:broker_lanes",
        "//engine/broker/config:broker_config",
        "//engine/broker/config:server_defaults",
        "//engine/broker/handlers:served_apis",
        "//engine/broker/quotas:quota_rules",
        "//engine/concurrent:continuation",
        "//engine/concurrent:poll_until",
        "//engine/concurrent:thread_runner",
        "//engine/fs:file_system",
        "//engine/memory:memory_limit",
        "//engine/metrics:metric_registry",
        "//engine/network:endpoint",
        "//engine/network:memory_plan",
        "//engine/network:server_options",
        "//engine/network:socket_server",
        "//engine/network/accept:listen_socket",
        "//engine/storage/cleaning:cleaner_threads",
        "//engine/storage/direct:write_config",
        "//engine/storage/log:flusher",
        "//engine/storage/log:write_path",
        "//engine/timer",
        "//engine/uring:features",
        "//engine/uring:file_ring",
        "//engine/uring:ring_metrics",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "memory_fit",
    srcs = ["memory_fit.cc"],
    hdrs = ["memory_fit.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/memory:memory_limit",
        "//engine/network:memory_plan",
        "//engine/network:server_options",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "config_check",
    srcs = ["config_check.cc"],
    hdrs = ["config_check.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":broker_server",
        "//engine/base:status_macros",
        "//engine/network:endpoint",
        "//engine/network:memory_plan",
        "//engine/network:server_options",
        "//engine/network/accept:listen_socket",
        "//engine/network/connection:ip_limits",
        "//engine/process:takeover",
        "//engine/storage/directory:data_directory",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "gyred_flags",
    srcs = ["gyred_flags.cc"],
    hdrs = ["gyred_flags.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":broker_server",
        "//engine/base:status_macros",
        "//tools/gyred/flags:flag_groups",
        "//tools/gyred/flags:flag_registry",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

gyre_cc_library(
    name = "gyred_admin",
    srcs = ["gyred_admin.cc"],
    hdrs = ["gyred_admin.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":broker_server",
        "//engine/admin:admin_server",
        "//engine/admin:admin_source",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/metrics:metric_registry",
        "//engine/metrics:process_collector",
        "//engine/uring:features",
        "//tools/gyred/flags:flag_registry",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "gyred_takeover",
    srcs = ["gyred_takeover.cc"],
    hdrs = ["gyred_takeover.h"],
    deps = [
        ":broker_server",
        ":gyred_admin",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/base:unique_fd",
        "//engine/network:socket_server",
        "//engine/network/accept:listen_socket",
        "//engine/process:reexecution",
        "//engine/process:stop_signals",
        "//engine/process:takeover",
        "//engine/storage/directory:data_directory",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_binary(
    name = "gyred",
    srcs = ["gyred.cc"],
    visibility = ["//visibility:public"],
    deps = [
        ":broker_server",
        ":config_check",
        ":gyred_admin",
        ":gyred_flags",
        ":gyred_takeover",
        ":live_flags",
        "//engine/base:status_macros",
        "//engine/metrics:metric_registry",
        "//engine/process:reexecution",
        "//engine/process:service_notifier",
        "//engine/process:start_watch",
        "//engine/process:stop_signals",
        "//engine/process:takeover",
        "//tools/gyred/flags:command_line",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_binary(
    name = "flags_page",
    srcs = ["flags_page.cc"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/broker/config:flag_settings",
        "//engine/broker/config:setting",
        "//engine/broker/config:topic_settings",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "live_flags",
    srcs = ["live_flags.cc"],
    hdrs = ["live_flags.h"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        ":broker_server",
        ":config_check",
        ":thread_counts",
        "//engine/admin:admin_handler",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/broker",
        "//engine/broker/config:broker_settings",
        "//engine/broker/config:server_flags",
        "//engine/broker/metadata:stored_configs",
        "//engine/concurrent:event_count",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/network:memory_plan",
        "//engine/network:server_options",
        "//engine/network:socket_server",
        "//tools/gyred/flags:flag_groups",
        "//tools/gyred/flags:flag_registry",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "thread_counts",
    srcs = ["thread_counts.cc"],
    hdrs = ["thread_counts.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/network:server_options",
        "//engine/network/request:resize_rule",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

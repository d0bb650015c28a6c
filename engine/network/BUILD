load(":visibility.bzl", "USERS")
load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/network:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "endpoint",
    srcs = ["endpoint.cc"],
    hdrs = ["endpoint.h"],
    visibility = USERS,
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "checked_verdict",
    hdrs = ["checked_verdict.h"],
    deps = [":frame_decoder"],
)

gyre_cc_library(
    name = "look_up",
    srcs = ["look_up.cc"],
    hdrs = ["look_up.h"],
    visibility = USERS,
    deps = [
        ":endpoint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "host_addresses",
    hdrs = ["host_addresses.h"],
    visibility = USERS,
    deps = [
        ":endpoint",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "connector",
    srcs = [
        "connect_attempts.cc",
        "connector.cc",
        "connector_input.cc",
        "connector_output.cc",
    ],
    hdrs = [
        "connect_attempts.h",
        "connector.h",
        "connector_input.h",
        "connector_layer.h",
        "connector_output.h",
    ],
    visibility = USERS,
    deps = [
        ":checked_verdict",
        ":endpoint",
        ":frame_decoder",
        ":host_addresses",
        ":lead_segment",
        ":stateful_decoder",
        "//engine/base:clock",
        "//engine/base:fifo",
        "//engine/base:status_macros",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "lead_segment",
    hdrs = ["lead_segment.h"],
)

gyre_cc_library(
    name = "frame_decoder",
    srcs = ["frame_decoder.cc"],
    hdrs = ["frame_decoder.h"],
    visibility = USERS,
    deps = [
        "//engine/base:endian",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "frame_parse",
    hdrs = ["frame_parse.h"],
    visibility = USERS,
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "stateful_decoder",
    srcs = [
        "connection_decoder.cc",
        "stateful_decoder.cc",
    ],
    hdrs = [
        "connection_decoder.h",
        "stateful_decoder.h",
    ],
    visibility = USERS,
    deps = [
        ":checked_verdict",
        ":frame_decoder",
        ":frame_parse",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "memory_plan",
    srcs = ["memory_plan.cc"],
    hdrs = ["memory_plan.h"],
    visibility = USERS,
    deps = [
        ":server_options",
        "//engine/base:limits",
        "//engine/memory:memory_pool",
        "//engine/network/processor:response_budget",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "listener",
    hdrs = ["listener.h"],
    visibility = USERS,
    deps = [
        ":endpoint",
        ":login_options",
    ],
)

gyre_cc_library(
    name = "login_options",
    hdrs = ["login_options.h"],
    visibility = USERS,
)

gyre_cc_library(
    name = "request_lane",
    hdrs = ["request_lane.h"],
    visibility = USERS,
)

gyre_cc_library(
    name = "metric_names",
    hdrs = ["metric_names.h"],
    visibility = USERS,
)

gyre_cc_library(
    name = "network_metrics",
    srcs = [
        "listener_metrics.cc",
        "network_metrics.cc",
    ],
    hdrs = [
        "listener_metrics.h",
        "network_metrics.h",
        "network_threads.h",
    ],
    deps = [
        ":metric_names",
        "//engine/base:owner_counter",
        "//engine/concurrent:mutex",
        "//engine/concurrent:wait_meter",
        "//engine/metrics:counter",
        "//engine/metrics:exposition",
        "//engine/metrics:metric_registry",
        "//engine/metrics:thread_cells",
        "//engine/uring:ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "network_health",
    srcs = ["network_health.cc"],
    hdrs = ["network_health.h"],
    deps = [
        ":network_metrics",
        ":network_plane",
        "//engine/base:clock",
        "//engine/network/request:request_handler_pool",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "network_collector",
    srcs = ["network_collector.cc"],
    hdrs = ["network_collector.h"],
    deps = [
        ":metric_names",
        ":network_health",
        ":network_metrics",
        ":network_plane",
        "//engine/base:clock",
        "//engine/metrics:exposition",
        "//engine/metrics:share_window",
        "//engine/network/connection:connection_quotas",
        "//engine/uring:ring_metrics",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "memory_collector",
    srcs = ["memory_collector.cc"],
    hdrs = ["memory_collector.h"],
    deps = [
        "//engine/memory:large_ranges",
        "//engine/memory:slab_pool",
        "//engine/metrics:exposition",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "server_options",
    srcs = [
        "server_options.cc",
        "server_options_check.cc",
    ],
    hdrs = ["server_options.h"],
    visibility = USERS,
    deps = [
        ":endpoint",
        ":frame_decoder",
        ":login_options",
        ":metric_names",
        ":request_lane",
        "//engine/base:clock",
        "//engine/base:limits",
        "//engine/base:status_macros",
        "//engine/memory:large_ranges",
        "//engine/uring:io_backend",
        "//engine/uring:ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "listener_overrides",
    srcs = ["listener_overrides.cc"],
    hdrs = ["listener_overrides.h"],
    visibility = USERS,
    deps = [
        ":server_options",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "network_plane",
    srcs = ["network_plane.cc"],
    hdrs = ["network_plane.h"],
    deps = [
        "//engine/base:clock",
        "//engine/memory:memory_pool",
        "//engine/network/request",
        "//engine/network/request:request_handler",
        "//engine/network/request:request_handler_pool",
    ],
)

gyre_cc_library(
    name = "listener_handlers",
    hdrs = ["listener_handlers.h"],
    deps = [
        ":server_options",
        "//engine/network/request:request_handler",
    ],
)

gyre_cc_library(
    name = "listener_runtime",
    srcs = ["listener_runtime.cc"],
    hdrs = ["listener_runtime.h"],
    deps = [
        ":listener",
        ":network_metrics",
        ":network_plane",
        ":server_options",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/memory:large_ranges",
        "//engine/memory:slab_pool",
        "//engine/network/accept:acceptor",
        "//engine/network/accept:listen_socket",
        "//engine/network/connection:connection_quotas",
        "//engine/network/processor:processor_pool",
        "//engine/network/request:request_handler",
        "//engine/network/request:request_metrics",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "listener_threads",
    srcs = ["listener_threads.cc"],
    hdrs = ["listener_threads.h"],
    deps = [
        ":listener_runtime",
        ":memory_plan",
        ":server_options",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "socket_server",
    srcs = [
        "socket_server.cc",
        "socket_server_state.cc",
        "socket_server_state.h",
    ],
    hdrs = ["socket_server.h"],
    visibility = USERS,
    deps = [
        ":endpoint",
        ":frame_decoder",
        ":listener_handlers",
        ":listener_overrides",
        ":listener_runtime",
        ":listener_threads",
        ":memory_collector",
        ":memory_plan",
        ":network_collector",
        ":network_health",
        ":network_metrics",
        ":network_plane",
        ":server_options",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:continuation",
        "//engine/concurrent:poll_until",
        "//engine/memory:buffer_allocator",
        "//engine/memory:large_ranges",
        "//engine/memory:slab_pool",
        "//engine/network/accept:listen_socket",
        "//engine/network/connection:connection_info",
        "//engine/network/connection:connection_quotas",
        "//engine/network/connection:ip_limits",
        "//engine/network/request:request_handler",
        "//engine/network/request:request_metrics",
        "//engine/uring:features",
        "//engine/uring:io_backend",
        "//engine/uring:setup_error",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

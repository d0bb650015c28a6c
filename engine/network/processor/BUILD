load("//tools/bazel:defs.bzl", "gyre_cc_library")

# The thread that serves connections, by subject, and the pool of them.

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/network:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "control_mailbox",
    srcs = ["control_mailbox.cc"],
    hdrs = ["control_mailbox.h"],
    deps = [
        "//engine/concurrent:mutex",
        "//engine/network:server_options",
        "//engine/network/connection:connection_info",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "processor_intakes",
    srcs = ["processor_intakes.cc"],
    hdrs = ["processor_intakes.h"],
    deps = [
        ":processor_seat",
        "//engine/network:network_metrics",
        "//engine/network/accept:intake",
        "//engine/network/accept:listen_socket_handover",
        "//engine/network/accept:processor_set",
        "//engine/network/connection:new_connection",
        "//engine/uring:ring",
    ],
)

gyre_cc_library(
    name = "receive_buffers",
    srcs = ["receive_buffers.cc"],
    hdrs = ["receive_buffers.h"],
    deps = [
        "//engine/memory:buffer",
        "//engine/network/push:scarce_buffer_owner",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "response_budget",
    hdrs = ["response_budget.h"],
)

gyre_cc_library(
    name = "memory_victims",
    srcs = ["memory_victims.cc"],
    hdrs = ["memory_victims.h"],
)

gyre_cc_library(
    name = "processor_seat",
    srcs = ["processor_seat.cc"],
    hdrs = ["processor_seat.h"],
    deps = [
        ":receive_buffers",
        "//engine/base:limits",
        "//engine/concurrent:mpsc_queue",
        "//engine/metrics:counter",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/accept:listen_socket_handover",
        "//engine/network/connection:new_connection",
        "//engine/network/request",
        "//engine/uring:ring",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "processor_pool",
    srcs = ["processor_pool.cc"],
    hdrs = ["processor_pool.h"],
    deps = [
        ":control_mailbox",
        ":processor",
        ":processor_intakes",
        ":processor_seat",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/concurrent:poll_until",
        "//engine/concurrent:thread_runner",
        "//engine/memory:headroom",
        "//engine/network:server_options",
        "//engine/network/accept:processor_set",
        "//engine/network/request:resize_rule",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "processor",
    srcs = [
        "processor.cc",
        "processor_budget.cc",
        "processor_closing.cc",
        "processor_control.cc",
        "processor_memory.cc",
        "processor_migration.cc",
        "processor_receive.cc",
        "processor_requests.cc",
        "processor_shed.cc",
        "processor_throttle.cc",
    ],
    hdrs = ["processor.h"],
    deps = [
        ":control_mailbox",
        ":memory_victims",
        ":processor_intakes",
        ":processor_seat",
        ":receive_buffers",
        ":response_budget",
        ":shared_pushes",
        "//engine/base:log_every",
        "//engine/base:object_pool",
        "//engine/base:thread_owner",
        "//engine/concurrent:thread_runner",
        "//engine/memory:large_ranges",
        "//engine/memory:slab_pool",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/network/accept:processor_set",
        "//engine/network/connection:connection_table",
        "//engine/network/connection:courier",
        "//engine/network/connection:new_connection",
        "//engine/network/connection:response_sender",
        "//engine/network/request",
        "//engine/network/request:request_handler",
        "//engine/network/request:request_metrics",
        "//engine/network/request:requester_text",
        "//engine/network/request:slow_request_log",
        "//engine/timer:timing_wheel",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "shared_pushes",
    srcs = ["shared_pushes.cc"],
    hdrs = ["shared_pushes.h"],
    deps = [
        ":memory_victims",
        "//engine/memory:buffer",
        "//engine/network/connection:connection_table",
        "//engine/network/request",
        "//tools/third_party:absl",
    ],
)

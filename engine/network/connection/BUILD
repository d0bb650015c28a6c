load("//engine/network:visibility.bzl", "USERS")
load("//tools/bazel:defs.bzl", "gyre_cc_library")

# One connection: its state, its place in the quotas, what it receives and sends.

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/network:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "connection_info",
    hdrs = ["connection_info.h"],
    visibility = USERS,
)

gyre_cc_library(
    name = "connection_quotas",
    srcs = ["connection_quotas.cc"],
    hdrs = [
        "connection_quotas.h",
        "creation_rate.h",
    ],
    visibility = USERS,
    deps = [
        ":ip_limits",
        "//engine/concurrent:mutex",
        "//engine/network:endpoint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "new_connection",
    hdrs = [
        "connection_migration.h",
        "new_connection.h",
    ],
    deps = [
        ":connection",
        ":connection_quotas",
        ":network_receive",
        ":slot_stream",
        "//engine/base:fifo",
        "//engine/concurrent:mutex",
        "//engine/memory:buffer",
        "//engine/network:endpoint",
        "//engine/network:frame_parse",
        "//engine/network:lead_segment",
        "//engine/network:listener",
        "//engine/network/request:session",
    ],
)

gyre_cc_library(
    name = "ip_limits",
    srcs = ["ip_limits.cc"],
    hdrs = ["ip_limits.h"],
    visibility = USERS,
    deps = [
        "//engine/network:endpoint",
        "//engine/network:look_up",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "mute_state",
    srcs = ["mute_state.cc"],
    hdrs = ["mute_state.h"],
)

gyre_cc_library(
    name = "network_receive",
    srcs = [
        "network_receive.cc",
        "received_pieces.cc",
    ],
    hdrs = [
        "network_receive.h",
        "received_pieces.h",
    ],
    deps = [
        "//engine/base:limits",
        "//engine/base:round_up",
        "//engine/memory:buffer",
        "//engine/memory:large_ranges",
        "//engine/memory:memory_pool",
        "//engine/network:checked_verdict",
        "//engine/network:frame_decoder",
        "//engine/network:frame_parse",
        "//engine/network:stateful_decoder",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "connection",
    srcs = ["connection.cc"],
    hdrs = [
        "connection.h",
        "connection_states.h",
    ],
    deps = [
        ":mute_state",
        "//engine/network/push:close_reason",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "output_queue",
    srcs = ["output_queue.cc"],
    hdrs = ["output_queue.h"],
    deps = [
        "//engine/network/request",
        "//engine/network/request:network_send",
        "//tools/third_party:glog",
    ],
)

# Nothing uses this released header. The table's dependency puts it into libgyre-dev.
gyre_cc_library(
    name = "transport",
    hdrs = ["transport.h"],
    deps = [
        "//engine/memory:buffer",
        "//engine/network/request:network_send",
    ],
)

gyre_cc_library(
    name = "pace",
    hdrs = ["pace.h"],
)

gyre_cc_library(
    name = "connection_table",
    srcs = ["connection_table.cc"],
    hdrs = ["connection_table.h"],
    deps = [
        ":connection",
        ":connection_quotas",
        ":network_receive",
        ":new_connection",
        ":output_queue",
        ":pace",
        ":slot_stream",
        ":transport",
        "//engine/base:intrusive_list",
        "//engine/base:limits",
        "//engine/concurrent:mpsc_queue",
        "//engine/memory:memory_pool",
        "//engine/network:frame_decoder",
        "//engine/network:lead_segment",
        "//engine/network/request:session",
        "//engine/timer:timing_wheel",
        "//engine/uring:completion",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "zero_copy",
    srcs = ["zero_copy.cc"],
    hdrs = ["zero_copy.h"],
    deps = [
        ":connection_table",
        "//engine/memory:slab_pool",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/uring:ring",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "resident_ranges",
    srcs = ["resident_ranges.cc"],
    hdrs = ["resident_ranges.h"],
    deps = ["//engine/fs:file"],
)

gyre_cc_library(
    name = "response_sender",
    srcs = ["response_sender.cc"],
    hdrs = ["response_sender.h"],
    deps = [
        ":connection_table",
        ":resident_ranges",
        ":slice_copier",
        ":stream_gatherer",
        ":zero_copy",
        "//engine/base:object_pool",
        "//engine/memory:buffer_allocator",
        "//engine/memory:slab_pool",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
        "//engine/uring:ring",
        "//engine/uring:splice_pipe",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "push_sender",
    srcs = ["push_sender.cc"],
    hdrs = [
        "courier.h",
        "push_sender.h",
    ],
    deps = [
        ":connection_table",
        ":new_connection",
        ":output_queue",
        "//engine/base:object_pool",
        "//engine/network/push:close_reason",
        "//engine/network/push:connection_notices",
        "//engine/network/push:delivery_round",
        "//engine/network/push:peer_handle",
        "//engine/network/push:push_router",
        "//engine/network/request",
        "//engine/network/request:session",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "slot_stream",
    hdrs = ["slot_stream.h"],
    deps = [
        "//engine/base:intrusive_list",
        "//engine/concurrent:mpsc_queue",
        "//engine/memory:buffer",
        "//engine/network/stream",
    ],
)

gyre_cc_library(
    name = "stream_gatherer",
    srcs = ["stream_gatherer.cc"],
    hdrs = ["stream_gatherer.h"],
    deps = [
        ":output_queue",
        "//engine/base:limits",
        "//engine/fs:file_slice",
        "//engine/memory:buffer",
        "//engine/network:server_options",
        "//engine/network/request",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "slice_copier",
    srcs = ["slice_copier.cc"],
    hdrs = ["slice_copier.h"],
    deps = [
        ":output_queue",
        "//engine/base:io_result",
        "//engine/fs:file_slice",
        "//engine/memory:buffer",
        "//engine/memory:buffer_allocator",
        "//engine/network:network_metrics",
        "//engine/network:server_options",
    ],
)

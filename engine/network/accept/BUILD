load("//engine/network:visibility.bzl", "USERS")
load("//tools/bazel:defs.bzl", "gyre_cc_library")

# How connections come in: listening sockets, acceptors, who gets them.

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/network:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "address_holder",
    srcs = ["address_holder.cc"],
    hdrs = ["address_holder.h"],
    visibility = [
        "//engine/network:__subpackages__",
        "//tests:__subpackages__",
        "//tools/gyred/doctor:__pkg__",
    ],
    deps = [
        "//engine/network:endpoint",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "listen_socket",
    srcs = ["listen_socket.cc"],
    hdrs = ["listen_socket.h"],
    visibility = USERS,
    deps = [
        ":address_holder",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/base:unique_fd",
        "//engine/network:endpoint",
        "//engine/network:server_options",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "listen_socket_handover",
    hdrs = ["listen_socket_handover.h"],
    deps = [
        "//engine/base:fifo",
        "//engine/base:unique_fd",
        "//engine/concurrent:mpsc_queue",
        "//engine/network:endpoint",
        "//engine/network/connection:connection_quotas",
        "//engine/network:listener",
    ],
)

gyre_cc_library(
    name = "processor_set",
    srcs = ["processor_set.cc"],
    hdrs = ["processor_set.h"],
    deps = [
        ":listen_socket_handover",
        "//engine/concurrent:mutex",
        "//engine/network/connection:new_connection",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "intake",
    srcs = ["intake.cc"],
    hdrs = ["intake.h"],
    deps = [
        ":listen_socket_handover",
        "//engine/base:fifo",
        "//engine/base:log_every",
        "//engine/base:unique_fd",
        "//engine/network:listener",
        "//engine/network:network_metrics",
        "//engine/network/connection:connection_quotas",
        "//engine/network/connection:new_connection",
        "//engine/timer:timing_wheel",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "acceptor",
    srcs = ["acceptor.cc"],
    hdrs = ["acceptor.h"],
    deps = [
        ":intake",
        ":listen_socket_handover",
        ":processor_set",
        "//engine/base:thread_owner",
        "//engine/base:unique_fd",
        "//engine/concurrent:thread_runner",
        "//engine/network:listener",
        "//engine/network:network_metrics",
        "//engine/network/connection:connection_quotas",
        "//engine/network/connection:new_connection",
        "//engine/uring:ring",
        "//tools/third_party:absl",
    ],
)

load("//engine/network:visibility.bzl", "USERS")
load("//tools/bazel:defs.bzl", "gyre_cc_library")

# Connections as something to hold: handles, sets, notices, and the way of a push to its processor.

package(default_visibility = USERS)

gyre_cc_library(
    name = "scarce_buffer_owner",
    hdrs = ["scarce_buffer_owner.h"],
    deps = ["//engine/memory:buffer"],
)

gyre_cc_library(
    name = "push_router",
    srcs = ["push_router.cc"],
    hdrs = [
        "connection_link.h",
        "letter.h",
        "link_pool.h",
        "post_office.h",
        "push.h",
        "push_router.h",
    ],
    deps = [
        ":scarce_buffer_owner",
        "//engine/base:limits",
        "//engine/base:ref_ptr",
        "//engine/concurrent:mutex",
        "//engine/network/request:network_send",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "close_reason",
    srcs = ["close_reason.cc"],
    hdrs = ["close_reason.h"],
)

gyre_cc_library(
    name = "peer_handle",
    srcs = ["peer_handle.cc"],
    hdrs = ["peer_handle.h"],
    deps = [
        ":push_router",
        "//engine/base:ref_ptr",
        "//engine/memory:buffer",
        "//engine/network/request:network_send",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "connection_handler",
    hdrs = ["connection_handler.h"],
    deps = [
        ":close_reason",
        ":connection_notices",
        ":peer_handle",
        ":push_router",
        "//engine/base:ref_ptr",
        "//engine/network/request",
        "//engine/network/request:request_handler",
        "//engine/network/request:session",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "connection_notices",
    hdrs = ["connection_notices.h"],
    deps = [
        ":close_reason",
        ":push_router",
        "//engine/network/request:session",
    ],
)

gyre_cc_library(
    name = "connection_set",
    srcs = ["connection_set.cc"],
    hdrs = ["connection_set.h"],
    deps = [
        ":peer_handle",
        ":push_router",
        "//engine/base:ref_ptr",
        "//engine/concurrent:mutex",
        "//engine/memory:buffer",
        "//engine/network/request:network_send",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "delivery_round",
    srcs = ["delivery_round.cc"],
    hdrs = ["delivery_round.h"],
    deps = [
        ":push_router",
        "//tools/third_party:absl",
    ],
)

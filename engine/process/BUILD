load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/service:__pkg__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "service_notifier",
    srcs = ["service_notifier.cc"],
    hdrs = ["service_notifier.h"],
    deps = [
        "//engine/base:unique_fd",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "start_watch",
    srcs = ["start_watch.cc"],
    hdrs = ["start_watch.h"],
    deps = [
        ":service_notifier",
        ":stop_signals",
        ":wake_fd",
        "//engine/base:clock",
        "//engine/base:unique_fd",
        "//engine/concurrent:thread_runner",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "stop_signals",
    srcs = ["stop_signals.cc"],
    hdrs = ["stop_signals.h"],
    deps = [
        "//engine/base:unique_fd",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "wake_fd",
    srcs = ["wake_fd.cc"],
    hdrs = ["wake_fd.h"],
    deps = [
        "//engine/base:unique_fd",
        "//engine/concurrent:thread_runner",
    ],
)

gyre_cc_library(
    name = "takeover_messages",
    srcs = ["takeover_messages.cc"],
    hdrs = ["takeover_messages.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/base:unique_fd",
        "//engine/network:endpoint",
        "//engine/network/accept:listen_socket",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "reexecution",
    srcs = ["reexecution.cc"],
    hdrs = ["reexecution.h"],
    deps = [
        ":takeover_messages",
        "//engine/base:status_macros",
        "//engine/base:unique_fd",
        "//engine/network/accept:listen_socket",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "takeover",
    srcs = ["takeover.cc"],
    hdrs = ["takeover.h"],
    deps = [
        ":takeover_messages",
        ":wake_fd",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/base:thread_owner",
        "//engine/base:unique_fd",
        "//engine/concurrent:poll_until",
        "//engine/concurrent:thread_runner",
        "//engine/network/accept:listen_socket",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

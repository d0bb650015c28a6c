load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = ["//visibility:public"])

gyre_cc_library(
    name = "tls_flags",
    srcs = ["tls_flags.cc"],
    hdrs = ["tls_flags.h"],
    joined = False,  # It defines flags.
    deps = [
        ":tls_listeners",
        "//engine/network:server_options",
        "//engine/tls:tls_options",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
    ],
)

gyre_cc_library(
    name = "tls_listeners",
    srcs = ["tls_listeners.cc"],
    hdrs = ["tls_listeners.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/base:status_macros",
        "//engine/concurrent:event_count",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/metrics:metric_registry",
        "//engine/network:server_options",
        "//engine/tls:certificate_keeper",
        "//engine/tls:ticket_keys",
        "//engine/tls:tls_context",
        "//engine/tls:tls_options",
        "//engine/tls/stream:tls_stream_factory",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

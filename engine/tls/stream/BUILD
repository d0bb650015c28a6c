load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = ["//visibility:public"])

gyre_cc_library(
    name = "handshake_pool",
    srcs = ["handshake_pool.cc"],
    hdrs = ["handshake_pool.h"],
    deps = [
        "//engine/base:clock",
        "//engine/base:intrusive_list",
        "//engine/base:status_macros",
        "//engine/concurrent:event_count",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_priority",
        "//engine/concurrent:thread_runner",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "kernel_tls",
    srcs = ["kernel_tls.cc"],
    hdrs = ["kernel_tls.h"],
    deps = [
        ":record_header",
        "//engine/base:endian",
        "//engine/base:io_result",
        "//engine/base:unique_fd",
        "//engine/tls:openssl_ptr",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "record_header",
    hdrs = ["record_header.h"],
    deps = [
        "//engine/base:endian",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "ssl_engine",
    srcs = ["ssl_engine.cc"],
    hdrs = ["ssl_engine.h"],
    deps = [
        ":kernel_tls",
        ":record_header",
        "//engine/base:copy_bytes",
        "//engine/tls:openssl_ptr",
        "//engine/uring:ring",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "tls_metrics",
    srcs = ["tls_metrics.cc"],
    hdrs = ["tls_metrics.h"],
    deps = [
        "//engine/metrics:counter",
        "//engine/metrics:exposition",
        "//engine/metrics:metric_registry",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "tls_stream",
    srcs = ["tls_stream.cc"],
    hdrs = ["tls_stream.h"],
    deps = [
        ":handshake_pool",
        ":kernel_tls",
        ":record_header",
        ":ssl_engine",
        ":tls_metrics",
        "//engine/base:endian",
        "//engine/base:io_result",
        "//engine/base:limits",
        "//engine/memory:buffer",
        "//engine/memory:buffer_allocator",
        "//engine/metrics:counter",
        "//engine/network/stream",
        "//engine/tls:openssl_ptr",
        "//engine/tls:tls_context",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "tls_stream_factory",
    srcs = ["tls_stream_factory.cc"],
    hdrs = ["tls_stream_factory.h"],
    deps = [
        ":handshake_pool",
        ":kernel_tls",
        ":ssl_engine",
        ":tls_metrics",
        ":tls_stream",
        "//engine/base:status_macros",
        "//engine/metrics:metric_registry",
        "//engine/network/stream",
        "//engine/tls:tls_context",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

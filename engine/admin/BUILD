load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/service:__pkg__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "http_request",
    srcs = ["http_request.cc"],
    hdrs = ["http_request.h"],
    deps = [
        "//engine/network:frame_decoder",
        "//tools/third_party:absl",
        "//tools/third_party:http_parser",
    ],
)

gyre_cc_library(
    name = "http_decoder",
    srcs = ["http_decoder.cc"],
    hdrs = ["http_decoder.h"],
    deps = [
        ":http_request",
        "//engine/network:frame_decoder",
    ],
)

gyre_cc_library(
    name = "http_response",
    srcs = ["http_response.cc"],
    hdrs = ["http_response.h"],
    deps = [
        "//engine/memory:buffer",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "admin_source",
    hdrs = ["admin_source.h"],
    deps = [
        ":http_request",
        ":http_response",
        "//engine/network/connection:connection_info",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "admin_handler",
    srcs = ["admin_handler.cc"],
    hdrs = ["admin_handler.h"],
    deps = [
        ":admin_source",
        ":http_request",
        ":http_response",
        "//engine/base:clock",
        "//engine/metrics:counter",
        "//engine/metrics:metric_registry",
        "//engine/network/request",
        "//engine/network/request:request_handler",
        "//engine/uring:io_backend",
        "//tools/third_party:absl",
        "//tools/third_party:nlohmann_json",
    ],
)

gyre_cc_library(
    name = "admin_server",
    srcs = ["admin_server.cc"],
    hdrs = ["admin_server.h"],
    deps = [
        ":admin_gate",
        ":admin_handler",
        ":admin_source",
        ":http_decoder",
        "//engine/base:status_macros",
        "//engine/network:memory_plan",
        "//engine/network:socket_server",
        "//engine/uring:features",
        "//engine/uring:io_backend",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "http_handler",
    srcs = ["http_handler.cc"],
    hdrs = ["http_handler.h"],
    deps = [
        ":http_decoder",
        ":http_request",
        ":http_response",
        "//engine/base:clock",
        "//engine/network/request:request_handler",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "admin_gate",
    srcs = ["admin_gate.cc"],
    hdrs = ["admin_gate.h"],
    deps = [
        ":admin_source",
        ":host_names",
        ":http_request",
        ":http_response",
        "//engine/base:clock",
        "//engine/base:log_every",
        "//engine/metrics:counter",
        "//engine/metrics:metric_registry",
        "//engine/network/request",
        "//engine/network/request:login",
        "//engine/network/request:request_handler",
        "//engine/network/request:session",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "host_names",
    srcs = ["host_names.cc"],
    hdrs = ["host_names.h"],
    deps = [
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "http_download",
    srcs = ["http_download.cc"],
    hdrs = ["http_download.h"],
    visibility = [
        "//engine/broker:__subpackages__",
        "//tests:__subpackages__",
        "//tools:__subpackages__",
    ],
    deps = ["//tools/third_party:absl"],
)

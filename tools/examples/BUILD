load("//tools/bazel:defs.bzl", "gyre_cc_binary")

gyre_cc_binary(
    name = "echo_server",
    srcs = ["echo_server.cc"],
    visibility = [
        "//benchmarks:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//engine/base:endian",
        "//engine/base:status_macros",
        "//engine/network:socket_server",
        "//engine/process:stop_signals",
        "//engine/tls/server:tls_flags",
        "//engine/tls/server:tls_listeners",
        "//engine/uring:features",
        "//engine/uring:uring_ring",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

gyre_cc_binary(
    name = "http_file_server",
    srcs = ["http_file_server.cc"],
    visibility = [
        "//benchmarks:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = [
        "//engine/admin:http_decoder",
        "//engine/admin:http_request",
        "//engine/admin:http_response",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/fs:file_system",
        "//engine/network:socket_server",
        "//engine/process:stop_signals",
        "//engine/tls/server:tls_flags",
        "//engine/tls/server:tls_listeners",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

gyre_cc_binary(
    name = "kv_server",
    srcs = ["kv_server.cc"],
    visibility = ["//tests:__subpackages__"],
    deps = [
        "//engine/admin:admin_server",
        "//engine/base:endian",
        "//engine/base:ref_ptr",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/metrics:metric_registry",
        "//engine/network:socket_server",
        "//engine/process:stop_signals",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/timer",
        "//tools/third_party:absl",
        "//tools/third_party:gflags",
        "//tools/third_party:glog",
    ],
)

# These use the public target, as a program outside the tree does.
[gyre_cc_binary(
    name = name,
    srcs = [name + ".cc"],
    visibility = ["//tests:__subpackages__"],
    deps = ["//:gyre"],
) for name in [
    "chat_server",
    "json_api_server",
    "proxy_server",
    "pubsub_server",
]]

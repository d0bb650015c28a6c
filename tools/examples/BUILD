load("//tools/bazel:defs.bzl", "gyre_cc_binary")

# The examples use the public targets, as a program outside the tree does.
[gyre_cc_binary(
    name = name,
    srcs = [name + ".cc"],
    visibility = [
        "//benchmarks:__subpackages__",
        "//tests:__subpackages__",
    ],
    deps = ["//:gyre"] + more,
) for name, more in {
    "chat_server": [],
    "echo_server": ["//:tls"],
    "http_file_server": ["//:tls"],
    "json_api_server": [],
    "kv_server": [],
    "proxy_server": [],
    "pubsub_server": [],
    "redis_server": [],
}.items()]

filegroup(
    name = "sources",
    srcs = glob(["*.cc"]),
    visibility = ["//tests:__subpackages__"],
)

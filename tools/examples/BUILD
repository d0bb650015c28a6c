load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_library")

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

# The fuzz target includes the source to reach its decoder.
gyre_cc_library(
    name = "redis_server_source",
    testonly = True,
    textual_hdrs = ["redis_server.cc"],
    visibility = ["//tests/fuzz:__pkg__"],
    deps = ["//:gyre"],
)

filegroup(
    name = "sources",
    srcs = glob(["*.cc"]),
    visibility = ["//tests:__subpackages__"],
)

load("//tools/bazel:defs.bzl", "gyre_cc_binary")

# Tests of the examples on gyre::Service.

gyre_cc_binary(
    name = "two_listeners",
    srcs = ["two_listeners.cc"],
    deps = ["//:gyre"],
)

sh_test(
    name = "examples_test",
    size = "medium",
    srcs = ["examples_test.py"],
    data = [
        "program.py",
        ":two_listeners",
        "//tools/examples:chat_server",
        "//tools/examples:json_api_server",
        "//tools/examples:proxy_server",
        "//tools/examples:pubsub_server",
    ],
)

# Needs Debian's redis-tools.
sh_test(
    name = "redis_test",
    size = "medium",
    srcs = ["redis_test.py"],
    data = [
        "program.py",
        "//tools/examples:redis_server",
    ],
)

gyre_cc_binary(
    name = "timers",
    srcs = ["timers.cc"],
    deps = ["//:gyre"],
)

sh_test(
    name = "timers_test",
    size = "medium",
    srcs = ["timers_test.py"],
    data = [
        "program.py",
        ":timers",
    ],
)

gyre_cc_binary(
    name = "pipelining",
    srcs = ["pipelining.cc"],
    deps = ["//:gyre"],
)

sh_test(
    name = "pipelining_test",
    size = "medium",
    srcs = ["pipelining_test.py"],
    data = [
        "program.py",
        ":pipelining",
    ],
)

# The full crowd needs 15,000 descriptors, and runs only when it is named.
[sh_test(
    name = "chat_%d_test" % clients,
    size = "medium",
    srcs = ["chat_crowd_test.py"],
    args = [str(clients)],
    data = [
        "program.py",
        "//tools/examples:chat_server",
    ],
    tags = tags,
) for clients, tags in {
    500: [],
    10000: ["manual"],
}.items()]

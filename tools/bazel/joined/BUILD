# The code of engine/, proto/ and tools/ in joined units. A library that none of these targets reaches
# needs `joined = False`, or its functions are undefined when a test is linked.
load("//tools/bazel:defs.bzl", "gyre_joined_library")

package(default_visibility = ["//visibility:public"])

# libgyre-dev ships this archive and the next.
gyre_joined_library(
    name = "gyre",
    deps = ["//:gyre"],
)

gyre_joined_library(
    name = "tls",
    without = ["//:gyre"],
    deps = ["//:tls"],
)

gyre_joined_library(
    name = "programs",
    # The whole broker in one unit would keep one core busy while the other waits. Sanitizers
    # optimise gyre_load, but not its reports. Inlining proto/wire into every codec would take long.
    units = [
        "engine/broker/groups",
        "engine/broker/handlers",
        "engine/broker/security",
        "proto",
        "proto/wire",
        "tools/load/report",
    ],
    without = [
        "//:gyre",
        "//:tls",
    ],
    deps = [
        "//tools/gyred:gyred.deps",
        "//tools/load:gyre_load.deps",
        "//tools/log:gyre_log.deps",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = ["//tests/simulation:__subpackages__"])

gyre_cc_library(
    name = "timed_worker",
    testonly = True,
    hdrs = ["timed_worker.h"],
    deps = [
        "//engine/base:random",
        "//tests/simulation:sim_cluster",
        "//tests/simulation/transactions:workload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_history",
    testonly = True,
    srcs = ["share_history.cc"],
    hdrs = ["share_history.h"],
    deps = [
        ":timed_worker",
        "//tests/simulation:sim_workload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_clients",
    testonly = True,
    srcs = ["share_clients.cc"],
    hdrs = ["share_clients.h"],
    deps = [
        ":share_history",
        ":timed_worker",
        "//engine/base:uuid",
        "//engine/broker/metadata:topic_name",
        "//engine/record",
        "//engine/record:batch_walker",
        "//proto:fetch",
        "//proto:find_coordinator",
        "//proto:share_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "streams_clients",
    testonly = True,
    srcs = ["streams_clients.cc"],
    hdrs = ["streams_clients.h"],
    deps = [
        ":timed_worker",
        "//engine/broker/metadata:topic_name",
        "//proto:group_api",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "groups_workload",
    testonly = True,
    srcs = ["groups_workload.cc"],
    hdrs = ["groups_workload.h"],
    deps = [
        ":share_clients",
        ":share_history",
        ":streams_clients",
        ":timed_worker",
        "//engine/broker/config:broker_config",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = ["//tests/simulation:__subpackages__"])

gyre_cc_library(
    name = "history",
    testonly = True,
    srcs = ["history.cc"],
    hdrs = ["history.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "late_requests",
    testonly = True,
    hdrs = ["late_requests.h"],
    deps = [
        "//engine/base:clock",
        "//engine/concurrent:thread_runner",
        "//tests/simulation:sim_workload",
    ],
)

gyre_cc_library(
    name = "producer",
    testonly = True,
    srcs = ["producer.cc"],
    hdrs = ["producer.h"],
    deps = [
        ":history",
        ":late_requests",
        ":workload",
        "//engine/base:clock",
        "//engine/base:random",
        "//engine/record:batch_builder",
        "//engine/record:transaction_marker",
        "//proto:find_coordinator",
        "//proto:init_producer_id",
        "//proto:produce",
        "//proto:transaction_api",
        "//proto/wire:error_code",
        "//tests/simulation:sim_seeds",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "readers",
    testonly = True,
    srcs = ["readers.cc"],
    hdrs = ["readers.h"],
    deps = [
        ":history",
        ":workload",
        "//engine/base:clock",
        "//engine/record",
        "//engine/record:record_batch",
        "//proto:fetch",
        "//proto:group_api",
        "//proto:transaction_api",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "run",
    testonly = True,
    srcs = ["run.cc"],
    hdrs = ["run.h"],
    deps = [
        ":history",
        ":late_requests",
        ":producer",
        ":readers",
        "//tests/simulation:sim_cluster",
        "//tools/third_party:gtest",
    ],
)

gyre_cc_library(
    name = "workload",
    testonly = True,
    hdrs = ["workload.h"],
    deps = [
        "//engine/base:clock",
        "//engine/concurrent:thread_runner",
        "//tests/simulation:sim_workload",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "cleaning_plan",
    srcs = ["cleaning_plan.cc"],
    hdrs = ["cleaning_plan.h"],
    deps = [
        "//engine/record:record_batch",
        "//engine/storage/index:time_index",
        "//engine/storage/log:log_config",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/storage:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

# One library: an operation and the place where it waits know each other.
gyre_cc_library(
    name = "delayed_operation_purgatory",
    srcs = [
        "delayed_operation.cc",
        "delayed_operation_purgatory.cc",
    ],
    hdrs = [
        "delayed_operation.h",
        "delayed_operation_purgatory.h",
    ],
    deps = [
        "//engine/base:clock",
        "//engine/base:intrusive_list",
        "//engine/base:limited_log",
        "//engine/base:limits",
        "//engine/base:ref_ptr",
        "//engine/concurrent:blocking",
        "//engine/concurrent:continuation",
        "//engine/concurrent:inline_lane",
        "//engine/concurrent:mutex",
        "//engine/timer",
        "//engine/timer:timing_wheel",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "share_partition_messages",
    hdrs = ["share_partition_messages.h"],
    deps = [
        "//engine/broker/share/state:share_state",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "record_window",
    srcs = ["record_window.cc"],
    hdrs = ["record_window.h"],
    deps = [
        ":share_partition_messages",
        "//engine/broker/share/state:share_state",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "acquisition_plan",
    srcs = ["acquisition_plan.cc"],
    hdrs = ["acquisition_plan.h"],
    deps = [
        ":record_window",
        ":share_partition_messages",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "share_partition",
    srcs = ["share_partition.cc"],
    hdrs = ["share_partition.h"],
    deps = [
        ":acquisition_plan",
        ":record_window",
        ":share_partition_messages",
        "//engine/broker/share/state:share_state",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "share_state_channel",
    srcs = ["share_state_channel.cc"],
    hdrs = ["share_state_channel.h"],
    deps = [
        "//engine/broker/share/state:share_state_messages",
        "//tools/third_party:absl",
    ],
)

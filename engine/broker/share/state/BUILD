load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
])

gyre_cc_library(
    name = "share_state",
    hdrs = ["share_state.h"],
    deps = ["//engine/base:uuid"],
)

gyre_cc_library(
    name = "share_state_messages",
    hdrs = ["share_state_messages.h"],
    deps = [
        ":share_state",
        "//proto/wire:error_code",
        "//tools/third_party:absl",
    ],
)

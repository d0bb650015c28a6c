load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//engine/client:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "saved_text",
    srcs = ["saved_text.cc"],
    hdrs = ["saved_text.h"],
    deps = [
        "//engine/base:status_macros",
        "//engine/fs:file_error",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "flag_text",
    srcs = ["flag_text.cc"],
    hdrs = ["flag_text.h"],
    deps = [
        ":saved_text",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "properties",
    srcs = ["properties.cc"],
    hdrs = ["properties.h"],
    deps = [
        ":saved_text",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "secret_source",
    srcs = ["secret_source.cc"],
    hdrs = ["secret_source.h"],
    deps = [
        ":properties",
        ":saved_text",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "nearest_name",
    srcs = ["nearest_name.cc"],
    hdrs = ["nearest_name.h"],
    deps = ["//tools/third_party:absl"],
)

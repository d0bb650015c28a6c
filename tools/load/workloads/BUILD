load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//tests:__subpackages__",
    "//tools/load:__subpackages__",
])

gyre_cc_library(
    name = "echo",
    srcs = ["echo.cc"],
    hdrs = ["echo.h"],
    deps = [
        "//engine/base:crc32c",
        "//engine/base:endian",
        "//engine/client:lost_connections",
        "//tools/load:payload",
        "//tools/load:workload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "connect",
    srcs = ["connect.cc"],
    hdrs = ["connect.h"],
    deps = [
        "//engine/base:endian",
        "//engine/client:frames",
        "//proto:api_versions",
        "//tools/load:workload",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "idle",
    srcs = ["idle.cc"],
    hdrs = ["idle.h"],
    deps = [
        "//engine/client:lost_connections",
        "//tools/load:workload",
        "//tools/third_party:absl",
    ],
)

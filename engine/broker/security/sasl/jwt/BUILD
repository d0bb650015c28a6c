load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/broker:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "download",
    hdrs = ["download.h"],
    deps = ["//engine/admin:http_download"],
)

gyre_cc_library(
    name = "json_fields",
    hdrs = ["json_fields.h"],
    deps = [
        "//tools/third_party:absl",
        "//tools/third_party:nlohmann_json",
    ],
)

gyre_cc_library(
    name = "key_set",
    srcs = ["key_set.cc"],
    hdrs = ["key_set.h"],
    deps = [
        ":json_fields",
        "//tools/third_party:absl",
        "//tools/third_party:cjose",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "key_source",
    srcs = ["key_source.cc"],
    hdrs = ["key_source.h"],
    deps = [
        ":key_set",
        "//engine/admin:http_download",
        "//engine/base:clock",
        "//engine/base:status_macros",
        "//engine/concurrent:event_count",
        "//engine/concurrent:mutex",
        "//engine/concurrent:thread_runner",
        "//engine/fs:file_system",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "token_check",
    srcs = ["token_check.cc"],
    hdrs = ["token_check.h"],
    deps = [
        ":json_fields",
        ":key_set",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine:__subpackages__",
    "//proto:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "varint",
    hdrs = ["varint.h"],
)

gyre_cc_library(
    name = "error_code",
    srcs = ["error_code.cc"],
    hdrs = ["error_code.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "endpoint_type",
    hdrs = ["endpoint_type.h"],
)

gyre_cc_library(
    name = "api_key",
    srcs = ["api_key.cc"],
    hdrs = ["api_key.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "records_view",
    hdrs = ["records_view.h"],
    deps = ["//tools/third_party:absl"],
)

# Tagged fields are written by the writer and read by the reader.
gyre_cc_library(
    name = "codec",
    srcs = [
        "reader.cc",
        "tagged_fields.cc",
        "writer.cc",
    ],
    hdrs = [
        "array.h",
        "message.h",
        "reader.h",
        "tagged_fields.h",
        "writer.h",
    ],
    deps = [
        ":api_key",
        ":error_code",
        ":records_view",
        ":varint",
        "//engine/base:endian",
        "//engine/base:uuid",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

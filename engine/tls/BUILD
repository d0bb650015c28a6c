load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = ["//visibility:public"])

gyre_cc_library(
    name = "certificate",
    srcs = ["certificate.cc"],
    hdrs = ["certificate.h"],
    deps = [
        ":openssl_ptr",
        "//tools/third_party:absl",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "openssl_ptr",
    hdrs = ["openssl_ptr.h"],
    deps = ["//tools/third_party:openssl"],
)

gyre_cc_library(
    name = "principal_mapper",
    srcs = ["principal_mapper.cc"],
    hdrs = ["principal_mapper.h"],
    deps = [
        "//engine/base:status_macros",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:openssl",
        "//tools/third_party:re2",
    ],
)

gyre_cc_library(
    name = "store_formats",
    srcs = [
        "jks.cc",
        "pem.cc",
        "store_formats.cc",
    ],
    hdrs = [
        "jks.h",
        "pem.h",
        "store_formats.h",
    ],
    deps = [
        ":openssl_ptr",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
        "//tools/third_party:openssl",
        "//tools/third_party:re2",
    ],
)

gyre_cc_library(
    name = "stores",
    srcs = ["stores.cc"],
    hdrs = ["stores.h"],
    deps = [
        ":certificate",
        ":openssl_ptr",
        ":store_formats",
        ":tls_options",
        "//engine/base:status_macros",
        "//engine/base:unique_fd",
        "//tools/third_party:absl",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "tls_context",
    srcs = ["tls_context.cc"],
    hdrs = ["tls_context.h"],
    deps = [
        ":certificate",
        ":openssl_ptr",
        ":principal_mapper",
        ":stores",
        ":ticket_keys",
        ":tls_options",
        ":tls_policy",
        "//engine/base:problem_list",
        "//engine/base:status_macros",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "tls_options",
    srcs = ["tls_options.cc"],
    hdrs = ["tls_options.h"],
    deps = [
        "//engine/base:problem_list",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "tls_policy",
    srcs = ["tls_policy.cc"],
    hdrs = ["tls_policy.h"],
    deps = [
        ":openssl_ptr",
        ":ticket_keys",
        ":tls_options",
        "//engine/base:problem_list",
        "//engine/base:status_macros",
        "//tools/third_party:absl",
        "//tools/third_party:openssl",
    ],
)

gyre_cc_library(
    name = "certificate_keeper",
    srcs = ["certificate_keeper.cc"],
    hdrs = ["certificate_keeper.h"],
    deps = [
        ":certificate",
        ":stores",
        ":ticket_keys",
        ":tls_context",
        "//engine/concurrent:mutex",
        "//engine/metrics:counter",
        "//engine/metrics:exposition",
        "//engine/metrics:metric_registry",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "ticket_keys",
    srcs = ["ticket_keys.cc"],
    hdrs = ["ticket_keys.h"],
    deps = [
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:openssl",
    ],
)
